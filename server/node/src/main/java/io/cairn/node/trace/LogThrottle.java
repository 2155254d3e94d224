package io.cairn.node.trace;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Lets one line a second into a log, and counts the others. Thread-safe. */
public final class LogThrottle {
  private boolean hasPassed;
  private long lastNanos;
  private long skipped;

  /** Returns null to skip this line, else its end, which says how many were skipped before. */
  public synchronized @Nullable String passOrNull(long nowNanos) {
    if (hasPassed && nowNanos - lastNanos < TimeUnit.SECONDS.toNanos(1)) {
      skipped++;
      return null;
    }
    String end = skipped == 0 ? "" : " (and " + skipped + " more since the last such line)";
    hasPassed = true;
    lastNanos = nowNanos;
    skipped = 0;
    return end;
  }
}
