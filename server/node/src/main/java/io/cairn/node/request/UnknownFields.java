package io.cairn.node.request;

import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rule for fields that this node does not know, as from a stub of newer protos. A read ignores
 * them. A write is refused, because such a field may be its condition or its time to live.
 */
final class UnknownFields {
  private UnknownFields() {}

  /** Checks a write or a part of one, without the messages in it. Allocates nothing. */
  @SuppressWarnings("ReferenceEquality") // the parser shares the empty set
  static @Nullable FailureStatus problemOrNull(Message part) {
    UnknownFieldSet unknown = part.getUnknownFields();
    if (unknown == UnknownFieldSet.getDefaultInstance() || unknown.getSerializedSize() == 0) {
      return null;
    }
    return FailureStatus.ofRead(
        Failure.INVALID_OPERATION,
        "This node does not know field "
            + unknown.asMap().keySet().iterator().next()
            + " of "
            + part.getDescriptorForType().getName()
            + ", and does not write without it: upgrade the node, or leave the field out.");
  }

  /** Checks a write with all the messages in it, by reflection, which is slow. */
  static @Nullable FailureStatus problemWithinOrNull(Message write) {
    FailureStatus problem = problemOrNull(write);
    for (Object field : write.getAllFields().values()) {
      for (Object part : field instanceof List<?> list ? list : List.of(field)) {
        if (problem == null && part instanceof Message inner) {
          problem = problemWithinOrNull(inner);
        }
      }
    }
    return problem;
  }

  /** Drops the unknown fields that no check refuses, so that no waiting operation holds them. */
  static PipelineRequest keepOnlyInWrites(PipelineRequest batch)
      throws InvalidProtocolBufferException {
    PipelineRequest.Builder kept = PipelineRequest.newBuilder();
    for (PipelineOperation operation : batch.getOperationsList()) {
      kept.addOperations(
          operation.hasGet()
                  || operation.hasExists()
                  || operation.hasMultiGet()
                  || operation.hasPage()
              ? DiscardUnknownFieldsParser.wrap(PipelineOperation.parser())
                  .parseFrom(operation.toByteString())
              : operation.toBuilder()
                  .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                  .build());
    }
    return kept.build();
  }
}
