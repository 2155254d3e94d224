package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks one replica throughout its lifetime, against what is really on the disks. */
final class ReplicaChecks {
  private final ClusterTruth cluster;
  private final NodeDisk disk;
  private final DiskTruth truth;
  private final Machine machine;
  private final ProcessId self;

  /**
   * True if no other node could lead when the replica started. Then all of its log is committed.
   */
  private final boolean wasOnlyReplica;

  private final Answers answers;

  /** Truncated writes that another replica has offered to this one, to be written again. */
  private record Heard(ProcessId from, PeerMessage.Offer offer) {}

  private final List<Heard> offers = new ArrayList<>();

  private final Bounds bounds;
  private final Counts counts;
  private final ExpiryTruth expiries;
  private long lastHighWatermark;

  ReplicaChecks(SimulatedProcess process, Machine machine, boolean wasOnlyReplica) {
    cluster = process.simulation.truth;
    counts = process.simulation.counts;
    expiries = process.simulation.expiries;
    disk = process.disk();
    truth = disk.truth;
    answers = new Answers(cluster.cutOff(), truth);
    this.machine = machine;
    self = process.self();
    this.wasOnlyReplica = wasOnlyReplica;
    bounds = new Bounds(process.options());
    lastHighWatermark = disk.store.appliedOffset();
    if (wasOnlyReplica) {
      Failure.require(
          machine.highWatermark() >= truth.highestWatermark(),
          "I4: the high watermark fell to {}, but was {} before",
          machine.highWatermark(),
          truth.highestWatermark());
    }
  }

  boolean nobodyWaits() {
    return answers.openOrNull() == null;
  }

  /** Describes requests that are not answered yet, or returns null. */
  @Nullable String openOrNull() {
    return answers.openOrNull();
  }

  /** The replica has stopped. Fails if a request still waits. */
  void onOver(String why) {
    answers.requireNoneOpen(why);
  }

  private boolean leads() {
    Role role = machine.status().role();
    return role == Role.LEADER || role == Role.OPENING_EPOCH;
  }

  /**
   * Returns false if a leader was forced and the replica does not know it yet, or still holds
   * committed records that the forced leader change discarded.
   */
  boolean isOfTheCluster() {
    return machine.status().epoch() >= cluster.forcedEpoch() && !truth.isGivenUp();
  }

  void onInput(Input input) {
    answers.onInput(input);
    bounds.onInput(input);
    if (input instanceof Input.Received received
        && received.message() instanceof PeerMessage.Offer offer) {
      offers.add(new Heard(received.from(), offer));
    }
  }

  void onEffect(Effect effect) {
    if (effect instanceof Effect.Append append) {
      truth.onAppend(append.record());
      cluster.onAppend(append.record());
      bounds.onAppend(append.record());
      if (leads()) {
        expiries.onAppended(truth, append.record());
        answers.onAppend(append.record());
      }
    } else if (effect instanceof Effect.CutLog cut) {
      cluster.onCut(truth, cut.endOffset());
      truth.onCut(cut.endOffset());
      cluster.cutOff().onLost(cut.lost());
      counts.cuts++;
      bounds.onCut(cut.endOffset());
    } else if (effect instanceof Effect.Send send) {
      if (send.message() instanceof PeerMessage.Ack ack) {
        Failure.require(
            ack.durableEndOffset() <= truth.forcedEndOffset(),
            "I1: a follower acknowledged the log up to {}, but has forced it only up to {}",
            ack.durableEndOffset(),
            truth.forcedEndOffset());
        truth.onReported();
      }
      if (send.message() instanceof PeerMessage.OfferAnswer answer && isOfTheCluster()) {
        onOfferAnswered(send.to(), answer);
      }
    } else if (effect instanceof Effect.Rebuild rebuild) {
      cluster.cutOff().onLost(rebuild.lost());
    } else if (effect instanceof Effect.Withdrawn withdrawn) {
      cluster.cutOff().onLost(withdrawn.lost());
    } else if (effect instanceof Effect.OfferSettled settled) {
      counts.offersPlaced += settled.placed().size();
      counts.offersSuperseded += settled.superseded().size();
    } else if (effect instanceof Effect.CompleteWrite complete) {
      onWriteAnswered(complete.proposal(), complete.result());
    }
  }

  private void onOfferAnswered(ProcessId to, PeerMessage.OfferAnswer answer) {
    for (Heard heard : offers) {
      if (heard.from.equals(to) && heard.offer.number() == answer.number()) {
        for (OfferedWrite write : heard.offer.writes()) {
          if (answer.placedOffsets().contains(write.offset())) {
            cluster.cutOff().onOfferPlaced(write, heard.offer.cutOffset());
          }
        }
        return; // the offer may have come more than once
      }
    }
  }

