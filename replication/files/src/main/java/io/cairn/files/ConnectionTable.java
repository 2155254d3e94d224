package io.cairn.files;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of one port, because each takes a file descriptor. On a full port a new
 * connection replaces an idle one, so that idle connections cannot lock out a probe or a peer. It
 * is refused only if none is idle. While there is room, the table closes nothing. Thread-safe.
 *
 * <p>The port calls {@link #admit} for each connection that it accepts, and {@link #onClosed} at
 * its end. The first choice for replacement is a connection that has made no call in its first
 * seconds. The second is one whose last call was long ago, and the last is one that has only just
 * arrived.
 */
public final class ConnectionTable {
  /** A connection that has made calls counts as idle when it was seen without any for this long. */
  static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A new connection may need this long for its handshakes and its first call. */
  private static final long HANDSHAKE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * Limits how many connections one search for an idle connection examines. The next search
   * continues where this one ends.
   */
  private static final int MAX_EXAMINED = 1_024;

  /** An accepted connection. The table asks about its calls only while the port is full. */
  public interface Connection {
    /** Returns a number that changes with each call, and is 0 before the first. */
    int lastCall();

    boolean hasOpenCall();

    /** Closes it without waiting for the other side. */
    void close();
  }

  /**
   * A connection's last call, and the time since which it was seen without any further activity.
   */
  private record Sighting(int lastCall, long sinceNanos) {}

  private final LongSupplier limit;

  /** The connections on which no call has been seen, oldest first, with their arrival. */
  private final Map<Connection, Long> unused = new LinkedHashMap<>();

  /** The connections that have made calls. The one that was examined longest ago comes first. */
  private final Map<Connection, Sighting> used = new LinkedHashMap<>();

  private long overflows;

  public ConnectionTable(LongSupplier limit) {
    this.limit = limit;
  }

  /** Adds the connection, and closes another if the port is full. Returns false if none is idle. */
  public boolean admit(Connection connection, long nowNanos) {
    Connection idle = null;
    synchronized (this) {
      if (size() >= limit.getAsLong()) {
        overflows++;
        idle = removeIdleOrNull(nowNanos);
        if (idle == null) {
          return false;
        }
      }
      unused.put(connection, nowNanos);
    }
    if (idle != null) {
      idle.close();
    }
    return true;
  }

  private @Nullable Connection removeIdleOrNull(long nowNanos) {
    Connection silent = oldestUnusedOrNull(nowNanos);
    if (silent == null || nowNanos - unused.getOrDefault(silent, nowNanos) < HANDSHAKE_NANOS) {
      Connection longIdle = removeLongIdleOrNull(nowNanos);
      if (longIdle != null) {
        return longIdle;
      }
    }
    unused.remove(silent);
    return silent;
  }

  private @Nullable Connection oldestUnusedOrNull(long nowNanos) {
    while (!unused.isEmpty()) {
      Connection oldest = unused.keySet().iterator().next();
      int lastCall = oldest.lastCall();
      if (lastCall == 0) {
        return oldest;
      }
      unused.remove(oldest);
      used.put(oldest, new Sighting(lastCall, nowNanos));
    }
    return null;
  }

  private @Nullable Connection removeLongIdleOrNull(long nowNanos) {
    for (int looks = Math.min(MAX_EXAMINED, used.size()); looks > 0; looks--) {
      Connection next = used.keySet().iterator().next();
      Sighting seen = used.remove(next);
      int lastCall = next.lastCall();
      if (seen == null || seen.lastCall != lastCall || next.hasOpenCall()) {
        seen = new Sighting(lastCall, nowNanos);
      } else if (nowNanos - seen.sinceNanos >= IDLE_NANOS) {
        return next;
      }
      used.put(next, seen);
    }
    return null;
  }

  public synchronized void onClosed(Connection connection) {
    unused.remove(connection);
    used.remove(connection);
  }

  public synchronized int size() {
    return unused.size() + used.size();
  }

  /** Returns how many connections have found the port full. */
  public synchronized long overflows() {
    return overflows;
  }
}
