package io.cairn.replication.simulator.check;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks one replica throughout its lifetime, against what is really on the disks. */
public final class ReplicaChecks {
  private final ClusterTruth cluster;
  private final World world;
  private final ShardTruth shard;
  private final FolderTruth truth;
  private final SimulatedDisk log;
  private final SimulatedStore store;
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
  private boolean stopped;

  /** True once the replica's clock no longer rests on the wall clock of its node. */
  private boolean knowsTheTime;

  /** True from the report of writes that may be acknowledged until they are cut off. */
  private boolean hasReportedDoubt;

  private long lastHighWatermark;

  public ReplicaChecks(
      ClusterTruth cluster,
      FolderTruth truth,
      SimulatedDisk log,
      SimulatedStore store,
      Machine machine,
      ReplicaOptions limits,
      boolean wasOnlyReplica) {
    this.cluster = cluster;
    this.truth = truth;
    this.log = log;
    this.store = store;
    this.machine = machine;
    this.wasOnlyReplica = wasOnlyReplica;
    world = cluster.world;
    shard = truth.shard;
    self = machine.setup.self();
    answers = new Answers(cluster.cutOff, truth);
    bounds = new Bounds(limits);
    lastHighWatermark = store.appliedOffset();
    if (wasOnlyReplica) {
      Failure.require(
          machine.highWatermark() >= truth.highestWatermark(),
          "I4: the high watermark fell to {}, but was {} before",
          machine.highWatermark(),
          truth.highestWatermark());
    }
  }

  public boolean nobodyWaits() {
    return answers.openOrNull() == null;
  }

  /** Describes requests that are not answered yet, or returns null. */
  public @Nullable String openOrNull() {
    return answers.openOrNull();
  }

  /** The replica has stopped. Fails if a request still waits. */
  public void onOver(String why) {
    stopped = true;
    answers.requireNoneOpen(why);
  }

  /** This replica was made in a split, and must continue the clock of the old shard's replica. */
  public void onSplitFrom(ReplicaChecks old) {
    knowsTheTime = old.knowsTheTime;
  }

  /**
   * Returns false if a leader was forced and the replica does not know it yet, or still holds
   * committed records that the forced leader change discarded.
   */
  public boolean isOfTheCluster() {
    return machine.status().epoch() >= shard.forcedEpoch() && !truth.isGivenUp();
  }

  public void onInput(Input input) {
    answers.onInput(input);
    bounds.onInput(input);
    if (input instanceof Input.Received received
        && received.message() instanceof PeerMessage.Append append
        && append.epoch() == machine.status().epoch()
        && append.clockMillis() != 0
        && machine.status().leader() == received.from().nodeId()) {
      knowsTheTime = true;
    }
    if (input instanceof Input.Received received
        && received.message() instanceof PeerMessage.Offer offer) {
      offers.add(new Heard(received.from(), offer));
    }
  }

  public void onEffect(Effect effect) {
    switch (effect) {
      case Effect.Append append -> {
        truth.onAppend(append.record());
        shard.onAppend(append.record());
        bounds.onAppend(append.record());
        if (machine.leads()) {
          cluster.expiries.onAppended(machine.setup.shard(), truth, append.record());
          answers.onAppend(append.record());
        }
      }
      case Effect.CutLog cut -> {
        if (!hasReportedDoubt && machine.status().epoch() >= shard.forcedEpoch()) {
          shard.givenUp.requireNoneIn(cut.lost());
        }
        hasReportedDoubt = false;
        shard.onCut(truth, cut.endOffset());
        truth.onCut(cut.endOffset());
        cluster.cutOff.onLost(cut.lost());
        world.count(Event.CUTS);
        bounds.onCut(cut.endOffset());
      }
      case Effect.Send send -> {
        if (send.message() instanceof PeerMessage.Ack ack) {
          Failure.require(
              ack.durableEndOffset() <= truth.fsyncedEndOffset(),
              "I1: a follower acknowledged the log up to {}, but has fsynced it only up to {}",
              ack.durableEndOffset(),
              truth.fsyncedEndOffset());
          truth.onReported();
        }
        if (send.message() instanceof PeerMessage.OfferAnswer answer && isOfTheCluster()) {
          onOfferAnswered(send.to(), answer);
        }
      }
      case Effect.Rebuild rebuild -> cluster.cutOff.onLost(rebuild.lost());
      case Effect.Withdrawn withdrawn -> cluster.cutOff.onLost(withdrawn.lost());
      case Effect.InDoubt _ -> hasReportedDoubt = true;
      case Effect.OfferSettled settled -> {
        world.countIf(!settled.outOfReach().isEmpty(), Event.OFFERS_OUT_OF_REACH);
        settled.placed().forEach(write -> world.count(Event.OFFERS_PLACED));
        settled.superseded().forEach(write -> world.count(Event.OFFERS_SUPERSEDED));
      }
      case Effect.CompleteWrite complete -> onWriteAnswered(complete.proposal(), complete.result());
      case Effect.CompleteRead complete -> answers.onReadAnswered(complete.barrier());
      case Effect.Paused paused -> answers.onReadAnswered(paused.barrier());
      case Effect.FailRead fail -> {
        answers.onReadAnswered(fail.barrier());
        world.countIf(fail.reason() == WriteResult.Refusal.OVERLOADED, Event.OVERLOADS);
      }
      case Effect.TrimLog _,
          Effect.ReadLog _,
          Effect.Apply _,
          Effect.SendToShard _,
          Effect.ReadKeys _,
          Effect.ProposeIsr _,
          Effect.Resign _,
          Effect.ProposeKeys _,
          Effect.Halt _ -> {}
    }
  }

