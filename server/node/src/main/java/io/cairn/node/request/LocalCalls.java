package io.cairn.node.request;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lets calls of this process skip gRPC: they go from the client straight to the {@link Gate}. This
 * applies only to unary calls. Streaming calls still use the channel.
 */
public record LocalCalls(Gate gate, Map<MethodDescriptor<?, ?>, PipelinedCall<?, ?>> calls)
    implements ClientInterceptor {

  @Override
  @SuppressWarnings("unchecked") // the table has each method's own call
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    @Nullable PipelinedCall<Q, R> declared = (PipelinedCall<Q, R>) calls.get(method);
    return declared == null
        ? next.newCall(method, options)
        : new LocalCall<>(gate, declared.call(), options);
  }
}
