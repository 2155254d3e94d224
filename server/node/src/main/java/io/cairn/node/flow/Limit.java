package io.cairn.node.flow;

import com.google.common.base.Enums;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A limit that refuses or delays calls. Its label is the name of its setting, if it has one. */
public enum Limit {
  DEADLINE("deadline"),
  CONNECTION_QUEUE("connection-queue"),
  WRITE_QUEUE("write-queue"),
  READ_QUEUE("read-queue"),
  MAX_IN_FLIGHT("limits.max-in-flight"),
  MAX_PIPELINED("limits.max-pipelined"),
  MAX_UNAPPLIED("limits.max-unapplied"),
  MAX_WAITING_READS("limits.max-waiting-reads"),
  MAX_SCANS("limits.max-scans"),
  SCAN_DISK("scan-disk"),
  MAX_SUBSCRIPTIONS("feed.max-subscriptions"),
  WATCH_MEMORY("watch-memory"),
  PARTIAL_REQUESTS("partial-requests"),
  OPEN_CALLS("open-calls"),
  PENDING_CLEARS("pending-clears"),
  DISK_RESERVE("log.disk-reserve"),
  WRITE_PAUSE("write-pause"),
  KEY_LOCK("key-lock"),
  COMPACTION("compaction"),
  EXPIRY("expiry");

  private static final String KEY = "limit";

  private final String label;

  Limit(String label) {
    this.label = label;
  }

  public String label() {
    return label;
  }

  /** Returns an OVERLOADED status that names this limit, so that the metrics can attribute it. */
  public FailureStatus refusal(String message) {
    return FailureStatus.ofRead(Failure.OVERLOADED, message).withMetadata(Map.of(KEY, name()));
  }

  /** Returns the limit whose {@link #refusal} this is. */
  public static @Nullable Limit causeOrNull(FailureStatus status) {
    String name = status.metadata().get(KEY);
    return name == null ? null : Enums.getIfPresent(Limit.class, name).orNull();
  }
}
