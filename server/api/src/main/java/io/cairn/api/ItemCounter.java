package io.cairn.api;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the items of a serialized protobuf message before it is parsed. An item is what the parser
 * makes an object for: a nested message, an element of a list, or an unknown field. Two bytes on
 * the wire can take a hundred in the heap, so a limit on bytes does not bound the memory.
 *
 * <p>Counting allocates nothing. Not thread-safe. Internal: for Cairn's client and node only.
 */
public final class ItemCounter {
  /** The result for bytes that are no protobuf message. */
  public static final int MALFORMED = -1;

  /** The approximate heap of an item, without the content of its keys and values. */
  public static final int ITEM_BYTES = 128;

  /**
   * The number of items that an unknown field counts as, because the parser keeps it in a tree of
   * lists.
   */
  private static final int ITEMS_OF_UNKNOWN_FIELD = 3;

  private static final int MAX_DEPTH = 32;

  /**
   * How a field counts: not at all if it is a single scalar or string, as one item if it is a list
   * element or a message, and by its length if it is a packed list.
   */
  private enum Kind {
    SINGLE,
    ELEMENT,
    MESSAGE,
    PACKED_VARINTS,
    PACKED_FIXED
  }

  /** The fields of a message type, by their tags. Immutable. */
  public static final class Schema {
    /** Indexed by tag, which is the field number and the wire type; null for an unknown field. */
    private final @Nullable Kind[] kinds;

    /** The schemas of the message fields, indexed by field number. */
    private final @Nullable Schema[] nested;

    public static Schema of(Descriptor type) {
      return new Schema(type, new HashMap<>());
    }

    private Schema(Descriptor type, Map<Descriptor, Schema> known) {
      known.put(type, this);
      int last = type.getFields().stream().mapToInt(FieldDescriptor::getNumber).max().orElse(0);
      kinds = new Kind[(last + 1) << 3];
      nested = new Schema[last + 1];
      for (FieldDescriptor field : type.getFields()) {
        int number = field.getNumber();
        int wireType = field.getLiteType().getWireType();
        kinds[number << 3 | wireType] = field.isRepeated() ? Kind.ELEMENT : Kind.SINGLE;
        if (field.getType() == FieldDescriptor.Type.MESSAGE) {
          Schema inner = known.get(field.getMessageType());
          nested[number] = inner == null ? new Schema(field.getMessageType(), known) : inner;
          kinds[number << 3 | wireType] = Kind.MESSAGE;
        } else if (field.isPackable()) {
          kinds[number << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED] =
              wireType == WireFormat.WIRETYPE_VARINT ? Kind.PACKED_VARINTS : Kind.PACKED_FIXED;
        }
      }
    }
  }

  private int position;
  private int items;
  private int limit;
  private boolean hasUnknownFields;

  /**
   * Returns the number of items in the first bytes of an array, or {@link #MALFORMED}. Counting
   * ends as soon as the number is above the limit.
   */
  public int count(Schema schema, byte[] bytes, int length, int limit) {
    position = 0;
    items = 0;
    this.limit = limit;
    hasUnknownFields = false;
    return countFields(schema, bytes, length, 0) || items > limit ? items : MALFORMED;
  }

  /** True if the message that was counted last has a field that its schema lacks. */
  public boolean hasUnknownFields() {
    return hasUnknownFields;
  }

  /** Returns false if it stops before the end. */
  private boolean countFields(Schema schema, byte[] bytes, int end, int depth) {
    while (position < end) {
      long tag = readVarint(bytes, end);
      long length =
          switch ((int) tag & 7) {
            case WireFormat.WIRETYPE_VARINT -> {
              readVarint(bytes, end);
              yield 0;
            }
            case WireFormat.WIRETYPE_FIXED64 -> Long.BYTES;
            case WireFormat.WIRETYPE_FIXED32 -> Integer.BYTES;
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> readVarint(bytes, end);
            default -> -1; // proto3 has no groups
          };
      if (tag >>> Integer.SIZE != 0 || length < 0 || length > end - position) {
        return false;
      }
      int fieldEnd = position + (int) length;
      Kind kind = tag < schema.kinds.length ? schema.kinds[(int) tag] : null;
      if (kind == Kind.MESSAGE) {
        Schema inner = schema.nested[(int) tag >>> 3];
        items++;
        if (inner == null
            || depth == MAX_DEPTH
            || !countFields(inner, bytes, fieldEnd, depth + 1)) {
          return false;
        }
      } else if (kind != Kind.SINGLE) {
        items += itemsOf(kind, bytes, fieldEnd);
      }
      if (items > limit) {
        return false;
      }
      position = fieldEnd;
    }
    return true;
  }

  private int itemsOf(@Nullable Kind kind, byte[] bytes, int end) {
    return switch (kind) {
      case null -> {
        hasUnknownFields = true;
        yield ITEMS_OF_UNKNOWN_FIELD;
      }
      case SINGLE -> 0;
      case ELEMENT, MESSAGE -> 1;
      case PACKED_FIXED -> (end - position) / Integer.BYTES;
      case PACKED_VARINTS -> {
        int lastBytes = 0;
        for (int at = position; at < end; at++) {
          lastBytes += bytes[at] >= 0 ? 1 : 0;
        }
        yield lastBytes;
      }
    };
  }

  /** Moves the position past the end if the number is cut off or too long. */
  private long readVarint(byte[] bytes, int end) {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && position < end; shift += 7) {
      byte next = bytes[position++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    position = end + 1;
    return 0;
  }
}
