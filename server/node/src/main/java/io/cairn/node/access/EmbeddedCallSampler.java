package io.cairn.node.access;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Reports to the {@link Sampler} the calls of the program that embeds this node, which bypass the
 * access checks. Only calls that begin during a recording are wrapped.
 */
public final class EmbeddedCallSampler implements ClientInterceptor {
  private final Sampler sampler;
  private final CallOrigin origin;

  public EmbeddedCallSampler(Access access, int nodeId) {
    sampler = access.sampler();
    origin =
        new CallOrigin(access, new Connection("the process of node " + nodeId, true, null), null);
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    ClientCall<Q, R> call = next.newCall(method, options);
    return sampler.isOn()
        ? new CountedCall<>(call, method.getType().serverSendsOneMessage())
        : call;
  }

  private final class CountedCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
    private final boolean isUnary;
    private volatile @Nullable Q request;

    CountedCall(ClientCall<Q, R> call, boolean isUnary) {
      super(call);
      this.isUnary = isUnary;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onMessage(R response) {
              origin.count(request, response);
              super.onMessage(response);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              if (isUnary && !status.isOk()) {
                origin.count(request, null);
              }
              super.onClose(status, trailers);
            }
          },
          headers);
    }

    @Override
    public void sendMessage(Q message) {
      request = message;
      if (!isUnary) {
        origin.count(message, null);
      }
      super.sendMessage(message);
    }
  }
}
