package io.cairn.replication.core.command;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.command.Reply.Unconfirmed;
import io.cairn.replication.core.command.Reply.Value;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail.Entry;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command, or one shard's part of it, on the shard's leader. The replica's state machine
 * does no I/O, so the run first looks the keys up like a read: in the pending tail (the operations
 * that are logged but not yet applied), and then in the store. It <i>proposes</i> the write to the
 * replica together with that {@link KeyLookup}. The replica brings the lookup up to date with any
 * newer writes, and calls back to have the command evaluated against it. If the lookup is too old
 * for that, the run begins again.
 *
 * <p>If nothing is written, for example because a check fails, the reply waits like that of a
 * STRONG read. The values that were evaluated must be committed, and it must be certain that no
 * other node led meanwhile.
 *
 * <p>An <i>earlier attempt</i> is an earlier request of the client with the same write id. If the
 * replica remembers one, the reply reports its result, and nothing is written again.
 *
 * <p>One thread at a time: each step hands the run to the next through the {@link CommandHost}.
 */
public final class CommandRun {
  /** The most lookups before the command is refused as overloaded. Even a second one is rare. */
  private static final int MAX_LOOKUPS = 10;

  /** The thread that begins the run looks up at most this number of keys itself. */
  private static final int FEW_KEYS = 16;

  /**
   * The extra space that is reserved for the existing value when a command changes only the expiry,
   * and so logs that value again. The value may grow after the lookup, as a busy counter does.
   */
  private static final int SPARE_BYTES = 64;

  /**
   * The size limits of a command.
   *
   * @param answerBytes the most bytes of values that a command may read
   * @param loggedBytes the most bytes that it may log in one shard; they must fit a record
   */
  public record Limits(int answerBytes, int loggedBytes) {}

  private final CommandHost host;
  private final Command command;
  private final CommandPhase phase;
  private final Limits limits;
  private final Consumer<Reply> caller;

  /** The number of times that the run has begun; see {@link #MAX_LOOKUPS}. */
  private int lookups;

  /** True once {@link CommandPhase#onResult} has been called, which must happen only once. */
  private boolean hasResult;

  /**
   * The bytes that the proposal reserves for the existing value, if the command only changes the
   * expiry and so logs that value again.
   */
  private int keptValueBytes;

  /**
   * @param command has only keys of the host's shard
   * @param caller gets the one reply, on any thread
   */
  public CommandRun(
      CommandHost host,
      Command command,
      CommandPhase phase,
      Limits limits,
      Consumer<Reply> caller) {
    this.host = host;
    this.command = command;
    this.phase = phase;
    this.limits = limits;
    this.caller = caller;
  }

  public void begin() {
    ReplicaStatus status = host.status();
    Refusal refusal =
        ++lookups > MAX_LOOKUPS ? Refusal.OVERLOADED : status.readRefusalOrNull(Consistency.STRONG);
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    Attempt attempt = new Attempt(status);
    boolean isQuick = attempt.lookup.count() <= FEW_KEYS && command.scanned().isEmpty();
    if (isQuick) {
      attempt.lookUp(true);
    } else {
      attempt.lookUpLater();
    }
  }

  private void readLater(List<Key> keys, Runnable task) {
    if (!host.readLater(keys, task)) {
      refuse(Refusal.OVERLOADED);
    }
  }

  private void onResult(WriteResult result) {
    if (!hasResult) {
      hasResult = true;
      phase.onResult(result);
    }
  }

  private void refuse(Refusal reason) {
    reply(
        phase instanceof CommandPhase.Prepare
            ? Problem.ofPart(host.shard(), reason)
            : Unconfirmed.refused(reason));
  }

  private void reply(Reply reply) {
    if (!hasResult) {
      onResult(new WriteResult.Refused(Refusal.NOT_SERVING));
    }
    caller.accept(reply);
  }

  /** One lookup of the keys, and the proposal that rests on it. */
  private final class Attempt implements WriteGuard.Evaluator {
    /**
     * True if, before the lookup, no other replica could have been elected. A reply without a write
     * then need not ask the followers whether this node still leads.
     */
    private final boolean ledAlone;

    private final KeyLookup lookup;

    /**
     * The shard's clock at the lookup, with which an extension of the expiry is compared. 0 unless
     * the command changes only the expiry.
     */
    private final long lookedMillis;

