package io.cairn.replication.simulator.world;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.record.OperationCursor;
import java.util.List;
import java.util.stream.Stream;

/** The keys that clients use. The simulator handles keys and values as text. */
public final class Keys {
  /** Keys that hold text. No value is written twice. */
  public static final List<String> REGISTERS = List.of("a", "b", "c", "d", "e", "f", "g", "h");

  /** Keys that transactions increment. */
  public static final List<String> COUNTERS = List.of("a+", "f+");

  public static final String LOCK = "z!";

  public static final List<String> ALL =
      Stream.of(REGISTERS, COUNTERS, List.of(LOCK)).flatMap(List::stream).sorted().toList();

  private Keys() {}

  public static Key key(String text) {
    return Key.of(text.getBytes(UTF_8));
  }

  public static ByteSource bytes(String text) {
    return ByteSource.of(text.getBytes(UTF_8));
  }

  /**
   * @param end exclusive; empty for no end
   */
  public static KeySelection.Range range(String start, String end) {
    return new KeySelection.Range(key(start), key(end));
  }

  public static KeySelection select(KeySelection.Range range) {
    return KeySelection.of(List.of(range));
  }

  /** Returns those of {@link #ALL} that are selected. */
  public static List<String> within(KeySelection selection) {
    return ALL.stream().filter(each -> selection.contains(key(each))).toList();
  }

  public static String text(Key key) {
    return text(key.array(), key.position(), key.length());
  }

  public static String text(byte[] array, int position, int length) {
    return new String(array, position, length, UTF_8);
  }

  public static String keyOf(OperationCursor cursor) {
    return text(cursor.array(), cursor.keyPosition(), cursor.keyLength());
  }

  public static String valueOf(OperationCursor cursor) {
    return text(cursor.array(), cursor.valuePosition(), cursor.valueLength());
  }

  /** True if the operation is a put or a delete of the key, or deletes a range with it. */
  public static boolean isChangedBy(OperationCursor cursor, String key) {
    return switch (cursor.kind()) {
      case PUT, DELETE -> keyOf(cursor).equals(key);
      case DELETE_RANGE -> isInRangeOf(cursor, key);
      default -> false;
    };
  }

  /** True if the key is in the range of an operation that deletes or keeps a range. */
  public static boolean isInRangeOf(OperationCursor cursor, String key) {
    String end = valueOf(cursor);
    return keyOf(cursor).compareTo(key) <= 0 && (end.isEmpty() || key.compareTo(end) < 0);
  }

  /** Returns the shard that has the key. */
  public static ShardMetadata ownerOf(ClusterMetadata metadata, Key key) {
    ShardMetadata owner = null;
    for (ShardMetadata shard : metadata.shards().values()) {
      if (shard.start().compareTo(key) <= 0
          && (owner == null || owner.start().compareTo(shard.start()) < 0)) {
        owner = shard;
      }
    }
    return Invariant.checkPresent(owner, "I10: every key belongs to a shard");
  }
}
