package io.cairn.node.trace;

import java.util.Locale;

/**
 * The stages among which a call's time is divided. docs/run/monitoring.md explains each to
 * operators.
 */
public enum Stage {
  ADMISSION,
  KEY_LOCK,
  WRITE_PAUSE,
  FSYNC,
  FOLLOWER,
  BACKPRESSURE,
  DISK_READ,
  FORWARD,
  JVM_PAUSE,
  REPLY,
  OTHER;

  /** Returns the name in the log and in the metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
