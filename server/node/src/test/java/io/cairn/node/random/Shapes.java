package io.cairn.node.random;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.FeedCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes random messages from their descriptors, so a new field is tried without a change here. Most
 * have only a few odd values, because a node does not look past the first that it refuses.
 */
final class Shapes {
  /** Without these fields a request is refused at once. */
  private static final Set<String> NEEDED =
      Set.of("key", "id", "client_id", "attempt", "at", "name", "node_id", "accept_data_loss");

  static final List<String> KEYS =
      List.of("\0", "a", "a\0", "g", "h", "h\0", "m", "n", "z", "\377", "\377\377", "1", "-5");
  private static final List<Long> NUMBERS =
      List.of(
          0L,
          -1L,
          -2L,
          255L,
          65_536L,
          (long) Integer.MAX_VALUE,
          (long) Integer.MIN_VALUE,
          1L << 32,
          315_619_200_000L, // the longest time to live
          Long.MAX_VALUE / 1_000_000 + 1, // overflows as nanoseconds
          Long.MAX_VALUE - 1,
          Long.MAX_VALUE,
          Long.MIN_VALUE);
  private static final List<String> SETTING_VALUES =
      List.of("0", "1", "2", "100", "on", "off", "1ms", "1s", "1MiB", "1024GiB");
  private static final List<String> ODD_TEXTS =
      List.of(
          "",
          "-1",
          "-1s",
          "-1MiB",
          "4294967297",
          "9223372036854775807h",
          "9007199254740993GiB",
          "%s{}\n\0",
          "\u00e9\u20ac".repeat(20_000));

  /** Bounds the messages with huge lists, which could otherwise contain further huge lists. */
  private static final int MAX_VALUES = 3_000;

  private final Random random;
  private final NodeConfig.Limits limits;

  /** Cursors that the nodes have sent. */
  private final List<ByteString> cursors;

  private double oddness;
  private int values;

  Shapes(Random random, NodeConfig.Limits limits, List<ByteString> cursors) {
    this.limits = limits;
    this.random = random;
    this.cursors = cursors;
  }

  Message message(Descriptor type) {
    oddness = pick(List.of(0.0, 0.03, 0.1, 0.1, 0.4));
    values = 0;
    return fill(type);
  }

  private Message fill(Descriptor type) {
    Message.Builder message = DynamicMessage.newBuilder(type);
    for (OneofDescriptor choice : type.getRealOneofs()) {
      if (!isOdd()) {
        set(message, pick(choice.getFields()));
      }
    }
    for (FieldDescriptor field : type.getFields()) {
      if (field.getRealContainingOneof() == null && (isUsual(field) != isOdd())) {
        set(message, field);
      }
    }
    if (!isOdd()) {
      putInOrder(message);
    }
    if (isOdd()) {
      UnknownFieldSet.Field unknown = UnknownFieldSet.Field.newBuilder().addVarint(1).build();
      message.setUnknownFields(UnknownFieldSet.newBuilder().addField(999, unknown).build());
    }
    return message.build();
  }

  /** Follows the rules between fields, which few messages would follow by chance. */
  private static void putInOrder(Message.Builder message) {
    Descriptor type = message.getDescriptorForType();
    FieldDescriptor start = type.findFieldByName("start");
    FieldDescriptor end = type.findFieldByName("end");
    FieldDescriptor prefix = type.findFieldByName("prefix");
    FieldDescriptor writes = type.findFieldByName("writes");
    if (prefix != null && message.hasField(prefix)) {
      message.clearField(start).clearField(end);
    } else if (start != null && end != null && message.hasField(end)) {
      List<ByteString> ends =
          Stream.of(start, end)
              .map(field -> (ByteString) message.getField(field))
              .sorted(ByteString.unsignedLexicographicalComparator())
              .toList();
      message.setField(start, ends.get(0)).setField(end, ends.get(1));
    } else if (writes != null) {
      FieldDescriptor clear = writes.getMessageType().findFieldByName("clear");
      message.setField(
          writes,
          ((List<?>) message.getField(writes))
              .stream()
                  .sorted(Comparator.comparing(write -> !((Message) write).hasField(clear)))
                  .toList());
    }
  }

  private boolean isUsual(FieldDescriptor field) {
    return switch (field.getName()) {
      case "operations", "writes", "keys" -> true;
      case "condition" -> field.getContainingType().getName().equals("TxnCheck") || oneIn(3);
      case "max_staleness_millis", "heartbeat_millis", "prefix", "shards" -> oneIn(8);
      case "checks", "unchanged" -> oneIn(3);
      case "start" -> field.hasPresence() ? !oneIn(8) : oneIn(2);
      default -> NEEDED.contains(field.getName()) || oneIn(2);
    };
  }

