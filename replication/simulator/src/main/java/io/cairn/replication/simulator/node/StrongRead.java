package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.simulator.check.Ledger;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A STRONG read, or the verdict that a condition is not met. Created just before the keys are
 * looked up. Notes what is committed then, because the answer must not be older.
 */
final class StrongRead {
  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final long epoch;
  private final long round;
  private final boolean ledAlone;
  private final Map<String, Ledger.Sight> sights = new TreeMap<>();
  private final boolean wasMerged;
  private final boolean wasTakenOver;

  /** Null unless a round is under way that the read has asked for in advance. */
  private @Nullable Runnable afterRound;

  StrongRead(SimulatedProcess process, RunningReplica replica, List<String> keys) {
    this.process = process;
    this.replica = replica;
    Cluster cluster = process.cluster;
    epoch = replica.status().epoch();
    round = replica.status().round();
    ledAlone = replica.status().leadsAlone();
    keys.forEach(key -> sights.put(key, cluster.truth.ledger.sight(key)));
    wasMerged = cluster.metadata().isMerged(replica.shard());
    wasTakenOver =
        keys.stream().anyMatch(key -> cluster.truth.isTakenOver(Keys.key(key), replica.shard()));
  }

  /** Replaces the value that a committed transaction has yet to write; null for none. */
  void owesOnly(String key, @Nullable String due) {
    sights.computeIfPresent(key, (_, now) -> new Ledger.Sight(now.endOffset(), due));
  }

  /** Asks the followers before the store is read, unless the replica could answer without them. */
  void beginRound() {
    PendingRead early = new PendingRead(false, this::endRound, refusal -> endRound());
    ReadBarrier barrier = ReadBarrier.committed(epoch, ReadBarrier.NOTHING_PENDING, early);
    if (!replica.machine().mayAnswer(barrier, ledAlone, process::nanos)) {
      afterRound = () -> {};
      replica.requests().await(barrier);
    }
  }

  private void endRound() {
    Runnable next = Invariant.checkPresent(afterRound, "a round is under way");
    afterRound = null;
    next.run();
  }

  /**
   * Answers at once if the replica may, and otherwise after a barrier.
   *
   * @param offset the newest pending operation that the read depends on
   */
  void confirm(long offset, Map<String, @Nullable Versioned> saw, PendingRead read) {
    if (afterRound != null) {
      afterRound = () -> confirm(offset, saw, read);
      return;
    }
    Runnable answer =
        () -> {
          check(offset, saw);
          read.onReadable().run();
        };
    ReadBarrier barrier =
        ReadBarrier.committed(
            epoch, round, offset, new PendingRead(read.isVerdict(), answer, read.onRefused()));
    boolean hasLed = replica.machine().hasLedAfter(round);
    if (replica.machine().mayAnswer(barrier, ledAlone || hasLed, process::nanos)) {
      process.world.countIf(hasLed, Event.READS_AFTER_THEIR_ROUND);
      process.world.countIf(!ledAlone && !hasLed, Event.LEASE_READS);
      answer.run();
    } else {
      replica.requests().await(barrier);
    }
  }

  /** Called when the read is answered. */
  void check(long offset, Map<String, @Nullable Versioned> saw) {
    replica.log(() -> "  read " + saw);
    replica.checks().onStrongRead(saw, offset);
    Failure.require(!wasMerged, "a shard has answered a read that began after it was merged");
    Failure.require(
        !wasTakenOver, "a split shard has answered a read after the new one began to commit");
    if (replica.checks().isOfTheCluster()) {
      saw.forEach((key, found) ->
          process.cluster.truth.ledger.requireSeen(
              key, found, sights.getOrDefault(key, new Ledger.Sight(0, null))));
    }
  }
}
