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
 * The stream of a {@link PeerLink} for small, urgent messages, such as heartbeats. The link's other
 * stream carries the log records. This one has a TCP connection of its own, because on a slow
 * network a heartbeat could wait for seconds behind the records in a shared socket buffer. The
 * {@code PeerLink} holds its lock while it sends on this stream.
 *
 * <p>The other node sends only {@link Hello} messages back. The first is its <i>greeting</i>, which
 * identifies its process. Each later one is the <i>echo</i> of a probe that this node has sent to
 * measure the round trip, and returns the time at which that probe was sent.
 */
final class ControlStream implements ClientResponseObserver<PeerMessage, Hello> {

  /** Receives the events of the stream, on its event loop. */
  interface Listener {
    /** Called when the same process has greeted on this stream as on the stream of records. */
    void onControlOpen();

    /**
     * @param retransmitted true if TCP has retransmitted anything since the previous echo
     */
    void onEcho(long roundTripMicros, boolean retransmitted);

    void onControlEnded(String reason);
  }

  /** A short message that is sent in place of a heartbeat that equals the previous one. */
  private static final PeerMessage UNCHANGED =
      PeerMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setUnchanged(true)).build();

  private final PeerConnection connection;
  private final Hello peer;
  private final Listener listener;
  private @Nullable ClientCallStreamObserver<PeerMessage> requests;
  private @Nullable PeerMessage lastHeartbeat;

  /** TCP's count of retransmissions at the last echo. Used only by the event loop. */
  private long retransmissions;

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

  /** Sends a heartbeat, or drops it if gRPC still has a backlog of messages for this stream. */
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
