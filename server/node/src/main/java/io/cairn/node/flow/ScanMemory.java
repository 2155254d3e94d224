package io.cairn.node.flow;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the scan responses that clients have not read yet. An unread message stays
 * in memory until its stream closes, which may be long after the scan has ended, so limiting the
 * number of running scans is not enough. Each stream has a {@link Claim}, which is charged for its
 * latest message. When the total exceeds the limit, the streams that have been idle the longest are
 * reset, and their clients resume the scans later.
 *
 * <p>Resets alone could cause a livelock. A client that is still reading resumes at once, and its
 * scan resets another one before that scan's message has arrived. A scan must therefore reserve
 * memory before it builds a large message. While the streams that are being read leave no room, the
 * scan waits in a queue, the <i>line</i>, instead of resetting them. Thread-safe.
 */
public final class ScanMemory {
  /** A message up to this size needs no reservation. */
  public static final long SMALL_BYTES = 128 << 10;

  /**
   * The length of a scan's <i>turn</i>, during which it may reserve memory for further messages
   * without queueing again. The waiting scans are also woken at this interval, so that they can
   * tell their clients to keep waiting.
   */
  public static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /**
   * A client counts as reading if its HTTP/2 flow-control window changes by this much. Heartbeats
   * change a window too, but by much less.
   */
  private static final int MIN_MOVE_BYTES = 1 << 10;

  private final long limitBytes;
  private final LongSupplier nanoTime;

  // Guarded by this
  private final Set<Claim> holders = new LinkedHashSet<>(); // the claims that are charged

  /**
   * The claims that wait for a reservation, oldest first, each with the task that wakes its scan.
   */
  private final Map<Claim, Runnable> line = new LinkedHashMap<>();

  private long usedBytes;
  private long lastCheckNanos;

  public ScanMemory(long limitBytes, LongSupplier nanoTime) {
    this.limitBytes = limitBytes;
    this.nanoTime = nanoTime;
    lastCheckNanos = nanoTime.getAsLong();
  }

  /**
   * @param reset frees the stream's messages. It runs on the thread of another scan.
   */
  public Claim open(ResponseFlow responseFlow, Runnable reset) {
    return new Claim(responseFlow, reset);
  }

  /** Once per {@link #TURN_NANOS}, notes which clients are reading, and wakes the scans in line. */
  public void onTick() {
    List<Runnable> waiting;
    synchronized (this) {
      long nowNanos = nanoTime.getAsLong();
      if (nowNanos - lastCheckNanos < TURN_NANOS) {
        return;
      }
      lastCheckNanos = nowNanos;
      for (Claim holder : holders) {
        int window = holder.responseFlow.window().getAsInt();
        if (Math.abs((long) window - holder.window) >= MIN_MOVE_BYTES) {
          holder.window = window;
          holder.movedNanos = nowNanos;
        }
      }
      waiting = List.copyOf(line.values());
    }
    waiting.forEach(Runnable::run);
  }

  private void wakeNext() {
    Runnable wake;
    synchronized (this) {
      wake = line.isEmpty() ? null : line.get(nextOrNull(new ActiveBytes()));
    }
    if (wake != null) {
      wake.run();
    }
  }

  private @Nullable Claim nextOrNull(ActiveBytes active) {
    return line.keySet().stream().filter(active::hasRoomFor).findFirst().orElse(null);
  }

  /** The bytes of the streams that are not idle. */
  private final class ActiveBytes {
    private final Map<Object, Long> byConnection = new HashMap<>();
    private long allBytes;

    ActiveBytes() {
      for (Claim holder : holders) {
        if (holder.idleNanos(nanoTime.getAsLong()) < Holder.IDLE_NANOS) {
          byConnection.merge(holder.responseFlow.connection(), holder.bytes, Long::sum);
          allBytes += holder.bytes;
        }
      }
    }

