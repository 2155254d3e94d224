package io.cairn.client;

import io.cairn.client.internal.Node;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A scan's stream from one node, and the items that have arrived. */
final class ScanStream<Q, A, T> extends ClientCall.Listener<A> {

  /** An event that wakes the reading thread. */
  sealed interface Event {}

  record Chunk(Object message) implements Event {}

  record End(Status status, Metadata trailers) implements Event {}

  private static final int CHUNKS_AHEAD = 2;

  final Node node;
  final ClientCall<Q, A> call;
  final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  List<T> items = List.of();
  int taken;
  boolean hasAnswered;

  /** The range to request from another node; null for none. */
  @Nullable KeyRange rest;

  ScanStream(Node node, ScanRpc<Q, A, T> rpc, Q request) {
    this.node = node;
    this.call = node.newCall(rpc.method(), Node.ON_EVENT_LOOP, request);
  }

  void open(Q request, String principal) {
    call.start(this, node.headers(principal));
    call.request(CHUNKS_AHEAD);
    call.sendMessage(request);
    call.halfClose();
  }

  @Override
  public void onMessage(A message) {
    events.add(new Chunk(message));
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    events.add(new End(status, trailers));
  }

  @Nullable T peek() {
    return taken < items.size() ? items.get(taken) : null;
  }

  void cancel() {
    call.cancel("The scan was closed.", null);
  }
}
