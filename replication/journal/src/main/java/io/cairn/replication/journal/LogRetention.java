package io.cairn.replication.journal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Divides a node's <i>retention</i>, the bytes of old log records that it may keep, among the logs
 * of its shards. The logs keep the newest bytes, whichever log has them. A replica or a watch that
 * was away then finds all that it has missed, as long as the node as a whole has written less than
 * the retention. Not thread-safe.
 *
 * <p>To know which bytes are the oldest, it counts each log's writes in <i>slices</i>. A slice ends
 * when all logs together have written 1/64 of the retention. The oldest slice is given up once the
 * newer ones fill the retention without it.
 *
 * @param <L> identifies a log
 */
final class LogRetention<L> {
  /** The bytes of one slice count as equally old. */
  private static final int SLICES = 64;

  private final long sliceBytes;
  private final long totalBytes;

  /** The bytes that each log wrote in each slice of time, oldest first. Never empty. */
  private final Deque<Map<L, Long>> slices = new ArrayDeque<>();

  /** Each log's bytes in all {@link #slices} together. */
  private final Map<L, Long> kept = new HashMap<>();

  /**
   * The bytes that each log had when it was opened. Their age is unknown, so they are the first to
   * be given up. Every open log has an entry, so the size of this map is the number of logs.
   */
  private final Map<L, Long> inherited = new HashMap<>();

  /**
   * The fraction of its {@link #inherited} bytes that each log still keeps. It falls from 1 to 0 as
   * new writes fill the retention.
   */
  private double inheritedShare = 1;

  LogRetention(long totalBytes) {
    this.totalBytes = totalBytes;
    sliceBytes = Math.max(1, totalBytes / SLICES);
    slices.add(new HashMap<>());
  }

  void onOpened(L log, long bytes) {
    inherited.put(log, bytes);
  }

  void onWritten(L log, long bytes) {
    if (bytes > 0) {
      slices.getLast().merge(log, bytes, Long::sum);
      kept.merge(log, bytes, Long::sum);
    }
  }

  void onClosed(L log) {
    inherited.remove(log);
    kept.remove(log);
    slices.forEach(slice -> slice.remove(log));
  }

  /** Gives up the oldest bytes that exceed the retention. */
  void age() {
    if (sum(slices.getLast()) >= sliceBytes) {
      slices.add(new HashMap<>());
    }
    long bytes = sum(kept);
    while (slices.size() > 1
        && (slices.getFirst().isEmpty() || bytes - sum(slices.getFirst()) >= totalBytes)) {
      Map<L, Long> oldest = slices.removeFirst();
      oldest.forEach((log, gone) -> kept.merge(log, -gone, Long::sum));
      bytes -= sum(oldest);
    }
    inheritedShare =
        Math.min(1, (double) Math.max(0, totalBytes - bytes) / Math.max(1, sum(inherited)));
  }

  /**
   * Returns how many of its newest bytes a log keeps. That is at least a quarter of an equal share,
   * so that a busy shard does not erase the short history of a quiet one.
   */
  long bytesOf(L log) {
    long newest =
        kept.getOrDefault(log, 0L) + (long) (inheritedShare * inherited.getOrDefault(log, 0L));
    return Math.max(newest, totalBytes / 4 / Math.max(1, inherited.size()));
  }

  private long sum(Map<L, Long> bytes) {
    return bytes.values().stream().mapToLong(Long::longValue).sum();
  }
}
