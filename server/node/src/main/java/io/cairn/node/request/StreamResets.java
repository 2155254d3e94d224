package io.cairn.node.request;

import io.cairn.node.flow.ResponseFlow;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a server reset the calls whose clients do not read. gRPC resets a stream whose context times
 * out, but gives a service no way to cancel that context. So this puts a context above it that can
 * be cancelled. It also adds the {@link ResponseFlow}, which shows whether the stream moves.
 */
public final class StreamResets extends ServerStreamTracer.Factory {
  private static final Context.Key<Context.CancellableContext> PARENT = Context.key("reset");

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    ResponseFlow responseFlow = ResponseFlow.ofNewStream();
    return new ServerStreamTracer() {
      @Override
      public Context filterContext(Context context) {
        Context.CancellableContext parent = context.withCancellation();
        return responseFlow.addTo(parent.withValue(PARENT, parent));
      }
    };
  }

  /**
   * Returns the context above the current call's; null if the call did not come over the network.
   */
  static Context.@Nullable CancellableContext currentOrNull() {
    return PARENT.get();
  }
}