    /**
     * True if the claim's connection holds less memory than is still free for reservations. A slow
     * connection thus stops at about half of that memory, and leaves the rest to the others.
     *
     * <p>Only three quarters of the limit count as free. The last quarter is headroom, because
     * small messages need no reservation, and this check ignores the size of the new message.
     */
    boolean hasRoomFor(Claim claim) {
      long ownBytes = byConnection.getOrDefault(claim.responseFlow.connection(), 0L);
      return ownBytes < limitBytes - limitBytes / 4 - allBytes;
    }
  }

  /**
   * Returns true if the claim may reserve memory now. There must be room for it, and it must either
   * be within its turn, or be the first in line for which there is room. Otherwise the claim waits
   * in line.
   */
  private boolean admit(Claim claim, Runnable wake) {
    if (claim.ended) {
      return true;
    }
    release(claim);
    long nowNanos = nanoTime.getAsLong();
    ActiveBytes active = new ActiveBytes();
    line.putIfAbsent(claim, wake);
    if (nowNanos - claim.turnEndNanos >= 0 || !active.hasRoomFor(claim)) {
      if (!claim.equals(nextOrNull(active))) {
        return false;
      }
      claim.turnEndNanos = nowNanos + TURN_NANOS;
    }
    line.remove(claim);
    return true;
  }

  private void release(Claim claim) {
    holders.remove(claim);
    usedBytes -= claim.bytes;
    claim.bytes = 0;
  }

  /**
   * Charges a claim, and returns the claims that the caller must evict to stay within the limit.
   * The idlest go first, but the limit is hard, so even a stream that is being read may be evicted.
   */
  private synchronized List<Claim> charge(Claim claim, long bytes) {
    if (claim.ended) {
      return List.of();
    }
    release(claim);
    holders.add(claim);
    usedBytes += bytes;
    claim.bytes = bytes;
    claim.movedNanos = nanoTime.getAsLong();
    List<Claim> evicted = new ArrayList<>();
    while (usedBytes > limitBytes && holders.size() > 1) {
      Claim idlest = Objects.requireNonNull(Holder.idlestOrNull(holders, 0, claim.movedNanos));
      idlest.forget();
      evicted.add(idlest);
    }
    return List.copyOf(evicted);
  }

  /** The memory of one stream. */
  public final class Claim implements Holder {
    private final ResponseFlow responseFlow;
    private final Runnable reset;

    // Guarded by the ScanMemory
    private boolean ended;
    private long bytes;
    private int window; // the flow-control window when the client last made progress
    private long movedNanos; // the time of that progress, or of the last charge
    private long turnEndNanos = nanoTime.getAsLong(); // until then it may skip the line

    private Claim(ResponseFlow responseFlow, Runnable reset) {
      this.responseFlow = responseFlow;
      this.reset = reset;
      window = responseFlow.window().getAsInt();
    }

    @Override
    public long idleNanos(long nowNanos) {
      return nowNanos - movedNanos;
    }

    @Override
    public void evict() {
      reset.run();
    }

    /**
     * Reserves memory for the next message, in place of the last one, which the client has taken.
     *
     * @param wake runs when the scan should ask again
     * @return false if the scan must wait
     */
    public boolean tryReserve(long wantedBytes, Runnable wake) {
      boolean admitted;
      List<Claim> evicted;
      synchronized (ScanMemory.this) {
        admitted = admit(this, wake);
        evicted = admitted ? charge(this, wantedBytes) : List.of();
      }
      evicted.forEach(Claim::evict);
      wakeNext();
      return admitted;
    }

    /** Stops waiting for a reservation. The stream's last message stays charged. */
    public void leaveLine() {
      synchronized (ScanMemory.this) {
        line.remove(this);
      }
      wakeNext();
    }

    /** Charges a message, which replaces the stream's reservation or its previous message. */
    public void onMessage(long messageBytes) {
      charge(this, messageBytes).forEach(Claim::evict);
    }

    public void end() {
      forget();
      wakeNext();
    }

    private void forget() {
      synchronized (ScanMemory.this) {
        ended = true;
        line.remove(this);
        release(this);
      }
    }
  }
}
