package io.cairn.replication.core.commit;

import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Commits transactions over several shards, with two-phase commit. Runs on the leader of the
 * deciding shard, which is the shard that logs the commit decision.
 *
 * <ol>
 *   <li>Each other shard prepares its part: it checks the conditions, locks the keys and logs the
 *       writes.
 *   <li>When all are prepared, the deciding shard checks its own part and logs the decision with
 *       its own writes, in one record. The transaction is committed once that record is.
 *   <li>The other shards receive the decision, write their parts and unlock their keys. Then the
 *       deciding shard forgets the decision.
 * </ol>
 *
 * <p>A decision can only be logged in the epoch of its {@link TransactionId}. So if it is missing
 * when a later leader serves, there will never be one, and the transaction is aborted.
 * docs/internals/replica-protocol.md has the rules. Not thread-safe.
 */
public final class Coordinator {

  /** The answer of a shard that was asked to prepare its part of a transaction. */
  public enum Vote {
    /** The part is committed in the shard's log, and its keys are locked. */
    PREPARED,
    /** A condition is definitely not met. */
    NOT_MET,
    /** Someone else has locked a key, or the shard is not serving requests. */
    REFUSED
  }

  /** The steps of one transaction, as the caller implements them. No method blocks. */
  public interface Transaction {

    /** Returns the other shards, each mapped to true if the transaction writes there. */
    Map<Integer, Boolean> others();

    /**
     * Asks the leader of a shard to prepare its part. The answer goes to {@link #onVote}. It may
     * get lost, but the request must not arrive twice.
     */
    void prepare(int shard, TransactionId id);

    /**
     * Proposes the decision ({@link OpenTransactions#decide}) with the writes of the deciding
     * shard, but only if that shard is still in the epoch of {@code id}. The result goes to {@link
     * #onDecided}. If the transaction writes nowhere, the proposal writes nothing.
     *
     * @param met false if a condition is not met in another shard. Then nothing is written, and the
     *     proposal finds out if an earlier attempt has committed.
     */
    void decide(TransactionId id, boolean met);

    /**
     * Called when the transaction is abandoned with nothing written, because a shard refused or did
     * not answer.
     */
    void onGivenUp();
  }

  /** How long to wait for the votes before giving up: two seconds. */
  private static final int TIMEOUT_TICKS = 40;

  /** The time after which an unanswered message of the two-phase commit is sent again. */
  static final int REPEAT_TICKS = 4;

  private static final long NONE = -1;

  /** A transaction from its start until the result of its decision is known. */
  private static final class Run {
    final TransactionId id;
    final Transaction transaction;
    final Set<Integer> awaitedVotes;
    final Set<Integer> prepared = new TreeSet<>();

    /** False once a shard has voted {@link Vote#NOT_MET}. */
    boolean met = true;

    /** True once all votes are in, and the decision has been proposed. */
    boolean deciding;

    int ticks;

    Run(TransactionId id, Transaction transaction) {
      this.id = id;
      this.transaction = transaction;
      awaitedVotes = new TreeSet<>(transaction.others().keySet());
    }
  }

  /** A caller of {@link #whenEnded}. */
  private record Listener(int untilTick, Consumer<List<CommittedOperations>> then) {}

  /** A commit decision on its way to the other shards. */
  private static final class Ending {
    /** The shards that have not yet confirmed that their part is committed. */
    final Set<Integer> unconfirmed;

    final List<CommittedOperations> written = new ArrayList<>();
    final List<Listener> listeners = new ArrayList<>();
    int ticks;

    Ending(List<Integer> shards) {
      unconfirmed = new TreeSet<>(shards);
    }

    void onEnded(int shard, CommittedOperations part) {
      if (unconfirmed.remove(shard)) {
        written.add(part);
        maybeTellListeners();
      }
    }

    void maybeTellListeners() {
      for (Listener listener : List.copyOf(listeners)) {
        if (unconfirmed.isEmpty() || ticks >= listener.untilTick) {
          listeners.remove(listener);
          listener.then.accept(List.copyOf(written));
        }
      }
    }
  }

