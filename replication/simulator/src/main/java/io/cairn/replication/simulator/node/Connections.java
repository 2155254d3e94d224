package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.world.World;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connections between nodes. Two nodes have at most one, which belongs to one process at each
 * end.
 */
public final class Connections {
  private record Pair(int low, int high) implements Comparable<Pair> {
    static Pair of(int a, int b) {
      return new Pair(Math.min(a, b), Math.max(a, b));
    }

    @Override
    public int compareTo(Pair other) {
      return low != other.low ? Integer.compare(low, other.low) : Integer.compare(high, other.high);
    }
  }

  private record Connection(SimulatedProcess dialer, SimulatedProcess other) {
    @Nullable SimulatedProcess peerOf(SimulatedProcess process) {
      return process == dialer ? other : process == other ? dialer : null;
    }
  }

  private final Cluster cluster;
  private final World world;
  private final TreeMap<Pair, Connection> connections = new TreeMap<>();

  Connections(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
  }

  /** Connects a process with all others to which it has no connection yet. */
  void dial(SimulatedProcess dialer) {
    int from = dialer.node().place();
    for (SimulatedNode node : cluster.machines()) {
      SimulatedProcess other = node.processOrNull();
      if (other == null || node.id() == dialer.nodeId() || !other.isListening()) {
        continue;
      }
      Pair pair = Pair.of(dialer.nodeId(), node.id());
      if (!connections.containsKey(pair)
          && world.network.isOpen(from, node.place())
          && world.network.isOpen(node.place(), from)) {
        Connection connection = new Connection(dialer, other);
        connections.put(pair, connection);
        tell(dialer, () -> new Input.PeerConnected(other.self()), 2_000);
        tell(other, () -> new Input.PeerConnected(dialer.self()), 2_000);
      }
    }
  }

  private void tell(SimulatedProcess process, Supplier<Input> input, int maxMicros) {
    process.schedule(world.chance.between(100, maxMicros), () -> process.hear(input.get()));
  }

  /** Breaks the connection between two nodes. Each end notices after its own delay. */
  public void breakConnection(int a, int b) {
    Connection connection = connections.remove(Pair.of(a, b));
    if (connection != null) {
      for (SimulatedProcess end : new SimulatedProcess[] {connection.dialer, connection.other}) {
        SimulatedProcess peer = connection.peerOf(end);
        if (peer != null && end.isUp()) {
          ProcessId gone = peer.self();
          tell(end, () -> new Input.PeerDisconnected(gone), lateness());
          end.agent().hint(gone);
        }
      }
    }
  }

  private int lateness() {
    boolean late = world.chance.perMille(world.faults().lateReport());
    return late ? 1_500_000 : 3_000;
  }

  void onEnd(SimulatedProcess process) {
    for (SimulatedNode node : cluster.nodes()) {
      Connection connection = connections.get(Pair.of(process.nodeId(), node.id()));
      if (connection != null && connection.peerOf(process) != null) {
        breakConnection(process.nodeId(), node.id());
      }
    }
  }

  void send(SimulatedProcess from, ProcessId to, int shard, PeerMessage message) {
    if (to.equals(from.self())) {
      from.schedule(from.handOffMicros(), () -> from.hear(shard, new Input.Received(to, message)));
      return;
    }
    Connection connection = connections.get(Pair.of(from.nodeId(), to.nodeId()));
    SimulatedProcess peer = connection == null ? null : connection.peerOf(from);
    if (peer == null || !peer.self().equals(to)) {
      return;
    }
    ProcessId sender = from.self();
    world.network.deliver(
        from.node().place(),
        peer.node().place(),
        () ->
            peer.schedule(
                0, () -> peer.hear(shard, new Input.Received(sender, message, peer.nanos()))));
  }
}
