package io.cairn.reliability.sweep;

import io.cairn.client.CairnException;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.node.shard.Shard;
import io.cairn.reliability.FaultyDisk.Fault;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.StatusResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One case: a fault strikes an activity of a running node, and passes. No byte is damaged, so the
 * node must become well by itself, and its status must be true until then.
 */
final class PassingFault {
  /** Each case adds a megabyte, and a scan must read all keys within its deadline. */
  static final int CASES_OF_A_PATIENT = 4;

  /** The operations whose failure may stop a node: any sync, and any change of a log's files. */
  private static final Pattern FINAL =
      Pattern.compile("\\w*sync .*|(?!\\w*read)\\w+ .*/(log|journal)\\b.*");

  /** The operations whose failure must stop it. */
  private static final Pattern DATA_SYNC =
      Pattern.compile("msync .*|\\w*sync .*(\\.sst|MANIFEST-\\d+)");

  /** The rounds of work after which an operation counts as not reached. */
  private static final int MAX_ROUNDS = 60;

  /** So many writes fail in a row only if the shard does not serve, however busy the machine. */
  private static final int MAX_UNEXPLAINED = 15;

  /** A stopped store is not noticed by writes until this much waits for it. */
  private static final long UNAPPLIED_BYTES = 1 << 20;

  private final Patient patient;
  private final Activity activity;
  private final Fault fault;
  private final AtomicReference<byte @Nullable []> cursor = new AtomicReference<>();
  private int unexplained;

  PassingFault(Patient patient, Activity activity, Fault fault) {
    this.patient = patient;
    this.activity = activity;
    this.fault = fault;
  }

  /**
   * Runs the case, and leaves the patient well.
   *
   * @param strikesAll true if the shard keeps its three replicas, and all are on the faulty disk.
   *     Otherwise the patient has the only replica.
   * @return false if the activity never made an operation with this number
   */
  boolean run(boolean strikesAll, long number) throws IOException {
    if (strikesAll) {
      patient.disk.moveTo(patient.data().resolveSibling(""));
    } else {
      patient.await("has the only replica", this::dropOtherReplicas);
    }
    if (activity == Activity.WATCH) {
      leaveChangesInFiles();
    } else if (activity == Activity.SCRUB) {
      patient.set("storage.scrub-every", "1s");
      restart();
    }
    boolean lasts = fault == Fault.IO_ERROR;
    patient.disk.restrictTo(activity.threads, lasts);
    patient.disk.failAt(number, fault);
    AtomicInteger rounds = new AtomicInteger();
    patient.poll(
        "meets the fault", () -> !work() || hasStruck() || rounds.incrementAndGet() > MAX_ROUNDS);
    if (lasts) {
      rounds.set(0);
      patient.poll("works on", () -> !work() || rounds.incrementAndGet() > 5);
    }
    patient.disk.mend();
    if (!hasStruck()) {
      return false;
    }

    long bytes = patient.writes.bytes() + UNAPPLIED_BYTES;
    patient.poll(
        "takes writes", () -> !patient.runs() || (write(8) && patient.writes.bytes() > bytes));
    String victim = Objects.requireNonNull(patient.disk.victimOrNull());
    if (DATA_SYNC.matcher(victim).matches()) {
      patient.poll("stops after a failed sync", () -> !patient.runs());
    }
    if (!patient.runs()) {
      Finding.unless(
          fault != Fault.NO_SPACE_ONCE && FINAL.matcher(victim).matches(),
          "a passing fault has stopped the node: " + patient.failureOrNull());
      restart();
    }
    patient.awaitHealed();
    patient.await("has sound files", patient::isVerified);
    patient.kill(); // what it has written since the fault must be on its disk too
    patient.start();
    patient.awaitHealed();
    return true;
  }

  private boolean hasStruck() {
    return patient.disk.victimOrNull() != null;
  }

  private boolean dropOtherReplicas() {
    ShardMetadata shard = patient.lastShard();
    shard.replicas().stream()
        .filter(node -> node != Patient.ID)
        .findFirst()
        .ifPresent(node -> patient.propose(new ReplicaChange.RemoveReplica(shard.shard(), node)));
    return shard.replicas().size() == 1 && patient.isWell();
  }

  /** Keeps a cursor, and restarts the node, which has the records after it in memory. */
  private void leaveChangesInFiles() throws IOException {
    Watch watch =
        patient
            .client()
            .watch(WatchOptions.all(), batch -> cursor.compareAndSet(null, batch.cursor()));
    try (watch) {
      patient.await("reports a change", () -> write(1) && cursor.get() != null);
    }
    patient.await("takes writes", () -> write(8));
    restart();
  }

  private void restart() throws IOException {
    patient.stop();
    patient.start();
    patient.awaitHealed();
  }

  /** Gives all activities something to do. Returns false if the node has stopped. */
  private boolean work() {
    write(activity == Activity.SCRUB ? 1 : 4);
    for (Shard shard : patient.shardsOfAllNodes()) {
      try {
        shard.store().flush(); // every fourth one begins a compaction
      } catch (StoreException | StoreClosedException struck) {
        // The node must notice that by itself.
      }
    }
    if (activity == Activity.SCAN) {
      patient.writes.areServedBy(patient.client());
    }
    byte[] from = cursor.get();
    if (from != null) {
      watchFrom(from);
    }
    return patient.runs();
  }

  private void watchFrom(byte[] from) {
    AtomicBoolean hasChanges = new AtomicBoolean();
    try (Watch watch =
        patient.client().watch(WatchOptions.all().from(from), batch -> hasChanges.set(true))) {
      patient.poll(
          "answers a watch", () -> hasChanges.get() || watch.ended().isDone() || hasStruck());
    } catch (CairnException struck) {
      // A read may fail. Only what follows is checked.
    }
  }

  /** Writes, and checks that the status gives a reason if that keeps failing. */
  private boolean write(int pairs) {
    boolean isWritten = patient.writes.add(patient.client(), pairs, 8 << 10);
    unexplained = isWritten || !patient.runs() || !claimsToServe() ? 0 : unexplained + 1;
    Finding.unless(
        unexplained < MAX_UNEXPLAINED,
        "the status says that the shard can be written, but: " + patient.writes.lastError());
    return isWritten;
  }

  /** Judges the status as {@code cairn cluster status} does. */
  private boolean claimsToServe() {
    StatusResponse status;
    try {
      status = patient.status();
    } catch (CairnException silent) {
      return false;
    }
    return status.getHealth() == NodeHealth.NODE_HEALTH_SERVING
        && status.getShardsList().stream()
            .anyMatch(shard ->
                shard.getRole().equals("LEADER")
                    && !shard.getStalled()
                    && shard.getInSyncReplicasCount() == patient.lastShard().replicas().size());
  }
}
