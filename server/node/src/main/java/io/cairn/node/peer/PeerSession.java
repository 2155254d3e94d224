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
 * <p>The messages of the shards normally travel in the stream of records, in their order. But a
 * node leads some shards and follows others. While that stream has a backlog, the records of the
 * shards that it leads would hold up its replies as a follower, and so the commits of the other
 * shards. These replies then <i>overtake</i> the backlog on the {@link ControlStream}. They are the
 * {@code Join}, with which a follower tells a leader where its log ends and asks for the rest, and
 * the {@code Ack}, which acknowledges records.
 *
 * <p>A backlog is detected with a <i>marker</i>, an empty probe that is queued behind the records
 * and that the peer echoes. The echo also proves that everything queued before the marker has
 * arrived.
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

  // An Ack must not overtake a Join. The older Join would then report a shorter log than the Ack
  // did, and the leader would conclude that the follower has lost records. So nothing overtakes
  // while either of the next two fields says that a Join may still be in the stream of records.

  /**
   * True if a Join was queued after the latest marker, so that only a later marker can confirm it.
   */
  private boolean hasJoinAfterMarker;

  /** True if a Join was queued before the latest marker, whose echo has not come yet. */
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
