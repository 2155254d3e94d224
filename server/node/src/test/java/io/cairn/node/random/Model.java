package io.cairn.node.random;

import static io.cairn.node.random.Span.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.Change;
import io.cairn.client.VersionedValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The sorted map with which a store must agree. It cannot predict versions, so it learns each from
 * the first answer that shows it. All other answers must show the same.
 */
final class Model {
  /** A new key's time to live is rounded up to the shard's clock, which advances in steps. */
  private static final long TTL_SLACK_MILLIS = 60_000;

  /** One change of one key. */
  static final class Write {
    final String key;
    final Change.Type type;
    final @Nullable String value;

    /** 0 for never. */
    final long ttlMillis;

    private @Nullable Write before;
    private @Nullable Write after;

    /** 0 until an answer has shown it. */
    private long version;

    private Write(String key, Change.Type type, @Nullable String value, long ttlMillis) {
      this.key = key;
      this.type = type;
      this.value = value;
      this.ttlMillis = ttlMillis;
    }

    long version() {
      return version;
    }

    void requireVersion(long shown) {
      assertThat(shown).as("the version of %s", this).isPositive();
      if (version != 0) {
        assertThat(shown).as("the version of %s", this).isEqualTo(version);
        return;
      }
      for (Write older = before; older != null; older = older.before) {
        assertThat(shown)
            .as("the version of %s after %s", this, older)
            .isGreaterThan(older.version);
        if (older.version != 0) {
          break;
        }
      }
      for (Write newer = after; newer != null; newer = newer.after) {
        if (newer.version != 0) {
          assertThat(shown)
              .as("the version of %s before %s", this, newer)
              .isLessThan(newer.version);
          break;
        }
      }
      version = shown;
    }

    @Override
    public String toString() {
      return type + " '" + key + "'" + (value == null ? "" : " = '" + value + "'");
    }
  }

  private final NavigableMap<String, Write> entries = new TreeMap<>();

  /** Also has the keys that were deleted. */
  private final Map<String, Write> newest = new HashMap<>();

  private final List<Consumer<Write>> listeners = new ArrayList<>();

  void listen(Consumer<Write> listener) {
    listeners.add(listener);
  }

  @Nullable Write getOrNull(String key) {
    return entries.get(key);
  }

  List<Write> in(Span span) {
    return entries.values().stream().filter(entry -> span.contains(entry.key)).toList();
  }

  /** Returns a copy of the keys and values. */
  NavigableMap<String, String> values() {
    NavigableMap<String, String> values = new TreeMap<>();
    entries.forEach((key, entry) -> values.put(key, entry.value));
    return values;
  }

  /** Returns a version that the key had before its newest write, or 1, which no key has twice. */
  long olderVersion(String key) {
    Write write = newest.get(key);
    return write == null || write.before == null ? 1 : Math.max(1, write.before.version);
  }

  Write put(String key, String value, long ttlMillis) {
    return add(new Write(key, Change.Type.PUT, value, ttlMillis));
  }

  Write remove(String key, Change.Type type) {
    return add(new Write(key, type, null, 0));
  }

  private Write add(Write write) {
    Write before = newest.put(write.key, write);
    if (before != null) {
      write.before = before;
      before.after = write;
    }
    if (write.value == null) {
      entries.remove(write.key);
    } else {
      entries.put(write.key, write);
    }
    listeners.forEach(listener -> listener.accept(write));
    return write;
  }

  /** Requires that a read has found the key's newest write. */
  void require(String key, @Nullable VersionedValue found) {
    Write expected = entries.get(key);
    assertThat(found == null ? null : text(found.value()))
        .as("the value of '%s'", key)
        .isEqualTo(expected == null ? null : expected.value);
    if (expected != null && found != null) {
      expected.requireVersion(found.version());
      assertThat(found.ttlMillis())
          .as("the time to live of %s", expected)
          .isBetween(
              expected.ttlMillis / 2,
              expected.ttlMillis == 0 ? 0 : expected.ttlMillis + TTL_SLACK_MILLIS);
    }
  }

  /** Requires that a read has found any of the key's writes, or nothing. */
  void requireAny(String key, @Nullable VersionedValue found) {
    if (found == null) {
      return;
    }
    for (Write write = newest.get(key); write != null; write = write.before) {
      if ((write.version == 0 || write.version == found.version())
          && text(found.value()).equals(write.value)) {
        return;
      }
    }
    throw new AssertionError("'" + key + "' never had " + found);
  }
}
