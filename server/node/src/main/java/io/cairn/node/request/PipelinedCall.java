package io.cairn.node.request;

import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A call with a single answer. It may also come as an operation of a pipelined stream.
 *
 * @param request extracts the request from a pipeline operation
 * @param answer sets the response in that operation's answer message
 */
public record PipelinedCall<Q, R>(
    CallDefinition<Q, Caller<R>> call,
    Function<PipelineOperation, Q> request,
    BiConsumer<PipelineAnswer.Builder, R> answer) {

  public PipelinedCall<Q, R> with(CallDefinition<Q, Caller<R>> newCall) {
    return new PipelinedCall<>(newCall, request, answer);
  }
}