  private void onOfferAnswered(ProcessId to, PeerMessage.OfferAnswer answer) {
    for (Heard heard : offers) {
      if (heard.from.equals(to) && heard.offer.number() == answer.number()) {
        for (OfferedWrite write : heard.offer.writes()) {
          if (answer.placedOffsets().contains(write.offset())) {
            cluster.cutOff.onOfferPlaced(write, heard.offer, shard.committed());
          }
        }
        return; // the offer may have come more than once
      }
    }
  }

  private void onWriteAnswered(Proposal proposal, WriteResult result) {
    answers.onWriteAnswered(proposal, result);
    switch (result) {
      case WriteResult.Refused refused ->
          world.countIf(refused.reason() == WriteResult.Refusal.OVERLOADED, Event.OVERLOADS);
      case WriteResult.Confirmed done -> {
        boolean strong = proposal.consistency() == Consistency.STRONG;
        onDone(done.offset(), strong);
        truth.checkIsThere(proposal, done.offset());
      }
      case WriteResult.BelowLevel done -> {
        onDone(done.offset(), true);
        truth.checkIsThere(proposal, done.offset());
      }
      case WriteResult.NotMet _
          when proposal.clientId() != Operation.NO_CLIENT
              && !Operation.isSystemDelete(proposal.operation()) ->
          truth.checkIsNotThere(proposal);
      case WriteResult.NotMet _, WriteResult.LookAgain _, WriteResult.Unknown _ -> {}
    }
  }

  private void onDone(long offset, boolean strong) {
    Failure.require(
        offset < truth.fsyncedEndOffset(),
        "I1: a write was confirmed at offset {}, but the log is fsynced only up to {}",
        offset,
        truth.fsyncedEndOffset());
    Failure.require(
        !strong || !isOfTheCluster() || offset < shard.committed().endOffset(),
        "a STRONG write was confirmed at offset {}, but the log is committed only up to {}",
        offset,
        shard.committed().endOffset());
  }

  /** Fails if a STRONG read saw something that is not committed and could be lost. */
  public void onStrongRead(Map<String, @Nullable Versioned> saw, long sawOffset) {
    if (isOfTheCluster()) {
      Failure.require(
          sawOffset < shard.committed().endOffset(),
          "a read saw what is not committed: offset {}, but the log is committed only up to {}",
          sawOffset,
          shard.committed().endOffset());
      saw.forEach((key, value) -> {
        if (value != null) {
          cluster.ledger.requireCommitted(key, value);
        }
      });
    }
  }

  /** Fails if a STRONG scan looks into a store that lacks something below the offset. */
  public void onStrongScan(long endOffset) {
    if (isOfTheCluster()) {
      Failure.require(
          store.appliedOffset() >= endOffset,
          "a read looked into a store with the log up to {}, but must see it up to {}",
          store.appliedOffset(),
          endOffset);
      truth.checkStore(store);
    }
  }

  /** Called after a step, before its effects are carried out. */
  public void onStepped() {
    if (stopped) {
      return; // the replica takes no further part
    }
    if (machine.leads()) {
      truth.onReported();
      shard.onLeads(self, machine.status().epoch());
      if (!knowsTheTime) {
        knowsTheTime = true;
        cluster.expiries.onLeadsByWallClock();
      }
    }
    long highWatermark = machine.highWatermark();
    Failure.require(
        highWatermark >= lastHighWatermark,
        "I4: the high watermark fell to {}, but was {} before",
        highWatermark,
        lastHighWatermark);
    Failure.require(
        highWatermark <= truth.fsyncedEndOffset(),
        "I4: the high watermark is {}, but the log is fsynced only up to {}",
        highWatermark,
        truth.fsyncedEndOffset());
    if (truth.isGivenUp()) {
      boolean decides = machine.leads() && machine.status().epoch() >= shard.forcedEpoch();
      truth.onAgrees(decides || shard.agrees(truth, lastHighWatermark));
    }
    // A forced leader's high watermark, raised while it led an older epoch, may lie past the end of
    // the committed log.
    boolean knewMore = machine.leads() && shard.committed().endOffset() < highWatermark;
    if (highWatermark > lastHighWatermark || knewMore) {
      boolean mayCommit =
          machine.leads() || (wasOnlyReplica && machine.status().role() == Role.RECOVERING);
      if (isOfTheCluster()) {
        shard.onHighWatermark(truth, lastHighWatermark, highWatermark, mayCommit);
      } else if (!shard.agrees(truth, highWatermark)) {
        truth.onAgrees(false);
      }
      truth.onHighWatermark(highWatermark);
      lastHighWatermark = highWatermark;
    }
  }

  /** Called when all effects of a step are carried out. */
  public void checkAlways() {
    if (stopped) {
      return;
    }
    long appliedOffset = store.appliedOffset();
    Failure.require(
        appliedOffset <= machine.highWatermark(),
        "I2: the store has the log up to {}, but the replica knows it as committed only up to {}",
        appliedOffset,
        machine.highWatermark());
    Failure.require(
        log.startOffset <= store.flushedOffset(),
        "I9: the log begins at {}, but the store is flushed only up to {}",
        log.startOffset,
        store.flushedOffset());
    bounds.check(
        machine.leads() ? machine.status().epoch() : 0,
        answers,
        machine.replica.pendingTail().deletedRanges().size());
  }
}
