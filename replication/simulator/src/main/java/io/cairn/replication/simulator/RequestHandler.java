package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Serves the clients of a process. It batches writes for the replica. Reads look into the pending
 * tail and then into the store, and STRONG ones may have to wait.
 */
final class RequestHandler {

  /**
   * A read that waits for its barrier, or a write whose condition is not met.
   *
   * @param verdict null for a read
   * @param saw the values to answer with
   * @param sawOffsets for each key, the offset of the put or delete that was seen; -1 for none
   * @param endOffset for a read of all keys: the store must have applied everything below this
   *     offset
   * @param sights each key's committed state at the time of the lookup
   */
  record PendingRead(
      Request request,
      WriteResult.@Nullable NotMet verdict,
      Map<String, Versioned> saw,
      Map<String, Long> sawOffsets,
      long endOffset,
      List<CommittedState.Sight> sights) {

    long sawOffset() {
      return sawOffsets.values().stream().mapToLong(offset -> offset).max().orElse(-1);
    }
  }

  private static final int GATHER_MICROS = 20;

  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final Simulation simulation;
  private final Chance chance;
  private final Machine machine;
  private final ReplicaChecks checks;
  private final List<Request> inbox = new ArrayList<>();
  private final List<ReadBarrier> gathered = new ArrayList<>();

  /** Writes with a condition that are about to be proposed. */
  private final List<Proposal> looked = new ArrayList<>();

  RequestHandler(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    simulation = process.simulation;
    chance = process.chance;
    machine = replica.machine();
    checks = replica.checks();
  }

  boolean isIdle() {
    return inbox.isEmpty() && gathered.isEmpty() && looked.isEmpty();
  }

  void receive(Request request) {
    inbox.add(request);
    if (inbox.size() == 1) {
      int wait = process.stalls() ? chance.between(100, 200_000) : chance.between(1, 50);
      process.schedule(wait, this::takeTurn);
    }
  }

  private void takeTurn() {
    List<Proposal> proposals = new ArrayList<>();
    List<Request> taken = List.copyOf(inbox);
    inbox.clear();
    for (Request request : taken) {
      Proposal proposal = request.proposal();
      if (process.replica() != replica) {
        process.refuse(request, WriteResult.Refusal.NOT_SERVING); // it was rebuilt
      } else if (request.terms() != null) {
        look(request);
      } else if (proposal != null) {
        proposals.add(new PendingWrite(request).blindProposal());
      } else {
        read(request);
      }
    }
    if (!proposals.isEmpty()) {
      replica.step(process.propose(proposals));
    }
  }

  /** Does the next step of a request a little later, unless the replica is rebuilt meanwhile. */
  private void later(Request request, Runnable step) {
    int wait = process.stalls() ? chance.between(100, 500_000) : chance.between(1, 50);
    process.schedule(
        wait,
        () -> {
          if (process.replica() == replica) {
            step.run();
          } else {
            process.refuse(request, WriteResult.Refusal.NOT_SERVING);
          }
        });
  }

  // Writes with a condition

  /**
   * Looks up the write's keys, first in the pending tail and then in the store, so that the replica
   * can decide without reading. Other events may run between these steps.
   */
  private void look(Request request) {
    ReplicaStatus status = machine.status();
    WriteResult.Refusal refusal = status.readRefusalOrNull(Consistency.STRONG);
    if (refusal != null) {
      process.refuse(request, refusal);
      return;
    }
    List<String> keys = Invariant.checkPresent(request.terms(), "terms").keys();
    List<CommittedState.Sight> sights = keys.stream().map(simulation.truth.state()::sight).toList();
    PendingWrite write = new PendingWrite(request, status.leadsAlone(), sights);
    Look look = machine.look(keys.stream().map(Request::key).toArray(Key[]::new));
    later(request, () -> lookInStore(write, look, keys, 0));
  }

