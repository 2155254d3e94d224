package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.position.Bound;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The replica is of shard 1. Its log ends at 20 in epoch 3, and it knows 10 to be committed. */
class SessionReadTest {

  private static boolean answers(long pendingOffset, Bound... seen) {
    ReplicaStatus status = new ReplicaStatus();
    status.logEpoch = 3;
    status.logEndOffset = 20;
    status.highWatermark = 10;
    SessionRead read =
        SessionRead.beginOrNull(status, 1, List.of(seen), SessionRead.ANY_AGE, () -> 0);
    return read != null && read.mayAnswer(pendingOffset);
  }

  @Test
  void aBoundOfThisShardProvesWhatIsCommitted() {
    assertThat(answers(14, new Bound(1, 3, 15))).isTrue();
    assertThat(answers(15, new Bound(1, 3, 15))).isFalse();
    assertThat(answers(5, new Bound(1, 4, 15))).isFalse();
    assertThat(answers(5, new Bound(1, 3, 21))).isFalse();
  }

  @Test
  void aBoundOfAnotherShardMustBeCommittedHereWhateverItsEpoch() {
    assertThat(answers(5, new Bound(0, 9, 10))).isTrue();
    assertThat(answers(5, new Bound(0, 1, 11))).isFalse();
    assertThat(answers(5, new Bound(0, 1, 11), new Bound(1, 3, 12))).isTrue();
  }
}
