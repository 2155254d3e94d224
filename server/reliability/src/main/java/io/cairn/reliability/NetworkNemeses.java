package io.cairn.reliability;

import java.util.Locale;
import java.util.function.BiConsumer;

/** Network faults between nodes. Clients still reach all nodes. */
final class NetworkNemeses {
  private NetworkNemeses() {}

  private static void forOthers(Stage stage, int nodeId, BiConsumer<Integer, Integer> action) {
    for (ClusterMember other : stage.cluster().members()) {
      if (other.nodeId() != nodeId) {
        action.accept(nodeId, other.nodeId());
      }
    }
  }

  private static int leaderOrAny(Stage stage) {
    return stage.random().nextInt(4) == 0
        ? stage.cluster().any(stage.random()).nodeId()
        : stage.cluster().awaitLeader(stage.anyShard());
  }

  private static void holdAndHeal(Stage stage) {
    stage.pause(1_000, 6_000);
    stage.cluster().wires().heal();
  }

  /** Drops everything between one node, usually a leader, and all others. Connections stay open. */
  static final class Isolation implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int nodeId = leaderOrAny(stage);
      Wires wires = stage.cluster().wires();
      stage.tell(String.format(Locale.ROOT, "node %d isolated", nodeId));
      forOthers(
          stage,
          nodeId,
          (a, b) -> {
            wires.drop(a, b);
            wires.drop(b, a);
          });
      holdAndHeal(stage);
    }
  }

  /** Drops everything that a node sends to the others, or everything that they send to it. */
  static final class OneWay implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int nodeId = leaderOrAny(stage);
      boolean mute = stage.random().nextBoolean();
      Wires wires = stage.cluster().wires();
      stage.tell(
          String.format(Locale.ROOT, "node %d %s nothing", nodeId, mute ? "sends" : "receives"));
      forOthers(
          stage,
          nodeId,
          (a, b) -> {
            if (mute) {
              wires.drop(a, b);
            } else {
              wires.drop(b, a);
            }
          });
      holdAndHeal(stage);
    }
  }

  /** Drops everything between two nodes. All others reach both. */
  static final class Pair implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int shard = stage.anyShard();
      int one = stage.cluster().awaitLeader(shard);
      int other = stage.follower(shard);
      if (one == other) {
        return; // the leader has changed meanwhile
      }
      stage.tell(String.format(Locale.ROOT, "nothing passes between nodes %d and %d", one, other));
      stage.cluster().wires().drop(one, other);
      stage.cluster().wires().drop(other, one);
      holdAndHeal(stage);
    }
  }

  /** Breaks all connections of a node to the others, and refuses new ones. */
  static final class Cut implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int nodeId = leaderOrAny(stage);
      stage.tell(String.format(Locale.ROOT, "node %d cut off", nodeId));
      forOthers(stage, nodeId, stage.cluster().wires()::cut);
      holdAndHeal(stage);
    }
  }

  /** Delays everything between a node and the others. */
  static final class Delay implements Nemesis {
    @Override
    public void strike(Stage stage) {
      int nodeId = leaderOrAny(stage);
      int millis = 20 + stage.random().nextInt(400);
      Wires wires = stage.cluster().wires();
      stage.tell(String.format(Locale.ROOT, "node %d delayed by %d ms", nodeId, millis));
      forOthers(
          stage,
          nodeId,
          (a, b) -> {
            wires.delay(a, b, millis);
            wires.delay(b, a, millis);
          });
      holdAndHeal(stage);
    }
  }
}
