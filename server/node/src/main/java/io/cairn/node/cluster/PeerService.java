package io.cairn.node.cluster;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.OldPeers;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.quorum.QuorumAnswers;
import io.cairn.node.snapshot.SnapshotSource;
import io.cairn.peer.v1.AccessAnswer;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.peer.v1.BackupNoteList;
import io.cairn.peer.v1.ClockAnswer;
import io.cairn.peer.v1.ClockQuestion;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.MetadataVersion;
import io.cairn.peer.v1.MoveAnswer;
import io.cairn.peer.v1.MoveRequest;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.ProposeRequest;
import io.cairn.peer.v1.ProposeResponse;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.peer.v1.WatchMetadataRequest;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC service of the peer port. It checks that the caller belongs to this cluster, and passes
 * the call on: message streams go to the {@link PeerRouter}, calls to the metadata quorum go to
 * {@link QuorumAnswers}, and requests for a copy of a store go to the {@link SnapshotSource}. Runs
 * on the threads of the network and never waits.
 */
final class PeerService extends PeerGrpc.PeerImplBase {

  /**
   * The handlers of questions about what each node keeps outside the metadata.
   *
   * @param notes merges another node's notes about backups with this node's
   * @param access answers questions about this node's access settings
   * @param objections answers whether this node objects to a planned change
   */
  record Exchanges(BackupNoteExchange notes, AccessExchange access, ChangePreflight objections) {}

  private final String clusterId;
  private final ProcessId self;
  private final IncomingStreams streams;
  private final NodeQuorum metadata;
  private final @Nullable QuorumAnswers quorum;
  private final SnapshotSource snapshots;
  private final Exchanges exchanges;

  /**
   * @param quorum null if this node is not a member of the metadata quorum
   */
  PeerService(
      DataDirectory directory,
      Supplier<Hello> ownHello,
      PeerRouter router,
      NodeQuorum metadata,
      @Nullable QuorumAnswers quorum,
      SnapshotSource snapshots,
      Exchanges exchanges) {
    this.clusterId = directory.identity().clusterId();
    this.self = directory.process();
    streams = new IncomingStreams(ownHello, router, this::problemOrNull);
    this.metadata = metadata;
    this.quorum = quorum;
    this.snapshots = snapshots;
    this.exchanges = exchanges;
  }

  @Override
  public StreamObserver<PeerMessage> stream(StreamObserver<Hello> answers) {
    return streams.accept((ServerCallStreamObserver<Hello>) answers);
  }

  /** Returns the reason why the sender of this Hello is refused, or null. */
  @Nullable String problemOrNull(Hello hello) {
    String problem = identityProblemOrNull(hello);
    if (problem != null) {
      return problem;
    }
    io.cairn.peer.v1.Release wire = hello.getRelease();
    if (wire.getOldestLevel() == 0 || wire.getNewestLevel() < wire.getOldestLevel()) {
      return "node " + hello.getNodeId() + " names no valid range of feature levels.";
    }
    Release release = new Release(wire.getVersion(), wire.getOldestLevel(), wire.getNewestLevel());
    int current = metadata.current().level();
    return release.knows(current)
        ? null
        : "node " + hello.getNodeId() + " is refused: " + release.misfit(current) + ".";
  }

  /**
   * Like {@link #problemOrNull}, but does not check the sender's feature levels. This is enough for
   * a member that asks how the quorum was founded, because the answer reports the feature level.
   */
  private @Nullable String identityProblemOrNull(Hello hello) {
    if (!hello.getClusterId().equals(clusterId)) {
      return "node "
          + hello.getNodeId()
          + " belongs to another cluster: give all nodes of a cluster the same cluster.name, and"
          + " each cluster addresses of its own.";
    }
    if (hello.getNodeId() == self.nodeId()) {
      return "two processes call themselves node "
          + self.nodeId()
          + ": give each node a node-id of its own.";
    }
    if (hello.getToNodeId() != 0 && hello.getToNodeId() != self.nodeId()) {
      return "node "
          + hello.getNodeId()
          + " looks for node "
          + hello.getToNodeId()
          + " where node "
          + self.nodeId()
          + " is: correct the addresses in cluster.members.";
    }
    try {
      PeerCodec.uuid(hello.getStoreId());
    } catch (IllegalArgumentException malformed) {
      return "a node says that it is node "
          + hello.getNodeId()
          + ", but "
          + malformed.getMessage()
          + ".";
    }
    return OldPeers.refusalOrNull(hello);
  }

