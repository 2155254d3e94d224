package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.TestMetadata;
import io.cairn.v1.Seen;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A client may have read a key from a shard that this node does not know yet. */
class SessionBoundsTest {
  private static final ProcessId SELF = TestMetadata.process(1);

  /** Shard 0 in epoch 5. */
  private static final ClusterMetadata KNOWN = TestMetadata.alone(SELF, 5);

  private static Seen seen(int shard, long epoch) {
    return Seen.newBuilder().setShard(shard).setEpoch(epoch).build();
  }

  @Test
  void aShardOrAnEpochThatIsNewHereMeansThatThisNodeIsBehind() {
    assertThat(SessionBounds.isBehind(KNOWN, List.of(seen(3, 2)), 0)).isTrue();
    assertThat(SessionBounds.isBehind(KNOWN, List.of(seen(0, 6)), 1)).isTrue();
    assertThat(SessionBounds.isBehind(KNOWN, List.of(seen(0, 5)), 1)).isFalse();
    assertThat(SessionBounds.isBehind(KNOWN, List.of(), 0)).isFalse();
  }

  /** For the key's own shard, the replica's log decides whether the node is behind the client. */
  @Test
  void theShardOfTheKeyDoesNotCount() {
    assertThat(SessionBounds.isBehind(KNOWN, List.of(seen(0, 6)), 0)).isFalse();
  }
}
