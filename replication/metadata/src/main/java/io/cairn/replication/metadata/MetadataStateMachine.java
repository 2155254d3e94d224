package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.metadata.legacy.FirstRules;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the metadata quorum's Raft group: the cluster metadata that results from its
 * log. It applies {@link MetadataChange}s in the log's order by the rules in {@code
 * replication/core}, which are deterministic. Ratis changes it from one thread only.
 *
 * <p>It also uses the callbacks of Ratis to keep the {@link RaftHardState} up to date. That is
 * Cairn's own checksummed record of the term, the members, and the last index that is on disk, by
 * which a later start finds out whether Ratis' files have lost anything.
 */
final class MetadataStateMachine extends BaseStateMachine {

  /** Receives the events of the state machine, from threads of Ratis. */
  interface Owner {
    void onMetadata(ClusterMetadata metadata);

    void onLeaderChanged();

    /**
     * This member has stopped.
     *
     * @param cause null if it was closed, or removed from the quorum
     */
    void onStopped(@Nullable Throwable cause);
  }

  private final Owner owner;
  private final RaftHardState hardState;
  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
  private volatile ClusterMetadata metadata = ClusterMetadata.empty();
  private final Replies replies = new Replies(() -> metadata);
  private volatile @Nullable SingleFileSnapshotInfo latestSnapshot;

  /**
   * True if the changes that release 0.1 has logged are applied by the current rules. Normally
   * {@link FirstRules} replays them by the rules of that release. But if release 0.2 took the log
   * over, it applied them by its own rules, and all later changes build on that result.
   */
  private boolean firstRulesOverruled;

  /** The truncations that Ratis has made in memory, but not yet on disk. */
  private int queuedTruncations; // guarded by hardState

  /**
   * The highest index that may count as fsynced; {@link Long#MAX_VALUE} unless a truncation is
   * recent.
   *
   * <p>For example, a follower has fsynced the entries up to 10, and a new leader replaces those
   * from 8 on. Ratis may then still report 10 as fsynced, although the new entry 8 is not on disk.
   * So {@link #truncate} lowers this limit to 7, and the first {@link #flush} after all truncations
   * have reached the disk lifts it.
   */
  private volatile long fsyncedLimit = Long.MAX_VALUE; // written under the lock of hardState

  MetadataStateMachine(Owner owner, RaftHardState hardState) {
    this.hardState = hardState;
    this.owner = owner;
  }

