package io.cairn.reliability;

import com.google.protobuf.ByteString;
import io.cairn.rig.NotInTimeException;
import io.cairn.v1.AddReplicas;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.DrainNode;
import io.cairn.v1.RaiseLevel;
import io.cairn.v1.RemoveNode;
import io.cairn.v1.SetSetting;
import io.cairn.v1.SplitShard;
import io.cairn.v1.TransferLeadership;
import io.grpc.StatusRuntimeException;
import java.util.Locale;

/** Changes that an operator may make at any time. */
final class OperatorNemeses {
  private OperatorNemeses() {}

  /** Asks for another leader of the shard. The cluster may refuse it at that moment. */
  static void transfer(Stage stage, int shard) {
    transfer(stage, TransferLeadership.newBuilder().addShards(shard), "shard " + shard);
  }

  private static void transfer(Stage stage, TransferLeadership.Builder transfer, String what) {
    try {
      stage.cluster().change(ChangeRequest.newBuilder().setTransfer(transfer).build());
      stage.tell("transfer of " + what);
    } catch (StatusRuntimeException refused) {
      stage.tell("no transfer of " + what + " (" + refused.getStatus().getDescription() + ")");
    }
  }

  /**
   * Repeats a change until it is confirmed. If only its answer was lost, the next attempt is
   * refused because there is nothing to change.
   */
  private static void change(FaultyCluster cluster, ChangeRequest request) {
    StatusRuntimeException[] last = new StatusRuntimeException[1];
    try {
      cluster.await(
          "a change",
          30,
          () -> {
            try {
              cluster.change(request);
              return true;
            } catch (StatusRuntimeException refused) {
              last[0] = refused;
              return String.valueOf(refused.getStatus().getDescription())
                  .contains("nothing to change");
            }
          });
    } catch (NotInTimeException never) {
      throw new NotInTimeException(request + " " + last[0]);
    }
  }

  /** Transfers the leadership of single shards, and then of all at once. */
  static final class Transfer implements Nemesis {
    @Override
    public void strike(Stage stage) {
      for (int i = 0; i < 3; i++) {
        transfer(stage, stage.anyShard());
        stage.pause(100, 1_000);
      }
      transfer(stage, TransferLeadership.newBuilder(), "all shards");
    }
  }

  /** Divides a shard at one of the keys under test, unless there are enough shards already. */
  static final class Split implements Nemesis {
    private static final int MOST = 8;

