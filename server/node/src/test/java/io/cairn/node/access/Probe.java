package io.cairn.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.cairn.v1.KeyRange;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One place in a request that names keys. The places are found by walking the descriptors, so a new
 * field fails the tests until it is listed here, and checked by the node.
 */
record Probe(MethodDescriptor<?, ?> method, List<FieldDescriptor> path, boolean writes) {

  /** True for a field that writes. */
  private static final Map<String, Boolean> KEYS =
      Map.ofEntries(
          Map.entry("GetRequest.key", false),
          Map.entry("ExistsRequest.key", false),
          Map.entry("MultiGetRequest.keys", false),
          Map.entry("ScanRequest.range", false),
          Map.entry("KeysRequest.range", false),
          Map.entry("PageRequest.range", false),
          Map.entry("OpenMomentRequest.range", false),
          Map.entry("WatchRequest.ranges", false),
          Map.entry("TxnCheck.key", false),
          Map.entry("TxnRequest.gets", false),
          Map.entry("TxnRequest.unchanged", false),
          Map.entry("PutRequest.key", true),
          Map.entry("DeleteRequest.key", true),
          Map.entry("IncrementRequest.key", true),
          Map.entry("SetExpiryRequest.key", true),
          Map.entry("ClearRequest.range", true),
          Map.entry("UnfinishedRestore.keys", true),
          Map.entry("BackupsRequest.end_restore", true),
          Map.entry("TxnPut.key", true),
          Map.entry("TxnIncrement.key", true),
          Map.entry("TxnWrite.delete", true),
          Map.entry("TxnWrite.clear", true));

  /** Values, and positions that only narrow or delay what the checked fields select. */
  private static final Set<String> NO_KEYS =
      Set.of(
          "PutRequest.value",
          "TxnPut.value",
          "Condition.value",
          "ScanRequest.after",
          "KeysRequest.after",
          "PageRequest.after",
          "OpenMomentRequest.after",
          "WatchRequest.cursor",
          "PipelineOperation.principal",
          "LastCut.run",
          "UnfinishedRestore.run",
          "UnfinishedRestore.options",
          "Seen.start",
          "Seen.end");

  static List<Probe> of(MethodDescriptor<?, ?> method) {
    List<Probe> probes = new ArrayList<>();
    for (FieldDescriptor field : empty(method).getDescriptorForType().getFields()) {
      walk(method, List.of(field), probes);
    }
    return probes;
  }

  private static void walk(
      MethodDescriptor<?, ?> method, List<FieldDescriptor> path, List<Probe> probes) {
    FieldDescriptor field = path.get(path.size() - 1);
    String name = field.getContainingType().getName() + "." + field.getName();
    if (KEYS.containsKey(name)) {
      probes.add(new Probe(method, path, KEYS.get(name)));
    } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      for (FieldDescriptor inner : field.getMessageType().getFields()) {
        walk(method, Stream.concat(path.stream(), Stream.of(inner)).toList(), probes);
      }
    } else if (field.getType() == FieldDescriptor.Type.BYTES
        || field.getType() == FieldDescriptor.Type.STRING) {
      assertThat(NO_KEYS).as("%s may name a key, and has no rule", path).contains(name);
    }
  }

  static Message empty(MethodDescriptor<?, ?> method) {
    return (Message)
        Objects.requireNonNull(
            ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype());
  }

  /**
   * Returns a request that names a key or a prefix here.
   *
   * @param decoy comes first in each list, to show that later items are checked too
   */
  Message request(String key, String decoy) {
    Message.Builder request = empty(method).newBuilderForType();
    if (path.stream().anyMatch(FieldDescriptor::isRepeated)) {
      set(request, path, decoy);
    }
    return set(request, path, key);
  }

  private static Message set(Message.Builder message, List<FieldDescriptor> path, String key) {
    FieldDescriptor field = path.get(0);
    ByteString bytes = ByteString.copyFromUtf8(key);
    Object value;
    if (path.size() > 1) {
      Message.Builder inner =
          field.isRepeated()
              ? message.newBuilderForField(field)
              : ((Message) message.getField(field)).toBuilder();
      value = set(inner, path.subList(1, path.size()), key);
    } else {
      boolean isRange = field.getType() == FieldDescriptor.Type.MESSAGE;
      value = isRange ? KeyRange.newBuilder().setPrefix(bytes).build() : bytes;
    }
    return (field.isRepeated()
            ? message.addRepeatedField(field, value)
            : message.setField(field, value))
        .build();
  }

  @Override
  public String toString() {
    return method.getBareMethodName() + path.stream().map(FieldDescriptor::getName).toList();
  }
}