  /** Reads the next key that the pending tail does not have. */
  private void lookInStore(PendingWrite write, Look look, List<String> keys, int from) {
    int missing = from;
    while (missing < keys.size() && look.found(missing) != null) {
      missing++;
    }
    if (missing < keys.size()) {
      Versioned stored = process.disk().store.get(keys.get(missing));
      look.inStore(missing, stored == null ? null : stored.entry());
    }
    int next = missing + 1;
    Request request = write.request();
    if (next < keys.size()) {
      later(request, () -> lookInStore(write, look, keys, next));
      return;
    }
    Request.Terms terms = write.terms();
    if (terms.unchanged() != null) {
      Frontier read =
          Frontier.of(KeySelection.ALL.ranges().get(0), new Bound(0, 0, terms.scannedTo()));
      look.compare(terms.unchanged(), read, 0, process.replicaLog());
    }
    later(request, () -> propose(write.proposal(look)));
  }

  /** Writes that finish their lookup at nearly the same time go to the replica together. */
  private void propose(Proposal proposal) {
    looked.add(proposal);
    if (looked.size() == 1) {
      process.schedule(GATHER_MICROS, this::stepLooked);
    }
  }

  private void stepLooked() {
    List<Proposal> proposals = List.copyOf(looked);
    looked.clear();
    if (process.replica() == replica) {
      replica.step(process.propose(proposals));
    } else {
      for (Proposal proposal : proposals) {
        process.refuse(
            ((PendingWrite) proposal.context()).request(), WriteResult.Refusal.NOT_SERVING);
      }
    }
  }

  /**
   * Answers "not met" by the rules of a STRONG read, because the values that failed the condition
   * may be uncommitted, or another node may lead.
   */
  private void onNotMet(PendingWrite write, WriteResult.NotMet notMet) {
    PendingRead verdict =
        new PendingRead(
            write.request(),
            notMet,
            write.found(),
            write.isJudged() ? write.foundOffsets(notMet) : Map.of("", notMet.offset()),
            0,
            write.isJudged() ? write.sights() : List.of()); // else an earlier attempt was judged
    answerOrWait(
        verdict, ReadBarrier.committed(notMet.epoch(), notMet.offset(), verdict), write.ledAlone());
  }

  // Reads

  private void read(Request request) {
    read(request, false);
  }

  /**
   * @param waited true if the read has already waited for the transactions that may have written
   *     the key
   */
  private void read(Request request, boolean waited) {
    ReplicaStatus status = machine.status();
    WriteResult.Refusal refusal = status.readRefusalOrNull(request.consistency());
    if (refusal != null) {
      process.refuse(request, refusal);
      return;
    }
    String key = request.key();
    if (key == null) {
      long end = Math.max(status.logEndOffset(), simulation.truth.committed().endOffset());
      PendingRead read = new PendingRead(request, null, Map.of(), Map.of(), end, List.of());
      gather(ReadBarrier.applied(KeySelection.ALL, read));
      return;
    }
    boolean eventual = request.consistency() == Consistency.EVENTUAL && request.seen() == null;
    if (!waited && !eventual && machine.transactionMayWrite(Request.key(key))) {
      if (request.seen() != null) {
        process.refuse(request, WriteResult.Refusal.NOT_LEADER);
      } else {
        Key only = Request.key(key);
        Key end = Request.key(key + "\0");
        KeySelection keys = KeySelection.of(List.of(new KeySelection.Range(only, end)));
        gather(
            ReadBarrier.applied(
                keys, new PendingRead(request, null, Map.of(), Map.of(), 0, List.of())));
      }
      return;
    }
    long epoch = status.epoch();
    boolean ledAlone = status.leadsAlone();
    Request.Seen before = request.seen();
    SessionRead session = before == null ? null : machine.sessionReadOrNull(before, process::nanos);
    if (before != null && session == null) {
      process.refuse(request, WriteResult.Refusal.NOT_LEADER);
      return;
    }
    PendingTail.Entry pending = machine.newestPendingOrNull(Key.of(key.getBytes(UTF_8)));
    Versioned stored = process.disk().store.get(key);
    process.disk().truth.onRead(key, pending, stored);
    Versioned seen = pending == null ? stored : Versioned.ofOrNull(pending);
    Map<String, Versioned> saw = seen == null ? Map.of() : Map.of(key, seen);
    long seenOffset = pending != null ? pending.offset() : stored != null ? stored.offset() : -1;
    long offset = pending == null ? ReadBarrier.NOTHING_PENDING : pending.offset();
    if (before != null && session != null && session.mayAnswer(offset)) {
      simulation.truth.state().requireAsNewAs(key, seen, before, simulation.nowMicros());
      simulation.counts.sessionReads++;
      simulation.counts.freshReads += before.maxStalenessMicros() > 0 ? 1 : 0;
      answer(request, null, saw);
      return;
    }
    if (session == null && request.consistency() == Consistency.EVENTUAL) {
      process.log(() -> "  read " + key + " " + seen);
      answer(request, null, saw);
      return;
    }
    CommittedState.Sight sight = simulation.truth.state().sight(key);
    PendingRead read =
        new PendingRead(request, null, saw, Map.of(key, seenOffset), 0, List.of(sight));
    ReadBarrier barrier = ReadBarrier.committed(epoch, offset, read);
    later(request, () -> answerOrWait(read, barrier, ledAlone));
  }

