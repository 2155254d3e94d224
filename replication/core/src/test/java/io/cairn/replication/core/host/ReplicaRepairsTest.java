package io.cairn.replication.core.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaRepairsTest {
  private static final long STEP_NANOS = 100_000_000;

  private final MetadataFixture cluster = MetadataFixture.atNewestLevel();
  private boolean leaderAnswers = true;

  @Test
  void restartedReplicasThatAreAllDamagedStayInSyncAndTryTheirOwnFiles() {
    List.of(1, 2, 3).forEach(cluster::restart);
    cluster.apply(new IsrChange.Elect(0, cluster.shard().epoch(), List.of()));
    long epoch = cluster.shard().epoch();
    List<DamagedNode> nodes = List.of(new DamagedNode(1), new DamagedNode(2), new DamagedNode(3));

    for (int step = 0; step < 600; step++) {
      for (DamagedNode node : nodes) {
        node.advance(step * STEP_NANOS);
      }
    }

    assertThat(cluster.isr()).containsExactly(1, 2, 3);
    assertThat(nodes).allMatch(node -> node.reopenings > 0);
    assertThat(cluster.shard().epoch() - epoch).as("leaders within a minute").isBetween(3L, 30L);
  }

  /** A leader that does not answer may have been lost with its disk. */
  @ParameterizedTest
  @CsvSource({"true, 1", "false, 3"})
  void aFollowerLeavesOnlyALeaderThatAnswers(boolean answers, int inSync) {
    leaderAnswers = answers;
    List<DamagedNode> followers =
        cluster.isr().stream()
            .filter(nodeId -> nodeId != cluster.shard().leader())
            .map(DamagedNode::new)
            .toList();

    for (int step = 0; step < 600; step++) {
      for (DamagedNode node : followers) {
        node.advance(step * STEP_NANOS);
      }
    }

    assertThat(cluster.isr()).hasSize(inSync);
  }

  /** A node whose replica cannot be opened. */
  private final class DamagedNode implements ReconcilerHost, RepairHost {
    private final ReplicaReconciler reconciler;
    private final ReplicaRepairs repairs;
    private final List<Outcome> ended = new ArrayList<>();
    int reopenings;

    DamagedNode(int nodeId) {
      ProcessId self = Objects.requireNonNull(cluster.metadata.nodes().get(nodeId)).process();
      reconciler = new ReplicaReconciler(self, this);
      repairs = new ReplicaRepairs(self, reconciler, this);
    }

    void advance(long nowNanos) {
      ended.forEach(outcome -> repairs.onJobEnded(0, outcome, nowNanos));
      ended.clear();
      reconciler.onMetadata(cluster.metadata, nowNanos);
      repairs.advance(nowNanos);
    }

    @Override
    public List<Integer> damaged() {
      return List.of(0);
    }

    @Override
    public @Nullable ReplicaStatus statusOrNull(int shard) {
      return null;
    }

    @Override
    public void stop(int shard) {
      ended.add(Outcome.DONE);
    }

    @Override
    public void copy(ShardMetadata shard) {
      ended.add(Outcome.FAILED);
    }

    @Override
    public void reopen(int shard) {
      reopenings++;
      ended.add(Outcome.DAMAGED);
    }

    @Override
    public void discard(int shard) {
      throw new AssertionError("no replica is moved");
    }

    @Override
    public void propose(IsrChange change) {
      if (cluster.metadata.apply(change) instanceof ChangeResult.Applied applied) {
        cluster.metadata = applied.metadata();
      }
    }

    @Override
    public void proposeIfRunning(ProcessId process, IsrChange change) {
      if (leaderAnswers) {
        propose(change);
      }
    }

    @Override
    public List<Integer> held() {
      return List.of();
    }

    @Override
    public boolean logEndsAt(ShardKeys.Origin origin) {
      return false;
    }

    @Override
    public boolean isStoreOpen(int shard) {
      return false;
    }

    @Override
    public void route(ClusterMetadata metadata) {}

    @Override
    public void tell(int shard, ClusterMetadata metadata) {}

    @Override
    public void report(int shard, Input input) {}

    @Override
    public void open(int shard) {}

    @Override
    public void split(int shard, ShardKeys.Origin origin) {}

    @Override
    public void delete(int shard) {}
  }
}