  private void onWriteAnswered(Proposal proposal, WriteResult result) {
    answers.onWriteAnswered(proposal, result);
    if (result instanceof WriteResult.Refused refused) {
      counts.overloads += refused.reason() == WriteResult.Refusal.OVERLOADED ? 1 : 0;
    } else if (result instanceof WriteResult.Confirmed done) {
      boolean strong = proposal.consistency() == Consistency.STRONG;
      onDone(done.offset(), strong);
      checkIsThere(proposal, done.offset(), done.duplicate());
    } else if (result instanceof WriteResult.BelowLevel done) {
      onDone(done.offset(), true);
      checkIsThere(proposal, done.offset(), done.duplicate());
    } else if (result instanceof WriteResult.NotMet && proposal.clientId() != Operation.NO_CLIENT) {
      truth.checkIsNotThere(proposal);
    }
  }

  /**
   * Fails unless the write is in the log at the offset. Skips retries of transactions over several
   * shards, because each attempt has a different transaction id.
   */
  private void checkIsThere(Proposal proposal, long offset, boolean duplicate) {
    if (!duplicate || !(proposal.context() instanceof OwnCall)) {
      truth.checkIsThere(proposal, offset);
    }
  }

  private void onDone(long offset, boolean strong) {
    Failure.require(
        offset < truth.forcedEndOffset(),
        "I1: a write was confirmed at offset {}, but the log is forced only up to {}",
        offset,
        truth.forcedEndOffset());
    Failure.require(
        !strong || !isOfTheCluster() || offset < cluster.committed().endOffset(),
        "a STRONG write was confirmed at offset {}, but the log is committed only up to {}",
        offset,
        cluster.committed().endOffset());
  }

  void onReadFailed(ReadBarrier barrier, WriteResult.Refusal reason) {
    answers.onReadAnswered(barrier);
    counts.overloads += reason == WriteResult.Refusal.OVERLOADED ? 1 : 0;
  }

  /** Fails if a STRONG read saw something that is not committed and could be lost. */
  void onReadAnsweredAtOnce(Map<String, Versioned> saw, long sawOffset) {
    if (isOfTheCluster()) {
      Failure.require(
          sawOffset < cluster.committed().endOffset(),
          "a read saw what is not committed: offset {}, but the log is committed only up to {}",
          sawOffset,
          cluster.committed().endOffset());
      saw.forEach(cluster.state()::requireCommitted);
    }
  }

  void onReadAnswered(
      ReadBarrier barrier, Map<String, Versioned> saw, long sawOffset, long endOffset) {
    answers.onReadAnswered(barrier);
    if (barrier.kind() == ReadBarrier.Kind.COMMITTED) {
      onReadAnsweredAtOnce(saw, sawOffset);
    } else if (isOfTheCluster()) {
      Failure.require(
          disk.store.appliedOffset() >= endOffset,
          "a read looked into a store with the log up to {}, but must see it up to {}",
          disk.store.appliedOffset(),
          endOffset);
      truth.checkStore(disk.store);
    }
  }

  /** Called after a step, before its effects are carried out. */
  void onStepped() {
    if (disk.rebuilding) {
      return; // the replica takes no further part
    }
    if (leads()) {
      truth.onReported();
      cluster.onLeads(self, machine.status().epoch());
    }
    long highWatermark = machine.highWatermark();
    Failure.require(
        highWatermark >= lastHighWatermark,
        "I4: the high watermark fell to {}, but was {} before",
        highWatermark,
        lastHighWatermark);
    Failure.require(
        highWatermark <= truth.forcedEndOffset(),
        "I4: the high watermark is {}, but the log is forced only up to {}",
        highWatermark,
        truth.forcedEndOffset());
    if (truth.isGivenUp()) {
      boolean decides = leads() && machine.status().epoch() >= cluster.forcedEpoch();
      truth.onAgrees(decides || cluster.agrees(truth, lastHighWatermark));
    }
    // A forced leader's high watermark, raised while it led an older epoch, may lie past the end of
    // the committed log.
    boolean knewMore = leads() && cluster.committed().endOffset() < highWatermark;
    if (highWatermark > lastHighWatermark || knewMore) {
      boolean mayCommit = leads() || (wasOnlyReplica && machine.status().role() == Role.RECOVERING);
      if (isOfTheCluster()) {
        cluster.onHighWatermark(truth, lastHighWatermark, highWatermark, mayCommit);
      } else if (!cluster.agrees(truth, highWatermark)) {
        truth.onAgrees(false);
      }
      truth.onHighWatermark(highWatermark);
      lastHighWatermark = highWatermark;
    }
  }

  /** Called when all effects of a step are carried out. */
  void checkAlways() {
    if (disk.rebuilding) {
      return;
    }
    long appliedOffset = disk.store.appliedOffset();
    Failure.require(
        appliedOffset <= machine.highWatermark(),
        "I2: the store has the log up to {}, but the replica knows it as committed only up to {}",
        appliedOffset,
        machine.highWatermark());
    Failure.require(
        disk.log.startOffset <= disk.store.flushedOffset(),
        "I9: the log begins at {}, but the store is flushed only up to {}",
        disk.log.startOffset,
        disk.store.flushedOffset());
    bounds.check(leads() ? machine.status().epoch() : 0, answers, machine.pendingRanges());
  }
}