    /** The number of keys whose lookup is complete. */
    private int lookedUp;

    /** The total size of the values that were read from the store. */
    private long storedBytes;

    /** True if {@link #bounded} has dropped a value. */
    private boolean lacksValues;

    /** True if the command needs a dropped value, and so fails as too large. */
    private boolean lacksNeededValue;

    /**
     * One encoded operation for each write, made before the evaluation so that the replica can
     * reserve space. One that depends on the key's state is a placeholder of the largest size.
     */
    private List<byte[]> planned = List.of();

    /**
     * What this phase logs: first based on {@link #planned}, and after the evaluation on its
     * result.
     */
    private List<byte[]> operations = List.of();

    /**
     * Null if the replica has not evaluated the command, because it knows the result of an earlier
     * attempt.
     */
    private @Nullable Evaluation evaluation;

    /**
     * The high watermark when the command was evaluated. The evaluation has seen every change of
     * its keys below this offset.
     */
    private long evaluatedHighWatermark;

    Attempt(ReplicaStatus status) {
      ledAlone = status.leadsAlone();
      lookedMillis = command.keepsValue() ? host.clock().at(host.nowNanos()) : 0;
      lookup = KeyLookup.at(status, host.pendingTail(), command.lookedUp().toArray(Key[]::new));
    }

    void lookUpLater() {
      List<Key> unread =
          IntStream.range(lookedUp, lookup.count())
              .filter(i -> lookup.found(i) == null)
              .mapToObj(lookup::key)
              .toList();
      readLater(unread, () -> lookUp(false));
    }

    /** Reads the keys that the pending tail lacks from the store, and proposes. */
    @SuppressWarnings("ReferenceEquality") // NOT_CACHED is a marker
    void lookUp(boolean onlyCached) {
      try {
        for (; lookedUp < lookup.count(); lookedUp++) {
          if (lookup.found(lookedUp) == null) {
            Key key = lookup.key(lookedUp);
            Entry stored = onlyCached ? host.cachedOrNull(key) : host.storedOrNull(key);
            if (stored == CommandHost.NOT_CACHED) {
              break;
            }
            lookup.inStore(lookedUp, stored == null ? null : bounded(stored));
          }
        }
        if (!command.scanned().isEmpty()) {
          int shard = host.shard();
          lookup.compare(command.scannedKeys(), trustedRead(), shard, host.logOrNull(shard));
        }
      } catch (RuntimeException failed) {
        reply(new Reply.Broken(failed));
        return;
      }
      if (lookedUp < lookup.count()) {
        lookUpLater();
      } else {
        propose();
      }
    }

    /**
     * Returns the log positions at which the client scanned the command's ranges, or none, so that
     * the ranges count as changed. It returns none if a scan is from an epoch before an operator
     * forced an out-of-sync replica to lead, because that leader's log may have other operations at
     * the same offsets. Older clients send positions without an epoch (0), which must be believed.
     */
    private Frontier trustedRead() {
      ShardMetadata agreed = host.metadata().shards().get(host.shard());
      // Metadata that lags behind the replica cannot tell, so assume that this epoch was forced.
      long forced =
          agreed == null || agreed.epoch() < lookup.epoch() ? lookup.epoch() : agreed.forcedEpoch();
      boolean isOlder =
          command.read().within(command.scannedKeys()).spans().stream()
              .anyMatch(span -> span.bound().epoch() != 0 && span.bound().epoch() < forced);
      return isOlder ? Frontier.EMPTY : command.read();
    }

    /**
     * Returns the entry, but without its value once the values read so far exceed the limit of an
     * answer. That bounds the memory, and a check of existence or version still works.
     */
    private Entry bounded(Entry stored) {
      storedBytes += stored.value().length();
      if (storedBytes <= limits.answerBytes) {
        return stored;
      }
      lacksValues = true;
      lacksNeededValue |= stored.value().length() > 0 && command.needsValue(lookedUp);
      return new Entry(
          stored.offset(), false, stored.modifiedMillis(), stored.expiryMillis(), Key.EMPTY);
    }

