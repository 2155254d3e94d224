package io.cairn.node.config;

import java.util.Locale;

/**
 * A setting of the node.
 *
 * @param key name in the file; the flag has two dashes before it
 * @param defaultText the default, as a user would write it
 * @param min smallest value, in the kind's unit; only for kinds that have a range
 * @param max largest value
 * @param meaning one or two sentences for the documentation
 */
public record Setting(
    String key, Kind kind, String defaultText, long min, long max, String meaning) {

  /** The form in which a value is written, and its unit in memory. */
  public enum Kind {
    TEXT("text"),
    /** A file or directory. Empty means none, where that is allowed. */
    PATH("path"),
    /** {@code host:port}. */
    ADDRESS("host:port"),
    NUMBER("number"),
    /** Bytes, written with a unit: {@code 64MiB}. */
    SIZE("size"),
    /** Milliseconds, written with a unit: {@code 5s}. */
    DURATION("duration"),
    SWITCH("true or false");

    private final String label;

    Kind(String label) {
      this.label = label;
    }

    public String label() {
      return label;
    }

    boolean hasRange() {
      return this == NUMBER || this == SIZE || this == DURATION;
    }
  }

  /** The environment variable that sets it. */
  public String environmentName() {
    return "CAIRN_" + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
  }

  /** The allowed range, for users; empty if the kind has no range. */
  public String range() {
    return kind.hasRange() ? Values.format(kind, min) + " to " + Values.format(kind, max) : "";
  }
}
