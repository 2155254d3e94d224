package io.cairn.client.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.Limits;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses requests that are larger than a node's messages. gRPC would drop them before the node's
 * checks, with an error that tells neither the cause nor the outcome.
 */
public final class Oversize {

  /** Every node takes a message of this size. */
  private static final int SMALLEST_LIMIT_BYTES = 4096;

  private static final Set<String> KEY_FIELDS =
      Set.of("key", "keys", "gets", "delete", "start", "end", "prefix", "after", "at");

  private Oversize() {}

  /** Returns null if the request fits, or if the limits are not known. */
  public static @Nullable FailureStatus refusalOrNull(Object request, Cluster cluster) {
    if (!(request instanceof Message message)
        || message.getSerializedSize() <= SMALLEST_LIMIT_BYTES) {
      return null;
    }
    ShardMap map = cluster.mapOrNull();
    if (map == null
        || map.limits().getMaxMessageBytes() == 0
        || message.getSerializedSize() <= map.limits().getMaxMessageBytes()) {
      return null;
    }
    FailureStatus ofPart = ofPartOrNull(message, map.limits());
    return ofPart != null
        ? ofPart
        : tooLarge(
            reason(message),
            message instanceof TxnRequest ? "transaction" : "request",
            message.getSerializedSize(),
            map.limits().getMaxMessageBytes());
  }

  private static @Nullable FailureStatus ofPartOrNull(Message message, Limits limits) {
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      String name = field.getKey().getName();
      List<?> parts = field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
      for (Object part : parts) {
        FailureStatus refusal = part instanceof Message inner ? ofPartOrNull(inner, limits) : null;
        int size = part instanceof ByteString bytes ? bytes.size() : 0;
        int allowed = limits.getMaxKeyBytes() + (name.equals("end") ? 1 : 0); // of a watched key
        if (KEY_FIELDS.contains(name) && size > allowed) {
          return tooLarge(Failure.KEY_TOO_LARGE, "key", size, limits.getMaxKeyBytes());
        }
        if (name.equals("value") && size > limits.getMaxValueBytes()) {
          return tooLarge(Failure.VALUE_TOO_LARGE, "value", size, limits.getMaxValueBytes());
        }
        if (refusal != null) {
          return refusal;
        }
      }
    }
    return null;
  }

  private static Failure reason(Message request) {
    if (request instanceof TxnRequest) {
      return Failure.INVALID_TRANSACTION;
    }
    if (request instanceof WatchRequest) {
      return Failure.INVALID_RANGE;
    }
    return request instanceof MultiGetRequest ? Failure.TOO_MANY_KEYS : Failure.VALUE_TOO_LARGE;
  }

  static FailureStatus tooLarge(Failure failure, String what, int bytes, int limit) {
    return beyond(failure, "The " + what + " has " + bytes + " bytes", bytes, limit);
  }

  /** Has the same details as a node's refusal. */
  public static FailureStatus beyond(Failure failure, String fact, int size, int limit) {
    return FailureStatus.ofRead(failure, fact + "; the limit is " + limit + ".")
        .withMetadata(Map.of("size", Integer.toString(size), "limit", Integer.toString(limit)));
  }
}
