package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.Registration.Standing;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * A process compares the node starts that its data directory records with the newest start that the
 * cluster knows.
 */
class RegistrationTest {
  private static final int NODE = 3;
  private static final long DISK = 3;

  /** How often a process retries while another process runs as its node. */
  private static final int TIMES = 2;

  private final MetadataFixture cluster = MetadataFixture.ofNodes(2);

  private static Registration start(long incarnation, Long... earlier) {
    ProcessId self = new ProcessId(NODE, MetadataFixture.disk(DISK), incarnation);
    return new Registration(self, Set.of(earlier), TIMES);
  }

  @Test
  void aNodeThatNobodyKnowsMayRegister() {
    Registration first = start(17);
    assertThat(first.onMetadata(cluster.metadata)).isEqualTo(Standing.MAY_REGISTER);
    cluster.start(NODE, DISK, 17);
    assertThat(first.onMetadata(cluster.metadata)).isEqualTo(Standing.REGISTERED);
  }

  @Test
  void theNextStartMayRegisterEvenWhenOthersBetweenNeverDid() {
    cluster.start(NODE, DISK, 17);
    assertThat(start(90, 17L, 5L, 33L).onMetadata(cluster.metadata))
        .isEqualTo(Standing.MAY_REGISTER);
  }

  @Test
  void aCopyThatLacksTheNewestStartIsOldHoweverOftenItStarts() {
    cluster.start(NODE, DISK, 17);
    cluster.start(NODE, DISK, 5);
    assertThat(start(90, 17L).onMetadata(cluster.metadata)).isEqualTo(Standing.OLD_COPY);
    assertThat(start(91, 17L, 90L).onMetadata(cluster.metadata)).isEqualTo(Standing.OLD_COPY);
  }

  @Test
  void ofTwoCopiesTheFirstOneStays() {
    cluster.start(NODE, DISK, 17);
    Registration first = start(5, 17L);
    Registration second = start(6, 17L);
    cluster.start(NODE, DISK, 5);
    assertThat(first.onMetadata(cluster.metadata)).isEqualTo(Standing.REGISTERED);
    assertThat(second.onMetadata(cluster.metadata)).isEqualTo(Standing.OLD_COPY);
  }

  @Test
  void aNewDiskMayRegisterAndTheOldProcessIsReplaced() {
    Registration old = start(17);
    cluster.start(NODE, DISK, 17);
    assertThat(old.onMetadata(cluster.metadata)).isEqualTo(Standing.REGISTERED);
    ProcessId wiped = new ProcessId(NODE, MetadataFixture.disk(93), 4);
    assertThat(new Registration(wiped, Set.of(), TIMES).onMetadata(cluster.metadata))
        .isEqualTo(Standing.MAY_REGISTER);
    cluster.start(NODE, 93, 4);
    assertThat(old.onMetadata(cluster.metadata)).isEqualTo(Standing.REPLACED);
  }

  @Test
  void asksAgainAFewTimesWhileAnotherProcessHasItsPlace() {
    Registration second = start(5, 17L);
    assertThat(second.onRefused(Refusal.NODE_RUNS)).isEqualTo(Standing.MAY_REGISTER);
    assertThat(second.onRefused(Refusal.NODE_RUNS)).isEqualTo(Standing.MAY_REGISTER);
    assertThat(second.onRefused(Refusal.NODE_RUNS)).isEqualTo(Standing.REFUSED);
  }

  @Test
  void asksAgainWithNewerMetadataAndEndsWhenItIsWrongItself() {
    Registration start = start(5);
    for (int i = 0; i < 2 * TIMES; i++) {
      assertThat(start.onRefused(Refusal.STALE_VERSION)).isEqualTo(Standing.MAY_REGISTER);
    }
    assertThat(start.onRefused(Refusal.INVALID)).isEqualTo(Standing.REFUSED);
  }
}
