package io.cairn.node;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.v1.KvGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** The way from one client to a node, on which a test holds back requests or answers. */
final class Line implements ClientInterceptor {
  /** The calls of the key-value service. */
  final AtomicInteger calls = new AtomicInteger();

  final AtomicInteger puts = new AtomicInteger();
  final AtomicInteger deletes = new AtomicInteger();

  private volatile CompletableFuture<Boolean> requests = CompletableFuture.completedFuture(true);
  private volatile CompletableFuture<Boolean> putAnswers = CompletableFuture.completedFuture(true);

  CairnClientBuilder to(CairnNode node) {
    return CairnClient.builder()
        .pipelining(false)
        .channel(() ->
            NettyChannelBuilder.forAddress("127.0.0.1", node.ports().client())
                .usePlaintext()
                .intercept(this)
                .build());
  }

  /** The node seems to hang. */
  void holdRequests() {
    requests = new CompletableFuture<>();
  }

  /** Puts are applied, but the client does not hear of it. */
  void holdAnswersToPuts() {
    putAnswers = new CompletableFuture<>();
  }

  void release() {
    requests.complete(true);
    putAnswers.complete(true);
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // a call that was cancelled meanwhile may throw
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    boolean isPut = method.equals(KvGrpc.getPutMethod());
    calls.addAndGet(KvGrpc.SERVICE_NAME.equals(method.getServiceName()) ? 1 : 0);
    puts.addAndGet(isPut ? 1 : 0);
    deletes.addAndGet(method.equals(KvGrpc.getDeleteMethod()) ? 1 : 0);
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(isPut ? held(listener) : listener, headers);
      }

      @Override
      public void halfClose() {
        requests.thenRun(super::halfClose);
      }
    };
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the listener does not throw
  private <A> ClientCall.Listener<A> held(ClientCall.Listener<A> listener) {
    return new SimpleForwardingClientCallListener<>(listener) {
      @Override
      public void onClose(Status status, Metadata trailers) {
        putAnswers.thenRun(() -> super.onClose(status, trailers));
      }
    };
  }
}
