package io.cairn.node.kv.read;

import io.cairn.node.kv.read.DiskReads.DiskRead;
import io.cairn.node.trace.Span;
import io.cairn.node.trace.Stage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The queue of {@link DiskReads}. The keys of its first few dozen reads have been <i>announced</i>:
 * their stores have been asked to prefetch them, so that the disk fetches their blocks in parallel.
 * Those reads stay in the queue, so that any reader thread can take them, and so that their wait
 * still counts for load shedding. Not thread-safe.
 */
final class WaitingReads {

  /** A read, from its arrival until it is done. That time is a span in its call's trace. */
  static final class Waiting extends Span {
    final DiskRead read;

    /**
     * The number of reads that had been served when this one arrived. Load shedding uses it to work
     * out how many were served during this read's wait.
     */
    final long ticket;

    /** The number of keys that the read can announce; 0 if it names none. */
    final int keys;

    private boolean isAnnounced;

    Waiting(DiskRead read, long sinceNanos, long ticket) {
      super(Stage.DISK_READ, sinceNanos);
      this.read = read;
      this.ticket = ticket;
      keys = read.keyCount();
    }

    /** True if the stores have been asked to prefetch keys of this read. */
    boolean isHinted() {
      return isAnnounced && keys > 0;
    }

    /** Returns true if nobody waits for the result any more. */
    boolean isUseless(long nowNanos) {
      return isLate(nowNanos) || read.isAbandoned();
    }

    boolean isLate(long nowNanos) {
      return read.deadlineNanos() != Long.MAX_VALUE && read.deadlineNanos() - nowNanos <= 0;
    }

    /** Returns what the read counts towards {@code ANNOUNCED_KEYS}. */
    private int weight() {
      return Math.max(1, keys);
    }
  }

  /** The most keys that are announced ahead of their reads. */
  private static final int ANNOUNCED_KEYS = 128;

  /** More keys are announced when only so many are left, because large batches cost less. */
  private static final int REFILL_KEYS = 16;

  private final Queue<Waiting> announced = new ArrayDeque<>();
  private final Queue<Waiting> unannounced = new ArrayDeque<>();

  /** The total weight of the reads in {@link #announced}. */
  private int announcedKeys;

  int size() {
    return announced.size() + unannounced.size();
  }

  void add(Waiting read) {
    unannounced.add(read);
  }

  @Nullable Waiting pollOrNull() {
    Waiting next = announced.poll();
    if (next == null) {
      return unannounced.poll();
    }
    announcedKeys -= next.weight();
    return next;
  }

  /**
   * Takes out the reads that the caller must announce now, and then put back with {@link
   * #onAnnounced}. Meanwhile no other reader can take them, because it would read their blocks
   * before the prefetch has begun.
   */
  List<Waiting> nextToAnnounce() {
    Waiting first = unannounced.peek();
    if (first == null || announcedKeys > REFILL_KEYS) {
      return List.of();
    }
    if (size() == 1 && first.keys <= 1) {
      return List.of(); // a lone get would only be delayed
    }
    List<Waiting> reads = new ArrayList<>();
    for (int keys = announcedKeys; !unannounced.isEmpty() && keys < ANNOUNCED_KEYS; ) {
      Waiting next = unannounced.remove();
      next.isAnnounced = true;
      keys += next.weight();
      reads.add(next);
    }
    return List.copyOf(reads);
  }

  void onAnnounced(List<Waiting> reads) {
    announced.addAll(reads);
    reads.forEach(read -> announcedKeys += read.weight());
  }

  /** Removes the reads of calls that have ended, and returns their number. */
  int removeAbandoned() {
    int length = unannounced.size();
    unannounced.removeIf(each -> each.read.isAbandoned());
    return length - unannounced.size();
  }
}
