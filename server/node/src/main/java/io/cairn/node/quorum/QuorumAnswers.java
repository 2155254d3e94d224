package io.cairn.node.quorum;

import com.google.protobuf.ByteString;
import io.cairn.node.peer.PeerCodec;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.MetadataVersion;
import io.cairn.peer.v1.ProposeRequest;
import io.cairn.peer.v1.ProposeResponse;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import io.cairn.replication.metadata.RatisMetadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * On a member of the metadata quorum, answers the calls that other nodes make to the quorum. Nodes
 * outside the quorum propose changes and watch the metadata. Other members ask how the quorum was
 * founded, and ask to leave or join Raft's configuration (to vacate or take a <i>seat</i>). Runs on
 * the threads of the network and never waits. The peer service has already checked the callers.
 */
public final class QuorumAnswers {
  /**
   * The refusal of a member that <i>stands aside</i>: it has a bad network link or disk, and leaves
   * the controller's role to the others. Its metadata may therefore be stale. The refusal makes a
   * node outside the quorum ask another member.
   */
  private static final Status ASIDE =
      Status.UNAVAILABLE.withDescription("this member of the metadata quorum stands aside");

  private final RatisMetadata metadata;
  private final QuorumBootstrap founding;
  private final QuorumReconfiguration seats;
  private final RandomId randomId;
  private final Set<MetadataWatch> watches = ConcurrentHashMap.newKeySet();

  QuorumAnswers(
      RatisMetadata metadata,
      QuorumBootstrap founding,
      QuorumReconfiguration seats,
      RandomId randomId) {
    this.randomId = randomId;
    this.metadata = metadata;
    this.founding = founding;
    this.seats = seats;
    metadata.listen(newer -> tick());
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
    if (metadata.isAside()) {
      observer.onError(ASIDE.asRuntimeException());
      return;
    }
    try {
      metadata
          .propose(MetadataCodec.decodeChange(request.getChange().toByteArray()))
          .whenComplete((result, failed) -> {
            if (failed != null) {
              fail(Status.UNAVAILABLE, failed, observer);
            } else {
              observer.onNext(
                  ProposeResponse.newBuilder()
                      .setResult(ByteString.copyFrom(MetadataCodec.encode(result)))
                      .build());
              observer.onCompleted();
            }
          });
    } catch (MetadataFormatException unknown) {
      fail(Status.INVALID_ARGUMENT, unknown, observer);
    }
  }

  public void watchMetadata(StreamObserver<MetadataVersion> observer) {
    new MetadataWatch((ServerCallStreamObserver<MetadataVersion>) observer).begin();
  }

  /**
   * Sends any changes to the nodes that watch the metadata. Called regularly, because no event
   * reports a change of the controller.
   */
  public void tick() {
    watches.forEach(MetadataWatch::maybeSend);
  }

  /** Sends the newest version whenever the stream is ready for more. */
  private final class MetadataWatch {
    private final ServerCallStreamObserver<MetadataVersion> stream;

    /** The last message sent. Its encoded metadata is reused if only its other fields change. */
    private MetadataVersion sent = MetadataVersion.getDefaultInstance();

    private long sentVersion = -1;

    MetadataWatch(ServerCallStreamObserver<MetadataVersion> stream) {
      this.stream = stream;
    }

    void begin() {
      stream.setOnCancelHandler(() -> watches.remove(this));
      stream.setOnReadyHandler(this::maybeSend);
      watches.add(this);
      maybeSend();
    }

    private synchronized void maybeSend() {
      if (metadata.isAside() && watches.remove(this)) {
        stream.onError(ASIDE.asRuntimeException());
      }
      if (!watches.contains(this) || !stream.isReady() || stream.isCancelled()) {
        return;
      }
      ClusterMetadata newest = metadata.current();
      boolean isNewer = newest.version() > sentVersion;
      MetadataVersion now =
          MetadataVersion.newBuilder()
              .setMetadata(
                  isNewer ? ByteString.copyFrom(MetadataCodec.encode(newest)) : sent.getMetadata())
              .setController(metadata.controllerOrNone())
              .addAllMembers(metadata.memberIds())
              .setLevel(newest.level())
              .setRandomId(randomId.get())
              .build();
      if (isNewer || !now.equals(sent)) {
        sentVersion = newest.version();
        sent = now;
        stream.onNext(now);
      }
    }
  }

  public void askFounding(FoundingRequest request, StreamObserver<FoundingAnswer> observer) {
    Hello from = request.getFrom();
    observer.onNext(founding.answer(from.getNodeId(), PeerCodec.uuid(from.getStoreId())));
    observer.onCompleted();
  }

  public void vacateSeat(SeatRequest request, StreamObserver<SeatAnswer> observer) {
    Hello from = request.getFrom();
    answer(seats.vacate(from.getNodeId(), PeerCodec.uuid(from.getStoreId())), observer);
  }

  public void takeSeat(SeatRequest request, StreamObserver<SeatAnswer> observer) {
    try {
      answer(seats.take(request), observer);
    } catch (IllegalArgumentException malformed) {
      fail(Status.INVALID_ARGUMENT, malformed, observer);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void answer(CompletableFuture<Void> changed, StreamObserver<SeatAnswer> observer) {
    changed.whenComplete((nothing, failed) -> {
      if (failed != null) {
        fail(Status.FAILED_PRECONDITION, failed, observer);
      } else {
        observer.onNext(SeatAnswer.newBuilder().setRandomId(randomId.get()).build());
        observer.onCompleted();
      }
    });
  }

  private static void fail(Status status, Throwable why, StreamObserver<?> observer) {
    observer.onError(status.withDescription(why.getMessage()).asRuntimeException());
  }
}
