package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.World;
import org.jspecify.annotations.Nullable;

/** A machine that runs on a copy of a node's data directory, and so has that node's id. */
public final class SecondMachine {
  private final Cluster cluster;
  private @Nullable SimulatedNode second;

  SecondMachine(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Starts a copy of the node. Returns false if the run has had one already. */
  public boolean maybeStart(SimulatedNode node) {
    if (second != null) {
      return false;
    }
    World world = cluster.world;
    SimulatedNode copy = node.duplicate(world.shape.nodes() + 1);
    second = copy;
    world.log(() -> copy.name() + " is a copy");
    world.count(Event.SECOND_PROCESSES);
    copy.startIn(world.chance.between(1, 200_000));
    return true;
  }

  public @Nullable SimulatedNode runningOrNull() {
    return second == null || second.isRetired() ? null : second;
  }

  /**
   * True if a copy would take the place of the only disk that has all committed records. No rule
   * can detect that, so Cairn promises nothing in this case. Also true for a late registration from
   * a copy that has already shut down.
   */
  boolean isHarmful(Register register) {
    return isSecond(register)
        && (runningOrNull() == null
            || !cluster.mayGoBack(cluster.node(register.process().nodeId())));
  }

  private boolean isSecond(Register register) {
    return second != null && second.hasRun(register.process().incarnation());
  }

  /**
   * The cluster has registered a process. If the process runs on the copy, the copy is the node
   * from now on, and the original must shut down.
   */
  void onRegistered(Register register, @Nullable NodeMetadata before) {
    SimulatedNode successor = second;
    if (successor == null || !isSecond(register)) {
      return;
    }
    Failure.require(
        before == null || !before.alive(),
        "a copy has taken the place of node {}, which still runs",
        register.process().nodeId());
    cluster.world.count(Event.TAKEOVERS);
    SimulatedNode first = cluster.replace(successor);
    first.forgetUnmounted();
    cluster.truth.onWiped(first.disk().storeId);
    successor.disk().takePlaceOf(first.disk());
    second = first;
  }
}
