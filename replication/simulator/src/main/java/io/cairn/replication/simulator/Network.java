package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The links between nodes, the {@link Authority} and clients. Each direction of a link between
 * nodes can be blocked separately. A message may get lost, arrive twice, or be overtaken.
 *
 * <p>Nodes send messages over connections. Two nodes have at most one connection between them,
 * which belongs to one process at each end.
 */
final class Network {
  static final int AUTHORITY = 0;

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

  private final Simulation simulation;
  private final long[][] blockedUntilMicros;
  private final TreeMap<Pair, Connection> connections = new TreeMap<>();

  /**
   * @param places the number of machines that the network can hold; they are numbered from 1
   */
  Network(Simulation simulation, int places) {
    this.simulation = simulation;
    blockedUntilMicros = new long[places + 1][places + 1];
  }

  // Links between places

  /**
   * @param from a node, or {@link #AUTHORITY}
   * @param to a node, or {@link #AUTHORITY}
   */
  void block(int from, int to, long micros) {
    long until = simulation.nowMicros() + micros;
    long[] row = blockedUntilMicros[placeOf(from)];
    row[placeOf(to)] = Math.max(row[placeOf(to)], until);
  }

  private int placeOf(int node) {
    return node == AUTHORITY ? AUTHORITY : simulation.node(node).place();
  }

  void unblockAll() {
    for (long[] row : blockedUntilMicros) {
      java.util.Arrays.fill(row, 0);
    }
  }

  private boolean isOpen(int from, int to) {
    return blockedUntilMicros[from][to] <= simulation.nowMicros();
  }

  /** Sends a message over a link. The action runs when it arrives, if it does. */
  void deliver(int from, int to, Runnable arrival) {
    deliverOnce(from, to, arrival);
    if (simulation.chance.perMille(simulation.faults().doubledMessage())) {
      deliverOnce(from, to, arrival);
    }
  }

  private void deliverOnce(int from, int to, Runnable arrival) {
    if (isOpen(from, to)) {
      deliver(
          () -> {
            if (isOpen(from, to)) {
              arrival.run();
            }
          });
    }
  }

  /** Sends a message from or to a client. The links of clients are never blocked. */
  void deliver(Runnable arrival) {
    Chance chance = simulation.chance;
    if (chance.perMille(simulation.faults().lostMessage())) {
      return;
    }
    boolean late = chance.perMille(simulation.faults().lateMessage());
    simulation.schedule(late ? chance.between(1_000, 400_000) : chance.between(20, 500), arrival);
  }

  // Connections

  /** Connects a process with all others to which it has no connection yet. */
  void dial(SimulatedProcess dialer) {
    int from = dialer.node().place();
    for (SimulatedNode node : simulation.operatorFaults.machines()) {
      SimulatedProcess other = node.processOrNull();
      if (other == null || node.id() == dialer.nodeId() || !other.isListening()) {
        continue;
      }
      Pair pair = Pair.of(dialer.nodeId(), node.id());
      if (!connections.containsKey(pair)
          && isOpen(from, node.place())
          && isOpen(node.place(), from)) {
        Connection connection = new Connection(dialer, other);
        connections.put(pair, connection);
        tell(dialer, () -> new Input.PeerConnected(other.self()), 2_000);
        tell(other, () -> new Input.PeerConnected(dialer.self()), 2_000);
      }
    }
  }

  private void tell(
      SimulatedProcess process, java.util.function.Supplier<Input> input, int maxMicros) {
    process.schedule(simulation.chance.between(100, maxMicros), () -> process.hear(input.get()));
  }

  /** Breaks the connection between two nodes. Each end notices after its own delay. */
  void breakConnection(int a, int b) {
    Connection connection = connections.remove(Pair.of(a, b));
    if (connection != null) {
      for (SimulatedProcess end : new SimulatedProcess[] {connection.dialer, connection.other}) {
        SimulatedProcess peer = connection.peerOf(end);
        if (peer != null && end.isUp()) {
          ProcessId gone = peer.self();
          tell(end, () -> new Input.PeerDisconnected(gone), lateness());
          end.hint(gone);
        }
      }
    }
  }

  private int lateness() {
    boolean late = simulation.chance.perMille(simulation.faults().lateReport());
    return late ? 1_500_000 : 3_000;
  }

  void onEnd(SimulatedProcess process) {
    for (SimulatedNode node : simulation.nodes()) {
      Connection connection = connections.get(Pair.of(process.nodeId(), node.id()));
      if (connection != null && connection.peerOf(process) != null) {
        breakConnection(process.nodeId(), node.id());
      }
    }
  }

  void send(SimulatedProcess from, ProcessId to, PeerMessage message) {
    Connection connection = connections.get(Pair.of(from.nodeId(), to.nodeId()));
    SimulatedProcess peer = connection == null ? null : connection.peerOf(from);
    if (peer == null || !peer.self().equals(to)) {
      return;
    }
    ProcessId sender = from.self();
    deliver(
        from.node().place(),
        peer.node().place(),
        () -> peer.schedule(0, () -> peer.hear(new Input.Received(sender, message))));
  }
}
