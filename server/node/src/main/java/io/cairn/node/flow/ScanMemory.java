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
 * Limits the memory of the scans' messages that clients have not read yet. A message stays until
 * its stream closes, which may be long after the scan has ended and given up its slot. Each stream
 * has a {@link Claim}, which is charged for its latest message. Beyond the limit, streams are
 * reset, and the clients resume them.
 *
 * <p>Only idle streams should be reset: scans that are being read would resume at once, and reset
 * each other again before any message arrives. So a large message needs a reservation, and waits in
 * line for it while the messages that are on their way fill the memory. Thread-safe.
 */
public final class ScanMemory {
  /** A message up to this size needs no reservation. */
  public static final long SMALL_BYTES = 128 << 10;

  /**
   * For this time a scan may send further messages without going to the end of the line. The scans
   * in line are woken as often, so that they can tell their clients to keep waiting.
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
    return line.keySet().stream().filter(active::leaveRoomFor).findFirst().orElse(null);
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
     * A connection may hold only as much as remains free, so slow links leave room for the others.
     * The last quarter is for small messages, and for the large one that crosses the threshold.
     */
    boolean leaveRoomFor(Claim claim) {
      long ownBytes = byConnection.getOrDefault(claim.responseFlow.connection(), 0L);
      return ownBytes < limitBytes - limitBytes / 4 - allBytes;
    }
  }

  /** Returns true if the claim may go ahead. Otherwise it is in line. */
  private boolean admit(Claim claim, Runnable wake) {
    if (claim.ended) {
      return true;
    }
    release(claim);
    long nowNanos = nanoTime.getAsLong();
    ActiveBytes active = new ActiveBytes();
    line.putIfAbsent(claim, wake);
    if (nowNanos - claim.turnEndNanos >= 0 || !active.leaveRoomFor(claim)) {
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
   * The limit is hard, so these need not have been idle for long.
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

    /** Called when the scan reads no more here. Its last message stays charged. */
    public void leaveLine() {
      synchronized (ScanMemory.this) {
        line.remove(this);
      }
      wakeNext();
    }

    /** Charges a message in place of its reservation, or of the last one. */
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
