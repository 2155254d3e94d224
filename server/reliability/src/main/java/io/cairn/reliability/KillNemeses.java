package io.cairn.reliability;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.util.Locale;
import java.util.Optional;

/** Faults that kill, stop or pause processes. */
final class KillNemeses {
  private KillNemeses() {}

  /** Kills the leader of a shard. */
  static final class Leader implements Nemesis {
    /** All nodes must be in sync, or the failover time would include other nodes' recovery. */
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      int shard = shardOfAnother(stage);
      int leader = stage.cluster().awaitLeader(shard);
      stage.killLeader(shard, leader, stage.isController(leader));
      stage.pause(0, 3_000);
      stage.cluster().member(leader).start();
    }

    /**
     * Returns a shard that the controller does not lead; killing that node is left to {@link
     * Controller}.
     */
    private static int shardOfAnother(Stage stage) {
      DescribeResponse view = stage.cluster().view();
      Optional<ShardDescription> found =
          view.getShardsList().stream()
              .filter(s -> s.getLeader() != view.getController())
              .findFirst();
      if (found.isPresent()) {
        return found.get().getShard();
      }
      int shard = stage.anyShard();
      OperatorNemeses.transfer(stage, shard);
      stage.cluster().awaitInSync(60);
      return shard;
    }
  }

  /** Kills a node that is a follower of at least one shard. */
  static final class Follower implements Nemesis {
    @Override
    public void strike(Stage stage) throws Exception {
      int follower = stage.follower(stage.anyShard());
      stage.tell(String.format(Locale.ROOT, "kill -9 of node %d, a follower", follower));
      stage.cluster().member(follower).killMinusNine();
      stage.pause(0, 4_000);
      stage.cluster().member(follower).start();
    }
  }

  /** Kills the node that leads the metadata quorum. */
  static final class Controller implements Nemesis {
    /** All nodes must be in sync, or the failover time would include other nodes' recovery. */
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      int controller = stage.cluster().awaitController();
      DescribeResponse view = stage.cluster().view();
      Optional<ShardDescription> led =
          view.getShardsList().stream()
              .filter(s -> s.getShard() < FaultyCluster.SHARDS && s.getLeader() == controller)
              .findFirst();
      if (led.isPresent()) {
        stage.killLeader(led.get().getShard(), controller, true);
      } else {
        stage.tell(String.format(Locale.ROOT, "kill -9 of node %d, the controller", controller));
        stage.cluster().member(controller).killMinusNine();
      }
      stage.pause(0, 3_000);
      stage.cluster().member(controller).start();
    }
  }

  /** Kills all nodes at the same time. */
  static final class All implements Nemesis {
    @Override
    public void strike(Stage stage) throws Exception {
      stage.tell("kill -9 of all nodes");
      stage.cluster().members().parallelStream().forEach(ClusterMember::killMinusNine);
      stage.pause(0, 1_500);
      stage.cluster().startAll();
      stage.cluster().awaitInSync(90);
    }
  }

  /** Makes a process hang for longer than all timeouts, and then continue. */
  static final class Pause implements Nemesis {
    private static final int LONGER_THAN_TIMEOUTS_MILLIS = 4_500;

    @Override
    public void strike(Stage stage) throws Exception {
      int shard = stage.anyShard();
      int nodeId =
          stage.random().nextInt(3) == 0
              ? stage.follower(shard)
              : stage.cluster().awaitLeader(shard);
      ClusterMember member = stage.cluster().member(nodeId);
      stage.tell(String.format(Locale.ROOT, "SIGSTOP of node %d", nodeId));
      member.node().pause();
      try {
        stage.pause(LONGER_THAN_TIMEOUTS_MILLIS, LONGER_THAN_TIMEOUTS_MILLIS + 3_000);
      } finally {
        member.node().resume();
      }
    }
  }

  /** Restarts the nodes one after the other with SIGTERM. */
  static final class RollingRestart implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      stage.tell("rolling restart");
      for (ClusterMember member : stage.cluster().members()) {
        member.node().stop();
        member.start();
        stage.cluster().awaitInSync(60);
      }
    }
  }

  /** Deletes the data of a node, which then restarts with its old id. */
  static final class WipedDirectory implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      ClusterMember member = stage.cluster().any(stage.random());
      stage.tell(String.format(Locale.ROOT, "node %d loses its disk", member.nodeId()));
      member.killMinusNine();
      member.checkLog();
      member.wipe();
      stage.pause(0, 2_000);
      member.start();
      stage.cluster().awaitInSync(90);
    }
  }
}
