package io.cairn.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Makes seeds from a message's type, so that the fuzzer knows each field, also of new messages. */
public final class Samples {
  private static final int MAX_DEPTH = 5;

  private Samples() {}

  /** Returns a target for code that reads messages of this type. */
  public static <M extends Message> FuzzTarget target(String name, M type, Consumer<M> reader) {
    @SuppressWarnings("unchecked") // a message's parser returns its type
    FuzzTarget.Parser parser = input -> reader.accept((M) type.getParserForType().parseFrom(input));
    return FuzzTarget.of(name, parser, of(type)).refusing(InvalidProtocolBufferException.class);
  }

  /** Returns a message with all fields, and one for each choice of its oneofs. */
  static byte[][] of(Message type) {
    Message full = full(type.newBuilderForType(), 0);
    List<byte[]> seeds = new ArrayList<>();
    seeds.add(full.toByteArray());
    for (FieldDescriptor field : type.getDescriptorForType().getFields()) {
      if (field.getRealContainingOneof() != null) {
        Message.Builder choice = full.toBuilder();
        seeds.add(choice.setField(field, value(choice, field, 0)).build().toByteArray());
      }
    }
    return seeds.toArray(byte[][]::new);
  }

  private static Message full(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (depth == MAX_DEPTH) {
        break;
      } else if (field.isRepeated()) {
        message.addRepeatedField(field, value(message, field, depth));
      } else {
        message.setField(field, value(message, field, depth));
      }
    }
    return message.build();
  }

  private static Object value(Message.Builder message, FieldDescriptor field, int depth) {
    return switch (field.getJavaType()) {
      case INT -> 1;
      case LONG -> 1L;
      case FLOAT -> 1f;
      case DOUBLE -> 1d;
      case BOOLEAN -> true;
      case STRING -> "0123456789abcdef".repeat(2);
      case BYTE_STRING -> ByteString.copyFromUtf8("0123456789abcde" + (char) field.getNumber());
      case ENUM -> field.getEnumType().getValues().getLast();
      case MESSAGE -> full(message.newBuilderForField(field), depth + 1);
    };
  }
}