  // Calls to the metadata quorum

  @Override
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
    passToQuorum(
        clusterProblemOrNull(request.getClusterId()),
        observer,
        member -> member.propose(request, observer));
  }

  @Override
  public void watchMetadata(
      WatchMetadataRequest request, StreamObserver<MetadataVersion> observer) {
    passToQuorum(
        clusterProblemOrNull(request.getClusterId()),
        observer,
        member -> member.watchMetadata(observer));
  }

  @Override
  public void askFounding(FoundingRequest request, StreamObserver<FoundingAnswer> observer) {
    passToQuorum(
        identityProblemOrNull(request.getFrom()),
        observer,
        member -> member.askFounding(request, observer));
  }

  @Override
  public void vacateSeat(SeatRequest request, StreamObserver<SeatAnswer> observer) {
    passToQuorum(
        problemOrNull(request.getFrom()), observer, member -> member.vacateSeat(request, observer));
  }

  @Override
  public void takeSeat(SeatRequest request, StreamObserver<SeatAnswer> observer) {
    passToQuorum(
        problemOrNull(request.getFrom()), observer, member -> member.takeSeat(request, observer));
  }

  private @Nullable String clusterProblemOrNull(String otherCluster) {
    return otherCluster.equals(clusterId)
        ? null
        : "node " + self.nodeId() + " belongs to another cluster.";
  }

  /**
   * Passes a call to this member of the quorum, or refuses it. A node outside the quorum does not
   * forward the call, because two such nodes could forward it back and forth forever.
   *
   * @param problem why the caller is refused, or null
   */
  private void passToQuorum(
      @Nullable String problem, StreamObserver<?> observer, Consumer<QuorumAnswers> call) {
    if (quorum == null) {
      refuse("node " + self.nodeId() + " is not a member of the metadata quorum.", observer);
    } else if (problem != null) {
      refuse(problem, observer);
    } else {
      call.accept(quorum);
    }
  }

  static void refuse(String problem, StreamObserver<?> observer) {
    observer.onError(Status.FAILED_PRECONDITION.withDescription(problem).asRuntimeException());
  }

  /** Returns true if the caller belongs to this cluster. Otherwise refuses the call. */
  private boolean admits(String otherCluster, StreamObserver<?> observer) {
    String problem = clusterProblemOrNull(otherCluster);
    if (problem != null) {
      refuse(problem, observer);
      return false;
    }
    // Without a handler, answering a cancelled call would throw.
    ((ServerCallStreamObserver<?>) observer).setOnCancelHandler(() -> {});
    return true;
  }

  private static <T> void answer(T answer, StreamObserver<T> observer) {
    observer.onNext(answer);
    observer.onCompleted();
  }

  @Override
  public void prepareMove(MoveRequest request, StreamObserver<MoveAnswer> observer) {
    if (admits(request.getClusterId(), observer)) {
      Runnable then = () -> answer(MoveAnswer.getDefaultInstance(), observer);
      metadata.moves().prepareHere(request.getShard(), request.getEpoch(), then);
    }
  }

  @Override
  public void exchangeBackupNotes(BackupNoteList request, StreamObserver<BackupNoteList> observer) {
    if (admits(request.getClusterId(), observer)) {
      exchanges.notes.onNotes(request, observer);
    }
  }

  @Override
  public void checkAccess(AccessQuestion request, StreamObserver<AccessAnswer> observer) {
    if (!admits(request.getClusterId(), observer)) {
      return;
    }
    if (ChangePreflight.isFor(request)) {
      exchanges.objections.answer(request, objection -> answer(objection, observer));
    } else {
      answer(exchanges.access.answer(request), observer);
    }
  }

  @Override
  public void readClock(ClockQuestion request, StreamObserver<ClockAnswer> observer) {
    if (admits(request.getClusterId(), observer)) {
      long now = System.currentTimeMillis();
      answer(
          ClockAnswer.newBuilder().setNodeId(self.nodeId()).setWallMillis(now).build(), observer);
    }
  }

  // Copies of stores

  @Override
  public void fetchSnapshot(FetchSnapshotRequest request, StreamObserver<SnapshotPart> observer) {
    String problem = problemOrNull(request.getFrom());
    if (problem != null) {
      refuse(problem, observer);
    } else {
      snapshots.send(request, (ServerCallStreamObserver<SnapshotPart>) observer);
    }
  }
}
