package io.cairn.replication.simulator.world;

import java.util.ArrayList;
import java.util.List;

/**
 * A connection that one node has opened to a port of another. Messages arrive once and in order. A
 * lost packet is retransmitted with exponential backoff, and holds up those behind it. The firewall
 * of the opener's {@link Route} applies to both directions.
 */
public final class TcpConnection {
  private static final long MIN_RETRANSMIT_MICROS = 200_000;
  private static final long NEVER = Long.MAX_VALUE;

  private final World world;
  private final Route.Port port;
  private final long keepaliveMicros;
  private final Direction out;
  private final Direction back;
  private long brokenAtMicros = NEVER;
  private boolean isClosed;

  /** The times of the opener's retransmissions that nobody has asked about yet. */
  private final List<Long> retransmittedMicros = new ArrayList<>();

  /**
   * @param keepaliveMicros the connection breaks if a packet does not get through for this long
   */
  public TcpConnection(World world, int from, int to, Route.Port port, long keepaliveMicros) {
    this.world = world;
    this.port = port;
    this.keepaliveMicros = keepaliveMicros;
    out = new Direction(world.network.route(from, to));
    back = new Direction(world.network.route(to, from));
  }

  /** Returns how long this many retransmission timeouts in a row take without a delay. */
  public static long microsOfTimeouts(int timeouts) {
    return MIN_RETRANSMIT_MICROS * ((1L << timeouts) - 1);
  }

  /** Sends a small message from the opener. The action runs when it arrives, if it does. */
  public void send(Runnable arrival) {
    out.send(0, arrival);
  }

  public void send(long bytes, Runnable arrival) {
    out.send(bytes, arrival);
  }

  /** Sends a small message to the opener. */
  public void reply(Runnable arrival) {
    back.send(0, arrival);
  }

  /** True if the opener has retransmitted a packet since the last call. */
  public boolean takeRetransmitted() {
    return retransmittedMicros.removeIf(micros -> micros <= world.nowMicros());
  }

  public boolean isBroken() {
    return brokenAtMicros <= world.nowMicros();
  }

  /** True if it was refused or closed, which the opener is told. Otherwise it breaks in silence. */
  public boolean isClosed() {
    return isClosed;
  }

  public void close() {
    isClosed = true;
    breakIn(0);
  }

  private void breakIn(long micros) {
    brokenAtMicros = Math.min(brokenAtMicros, world.nowMicros() + micros);
  }

  private final class Direction {
    private final Route route;
    private long lastArrivalMicros;

    Direction(Route route) {
      this.route = route;
    }

    void send(long bytes, Runnable arrival) {
      Route.Firewall firewall = out.route.firewall(port);
      if (firewall != Route.Firewall.ACCEPT) {
        isClosed |= firewall == Route.Firewall.REFUSE;
        breakIn(isClosed ? 0 : keepaliveMicros);
      }
      if (brokenAtMicros != NEVER) {
        return;
      }
      long first = route.transmit(world.nowMicros(), bytes);
      long attempt = first;
      long backoff = MIN_RETRANSMIT_MICROS + out.route.delayMicros() + back.route.delayMicros();
      while (route.losesPacket(attempt, world.chance)) {
        attempt += backoff;
        backoff *= 2;
        // A reply also carries the acknowledgement that the opener waits for.
        if (this == out || route.isDown(first)) {
          retransmittedMicros.add(attempt);
        }
        if (attempt - first >= keepaliveMicros) {
          breakIn(keepaliveMicros);
          return;
        }
      }
      lastArrivalMicros =
          Math.max(
              lastArrivalMicros, attempt + route.delayMicros() + world.chance.between(50, 300));
      world.schedule(
          lastArrivalMicros - world.nowMicros(),
          () -> {
            if (!isBroken()) {
              arrival.run();
            }
          });
    }
  }
}