    @Override
    public void strike(Stage stage) {
      FaultyCluster cluster = stage.cluster();
      ByteString at = ByteString.copyFromUtf8(Registers.anyPlace(stage.random()));
      if (cluster.view().getShardsCount() >= MOST || begins(cluster.view(), at)) {
        stage.tell("no division, there are enough shards");
        return;
      }
      stage.tell("a shard is divided at " + at.toStringUtf8());
      change(
          cluster,
          ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(at)).build());
      if (stage.random().nextBoolean()) {
        transfer(stage, stage.anyShard());
      }
      cluster.await("a shard from " + at.toStringUtf8(), 60, () -> begins(cluster.view(), at));
    }
  }

  private static boolean begins(DescribeResponse view, ByteString at) {
    return view.getShardsList().stream().anyMatch(shard -> shard.getStart().equals(at));
  }

  /** Splits off a shard with the {@link ColdKeys}, and waits until the cluster merges it again. */
  static final class Merge implements Nemesis {
    private static final ByteString START = ByteString.copyFromUtf8(ColdKeys.PREFIX);

    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      stage.tell("an unused shard is made, and merged");
      change(
          cluster,
          ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(START)).build());
      cluster.await("an unused shard", 60, () -> begins(cluster.view(), START));
      setMergeAfter(cluster, "500ms");
      if (stage.random().nextBoolean()) {
        stage.pause(0, 3_000);
        transfer(stage, stage.anyShard());
      }
      cluster.await("its end", 90, () -> !begins(cluster.view(), START));
      setMergeAfter(cluster, "0");
    }
  }

  static void setMergeAfter(FaultyCluster cluster, String value) {
    change(
        cluster,
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName("merge-after").setValue(value))
            .build());
  }

  /** Changes the read lease, or turns it off. */
  static final class Lease implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int millis = 200 * stage.random().nextInt(4);
      ChangeRequest request =
          ChangeRequest.newBuilder()
              .setSetSetting(SetSetting.newBuilder().setName("read-lease").setValue(millis + "ms"))
              .build();
      try {
        stage.cluster().change(request);
        stage.tell("a read lease of " + millis + " ms");
      } catch (StatusRuntimeException refused) {
        stage.tell("no other read lease (" + refused.getStatus().getDescription() + ")");
      }
    }
  }

  /**
   * Adds a node, waits until it holds all shards, and drains it. Sometimes kills a leader
   * meanwhile. The cluster moves replicas by itself at the same time.
   */
  static final class Membership implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      ClusterMember spare = cluster.spare();
      stage.tell(String.format(Locale.ROOT, "node %d is added", spare.nodeId()));
      spare.start();
      cluster.await(
          "node " + spare.nodeId() + " alive",
          60,
          () -> FaultyCluster.isAlive(cluster.view(), spare.nodeId()));
      change(
          cluster,
          ChangeRequest.newBuilder()
              .setAddReplicas(AddReplicas.newBuilder().setNodeId(spare.nodeId()))
              .build());
      if (stage.random().nextBoolean()) {
        stage.pause(0, 500);
        new KillNemeses.Leader().strike(stage);
      }
      cluster.await(
          "node " + spare.nodeId() + " in sync", 90, () -> holds(cluster.view(), spare, true));
      stage.pause(0, 2_000);
      stage.tell("and drained");
      cluster.awaitInSync(60);
      change(
          cluster,
          ChangeRequest.newBuilder()
              .setDrainNode(DrainNode.newBuilder().setNodeId(spare.nodeId()))
              .build());
      cluster.await(
          "node " + spare.nodeId() + " without shards",
          60,
          () -> holds(cluster.view(), spare, false));
      spare.node().stop();
      change(
          cluster,
          ChangeRequest.newBuilder()
              .setRemoveNode(RemoveNode.newBuilder().setNodeId(spare.nodeId()))
              .build());
      spare.checkLog();
      spare.wipe();
    }

    private static boolean holds(DescribeResponse view, ClusterMember spare, boolean all) {
      return view.getShardsList().stream()
          .allMatch(shard -> shard.getInSyncReplicasList().contains(spare.nodeId()) == all);
    }
  }

  /**
   * Upgrades the nodes one after the other to a version that supports one more feature level.
   * Sometimes first upgrades one node and rolls it back. Raises the level at the end, after which
   * the old version must be refused.
   */
  static final class Upgrade implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      int level = cluster.view().getLevel();
      ClusterMember first = cluster.any(stage.random());
      String old = first.levels();
      String next = level + "-" + (level + 1);
      stage.tell("upgrade from levels " + old + " to " + next);
      if (stage.random().nextBoolean()) {
        stage.tell("one goes back first");
        restart(cluster, first, next);
        restart(cluster, first, old);
      }
      for (ClusterMember member : cluster.members()) {
        restart(cluster, member, next);
      }
      cluster.spare().runAtLevels(next);
      change(
          cluster,
          ChangeRequest.newBuilder()
              .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level + 1))
              .build());
      cluster.await(
          "feature level " + (level + 1) + " on all nodes",
          30,
          () ->
              cluster.members().stream()
                  .map(member -> member.node().describeOrNull())
                  .allMatch(view -> view != null && view.getLevel() > level));
      if (!old.endsWith(Integer.toString(level + 1))) {
        first.node().stop();
        first.runAtLevels(old);
        first.start();
        first.awaitRefusal("was used at feature level " + (level + 1));
        first.runAtLevels(next);
        first.start();
        cluster.awaitInSync(90);
      }
    }

    private static void restart(FaultyCluster cluster, ClusterMember member, String levels)
        throws Exception {
      member.node().stop();
      member.runAtLevels(levels);
      member.start();
      cluster.awaitInSync(90);
    }
  }
}
