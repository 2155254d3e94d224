package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.cluster.MetadataDigests.Digest;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataDigestsTest {
  private static final List<Integer> MEMBERS = List.of(1, 2, 3);

  private final MetadataDigests digests = new MetadataDigests();

  private static ClusterMetadata metadata(String address) {
    return ((Applied)
            ClusterMetadata.empty()
                .apply(
                    new NodeChange.Register(
                        new ProcessId(1, new UUID(0, 1), 1), List.of(address), 0, Release.UNKNOWN)))
        .metadata();
  }

  private static Digest digestOf(ClusterMetadata metadata) {
    MetadataDigests other = new MetadataDigests();
    other.onMetadata(metadata);
    return other.newest();
  }

  @Test
  void theNodeThatDiffersFromMostIsOutvoted() {
    digests.onMetadata(metadata("a"));
    Digest different = digestOf(metadata("b"));
    assertThat(digests.isOutvoted(2, different, MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(2, different, MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(3, different, MEMBERS)).isTrue();
  }

  @Test
  void itIsNotWhileOneAgreesOrNothingCanBeCompared() {
    digests.onMetadata(metadata("a"));
    assertThat(digests.isOutvoted(2, digestOf(metadata("b")), MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(3, digestOf(metadata("a")), MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(3, new Digest(7, 1), MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(9, digestOf(metadata("b")), MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(3, Digest.NONE, MEMBERS)).isFalse();
  }

  @Test
  void aMemberThatWasReplacedNoLongerCounts() {
    digests.onMetadata(metadata("a"));
    Digest different = digestOf(metadata("b"));
    assertThat(digests.isOutvoted(2, different, MEMBERS)).isFalse();
    assertThat(digests.isOutvoted(3, different, List.of(1, 3, 4))).isFalse();
    assertThat(digests.isOutvoted(4, different, List.of(1, 3, 4))).isTrue();
  }
}