  private final int shard;
  private final CommitNode node;
  private final Map<TransactionId, Run> running = new TreeMap<>();
  private final Map<TransactionId, Ending> endings = new TreeMap<>();

  /** The number in the newest {@link TransactionId}. */
  private long number;

  /**
   * @param shard the deciding shard
   */
  public Coordinator(int shard, CommitNode node) {
    this(shard, node, 0);
  }

  /**
   * @param lastNumber the number before that of the first transaction. The numbers become write
   *     ids, so they must be unpredictable: a client could otherwise use one first, and the
   *     transaction's part would count as a retry.
   */
  public Coordinator(int shard, CommitNode node, long lastNumber) {
    this.shard = shard;
    number = lastNumber;
    this.node = node;
  }

  /**
   * Starts a transaction. Gives up at once if this node does not lead, because only the leader of
   * an epoch may create ids in that epoch.
   */
  public void begin(Transaction transaction) {
    long epoch = ledEpochOrNone();
    if (epoch == NONE) {
      transaction.onGivenUp();
      return;
    }
    TransactionId id = new TransactionId(shard, epoch, ++number);
    Run run = new Run(id, transaction);
    running.put(id, run);
    for (int other : List.copyOf(run.awaitedVotes)) {
      if (running.containsKey(id)) { // a shard may refuse at once
        transaction.prepare(other, id);
      }
    }
    if (running.containsKey(id)) {
      maybeDecide(run);
    }
  }

  /**
   * Returns the epoch in which this node leads, or {@link #NONE}. Another thread updates the
   * status's epoch before its role, so a former leader can briefly seem to lead the new epoch. To
   * rule that out, the log must also have a record of that epoch.
   */
  private long ledEpochOrNone() {
    ReplicaStatus status = node.status();
    long epoch = status.logEpoch();
    return status.role() == Role.LEADER && status.epoch() == epoch ? epoch : NONE;
  }

  private static void maybeDecide(Run run) {
    if (run.awaitedVotes.isEmpty() && !run.deciding) {
      run.deciding = true;
      run.transaction.decide(run.id, run.met);
    }
  }

  public void onVote(TransactionId id, int from, Vote vote) {
    Run run = running.get(id);
    if (run == null || run.deciding) {
      if (vote == Vote.PREPARED) {
        abort(id, from);
      }
      return;
    }
    run.awaitedVotes.remove(from);
    switch (vote) {
      case PREPARED -> run.prepared.add(from);
      case NOT_MET -> run.met = false; // the other votes may name an earlier check
      case REFUSED -> {
        giveUp(run);
        return;
      }
    }
    maybeDecide(run);
  }

  private void giveUp(Run run) {
    running.remove(run.id);
    abortPrepared(run);
    run.transaction.onGivenUp();
  }

  /**
   * Aborts the transaction in the shards that have prepared it. A shard that prepares it later is
   * told to abort when it votes or asks for the outcome.
   */
  private void abortPrepared(Run run) {
    run.prepared.forEach(other -> abort(run.id, other));
  }

  private void abort(TransactionId id, int other) {
    node.end(other, id, false, written -> {});
  }

  /**
   * Handles the result of {@link Transaction#decide}. If the result is a duplicate, an earlier
   * attempt has committed and this attempt has written nothing.
   */
  public void onDecided(TransactionId id, WriteResult result) {
    Run run = running.remove(id);
    if (run == null) {
      return;
    }
    switch (outcomeOf(result)) {
      case COMMITTED -> {
        List<Integer> writing = new ArrayList<>();
        run.transaction
            .others()
            .forEach((other, writes) -> {
              if (writes) {
                writing.add(other);
              } else {
                abort(id, other); // there is nothing to write, only to unlock
              }
            });
        end(id, writing);
      }
      case ABORTED -> abortPrepared(run);
      case UNDECIDED -> {} // the next leader finds out, and the others ask it
    }
  }

