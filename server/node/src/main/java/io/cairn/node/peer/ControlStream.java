package io.cairn.node.peer;

import io.cairn.peer.v1.Heartbeat;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.Invariant;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stream of a {@link PeerLink} for small, urgent messages. It has a TCP connection of its own,
 * because on a slow network a heartbeat could wait for seconds behind the log records in a shared
 * socket buffer. The {@code PeerLink} holds its lock while it sends on this stream.
 */
final class ControlStream implements ClientResponseObserver<PeerMessage, Hello> {

  /** Receives the events of the stream, on its event loop. */
  interface Listener {
    void onControlOpen();

    void onEcho(long roundTripMicros, boolean retransmitted);

    void onControlEnded(String reason);
  }

  private static final PeerMessage UNCHANGED =
      PeerMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setUnchanged(true)).build();

  private final PeerConnection connection;
  private final Hello peer;
  private final Listener listener;
  private @Nullable ClientCallStreamObserver<PeerMessage> requests;
  private @Nullable PeerMessage lastHeartbeat;
  private long retransmissions; // used only by the event loop

  /**
   * @param peer the greeting with which the other node has answered the stream of records
   */
  ControlStream(PeerConnection connection, Hello peer, Listener listener) {
    this.connection = connection;
    this.peer = peer;
    this.listener = listener;
  }

  void open(PeerMessage greeting) {
    PeerGrpc.newStub(connection.channel()).stream(this).onNext(greeting);
  }

  PeerConnection connection() {
    return connection;
  }

  boolean isReady() {
    return requests().isReady();
  }

  void send(PeerMessage message) {
    requests().onNext(message);
  }

  /** Drops the heartbeat if earlier ones still wait. */
  void sendHeartbeat(PeerMessage message) {
    if (isReady()) {
      send(Objects.equals(message, lastHeartbeat) ? UNCHANGED : message);
      lastHeartbeat = message;
    }
  }

  void complete() {
    requests().onCompleted();
  }

  private ClientCallStreamObserver<PeerMessage> requests() {
    return Invariant.checkPresent(requests, "the stream was opened");
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<PeerMessage> requestStream) {
    requests = requestStream;
  }

  @Override
  public void onNext(Hello answer) {
    if (answer.hasEchoNanos()) {
      long before = retransmissions;
      retransmissions = connection.retransmissions();
      long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - answer.getEchoNanos());
      listener.onEcho(micros, retransmissions > before);
    } else if (answer.getIncarnation() == peer.getIncarnation()) {
      listener.onControlOpen();
    } else {
      listener.onControlEnded("two processes answer at this address");
    }
  }

  @Override
  public void onError(Throwable failed) {
    listener.onControlEnded(String.valueOf(failed.getMessage()));
  }

  @Override
  public void onCompleted() {
    listener.onControlEnded("it closed the connection");
  }
}
