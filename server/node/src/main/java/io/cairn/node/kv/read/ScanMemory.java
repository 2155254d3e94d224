package io.cairn.node.kv.read;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits the memory of the scans' messages that clients have not taken yet. A message stays until
 * its stream closes, which may be long after the scan has ended and given up its slot. Beyond the
 * limit, streams are reset, and the Java client resumes them. Any thread.
 */
final class ScanMemory {
  private record Message(long bytes, long number) {}

  private final long limitBytes;

  // Guarded by this
  private final Map<Claim, Message> newest = new HashMap<>();
  private long usedBytes;
  private long messages;

  ScanMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * @param reset frees the stream's messages. It runs on the thread of another scan.
   */
  Claim open(Runnable reset) {
    return new Claim(reset);
  }

  /** Returns the claims that must go: those that have held the most, for the longest time. */
  private synchronized List<Claim> charge(Claim claim, long bytes) {
    if (claim.ended) {
      return List.of();
    }
    Message before = newest.put(claim, new Message(bytes, ++messages));
    usedBytes += bytes - (before == null ? 0 : before.bytes);
    List<Claim> evicted = new ArrayList<>();
    while (usedBytes > limitBytes && newest.size() > 1) {
      Claim worst =
          Collections.max(
                  newest.entrySet(),
                  Map.Entry.comparingByValue(
                      Comparator.comparingDouble(
                          message -> (double) message.bytes * (messages - message.number))))
              .getKey();
      worst.end();
      evicted.add(worst);
    }
    return evicted;
  }

  /** The memory of one stream. */
  final class Claim {
    private final Runnable reset;
    private boolean ended; // guarded by the ScanMemory

    private Claim(Runnable reset) {
      this.reset = reset;
    }

    /** Charges a message in place of the last one, which the client has taken. */
    void onMessage(long bytes) {
      charge(this, bytes).forEach(other -> other.reset.run());
    }

    void end() {
      synchronized (ScanMemory.this) {
        ended = true;
        Message last = newest.remove(this);
        usedBytes -= last == null ? 0 : last.bytes;
      }
    }
  }
}
