package io.cairn.replication.simulator.check;

import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks that each cut is one moment of the cluster, between the cut's beginning and its end. */
public final class CutTruth {
  private record Taken(Cut cut, long beganMicros, long endedMicros) {}

  private final ClusterTruth cluster;
  private final List<Taken> cuts = new ArrayList<>();

  CutTruth(ClusterTruth cluster) {
    this.cluster = cluster;
  }

  public void onTaken(Cut cut, long beganMicros) {
    cuts.add(new Taken(cut, beganMicros, cluster.world.nowMicros()));
  }

  /** Call it at the end of a run, when all changes are known. */
  public void check() {
    for (Taken taken : cuts) {
      requireWholeTransactions(taken.cut, checkedValues(taken));
      requireOneMoment(taken.cut);
    }
  }

  /**
   * Fails unless the cut has all that was committed when it began, and only what was committed when
   * it ended. Returns the values that are in it.
   */
  private Set<String> checkedValues(Taken taken) {
    Set<String> values = new HashSet<>();
    for (String key : Keys.ALL) {
      for (Ledger.Change change : cluster.ledger.of(key).values()) {
        boolean isIn = taken.cut.contains(Keys.key(key), change.offset());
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

  private void requireWholeTransactions(Cut cut, Set<String> values) {
    for (List<String> together : cluster.ledger.transactionValues()) {
      if (together.stream().anyMatch(values::contains) && !values.containsAll(together)) {
        throw new Failure("a cut has a part of a transaction: " + together + ", " + cut);
      }
    }
  }

  /** Fails if the cut has a write, but lacks one that was confirmed before that write began. */
  private void requireOneMoment(Cut cut) {
    long lastBegun = Long.MIN_VALUE;
    long firstLacking = Long.MAX_VALUE;
    for (OperationRecord write : cluster.history.operations()) {
      Answer.Source source = write.answer().source();
      if (source != null
          && write.isConfirmedWrite()
          && write.invocation().level() == Consistency.STRONG
          && write.action().kind() != Action.Kind.CLEAR) {
        if (cut.contains(Keys.key(write.invocation().key()), source.offset())) {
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
