package io.cairn.replication.metadata;

import io.cairn.files.DiskErrors;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.metadata.RatisOptions.Peer;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/**
 * A member of the metadata quorum: this node's part of a Raft group, run by Apache Ratis. Members
 * use a separate port.
 *
 * <p>This class is the node's interface to it. {@link RatisSupervisor} starts and restarts Ratis,
 * {@link Proposals} sends changes to the Raft leader, and {@link MetadataStateMachine} applies the
 * agreed ones.
 *
 * <p>Ratis logs a lot at INFO, and its transport warns about each attempt while a member is away.
 * Set the logger {@code org.apache.ratis} to WARN and {@code org.apache.ratis.grpc} to ERROR.
 */
public final class RatisMetadata implements MetadataQuorum {
  private final AtomicLong callIds = new AtomicLong();
  private final MetadataPublisher publisher = new MetadataPublisher(ClusterMetadata.empty());
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Proposals proposals;
  private final RatisSupervisor supervisor;

  /**
   * @param stoppedByFullDisk decides from a failure whether only a full disk stopped the member
   */
  RatisMetadata(RatisOptions options, Predicate<@Nullable Throwable> stoppedByFullDisk) {
    proposals =
        new Proposals(
            "cairn-metadata-proposals", new Route(), options.timing().proposalLimit().toMillis());
    supervisor = new RatisSupervisor(options, stoppedByFullDisk, callIds, new Events());
  }

  /**
   * Creates a member that waits for {@link #begin} or {@link #join}. Until then it has no metadata,
   * and proposals wait.
   *
   * @param lacksInodes true if the disk takes no more files, which is treated like a full disk
   */
  public static RatisMetadata waiting(RatisOptions options, BooleanSupplier lacksInodes) {
    long needed = 2L * options.storage().segmentBytes();
    DiskErrors.Room room = DiskErrors.Room.of(options.directory(), lacksInodes);
    return new RatisMetadata(
        options,
        cause -> !DiskErrors.isFailedFsync(cause) && DiskErrors.SYSTEM.isFull(cause, room, needed));
  }

  /**
   * Starts the member. It has the metadata of its last snapshot at once, and newer versions once it
   * knows the leader.
   *
   * @throws IOException if its directory cannot be used or its port is taken; the message is for
   *     people
   */
  public void begin() throws IOException {
    supervisor.start(false);
  }

  /**
   * Starts the member as one that joins, even if its options name it as a founder. It waits until
   * the controller adds it.
   *
   * @throws IOException like {@link #begin}
   */
  public void join() throws IOException {
    supervisor.start(true);
  }

  /**
   * Sets the listener for files that have lost a vote or an acknowledged change. The member then
   * does not start, and the listener gets the findings once the disk has free space. Such a member
   * must be removed from the quorum, {@link #discard} its data and join again. Without a listener
   * its start fails.
   */
  public void whenDamaged(Consumer<String> listener) {
    supervisor.whenDamaged(listener);
  }

  /**
   * Reads all files of the running member, and returns a sentence for each damaged one. After
   * damage it writes them anew from memory, and restarts the member. Blocks.
   *
   * @throws IOException if they cannot be checked now
   */
  public List<String> check() throws IOException {
    return supervisor.check();
  }

  /**
   * Sets the listener that is called if the controller has removed this member, or Ratis has ended
   * it without giving a reason. {@link #stopped} does not complete in that case. The listener must
   * find out whether the member may {@link #discard} its data and join again.
   */
  public void whenRemoved(Runnable listener) {
    supervisor.whenRemoved(listener);
  }

  /**
   * True if a write for the quorum failed only because the disk is full. It can be retried.
   *
   * @param failure null if unknown
   */
  public boolean isFullDisk(@Nullable Throwable failure) {
    return supervisor.isFullDisk(failure);
  }

  /**
   * Sets the quorum's data aside on a node that is certainly no longer a member. If the member
   * runs, it is stopped first. It can {@link #join} afterwards.
   */
  public void discard() throws IOException {
    supervisor.discard();
  }

  /**
   * Replaces the cluster's name in the options by its random id. From now on this member talks only
   * to members with that id. It keeps its log and its vote, and restarts if it runs. The caller
   * must pass the same id before every later start.
   *
   * @param randomId ignored if empty
   */
  public void useId(String randomId) {
    if (!randomId.isEmpty()) {
      supervisor.useId(randomId);
    }
  }

  /**
   * Accepts the address at which a member was found. Ratis uses the first address of a member for
   * as long as it runs. So Ratis is restarted if the address has changed.
   */
  public void onFound(Peer found) {
    supervisor.onFound(found);
  }

