package io.cairn.node.cluster;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.data.BackupNotes;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.peer.PeerCalls;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.BackupNoteList;
import io.cairn.replication.core.cluster.BackupNoteReplicator;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the cluster's <i>backup notes</i>: the record of the last restore point (a <i>cut</i>),
 * and one record for each unfinished restore. The record of a restore is also its <i>lease</i> on
 * the keys that it restores: its writes name the lease, and a later restore of overlapping keys
 * revokes it. This class answers the clients' requests about the notes, and does the network and
 * disk I/O with which {@link BackupNoteReplicator} replicates this node's {@link BackupNotes}.
 *
 * <p>Nodes replicate the notes by <i>exchanges</i>, in which each of two nodes merges the notes of
 * the other. Each note has a <i>stamp</i>, a number that grows with every change, and the higher
 * stamp wins.
 *
 * <p>The notes are not part of the metadata, so that a restore point each minute does not disturb
 * the quorum. All work is done on a thread that may wait for the disk.
 */
public final class BackupNoteExchange {
  private static final Logger LOG = LoggerFactory.getLogger(BackupNoteExchange.class);

  private static final long TIMEOUT_MILLIS = 10_000;
  private static final int MAX_WAITING = 1_000;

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
          BackupNotes.MAX_RESTORES
              + " restores are unfinished: repeat them, or run cairn backup dismiss restore.");

  private final BackupNotes notes;
  private final NodeIdentity self;
  private final MetadataQuorum quorum;
  private final @Nullable PeerNetwork network;
  private final NodeThread thread;
  private final BackupNoteReplicator replicator;

  /** Limits the requests of clients and other nodes that are waiting at the same time. */
  private final Semaphore requestSlots = new Semaphore(MAX_WAITING);

  /** False after a failed save, so that repeated failures are logged only once. */
  private boolean isSaved = true;

  BackupNoteExchange(
      DataDirectory directory,
      MetadataQuorum quorum,
      @Nullable PeerNetwork network,
      NodeThread thread) {
    notes = new BackupNotes(directory.path(), InstantSource.system());
    self = directory.identity();
    this.quorum = quorum;
    this.network = network;
    this.thread = thread;
    replicator =
        new BackupNoteReplicator(self.nodeId(), quorum, System::nanoTime, thread, this::exchange);
  }

  void start() {
    thread.every(BackupNoteReplicator.EXCHANGE_EVERY_MILLIS, this::exchangeWithNext);
  }

  private void exchangeWithNext() {
    if (notes.all().isEmpty()) {
      return; // a node that has notes will call
    }
    save();
    replicator.exchangeWithNext(this::save);
  }

  /** Returns the notes that this node has. Never waits. */
  public BackupStatus status() {
    return notes.status();
  }

  /**
   * True if a restore surely holds this lease now. In a cluster, that needs a recent exchange with
   * a majority, because this node could otherwise have missed the lease's revocation. Never waits.
   */
  public boolean holdsLease(long lease) {
    return (network == null || replicator.isTrusted()) && notes.holds(lease);
  }

  /**
   * Handles a client's checked request, and calls one of the two callbacks.
   *
   * <p>Every request first exchanges the notes with all nodes ({@code gather}), so that it sees the
   * newest ones. A change is then applied here, and spread by a second round of exchanges. In that
   * round a node counts only once it has the change on disk ({@code persist}), unless the change
   * merely records a restore point. Each round needs a majority of the metadata quorum's members.
   */
  public void onRequest(
      BackupsRequest request, Consumer<BackupStatus> then, Consumer<FailureStatus> otherwise) {
    if (!requestSlots.tryAcquire()) {
      otherwise.accept(BUSY);
      return;
    }
    Consumer<FailureStatus> fail = otherwise.andThen(failure -> requestSlots.release());
    Runnable noMajority = () -> fail.accept(NO_MAJORITY);
    // revocationMillis is 0 if all nodes took part in the last round. Otherwise it is the time for
    // which a node that has missed a change may still honour a revoked lease.
    IntConsumer answer =
        revocationMillis -> {
          requestSlots.release();
          long stamp = notes.newestStamp(); // first, so that the status has all notes up to it
          then.accept(
              notes.status().toBuilder()
                  .setStamp(stamp)
                  .setRevocationMillis(revocationMillis)
                  .build());
        };
    IntConsumer change =
        _ -> {
          if (!notes.apply(request)) {
            fail.accept(TOO_MANY);
          } else if (request.hasStoredCut()) {
            save(); // a full disk must not hold up a backup: the regular exchange saves it later
            replicator.gather(answer, noMajority);
          } else {
            replicator.persist(save(), answer, noMajority);
          }
        };
    boolean onlyReads = request.getChangeCase() == BackupsRequest.ChangeCase.CHANGE_NOT_SET;
    thread.execute(() -> replicator.gather(onlyReads ? answer : change, noMajority));
  }

  /**
   * Merges the notes of another node, and answers with this node's notes. After that answer, the
   * call ends with an error unless the notes are on disk.
   */
  void onNotes(BackupNoteList theirs, StreamObserver<BackupNoteList> caller) {
    if (!isTakenIn()) {
      caller.onError(Status.UNAVAILABLE.asRuntimeException());
      return;
    }
    notes.merge(theirs.getNotesList()); // at once, for the status of a node whose disk hangs
    if (!requestSlots.tryAcquire()) {
      caller.onError(BUSY.toException());
      return;
    }
    thread.execute(() -> {
      requestSlots.release();
      caller.onNext(BackupNoteList.newBuilder().addAllNotes(notes.all()).build());
      if (save()) {
        caller.onCompleted();
      } else {
        caller.onError(Status.UNAVAILABLE.asRuntimeException());
      }
    });
  }

  /**
   * True if the cluster has registered this data directory. Otherwise the directory may hold the
   * notes of another cluster, which must not be exchanged.
   */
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

  /**
   * Sends this node's notes to another node, and merges those of its answer.
   *
   * @param needsDisk true if the other node counts only once it has saved the notes, which it shows
   *     by ending the call without an error
   * @param then gets true if the node counts towards a majority
   */
  private void exchange(int nodeId, boolean needsDisk, Consumer<Boolean> then) {
    if (!isTakenIn()) {
      then.accept(false);
      return;
    }
    BackupNoteList own =
        BackupNoteList.newBuilder().setClusterId(self.clusterId()).addAllNotes(notes.all()).build();
    PeerCalls.<BackupNoteList>call(
        network,
        nodeId,
        TIMEOUT_MILLIS,
        (stub, answer) -> stub.exchangeBackupNotes(own, answer),
        (theirs, status) -> {
          if (theirs != null) {
            notes.merge(theirs.getNotesList());
          }
          boolean counts = theirs != null && (status.isOk() || !needsDisk);
          thread.execute(() -> then.accept(counts));
        });
  }
}
