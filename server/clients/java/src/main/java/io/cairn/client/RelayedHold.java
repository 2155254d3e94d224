package io.cairn.client;

import io.cairn.client.internal.Cluster;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Node;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.HoldResponse;
import io.cairn.v1.MomentsGrpc;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.function.Consumer;

/**
 * Internal: a node's call of {@code Moments/Hold}, which asks a leader for its part of a snapshot
 * read; programs must not use it. Not thread-safe.
 */
public final class RelayedHold implements AutoCloseable {
  private final HoldRequest request;
  private final ClientCall<HoldRequest, HoldResponse> call;

  RelayedHold(
      ClientState client,
      Node node,
      HoldRequest request,
      Consumer<HoldResponse> onAnswer,
      Consumer<CairnException> onEnd) {
    this.request = request;
    Cluster cluster = client.cluster();
    call = node.newCall(MomentsGrpc.getHoldMethod(), Node.ON_EVENT_LOOP, request);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(HoldResponse answer) {
            if (cluster.accepts(answer.getHeader(), node, false)) {
              onAnswer.accept(answer);
            } else {
              onEnd.accept(CairnException.of(cluster.foreign(), null));
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.getCode() == Status.Code.UNAVAILABLE) {
              node.onLost();
            }
            onEnd.accept(CairnException.of(Failures.read(status, trailers, node.name()), null));
          }
        },
        node.headers(client.principal()));
  }

  /** Asks the leader for the next of three steps: wait for a turn, pause writes, resume them. */
  public void nextStep() {
    call.request(1);
    call.sendMessage(request);
  }

  @Override
  public void close() {
    call.cancel("The moment has ended.", null);
  }
}
