package io.cairn.replication.simulator.world;

import java.util.Arrays;

/**
 * The links between machines, the metadata quorum and clients. Each direction of a link can be
 * blocked separately. A message may get lost, arrive twice, or be overtaken.
 */
public final class Network {
  public static final int AUTHORITY = 0;

  private static final int LATEST_DOUBLE_MICROS = 600_000;

  private final World world;
  private final long[][] blockedUntilMicros;
  private final long[][] lastArrivalMicros;
  private final Route[][] routes;
  private boolean keepsOrder;

  /**
   * @param places the number of machines that the network can hold; they are numbered from 1
   */
  Network(World world, int places) {
    this.world = world;
    blockedUntilMicros = new long[places + 1][places + 1];
    lastArrivalMicros = new long[places + 1][places + 1];
    routes = new Route[places + 1][places + 1];
    for (Route[] row : routes) {
      Arrays.setAll(row, to -> new Route());
    }
  }

  /** Returns the route of {@link TcpConnection}s. The other messages here do not take it. */
  public Route route(int from, int to) {
    return routes[from][to];
  }

  /** From now on no message overtakes another on its link, as on a real connection. */
  public void keepOrder() {
    keepsOrder = true;
  }

  /**
   * @param from a machine, or {@link #AUTHORITY}
   * @param to a machine, or {@link #AUTHORITY}
   */
  public void block(int from, int to, long micros) {
    long until = world.nowMicros() + micros;
    long[] row = blockedUntilMicros[from];
    row[to] = Math.max(row[to], until);
  }

  void unblockAll() {
    for (long[] row : blockedUntilMicros) {
      Arrays.fill(row, 0);
    }
  }

  public boolean isOpen(int from, int to) {
    return blockedUntilMicros[from][to] <= world.nowMicros();
  }

  /** Sends a message over a link. The action runs when it arrives, if it does. */
  public void deliver(int from, int to, Runnable arrival) {
    deliverOnce(from, to, arrival);
    if (world.chance.perMille(world.faults().doubledMessage())) {
      world.schedule(
          world.chance.maybe(1, LATEST_DOUBLE_MICROS), () -> deliverOnce(from, to, arrival));
    }
  }

  /** Like {@link #deliver}, but the message never arrives twice. */
  public void deliverOnce(int from, int to, Runnable arrival) {
    if (!isOpen(from, to) || isLost()) {
      return;
    }
    long arrivalMicros = world.nowMicros() + delayMicros();
    if (keepsOrder) {
      arrivalMicros = Math.max(arrivalMicros, lastArrivalMicros[from][to]);
    }
    lastArrivalMicros[from][to] = arrivalMicros;
    world.schedule(
        arrivalMicros - world.nowMicros(),
        () -> {
          if (isOpen(from, to)) {
            arrival.run();
          }
        });
  }

  /** Sends a message from or to a client. The links of clients are never blocked. */
  public void deliver(Runnable arrival) {
    if (!isLost()) {
      world.schedule(delayMicros(), arrival);
    }
  }

  private boolean isLost() {
    return world.chance.perMille(world.faults().lostMessage());
  }

  private int delayMicros() {
    Chance chance = world.chance;
    boolean late = chance.perMille(world.faults().lateMessage());
    return late ? chance.between(1_000, 400_000) : chance.between(20, 500);
  }
}
