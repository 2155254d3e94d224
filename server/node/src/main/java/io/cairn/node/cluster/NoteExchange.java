package io.cairn.node.cluster;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.BackupNotes;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.BackupNoteList;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link BackupNotes} of all nodes alike. A request first gathers the notes of the
 * others, and a change is then sent to all. Both rounds need a majority of the members. A node that
 * was away catches up by a regular exchange.
 *
 * <p>A node honours a restore's lease only for a short time after it has gathered the notes of a
 * majority. So a revoked lease is dead once all nodes have the new note, or that time has passed.
 *
 * <p>The notes are no metadata, so older nodes need not understand them, and a cut each minute does
 * not disturb the quorum. All work is done on a thread that may wait for the disk.
 */
public final class NoteExchange {
  private static final Logger LOG = LoggerFactory.getLogger(NoteExchange.class);

  private static final long EXCHANGE_EVERY_MILLIS = 2_000;
  private static final long DEADLINE_SECONDS = 10;

  /** The time that a round waits for the other nodes once it has its majority. */
  private static final long STRAGGLER_MILLIS = 300;

  /** How long a node honours leases after the start of its last round that had a majority. */
  private static final long TRUST_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The same time on another machine, whose clock may run faster by an eighth. */
  private static final int REVOCATION_MILLIS =
      (int) TimeUnit.NANOSECONDS.toMillis(TRUST_NANOS * 9 / 8);

  private static final int MOST_WAITING = 1_000;