  private void set(Message.Builder message, FieldDescriptor field) {
    if (!field.isRepeated()) {
      message.setField(field, value(field));
      return;
    }
    int count =
        isOdd() && oneIn(3)
            ? pick(List.of(17, 100, limits.maxKeysPerRequest(), limits.maxKeysPerRequest() + 1))
            : pick(List.of(1, 1, 1, 2, 3));
    for (int i = 0; i < count && values < MAX_VALUES; i++) {
      message.addRepeatedField(field, value(field));
    }
  }

  private Object value(FieldDescriptor field) {
    values++;
    return switch (field.getJavaType()) {
      case INT -> (int) number(field);
      case LONG -> number(field);
      case FLOAT -> (float) number(field);
      case DOUBLE -> (double) number(field);
      case BOOLEAN -> !isOdd();
      case STRING -> text(field);
      case BYTE_STRING ->
          switch (field.getName()) {
            case "cursor" -> cursor();
            case "start" -> oneIn(2) ? ByteString.EMPTY : bytes(); // so ranges cover each other
            default -> bytes();
          };
      case ENUM ->
          isOdd()
              ? field.getEnumType().findValueByNumberCreatingIfUnknown(pick(NUMBERS).intValue())
              : pick(field.getEnumType().getValues());
      case MESSAGE -> fill(field.getMessageType());
    };
  }

  private long number(FieldDescriptor field) {
    if (isOdd()) {
      return pick(NUMBERS);
    }
    String name = field.getName();
    if (name.equals("id")) {
      return values;
    } else if (name.equals("sequence")) {
      return random.nextInt(200); // so different writes sometimes have the same id
    } else if (name.contains("offset") || name.contains("version") || name.contains("millis")) {
      return random.nextInt(1, 1 << random.nextInt(1, 12));
    }
    return random.nextInt(NEEDED.contains(name) ? 1 : 0, 4);
  }

  private String text(FieldDescriptor field) {
    if (isOdd()) {
      return pick(ODD_TEXTS);
    }
    return field.getName().equals("name")
        ? pick(List.of(ClusterSetting.values())).title()
        : pick(SETTING_VALUES);
  }

  private ByteString bytes() {
    if (!isOdd()) {
      return ByteString.copyFrom(Span.bytes(pick(KEYS)));
    }
    int limit = oneIn(3) ? limits.maxValueBytes() : limits.maxKeyBytes();
    int size = pick(List.of(0, limit / 2, limit, limit, limit + 1, 3 * limit));
    byte[] bytes = new byte[values > 100 ? 0 : size];
    Arrays.fill(bytes, Span.bytes(pick(KEYS))[0]);
    return ByteString.copyFrom(bytes);
  }

  /** Returns a real cursor, usually with another value in some field, or with damaged bytes. */
  private ByteString cursor() {
    if (cursors.isEmpty()) {
      return bytes();
    }
    ByteString real = cursors.get((int) (random.nextDouble() * cursors.size()));
    if (oneIn(4)) {
      return oneIn(2) ? real : damage(real);
    }
    try {
      double before = oddness;
      oddness = 0.5;
      Message changed = change(DynamicMessage.parseFrom(FeedCursor.getDescriptor(), real));
      oddness = before;
      return changed.toByteString();
    } catch (InvalidProtocolBufferException notACursor) {
      throw new AssertionError(notACursor);
    }
  }

  private Message change(Message real) {
    Message.Builder changed = real.toBuilder();
    List<FieldDescriptor> fields = new ArrayList<>(real.getDescriptorForType().getFields());
    List<FieldDescriptor> lists =
        fields.stream()
            .filter(field -> field.isRepeated() && real.getRepeatedFieldCount(field) > 0)
            .toList();
    FieldDescriptor field = lists.isEmpty() || oneIn(3) ? pick(fields) : pick(lists);
    if (lists.contains(field) && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      int index = random.nextInt(real.getRepeatedFieldCount(field));
      Message element = change((Message) real.getRepeatedField(field, index));
      if (oneIn(4)) {
        changed.addRepeatedField(field, element);
      } else {
        changed.setRepeatedField(field, index, element);
      }
    } else if (!field.isRepeated()
        && real.hasField(field)
        && real.getField(field) instanceof Message inner) {
      changed.setField(field, change(inner));
    } else if (oneIn(5)) {
      changed.clearField(field);
    } else {
      set(changed, field);
    }
    return oneIn(3) ? change(changed.build()) : changed.build();
  }

  /** Cuts the bytes short, changes one, or appends noise. */
  ByteString damage(ByteString whole) {
    byte[] bytes = whole.toByteArray();
    if (bytes.length == 0 || oneIn(4)) {
      byte[] noise = new byte[random.nextInt(1, 20)];
      random.nextBytes(noise);
      return whole.concat(ByteString.copyFrom(noise));
    }
    int place = random.nextInt(bytes.length);
    if (oneIn(3)) {
      return whole.substring(0, place);
    }
    bytes[place] = (byte) random.nextInt();
    return ByteString.copyFrom(bytes);
  }

  private boolean isOdd() {
    return random.nextDouble() < oddness;
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }
}
