package io.cairn.api;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ResponseHeader;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes protos as lines of text, one for each thing that another program may rely on. A missing
 * line is an incompatible change; a new line is an addition.
 */
final class WireFormat {

  /** The protos for programs, as opposed to those that nodes use among themselves. */
  static final List<FileDescriptor> FILES =
      List.of(
          ResponseHeader.getDescriptor().getFile(),
          fileOf(KvGrpc.getServiceDescriptor().getSchemaDescriptor()),
          fileOf(ClusterGrpc.getServiceDescriptor().getSchemaDescriptor()),
          fileOf(ChangeFeedGrpc.getServiceDescriptor().getSchemaDescriptor()));

  private WireFormat() {}

  /** Prints the lines of the release on the class path, for {@code .ci/record-interfaces}. */
  static void main() {
    describe(FILES).forEach(IO::println);
  }

  private static FileDescriptor fileOf(@Nullable Object schema) {
    return ((ProtoFileDescriptorSupplier) Objects.requireNonNull(schema)).getFileDescriptor();
  }

  static List<String> describe(Collection<FileDescriptor> files) {
    TreeSet<String> lines = new TreeSet<>();
    for (FileDescriptor file : files) {
      file.getMessageTypes().forEach(message -> describe(message, lines));
      file.getEnumTypes().forEach(type -> describe(type, lines));
      file.getServices().forEach(service -> describe(service, lines));
    }
    return List.copyOf(lines);
  }

  private static void describe(Descriptor message, Collection<String> lines) {
    for (FieldDescriptor field : message.getFields()) {
      lines.add(
          String.format(
              Locale.ROOT,
              "field %s %d %s%s %s",
              message.getFullName(),
              field.getNumber(),
              field.isRepeated() ? "repeated " : "",
              type(field),
              field.getName()));
    }
    message.getNestedTypes().forEach(nested -> describe(nested, lines));
    message.getEnumTypes().forEach(nested -> describe(nested, lines));
  }

  private static String type(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case MESSAGE -> field.getMessageType().getFullName();
      case ENUM -> field.getEnumType().getFullName();
      default -> field.getType().name().toLowerCase(java.util.Locale.ROOT);
    };
  }

  private static void describe(EnumDescriptor type, Collection<String> lines) {
    for (EnumValueDescriptor value : type.getValues()) {
      lines.add(
          String.format(
              Locale.ROOT,
              "value %s %d %s",
              type.getFullName(),
              value.getNumber(),
              value.getName()));
    }
  }

  private static void describe(ServiceDescriptor service, Collection<String> lines) {
    for (MethodDescriptor method : service.getMethods()) {
      lines.add(
          "method %s/%s (%s%s) returns (%s%s)"
              .formatted(
                  service.getFullName(),
                  method.getName(),
                  method.isClientStreaming() ? "stream " : "",
                  method.getInputType().getFullName(),
                  method.isServerStreaming() ? "stream " : "",
                  method.getOutputType().getFullName()));
    }
  }

  /** Returns the lines of {@code promised} that are missing from {@code present}. */
  static List<String> broken(List<String> promised, List<String> present) {
    return promised.stream().filter(line -> !present.contains(line)).toList();
  }
}
