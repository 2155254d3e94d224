package io.cairn.node.kv.read;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits the memory of the scans' messages that clients have not taken yet. A message stays until
 * its stream closes, which may be long after the scan has ended and given up its slot. Beyond the
 * limit, streams are reset, and the clients resume them.
 *
 * <p>Only stalled streams should be reset: scans that are being read would resume at once, and
 * reset each other again before any message arrives. So while new messages fill much of the memory,
 * further scans wait in line until those have been taken or have become old. Any thread.
 */
final class ScanMemory {
  /** A client that has not taken a message within this time counts as stalled. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** After this time in line a scan goes ahead, even if that resets another one. */
  static final long LONGEST_WAIT_NANOS = 2 * PATIENCE_NANOS;

  /** Scans in line are woken this often, so that they can tell their clients to keep waiting. */
  private static final long ROLL_CALL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private record Message(long bytes, long number, long sentNanos) {}

  private record Waiter(Runnable wake, long sinceNanos) {}

  private final long limitBytes;
  private final LongSupplier nanoTime;

  // Guarded by this
  private final Map<Claim, Message> newest = new HashMap<>();
  private final Map<Claim, Waiter> line = new LinkedHashMap<>();
  private long usedBytes;
  private long messages;
  private long rollCallNanos;

  ScanMemory(long limitBytes, LongSupplier nanoTime) {
    this.limitBytes = limitBytes;
    this.nanoTime = nanoTime;
    rollCallNanos = nanoTime.getAsLong();
  }

  /**
   * @param reset frees the stream's messages. It runs on the thread of another scan.
   */
  Claim open(Runnable reset) {
    return new Claim(reset);
  }

  void onTick() {
    List<Waiter> waiting;
    synchronized (this) {
      long nowNanos = nanoTime.getAsLong();
      if (line.isEmpty() || nowNanos - rollCallNanos < ROLL_CALL_NANOS) {
        return;
      }
      rollCallNanos = nowNanos;
      waiting = List.copyOf(line.values());
    }
    waiting.forEach(waiter -> waiter.wake.run());
  }

  private void wakeNext() {
    Runnable first;
    synchronized (this) {
      if (line.isEmpty() || !hasRoom()) {
        return;
      }
      first = line.values().iterator().next().wake;
    }
    first.run();
  }

  /** The other half is for the messages that are being read from the disk, and for old ones. */
  private boolean hasRoom() {
    if (usedBytes < limitBytes / 2) {
      return true;
    }
    long nowNanos = nanoTime.getAsLong();
    return newest.entrySet().stream()
            .filter(entry -> entry.getKey().takesTurns)
            .map(Map.Entry::getValue)
            .filter(message -> nowNanos - message.sentNanos < PATIENCE_NANOS)
            .mapToLong(Message::bytes)
            .sum()
        < limitBytes / 2;
  }

  private synchronized boolean admit(Claim claim, Runnable wake) {
    release(claim);
    claim.takesTurns = true;
    long nowNanos = nanoTime.getAsLong();
    Waiter waiter = line.computeIfAbsent(claim, unused -> new Waiter(wake, nowNanos));
    boolean isFirst = line.keySet().iterator().next().equals(claim);
    if (claim.ended
        || (isFirst && hasRoom())
        || nowNanos - waiter.sinceNanos >= LONGEST_WAIT_NANOS) {
      line.remove(claim);
      return true;
    }
    return false;
  }

  private void release(Claim claim) {
    Message last = newest.remove(claim);
    usedBytes -= last == null ? 0 : last.bytes;
  }

  /** Returns the claims that must go: those that have held the most, for the longest time. */
  private synchronized List<Claim> charge(Claim claim, long bytes) {
    if (claim.ended) {
      return List.of();
    }
    release(claim);
    newest.put(claim, new Message(bytes, ++messages, nanoTime.getAsLong()));
    usedBytes += bytes;
    List<Claim> evicted = new ArrayList<>();
    while (usedBytes > limitBytes && newest.size() > 1) {
      Claim worst =
          Collections.max(
                  newest.entrySet(),
                  Map.Entry.comparingByValue(
                      Comparator.comparingDouble(
                          message -> (double) message.bytes * (messages - message.number))))
              .getKey();
      worst.forget();
      evicted.add(worst);
    }
    return evicted;
  }

  /** The memory of one stream. */
  final class Claim {
    private final Runnable reset;

    // Guarded by the ScanMemory
    private boolean ended;

    /** False for a forwarded scan. It never waits in line, so it must not make others wait. */
    private boolean takesTurns;

    private Claim(Runnable reset) {
      this.reset = reset;
    }

    /**
     * Returns true if the scan may read its next message. Its client must have taken the last one.
     *
     * @param wake runs when the scan should ask again
     */
    boolean mayContinue(Runnable wake) {
      boolean admitted = admit(this, wake);
      wakeNext();
      return admitted;
    }

    /** Called when the scan reads no more here. Its last message stays charged. */
    void leaveLine() {
      synchronized (ScanMemory.this) {
        line.remove(this);
      }
      wakeNext();
    }

    /** Charges a message in place of the last one, which the client has taken. */
    void onMessage(long bytes) {
      charge(this, bytes).forEach(other -> other.reset.run());
    }

    void end() {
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