  /**
   * Reconnects to a member whose process was restarted. The old process may have ended without
   * closing its connections, for example in a power cut. Messages to it would wait until the
   * operating system times out.
   */
  public void onRestarted(int nodeId) {
    RatisMember running = supervisor.memberOrNull();
    if (running != null) {
      running.reconnect(nodeId);
    }
  }

  @Override
  public CompletableFuture<ChangeResult> propose(MetadataChange change) {
    return proposals.propose(callIds.incrementAndGet(), change);
  }

  @Override
  public ClusterMetadata current() {
    return publisher.current();
  }

  @Override
  public void listen(Consumer<ClusterMetadata> listener) {
    publisher.listen(listener);
  }

  /** True if this member leads and has applied everything that was agreed before. */
  @Override
  public boolean isController() {
    RatisMember running = supervisor.memberOrNull();
    return running != null && running.isReadyLeader();
  }

  @Override
  public int controllerOrNone() {
    RaftPeerId leader = leaderOrNull();
    return leader == null ? NodeMetadata.NONE : RatisSettings.nodeId(leader);
  }

  private @Nullable RaftPeerId leaderOrNull() {
    RatisMember running = supervisor.memberOrNull();
    return running == null ? null : running.leaderOrNull();
  }

  @Override
  public void campaign() {
    RatisMember running = supervisor.memberOrNull();
    if (running != null) {
      running.campaign();
    }
  }

  @Override
  public void standAside(boolean aside) {
    supervisor.standAside(aside);
  }

  /** Becomes true 3 s after Ratis has started as a member, when the others have noticed that. */
  @Override
  public boolean isVoting() {
    RatisMember running = supervisor.memberOrNull();
    return running != null && running.watch().isVoting();
  }

  @Override
  public Set<Integer> unreachedMembers() {
    RatisMember running = supervisor.memberOrNull();
    return running == null ? Set.of() : running.watch().unreached();
  }

  /** True if this member stands aside and another should lead. Its metadata may be old then. */
  public boolean isAside() {
    return supervisor.standsAside() && !isController();
  }

  /**
   * The members of the quorum as far as this node knows. Empty while it does not run, and for a
   * joining member until it is added.
   */
  public List<Peer> members() {
    RatisMember running = supervisor.memberOrNull();
    return running == null ? List.of() : running.members();
  }

  @Override
  public List<Integer> memberIds() {
    RatisMember running = supervisor.memberOrNull();
    return running == null ? List.of() : running.memberIds();
  }

  /**
   * Changes the quorum's members, for an operator; only on the controller. New members must have
   * started with {@link #join}. Change one at a time: a change of the majority is refused.
   */
  public CompletableFuture<Void> changeMembers(List<Peer> members) {
    RatisMember running = supervisor.memberOrNull();
    CompletableFuture<RaftClientReply> reply =
        running == null
            ? CompletableFuture.failedFuture(new IllegalStateException("this member does not run"))
            : running.changeMembers(members);
    return reply.handle((answer, failure) -> {
      Throwable problem = failure != null ? failure : answer.getException();
      if (problem != null) {
        throw new IllegalStateException(
            "the members of the metadata quorum were not changed; node "
                + controllerOrNone()
                + " is its controller: "
                + RatisSupervisor.innermost(problem).getMessage(),
            problem);
      }
      return null;
    });
  }

  /**
   * Completes exceptionally if this member cannot continue by itself: its disk failed, it does not
   * understand a change, or it was removed from the quorum. Nothing more is proposed through it
   * then. Completes normally if it was closed. A full disk does not stop it for good: it checks
   * every second for free space, and then runs again.
   */
  public CompletableFuture<Void> stopped() {
    return stopped.copy();
  }

  @Override
  public void close() {
    proposals.close();
    publisher.close();
    supervisor.close();
    stopped.complete(null);
  }

  /** The events of the member. */
  private final class Events implements MetadataStateMachine.Owner {
    @Override
    public void onMetadata(ClusterMetadata metadata) {
      publisher.announce(metadata);
    }

    @Override
    public void onLeaderChanged() {
      proposals.onLeaderChanged();
    }

    /** The member cannot run again by itself. */
    @Override
    public void onStopped(@Nullable Throwable cause) {
      String what = "this node's part in the metadata quorum has stopped";
      stopped.completeExceptionally(
          cause == null
              ? new IllegalStateException(what + ": it was removed, or see the log")
              : new IllegalStateException(what, cause));
      proposals.close();
    }
  }

  private final class Route implements Proposals.Route {
    @Override
    public @Nullable RaftPeerId leaderOrNull() {
      return RatisMetadata.this.leaderOrNull();
    }

    @Override
    public CompletableFuture<RaftClientReply> send(
        long callId, RaftPeerId leader, Message message) {
      RatisMember running = supervisor.memberOrNull();
      return running == null
          ? CompletableFuture.failedFuture(new IOException("this member does not run"))
          : running.send(callId, leader, message);
    }
  }
}
