package io.cairn.node.peer;

import io.cairn.node.flow.Account;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Probe;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.stub.ClientCallStreamObserver;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The two open streams of a {@link PeerLink} to one process, and the choice between them. Guarded
 * by the link's lock.
 *
 * <p>The messages of the shards travel in one stream, in their order. While that stream queues, a
 * follower's messages take the {@link ControlStream} instead. Otherwise the records of the shards
 * that this node leads would hold up the commits of those that it follows.
 */
final class PeerSession {

  private static final PeerMessage MARKER =
      PeerMessage.newBuilder().setProbe(Probe.getDefaultInstance()).build();

  final ProcessId peer;
  final ControlStream control;
  private final ClientCallStreamObserver<PeerMessage> records;
  private final LinkMeter meter;
  private final Outbox outbox;
  private final BooleanSupplier isReady;
  private final Consumer<PeerMessage> write = this::write;
  private long sentBytes;

  // An Ack must not overtake a Join, or the leader would conclude that the follower has lost
  // records. So nothing overtakes while a Join may still be in the stream of records. A Join is
  // known to have arrived once the peer echoes a marker that was sent after it. These fields tell
  // whether such an unconfirmed Join was queued after, or before, the latest marker.
  private boolean hasJoinAfterMarker;
  private boolean hasJoinBeforeMarker;

  PeerSession(
      ProcessId peer,
      ClientCallStreamObserver<PeerMessage> records,
      ControlStream control,
      LinkMeter meter,
      Account backlog) {
    this.peer = peer;
    this.records = records;
    this.control = control;
    this.meter = meter;
    outbox = new Outbox(backlog);
    isReady = records::isReady;
  }

  /** Sends the message, or queues it for {@link #drain}. */
  void send(PeerMessage message) {
    if ((message.hasAck() || message.hasJoin()) && mayOvertake()) {
      control.send(message);
    } else {
      hasJoinAfterMarker |= message.hasJoin();
      outbox.add(message);
    }
  }

  private boolean mayOvertake() {
    return meter.isQueueing() && !hasJoinAfterMarker && !hasJoinBeforeMarker && control.isReady();
  }

  /** Queues a {@linkplain LinkMeter marker}, unless one is under way. Returns true if it did. */
  boolean maybeMark() {
    if (!meter.maybeMark()) {
      return false;
    }
    hasJoinBeforeMarker = hasJoinAfterMarker;
    hasJoinAfterMarker = false;
    outbox.add(MARKER);
    return true;
  }

  void onMarkerEcho() {
    hasJoinBeforeMarker = false;
    meter.onMarkerEcho();
  }

  void drain() {
    outbox.drain(isReady, write);
  }

  private void write(PeerMessage message) {
    sentBytes += message.getSerializedSize();
    records.onNext(message);
  }

  /** Returns the bytes that were sent since the last call. */
  long takeSentBytes() {
    long sent = sentBytes;
    sentBytes = 0;
    return sent;
  }

  boolean isCongested() {
    return outbox.isCongested();
  }

  /** Drops all that still waits, because the stream has ended. */
  void discard() {
    outbox.clear();
  }

  /** Sends all that still waits, and ends both streams. */
  void complete() {
    outbox.drain(() -> true, write);
    records.onCompleted();
    control.complete();
  }
}