  /** Reads that arrive at nearly the same time go to the replica together. */
  private void gather(ReadBarrier barrier) {
    gathered.add(barrier);
    if (gathered.size() == 1) {
      process.schedule(GATHER_MICROS, this::stepReads);
    }
  }

  private void stepReads() {
    List<ReadBarrier> barriers = List.copyOf(gathered);
    gathered.clear();
    if (process.replica() == replica) {
      replica.step(new Input.Read(barriers));
    } else {
      for (ReadBarrier barrier : barriers) {
        process.refuse(
            ((PendingRead) barrier.context()).request(), WriteResult.Refusal.NOT_SERVING);
      }
    }
  }

  private void answerOrWait(PendingRead read, ReadBarrier barrier, boolean ledAlone) {
    if (machine.mayAnswer(barrier, ledAlone, process::nanos)) {
      checks.onReadAnsweredAtOnce(read.saw, read.sawOffset());
      requireSeen(read);
      simulation.counts.leaseReads += ledAlone ? 0 : 1;
      process.log(() -> "  read at once " + read.saw);
      answer(read.request, read.verdict, known(read));
    } else {
      gather(barrier);
    }
  }

  private void requireSeen(PendingRead read) {
    if (checks.isOfTheCluster()) {
      for (CommittedState.Sight sight : read.sights) {
        sight.requireSeen(read.sawOffsets.getOrDefault(sight.key(), -1L));
      }
    }
  }

  void onReadMayAnswer(ReadBarrier barrier) {
    PendingRead read = (PendingRead) barrier.context();
    checks.onReadAnswered(barrier, read.saw, read.sawOffset(), read.endOffset);
    if (barrier.kind() == ReadBarrier.Kind.APPLIED && read.request.key() != null) {
      later(read.request, () -> read(read.request, true));
      return;
    }
    requireSeen(read);
    boolean whole = barrier.kind() == ReadBarrier.Kind.APPLIED;
    answer(
        read.request,
        read.verdict,
        whole ? new TreeMap<>(process.disk().store.entries()) : known(read));
  }

  /**
   * Returns the values to answer with. Null for a write whose outcome an earlier attempt decided,
   * because this attempt's conditions were not evaluated.
   */
  private static @Nullable Map<String, Versioned> known(PendingRead read) {
    return read.verdict != null && read.sights.isEmpty() ? null : read.saw;
  }

  void onReadFailed(ReadBarrier barrier, WriteResult.Refusal reason) {
    PendingRead read = (PendingRead) barrier.context();
    checks.onReadFailed(barrier, reason);
    process.refuse(read.request, reason);
  }

  // Answers

  void onWriteAnswered(Proposal proposal, WriteResult result) {
    PendingWrite write = (PendingWrite) proposal.context();
    if (result instanceof WriteResult.NotMet notMet) {
      onNotMet(write, notMet);
    } else if (result instanceof WriteResult.LookAgain) {
      look(write.request());
    } else {
      answer(write.request(), result, write.isJudged() ? write.found() : null);
    }
  }

  private void answer(
      Request request, @Nullable WriteResult result, @Nullable Map<String, Versioned> values) {
    Request.Answer answer =
        new Request.Answer(
            request.number(),
            result,
            machine.seenOffset(),
            machine.status().leader(),
            process.nodeId(),
            process.disk().number,
            machine.status().epoch(),
            values,
            process.disk().store.appliedOffset());
    simulation.network.deliver(() -> request.client().onAnswer(answer));
  }
}