    private void propose() {
      if (!phase.mayProposeIn(lookup.epoch())) {
        refuse(Refusal.NOT_LEADER);
        return;
      }
      if (command.keepsValue()) {
        keptValueBytes = roomForValue();
      }
      if (!host.tryHold(Math.min(storedBytes, limits.answerBytes) + 2L * keptValueBytes)) {
        refuse(Refusal.OVERLOADED);
        return;
      }
      boolean isWhole = phase instanceof CommandPhase.Whole;
      planned = Evaluation.plan(command, isWhole ? phase.writeId() : WriteId.NONE, keptValueBytes);
      operations = phase.operations(command, planned);
      int bytes = WriteGuard.bytes(operations);
      if (bytes > limits.loggedBytes) {
        reply(
            new Problem(
                Problem.Kind.INVALID_TRANSACTION,
                "The keys and values of the transaction in shard "
                    + host.shard()
                    + " have "
                    + bytes
                    + " bytes, more than one record takes: check, get and write fewer keys."));
        return;
      }
      host.propose(
          new WriteGuard(lookup, operations, !isWhole, this),
          operations.isEmpty() ? WriteId.NONE : phase.writeId(),
          this::onProposed);
    }

    /**
     * Returns the bytes to reserve for the existing value of a command that changes only the
     * expiry. It leaves the value room to grow, but never so much that the spare room alone would
     * exceed the size limit of a record.
     */
    private int roomForValue() {
      int needed = valueBytes(lookup);
      int most =
          limits.loggedBytes - WriteGuard.bytes(Evaluation.plan(command, phase.writeId(), 0));
      return Math.max(needed, Math.min(most, Math.max(keptValueBytes, needed + SPARE_BYTES)));
    }

    private static int valueBytes(KeyLookup ofOneKey) {
      Entry found = ofOneKey.found(0);
      return found == null ? 0 : found.value().length();
    }

    @Override
    public boolean hasRoomFor(KeyLookup newest) {
      if (!command.keepsValue() || valueBytes(newest) <= keptValueBytes) {
        return true;
      }
      keptValueBytes = 2 * valueBytes(newest); // the next lookup reserves twice as much
      return false;
    }

    private Evaluation evaluate(KeyLookup newest) {
      return command.keepsValue()
          ? Evaluation.ofExpiry(command, planned.getFirst(), newest.found(0), lookedMillis)
          : Evaluation.of(command, planned, newest, limits.answerBytes);
    }

    @Override
    public @Nullable List<byte[]> operationsOrNull(KeyLookup newest) {
      Evaluation evaluated = lacksNeededValue ? Evaluation.tooLarge() : evaluate(newest);
      evaluation = evaluated;
      evaluatedHighWatermark = host.status().highWatermark();
      if (!evaluated.holds() || !phase.mayWrite() || operations.isEmpty()) {
        return null;
      }
      if (!evaluated.writes().equals(planned)) {
        operations = phase.operations(command, evaluated.writes());
      }
      return operations;
    }

    private void onProposed(WriteResult result) {
      if (!(result instanceof WriteResult.LookAgain)) {
        onResult(result);
      }
      switch (result) {
        case WriteResult.Confirmed confirmed -> onConfirmed(confirmed);
        case WriteResult.NotMet notMet -> onNotMet(notMet);
        case WriteResult.LookAgain _ -> begin();
        case WriteResult.Refused refused -> refuse(refused.reason());
        case WriteResult.BelowLevel below -> replyUnconfirmed(below, Refusal.NOT_ENOUGH_REPLICAS);
        case WriteResult.Unknown unknown -> replyUnconfirmed(unknown, Refusal.NOT_SERVING);
      }
    }

    private void onConfirmed(WriteResult.Confirmed confirmed) {
      long offset = confirmed.offset();
      CommittedOperations written =
          new CommittedOperations(host.shard(), lookup.epoch(), offset, operations);
      if (!confirmed.duplicate()) {
        Span seen = seen(lookup.epoch(), offset + operations.size());
        reply(
            answer(
                true,
                0,
                phase instanceof CommandPhase.Prepare ? List.of() : List.of(written),
                seen));
      } else {
        readLater(
            List.of(),
            () -> reply(recall(offset, isPlain() ? written : CommittedOperations.UNKNOWN)));
      }
    }

    /**
     * True if every attempt logs the same one operation, however the shards are split. This
     * attempt's operation can then stand for that of an earlier attempt.
     */
    private boolean isPlain() {
      return phase instanceof CommandPhase.Whole
          && operations.size() == 1
          && command.hull().isSingleKey()
          && !command.hasIncrements();
    }