  private static final FailureStatus BUSY =
      FailureStatus.ofRead(
          Failure.OVERLOADED, "Too many requests about backups wait: try again later.");
  private static final FailureStatus NO_MAJORITY =
      FailureStatus.ofRead(
          Failure.METADATA_UNAVAILABLE,
          "Too few nodes can keep the notes about backups: they are down, or cannot write. See cairn cluster status.");
  private static final FailureStatus TOO_MANY =
      FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          BackupNotes.MOST_RESTORES
              + " restores are unfinished: repeat them, or run cairn backup dismiss restore.");

  private final BackupNotes notes;
  private final NodeIdentity self;
  private final MetadataQuorum quorum;
  private final @Nullable PeerNetwork network;
  private final NodeThread thread;
  private final Semaphore places = new Semaphore(MOST_WAITING);

  private final AtomicBoolean isRefreshing = new AtomicBoolean();
  private volatile long trustedUntilNanos = System.nanoTime();

  private int turn;
  private boolean isSaved = true;

  NoteExchange(
      DataDirectory directory,
      MetadataQuorum quorum,
      @Nullable PeerNetwork network,
      NodeThread thread) {
    notes = new BackupNotes(directory.path(), InstantSource.system());
    self = directory.identity();
    this.quorum = quorum;
    this.network = network;
    this.thread = thread;
  }

  void start() {
    thread.every(EXCHANGE_EVERY_MILLIS, this::exchangeWithNext);
  }

  private void exchangeWithNext() {
    if (notes.all().isEmpty()) {
      return; // a node that has notes will call
    }
    save();
    List<Integer> others = others();
    if (!others.isEmpty()) {
      exchange(others.get(Math.floorMod(turn++, others.size())), false, answered -> save());
    }
  }

  /** Returns the notes that this node has. Never waits. */
  public BackupStatus status() {
    return notes.status();
  }

  /**
   * True if a restore surely holds this lease now. Never waits: notes that are getting old are
   * refreshed in the background.
   */
  public boolean holdsLease(long lease) {
    if (network == null) {
      return notes.holds(lease);
    }
    long leftNanos = trustedUntilNanos - System.nanoTime();
    if (leftNanos < TRUST_NANOS * 3 / 4 && isRefreshing.compareAndSet(false, true)) {
      thread.execute(
          () ->
              new Round(reachedAll -> isRefreshing.set(false), failure -> isRefreshing.set(false))
                  .begin(true, false));
    }
    return leftNanos > 0 && notes.holds(lease);
  }

  /** Handles a client's checked request, and calls one of the two callbacks. */
  public void onRequest(
      BackupsRequest request, Consumer<BackupStatus> then, Consumer<FailureStatus> otherwise) {
    if (!places.tryAcquire()) {
      otherwise.accept(BUSY);
      return;
    }
    Consumer<FailureStatus> fail = otherwise.andThen(failure -> places.release());
    Consumer<Boolean> answer =
        reachedAll -> {
          places.release();
          long stamp = notes.newestStamp(); // first, so that the status has all notes up to it
          then.accept(
              notes.status().toBuilder()
                  .setStamp(stamp)
                  .setRevocationMillis(reachedAll ? 0 : REVOCATION_MILLIS)
                  .build());
        };
    Consumer<Boolean> change =
        reachedAll -> {
          if (notes.apply(request)) {
            // A full disk must not hold up a backup. The regular exchange saves its note later.
            boolean needsDisk = !request.hasStoredCut();
            new Round(answer, fail).begin(save() || !needsDisk, needsDisk);
          } else {
            fail.accept(TOO_MANY);
          }
        };
    boolean onlyReads = request.getChangeCase() == BackupsRequest.ChangeCase.CHANGE_NOT_SET;
    thread.execute(() -> new Round(onlyReads ? answer : change, fail).begin(true, false));
  }

  /** Takes the notes of another node, and answers. The call then fails unless they are on disk. */
  void onNotes(BackupNoteList theirs, StreamObserver<BackupNoteList> caller) {
    if (!isTakenIn()) {
      caller.onError(Status.UNAVAILABLE.asRuntimeException());
      return;
    }
    notes.merge(theirs.getNotesList()); // at once, for the status of a node whose disk hangs
    if (!places.tryAcquire()) {
      caller.onError(BUSY.toException());
      return;
    }
    thread.execute(
        () -> {
          places.release();
          caller.onNext(BackupNoteList.newBuilder().addAllNotes(notes.all()).build());
          if (save()) {
            caller.onCompleted();
          } else {
            caller.onError(Status.UNAVAILABLE.asRuntimeException());
          }
        });
  }

  /** A directory that the cluster refuses may have the notes of another cluster. */
  private boolean isTakenIn() {
    NodeMetadata own = quorum.current().nodes().get(self.nodeId());
    return own != null && own.storeId().equals(self.storeUuid());
  }

  private boolean save() {
    try {
      notes.save();
      isSaved = true;
    } catch (IOException failed) {
      if (isSaved) {
        LOG.warn("The notes about backups cannot be written: {}", failed.toString());
      }
      isSaved = false;
    }
    return isSaved;
  }

  private List<Integer> others() {
    return Stream.concat(quorum.current().nodes().keySet().stream(), quorum.memberIds().stream())
        .distinct()
        .filter(nodeId -> nodeId != self.nodeId())
        .toList();
  }

  /** One exchange with all other nodes. */
  private final class Round {
    private final long beganNanos = System.nanoTime();
    private final Consumer<Boolean> then;
    private final Consumer<FailureStatus> otherwise;
    private boolean hasMajority;
    private int silent;
    private boolean hasMissedAny;
    private boolean hasEnded;

    /**
     * @param then gets true if every node has taken part
     */
    Round(Consumer<Boolean> then, Consumer<FailureStatus> otherwise) {
      this.then = then;
      this.otherwise = otherwise;
    }

    void begin(boolean countsItself, boolean needsDisk) {
      List<Integer> others = others();
      silent = others.size() + 1;
      MemberPoll poll = new MemberPoll(Set.copyOf(quorum.memberIds()), this::onMajority, this::end);
      others.forEach(
          nodeId -> exchange(nodeId, needsDisk, counts -> onAnswer(poll, nodeId, counts)));
      onAnswer(poll, self.nodeId(), countsItself);
    }

    private void onAnswer(MemberPoll poll, int nodeId, boolean counts) {
      hasMissedAny |= !counts;
      poll.onVote(nodeId, counts);
      if (--silent == 0) {
        end();
      }
    }

    private void onMajority() {
      hasMajority = true;
      if (beganNanos + TRUST_NANOS - trustedUntilNanos > 0) {
        trustedUntilNanos = beganNanos + TRUST_NANOS;
      }
      thread.after(STRAGGLER_MILLIS, TimeUnit.MILLISECONDS, this::end);
    }

    private void end() {
      if (hasEnded) {
        return;
      }
      hasEnded = true;
      if (!hasMajority) {
        otherwise.accept(NO_MAJORITY);
      } else {
        then.accept(silent == 0 && !hasMissedAny);
      }
    }
  }

  /**
   * @param needsDisk true if only a node that has saved the notes counts
   * @param then gets true if the node has answered. An older release keeps no notes, but counts, so
   *     that backups and restores continue during an upgrade.
   */
  private void exchange(int nodeId, boolean needsDisk, Consumer<Boolean> then) {
    Channel channel = network == null ? null : network.channelOrNull(nodeId);
    if (channel == null || !isTakenIn()) {
      then.accept(false);
      return;
    }
    PeerGrpc.newStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
        .exchangeBackupNotes(
            BackupNoteList.newBuilder()
                .setClusterId(self.clusterId())
                .addAllNotes(notes.all())
                .build(),
            new StreamObserver<>() {
              private boolean hasAnswered;

              @Override
              public void onNext(BackupNoteList theirs) {
                hasAnswered = true;
                notes.merge(theirs.getNotesList());
              }

              @Override
              public void onError(Throwable failed) {
                boolean isOlder =
                    Status.fromThrowable(failed).getCode() == Status.Code.UNIMPLEMENTED;
                thread.execute(() -> then.accept(isOlder || (hasAnswered && !needsDisk)));
              }

              @Override
              public void onCompleted() {
                thread.execute(() -> then.accept(true));
              }
            });
  }
}