  // Ratis checks the life cycle when it installs a snapshot. It stops a member whose state machine
  // does not go through these states.

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, groupId, raftStorage);
    getLifeCycle()
        .startAndTransition(
            () -> {
              storage.init(raftStorage);
              load(storage.getLatestSnapshot());
              firstRulesOverruled =
                  FirstRules.mayHold(metadata)
                      && FirstRules.wereOverruled(
                          QuorumFiles.changes(
                              raftStorage.getStorageDir().getCurrentDir().toPath(),
                              getLastAppliedTermIndex().getIndex(),
                              false));
            },
            IOException.class);
  }

  @Override
  public void pause() {
    if (getLifeCycleState() == LifeCycle.State.RUNNING) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  @Override
  public void reinitialize() throws IOException {
    getLifeCycle()
        .startAndTransition(
            () -> {
              SingleFileSnapshotInfo snapshot = storage.loadLatestSnapshot();
              if (snapshot != null) {
                // Ratis does not fsync the snapshot that the leader sent, yet it discards the log.
                MetadataFile.fsync(snapshot.getFile().getPath());
                hardState.noteSnapshot(snapshot.getIndex());
              }
              load(snapshot);
            },
            IOException.class);
  }

  private void load(@Nullable SingleFileSnapshotInfo snapshot) throws IOException {
    if (snapshot == null) {
      return;
    }
    metadata = MetadataFile.read(snapshot.getFile().getPath());
    latestSnapshot = snapshot;
    setLastAppliedTermIndex(snapshot.getTermIndex());
    owner.onMetadata(metadata);
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return storage;
  }

  // Cached: Ratis calls this for each heartbeat, and its own storage would list the folder each
  // time as long as there is no snapshot.
  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return latestSnapshot;
  }

  /** Called on the leader before a change enters the log. Refuses what this version cannot read. */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    TransactionContext transaction = super.startTransaction(request);
    try {
      MetadataCodec.decodeChange(request.getMessage().getContent().toByteArray());
    } catch (MetadataFormatException e) {
      transaction.setException(e);
    }
    return transaction;
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    try {
      LogEntryProto entry = transaction.getLogEntry();
      MetadataChange change =
          MetadataCodec.decodeChange(entry.getStateMachineLogEntry().getLogData().toByteArray());
      ChangeResult result =
          firstRulesOverruled ? metadata.apply(change) : FirstRules.apply(metadata, change);
      if (result instanceof ChangeResult.Applied applied) {
        metadata = applied.metadata();
        owner.onMetadata(metadata);
      }
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return CompletableFuture.completedFuture(replies.of(result));
    } catch (RuntimeException | Error e) {
      // An unknown change or a violated invariant. Skipping it would make this member diverge.
      owner.onStopped(e);
      throw e;
    }
  }

  @Override
  public long takeSnapshot() throws IOException {
    TermIndex last = getLastAppliedTermIndex();
    if (last.getIndex() < 0) {
      return last.getIndex();
    }
    Path file = storage.getSnapshotFile(last.getTerm(), last.getIndex()).toPath();
    MD5Hash digest = SnapshotFiles.write(file, MetadataFile.bytes(metadata));
    SingleFileSnapshotInfo snapshot = new SingleFileSnapshotInfo(new FileInfo(file, digest), last);
    storage.updateLatestSnapshot(snapshot);
    latestSnapshot = snapshot;
    return last.getIndex();
  }

  /**
   * Ratis calls this before it fsyncs its log. It waits for the result after the fsync, and before
   * it counts the entries as durable. That wait is the only hook between the two, so the returned
   * future records the fsynced index in the hard state when Ratis calls its {@code get}.
   */
  @Override
  public CompletableFuture<Void> flush(long lastIndex) {
    return new CompletableFuture<>() {
      @Override
      public @Nullable Void get() throws ExecutionException {
        try {
          synchronized (hardState) {
            long limit = queuedTruncations == 0 ? Long.MAX_VALUE : fsyncedLimit;
            hardState.noteFsynced(Math.min(lastIndex, limit));
            fsyncedLimit = limit;
          }
          return null;
        } catch (IOException e) {
          throw new ExecutionException(e);
        }
      }
    };
  }

  /**
   * Ratis calls this when it queues a truncation, and waits for the result once that is on disk. So
   * the call of the returned future's {@code get} shows that the truncation is no longer queued.
   */
  @Override
  public CompletableFuture<Void> truncate(long firstIndex) {
    synchronized (hardState) {
      queuedTruncations++;
      fsyncedLimit = Math.min(fsyncedLimit, firstIndex - 1);
    }
    noteOrStop(() -> hardState.noteTruncation(firstIndex));
    return new CompletableFuture<>() {
      @Override
      public @Nullable Void get() {
        synchronized (hardState) {
          queuedTruncations--;
        }
        return null;
      }
    };
  }

  /**
   * Returns the highest index that this member may acknowledge as fsynced, whatever Ratis reports.
   * Beyond it, Ratis' report may be about entries that have since been truncated.
   */
  long fsyncedLimit() {
    return fsyncedLimit;
  }

  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto members) {
    LogEntryProto entry =
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setConfigurationEntry(members)
            .build();
    noteOrStop(() -> hardState.noteMembers(entry));
  }

  /** Called before Ratis sees a request of a leader or a candidate. */
  void onTerm(long term) {
    noteOrStop(() -> hardState.noteTerm(term));
  }

  private void noteOrStop(CheckedRunnable<IOException> note) {
    try {
      note.run();
    } catch (IOException e) {
      owner.onStopped(e);
      throw new UncheckedIOException(e);
    }
  }

  /** On a new leader, Ratis calls this before it sends anything. */
  @Override
  public void notifyLeaderChanged(RaftGroupMemberId memberId, RaftPeerId leader) {
    noteOrStop(() ->
        hardState.noteTerm(
            getServer().join().getDivision(getGroupId()).getInfo().getCurrentTerm()));
    owner.onLeaderChanged();
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    owner.onStopped(cause);
  }

  @Override
  public void close() {
    owner.onStopped(null);
  }
}
