package io.cairn.replication.simulator.check;

import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Checks that each cut is one moment of the cluster, between the cut's beginning and its end. */
public final class CutTruth {
  /** A store as a snapshot read has read it. */
  public record Scanned(Frontier.Span bound, long appliedOffset, Map<String, Versioned> entries) {}

  private record Taken(Frontier cut, List<Scanned> scanned, long beganMicros, long endedMicros) {}

  private final ClusterTruth cluster;
  private final List<Taken> cuts = new ArrayList<>();

  CutTruth(ClusterTruth cluster) {
    this.cluster = cluster;
  }

  /**
   * @param cut the bounds of all keys, or of those of a scan
   * @param scanned grows as the stores reach their bounds
   */
  public void onTaken(Frontier cut, List<Scanned> scanned, long beganMicros) {
    cuts.add(new Taken(cut, scanned, beganMicros, cluster.world.nowMicros()));
  }

  /** Call it at the end of a run, when all changes are known. */
  public void check() {
    for (Taken taken : cuts) {
      requireWholeTransactions(taken.cut, checkedValues(taken));
      requireOneMoment(taken.cut);
      taken.scanned.forEach(this::requireStateAtBound);
    }
  }

  private void requireStateAtBound(Scanned store) {
    long bound = store.bound.bound().offset();
    Failure.require(
        store.appliedOffset == bound,
        "a scan cannot read its moment: the store went to {}, past the bound {}",
        store.appliedOffset,
        bound);
    for (String key : Keys.within(Keys.select(store.bound.keys()))) {
      if (!Versioned.isSame(store.entries.get(key), cluster.ledger.before(key, bound))) {
        throw new Failure("a scan has not read " + key + " as it was at its moment: " + store);
      }
    }
  }

  private static boolean contains(Frontier cut, String key, long version) {
    return version < Objects.requireNonNull(cut.boundOrNull(Keys.key(key))).offset();
  }

  /**
   * Fails unless the cut has all that was committed when it began, and only what was committed when
   * it ended. Returns the values that are in it.
   */
  private Set<String> checkedValues(Taken taken) {
    Set<String> values = new HashSet<>();
    for (String key : Keys.within(taken.cut.keys())) {
      for (Ledger.Change change : cluster.ledger.of(key).values()) {
        boolean isIn = contains(taken.cut, key, change.offset());
        if (isIn ? change.micros() > taken.endedMicros : change.micros() < taken.beganMicros) {
          String fault =
              isIn
                  ? "a cut has a write that was not committed when it ended: "
                  : "a cut lacks a write that was committed before it began: ";
          throw new Failure(fault + key + " " + change + ", " + taken);
        }
        if (isIn && change.value() != null) {
          values.add(change.value().value());
        }
      }
    }
    return values;
  }

  private void requireWholeTransactions(Frontier cut, Set<String> values) {
    Set<String> inOrOutside = new HashSet<>(values);
    for (String key : Keys.within(KeySelection.ALL.without(cut.keys()))) {
      for (Ledger.Change change : cluster.ledger.of(key).values()) {
        if (change.value() != null) {
          inOrOutside.add(change.value().value());
        }
      }
    }
    for (List<String> together : cluster.ledger.transactionValues()) {
      if (together.stream().anyMatch(values::contains) && !inOrOutside.containsAll(together)) {
        throw new Failure("a cut has a part of a transaction: " + together + ", " + cut);
      }
    }
  }

  /** Fails if the cut has a write, but lacks one that was confirmed before that write began. */
  private void requireOneMoment(Frontier cut) {
    long lastBegun = Long.MIN_VALUE;
    long firstLacking = Long.MAX_VALUE;
    for (OperationRecord write : cluster.history.operations()) {
      Answer.Source source = write.answer().source();
      if (source != null
          && write.isConfirmedWrite()
          && write.invocation().level() == Consistency.STRONG
          && write.action().kind() != Action.Kind.CLEAR
          && cut.keys().contains(Keys.key(write.invocation().key()))) {
        if (contains(cut, write.invocation().key(), source.offset())) {
          lastBegun = Math.max(lastBegun, write.invokeTime());
        } else {
          firstLacking = Math.min(firstLacking, write.returnTime());
        }
      }
    }
    Failure.require(
        lastBegun < firstLacking,
        "a cut is not one moment: it has a write begun at {}, but lacks one confirmed at {}",
        lastBegun,
        firstLacking);
  }
}