    /**
     * Answers a retry from the earlier attempt's operations, which it reads from the log.
     *
     * @param assumed stands for the earlier attempt if the log no longer has it
     */
    private Reply recall(long offset, CommittedOperations assumed) {
      CommittedOperations earlier;
      try {
        earlier = CommittedOperations.recall(host, offset);
      } catch (RuntimeException failed) {
        return new Reply.Broken(failed);
      }
      if (!earlier.isOf(phase.writeId().clientId(), phase.writeId().sequence())) {
        return repeated(offset, assumed);
      }
      return earlier.mayBeResultOf(command, planned)
          ? repeated(offset, earlier)
          : Problem.ID_IS_TAKEN;
    }

    /** Returns the answer to a retry of a command that an earlier attempt has committed. */
    private Answer repeated(long offset, CommittedOperations earlier) {
      long highWatermark = host.status().highWatermark();
      // In a newer epoch the shard may have been split, and its high watermark would then say
      // nothing about the command's keys.
      boolean hasKeys = host.status().epoch() == lookup.epoch();
      long end = offset + Math.max(1, earlier.operations().size());
      Span seen = seen(lookup.epoch(), Math.max(end, hasKeys ? highWatermark : 0));
      return new Answer(true, 0, true, List.of(), List.of(), List.of(earlier), List.of(seen));
    }

    /** Replies to a command that writes nothing, as soon as a STRONG read could be answered. */
    private void onNotMet(WriteResult.NotMet notMet) {
      long epoch = notMet.epoch();
      if (ReadRule.mayAnswer(host.status(), epoch, ledAlone, notMet.offset(), host::nowNanos)) {
        reply(replyWithoutWrite(notMet));
        return;
      }
      host.whenCommitted(
          epoch,
          notMet.offset(),
          refusal -> {
            if (refusal == null) {
              reply(replyWithoutWrite(notMet));
            } else {
              refuse(refusal);
            }
          });
    }

    private Reply replyWithoutWrite(WriteResult.NotMet notMet) {
      Span seen = seen(notMet.epoch(), notMet.offset() + 1);
      Evaluation evaluated = evaluation;
      if (evaluated == null) {
        // An earlier attempt wrote nothing, and its reason is not recorded. A command with
        // increments but no checks or scans can only have failed to compute a sum.
        boolean onlyAdds =
            command.checks().isEmpty() && command.scanned().isEmpty() && command.hasIncrements();
        return onlyAdds && phase instanceof CommandPhase.Whole
            ? Problem.noSum("The value to increment")
            : new Answer(false, 0, true, List.of(), List.of(), List.of(), List.of(seen));
      }
      Problem problem = evaluated.problem();
      return problem != null
          ? problem
          : answer(evaluated.holds() && phase.mayWrite(), evaluated.failedCheck(), List.of(), seen);
    }

    /** Returns the log position up to which the command has seen the changes of its keys. */
    private Span seen(long epoch, long endOffset) {
      return new Span(
          command.hull(),
          new Bound(host.shard(), epoch, Math.max(endOffset, evaluatedHighWatermark)));
    }

    private Answer answer(
        boolean done, int failedCheck, List<CommittedOperations> written, Span seen) {
      Invariant.check(evaluation != null, "a command that is not repeated was judged");
      int checks = command.checks().size();
      return new Answer(
          done,
          failedCheck,
          false,
          values(checks, command.gets().size()),
          values(0, lacksValues ? 0 : checks),
          written,
          List.of(seen));
    }

    private List<@Nullable Value> values(int from, int count) {
      List<@Nullable Value> values = new ArrayList<>(count);
      for (int i = from; i < from + count; i++) {
        Entry entry = lookup.found(i);
        values.add(
            entry == null
                ? null
                : new Value(
                    entry.value(),
                    entry.offset(),
                    entry.modifiedMillis(),
                    host.clock().timeLeft(entry.expiryMillis(), host.nowNanos())));
      }
      return values;
    }

    /**
     * Replies to a write that is, or may be, in the log without having been confirmed. For a
     * prepared part of a cross-shard command, that is reported as a plain refusal: the whole
     * command is then aborted, so it does not matter whether the log has the part.
     *
     * @param ofPart the refusal to report for such a part
     */
    private void replyUnconfirmed(WriteResult result, Refusal ofPart) {
      if (phase instanceof CommandPhase.Prepare) {
        refuse(ofPart);
      } else {
        reply(new Unconfirmed(result));
      }
    }
  }
}
