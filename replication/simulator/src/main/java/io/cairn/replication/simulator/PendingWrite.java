package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A write that a process has received. It is the context of its proposal, and evaluates the write's
 * conditions.
 */
final class PendingWrite implements Guard.Judge {
  private final Request request;
  private final Proposal asked;
  private final boolean ledAlone;
  private final List<CommittedState.Sight> sights;

  /** For each key, the offset of the entry that the lookup found, which may be a delete. */
  private final Map<String, Long> looked = new TreeMap<>();

  private List<byte[]> operations = List.of();
  private boolean judged;
  private final Map<String, Versioned> found = new TreeMap<>();

  /** Creates a write without conditions. */
  PendingWrite(Request request) {
    this(request, false, List.of());
  }

  /**
   * Creates a write with conditions, just before it looks up its keys.
   *
   * @param ledAlone {@link ReplicaStatus#leadsAlone}
   * @param sights the committed state of its keys at this moment
   */
  PendingWrite(Request request, boolean ledAlone, List<CommittedState.Sight> sights) {
    this.request = request;
    this.ledAlone = ledAlone;
    this.sights = sights;
    asked = Invariant.checkPresent(request.proposal(), "a write");
  }

  Request request() {
    return request;
  }

  Request.Terms terms() {
    return Invariant.checkPresent(request.terms(), "a write that depends on something");
  }

  boolean ledAlone() {
    return ledAlone;
  }

  List<CommittedState.Sight> sights() {
    return sights;
  }

  Proposal blindProposal() {
    return new Proposal(
        copy(asked.operation()),
        asked.consistency(),
        asked.clientId(),
        asked.sequence(),
        asked.seenOffset(),
        asked.firstAttempt(),
        this);
  }

  Proposal proposal(Look complete) {
    for (int i = 0; i < complete.count(); i++) {
      PendingTail.Entry entry = complete.found(i);
      if (entry != null) {
        looked.put(SimulatedStore.text(complete.key(i)), entry.offset());
      }
    }
    operations = terms().operations().stream().map(PendingWrite::copy).toList();
    return new Proposal(
        new Guard(complete, operations, this),
        asked.clientId(),
        asked.sequence(),
        asked.seenOffset(),
        asked.firstAttempt(),
        this);
  }

  /**
   * Copies an expiring operation, because the leader sets the expiry in place and the client may
   * resend the original.
   */
  private static byte[] copy(byte[] operation) {
    return Operation.isExpiring(operation) ? operation.clone() : operation;
  }

  @Override
  public @Nullable List<byte[]> operationsOrNull(Look newest) {
    judged = true;
    for (int i = 0; i < newest.count(); i++) {
      Versioned value = Versioned.ofOrNull(newest.found(i));
      if (value != null) {
        found.put(SimulatedStore.text(newest.key(i)), value);
      }
    }
    boolean met = !newest.isRangeChanged() && terms().holdFor(found);
    return met && !operations.isEmpty() ? operations.stream().map(byte[]::clone).toList() : null;
  }

  /** True if the replica has had this write's conditions evaluated. */
  boolean isJudged() {
    return judged;
  }

  /**
   * Returns the values of the keys when the conditions were evaluated. Absent keys are left out.
   */
  Map<String, Versioned> found() {
    return found;
  }

  /**
   * Returns, for each key, the offset of the put or delete that the conditions were checked
   * against; -1 if there was none. Pending operations are newer than everything in the store.
   */
  Map<String, Long> foundOffsets(WriteResult.NotMet notMet) {
    Map<String, Long> offsets = new TreeMap<>();
    for (String key : terms().keys()) {
      Versioned value = found.get(key);
      long deleted = Math.max(notMet.offset(), looked.getOrDefault(key, -1L));
      offsets.put(key, value == null ? deleted : value.offset());
    }
    return offsets;
  }
}