  /** Maps the result of writing the decision to the outcome of this attempt. */
  private static Outcome outcomeOf(WriteResult result) {
    return switch (result) {
      case WriteResult.Confirmed done -> done.duplicate() ? Outcome.ABORTED : Outcome.COMMITTED;
      case WriteResult.BelowLevel done -> done.duplicate() ? Outcome.ABORTED : Outcome.COMMITTED;
      case WriteResult.Unknown unknown ->
          switch (unknown.reason()) {
            case OUTSIDE_RETRY_WINDOW -> Outcome.ABORTED; // this attempt has written nothing
            case STOPPED, LEADERSHIP_LOST -> Outcome.UNDECIDED;
          };
      case WriteResult.Refused _, WriteResult.NotMet _, WriteResult.LookAgain _ -> Outcome.ABORTED;
    };
  }

  /**
   * Sends a commit decision to the other shards, and repeats it until each has committed its part.
   * The logged decision is deleted at a later tick, so that one record can delete many decisions.
   */
  private Ending end(TransactionId id, List<Integer> others) {
    Ending ending = endings.get(id);
    if (ending == null) {
      ending = new Ending(others);
      endings.put(id, ending);
      sendCommit(id, ending);
    }
    return ending;
  }

  private void sendCommit(TransactionId id, Ending ending) {
    for (int other : List.copyOf(ending.unconfirmed)) {
      node.end(other, id, true, written -> ending.onEnded(other, written));
    }
  }

  /**
   * Calls back with what the other shards have written for a decision. They are asked again if the
   * decision is already forgotten.
   *
   * @param decision committed in the log
   * @param patienceTicks after this time, the callback gets what is known by then
   */
  public void whenEnded(
      OpenTransactions.Decision decision,
      int patienceTicks,
      Consumer<List<CommittedOperations>> then) {
    Ending ending = end(decision.id(), decision.shards());
    ending.listeners.add(new Listener(ending.ticks + patienceTicks, then));
    ending.maybeTellListeners();
  }

  private void forget(TransactionId id) {
    List<byte[]> operation = List.of(OpenTransactions.forget(id));
    KeyLookup inThisEpoch = KeyLookup.atNothing(node.status().epoch());
    node.propose(
        new WriteGuard(inThisEpoch, operation, newest -> operation), WriteId.NONE, result -> {});
  }

  /** True if no client waits for a transaction. */
  public boolean isIdle() {
    return running.isEmpty()
        && endings.values().stream().allMatch(ending -> ending.listeners.isEmpty());
  }

  /** Call it with each tick. */
  public void onTick() {
    for (Run run : List.copyOf(running.values())) {
      if (!run.deciding && ++run.ticks >= TIMEOUT_TICKS) {
        giveUp(run);
      }
    }
    boolean leads = node.status().role() == Role.LEADER;
    for (Map.Entry<TransactionId, Ending> each : new TreeMap<>(endings).entrySet()) {
      TransactionId id = each.getKey();
      Ending ending = each.getValue();
      ending.ticks++;
      ending.maybeTellListeners();
      boolean isLogged = leads && node.transactions().decisionOrNull(id) != null;
      if (!isLogged && ending.listeners.isEmpty()) {
        endings.remove(id);
      } else if (ending.unconfirmed.isEmpty()) {
        forget(id);
      } else if (ending.ticks % REPEAT_TICKS == 0) {
        sendCommit(id, ending);
      }
    }
    for (TransactionId id : leads ? node.transactions().decided() : List.<TransactionId>of()) {
      List<Integer> others = node.transactions().decisionOrNull(id);
      if (others != null && !running.containsKey(id)) {
        end(id, others); // resumes the decisions of an earlier leader
      }
    }
  }

  /**
   * Returns the outcome of a transaction that this shard decides. Shards with a prepared part ask
   * for it.
   */
  public Outcome outcome(TransactionId id) {
    long epoch = ledEpochOrNone();
    if (epoch < id.epoch() || running.containsKey(id)) {
      return Outcome.UNDECIDED;
    }
    boolean decided = node.transactions().decisionOrNull(id) != null;
    boolean stillLeads = ledEpochOrNone() == epoch;
    return !stillLeads ? Outcome.UNDECIDED : decided ? Outcome.COMMITTED : Outcome.ABORTED;
  }
}
