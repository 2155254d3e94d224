package io.cairn.replication.core.commit;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandHost;
import io.cairn.replication.core.command.CommandParts;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommandRun.Limits;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.command.ShardLayout;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.commit.Coordinator.Vote;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command that spans several shards, on the leader of its deciding shard. The {@link
 * Coordinator} drives its two-phase commit. Only the coordinator's thread may use it.
 */
public final class DistributedCommand implements Coordinator.Transaction {

  /**
   * How long the answer waits for the versions from the other shards: two seconds. The command is
   * committed by then, so a shard that has failed must not hold the answer back for long.
   */
  private static final int VERSION_TICKS = 40;

  /**
   * The same for a command with gets. It is shorter, because a client retries a request after one
   * second, and the answer to a retry lacks the values that the gets found.
   */
  private static final int VERSION_TICKS_WITH_GETS = 16;

  /** The deciding shard's host, which can also send requests to the other shards. */
  public interface Host extends CommandHost {

    /**
     * Has the leader of a shard run its part with {@link CommandPhase.Prepare}. The reply comes on
     * the coordinator's thread. It may get lost, but the request must not arrive twice.
     */
    void prepare(int shard, TransactionId id, Command part, Consumer<Reply> reply);

    /**
     * Runs a task on the coordinator's thread, after those given earlier. May be called from any
     * thread.
     */
    void execute(Runnable task);
  }

  private final Host host;
  private final Coordinator coordinator;
  private final CommandParts parts;
  private final WriteId writeId;
  private final Limits limits;
  private final int versionTicks;
  private final Consumer<Reply> caller;
  private final Set<Integer> awaitedVotes = new TreeSet<>();

  /** The reply for the caller if a shard has refused to prepare its part. */
  private @Nullable Reply refusal;

  /**
   * @param host the host of the shard that has the {@link Command#decidingKey} in the layout
   * @param caller gets the one reply
   */
  public DistributedCommand(
      Host host,
      Coordinator coordinator,
      Command command,
      ShardLayout layout,
      WriteId writeId,
      Limits limits,
      Consumer<Reply> caller) {
    this.host = host;
    this.coordinator = coordinator;
    this.writeId = writeId;
    this.limits = limits;
    this.caller = caller;
    parts = new CommandParts(command, layout);
    versionTicks = command.gets().isEmpty() ? VERSION_TICKS : VERSION_TICKS_WITH_GETS;
  }

  public void begin() {
    Refusal own = host.status().readRefusalOrNull(Consistency.STRONG);
    if (own != null) {
      caller.accept(Reply.Unconfirmed.refused(own));
    } else {
      coordinator.begin(this);
    }
  }

  @Override
  public Map<Integer, Boolean> others() {
    return parts.others();
  }

  @Override
  public void prepare(int shard, TransactionId id) {
    awaitedVotes.add(shard);
    host.prepare(
        shard, id, parts.of(shard), reply -> coordinator.onVote(id, shard, vote(shard, reply)));
  }

  private Vote vote(int shard, Reply reply) {
    awaitedVotes.remove(shard);
    if (recordEvaluation(shard, reply)) {
      return reply instanceof Answer answer && answer.done() ? Vote.PREPARED : Vote.NOT_MET;
    }
    // The command is aborted whatever became of the part, and only a problem reports that.
    refusal = reply instanceof Problem ? reply : Problem.ofPart(shard, Refusal.NOT_SERVING);
    return Vote.REFUSED;
  }

  /** Records the evaluation of a part. Returns false if the reply does not contain one. */
  private boolean recordEvaluation(int shard, Reply reply) {
    if (reply instanceof Answer answer) {
      parts.add(shard, answer);
      return true;
    }
    if (reply instanceof Problem problem && problem.isJudged()) {
      parts.add(problem);
      return true;
    }
    return false;
  }

  @Override
  public void onGivenUp() {
    int shard = awaitedVotes.isEmpty() ? parts.deciding() : awaitedVotes.iterator().next();
    caller.accept(refusal != null ? refusal : Problem.ofPart(shard, Refusal.NOT_SERVING));
  }

  @Override
  public void decide(TransactionId id, boolean met) {
    Limits left = new Limits(parts.answerBytesLeft(limits.answerBytes()), limits.loggedBytes());
    List<Integer> writing =
        others().entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList();
    CommandPhase phase =
        new CommandPhase.Decide(
            id,
            writeId,
            writing,
            met && parts.hold(),
            result -> host.execute(() -> coordinator.onDecided(id, result)));
    Command own = parts.of(parts.deciding());
    new CommandRun(host, own, phase, left, reply -> host.execute(() -> onDecided(reply))).begin();
  }

  private void onDecided(Reply reply) {
    if (reply instanceof Answer earlier && earlier.repeated()) {
      awaitWrites(earlier, written -> caller.accept(parts.joinRepeated(earlier, written)));
    } else if (!recordEvaluation(parts.deciding(), reply)) {
      caller.accept(reply);
    } else if (reply instanceof Answer answer) {
      awaitWrites(answer, written -> caller.accept(parts.join(written)));
    } else {
      caller.accept(parts.join(List.of()));
    }
  }

  /**
   * Waits for the writes of the shards that the logged decision names. An earlier attempt may have
   * had other shards than this one, or may have needed no decision.
   */
  private void awaitWrites(Answer own, Consumer<List<CommittedOperations>> then) {
    List<byte[]> logged = own.written().isEmpty() ? List.of() : own.written().get(0).operations();
    OpenTransactions.Decision decision =
        logged.isEmpty() ? null : OpenTransactions.decisionOrNull(logged.getFirst());
    if (decision == null) {
      then.accept(own.written());
      return;
    }
    coordinator.whenEnded(
        decision,
        versionTicks,
        others -> {
          List<CommittedOperations> all = new ArrayList<>(own.written());
          all.addAll(others);
          then.accept(all);
        });
  }
}
