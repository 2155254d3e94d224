package io.cairn.node.kv.commit;

import static io.cairn.node.kv.commit.CommandCodec.key;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.kv.write.KeySource;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommandRun.Limits;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.ShardLayout;
import io.cairn.replication.core.command.StoredNumber;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.v1.Condition;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.Value;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles the calls whose result depends on the current data: conditional writes, increments,
 * changes of an expiry and transactions. It converts each request into a {@link Command}, which
 * consists of <i>checks</i> (conditions on keys), <i>gets</i> and <i>writes</i>, and converts the
 * command's reply into the response. An answer is <i>done</i> if all checks held, and the writes
 * are committed. A command within one shard runs as a {@link CommandRun}. A transaction over
 * several shards goes to {@link Commits}.
 *
 * <p>Clients build locks from these calls: a put on condition that the key is absent takes the
 * lock, and a conditional delete releases it. Such a put may wait in a {@link LockQueue}.
 */
public final class CommandCalls {
  private final CommandCall.Context context;
  private final Commits commits;
  private final LongPredicate holdsLease;
  private final LockQueues lockQueues;

  /**
   * @param holdsLease tests the lease of a restore from a backup, which is its right to write its
   *     keys. It returns true only if the lease is certainly still held, and never waits.
   */
  public CommandCalls(
      CallContext callContext,
      DiskReads diskReads,
      Commits commits,
      LongPredicate holdsLease,
      NodeConfig config) {
    this.holdsLease = holdsLease;
    this.commits = commits;
    lockQueues = new LockQueues(commits.timer());
    Limits limits =
        new Limits(
            config.limits().maxMessageBytes(),
            config.log().maxRecordBytes() - LogRecord.HEADER_BYTES);
    context = new CommandCall.Context(callContext, diskReads, limits);
  }

  public void put(PutRequest request, long bytes, Caller<PutResponse> caller) {
    Write put =
        Write.put(
            key(request.getKey()),
            new KeySource(request.getValue()),
            request.getTtlMillis(),
            request.getKeepExpiry());
    Command command =
        request.hasCondition() || request.getReturnFound()
            ? conditional(put, request.hasCondition() ? request.getCondition() : null)
            : new Command(List.of(), List.of(), List.of(put));
    if (request.getCondition().getAbsent()
        && (request.hasLockWait() || request.getAwaitDeleteMillis() != 0)) {
      lockQueues.add(
          request.getKey(), new LockPut(context, lockQueues, request, command, bytes, caller));
    } else {
      BiConsumer<CommandCall<PutResponse>, Answer> respond =
          (call, answer) -> call.answer(putResponse(request, call, answer).build());
      new CommandCall<>(context, command, bytes, caller, respond).run(request.getWriteId());
    }
  }

  static PutResponse.Builder putResponse(PutRequest request, CommandCall<?> call, Answer answer) {
    PutResponse.Builder response =
        PutResponse.newBuilder()
            .setHeader(call.header())
            .setVersion(version(answer))
            .setNotMet(!answer.done());
    Value found = foundOrNull(answer, request.getReturnFound());
    return found == null ? response : response.setFound(found);
  }

  /** Returns the number of clients that wait at this node for the lock with this key. */
  public int lockWaiters(ByteString key) {
    return lockQueues.waiters(key);
  }

  public void delete(DeleteRequest request, long bytes, Caller<DeleteResponse> caller) {
    ByteString key = request.getKey();
    Write delete = Write.delete(key(key));
    Command command = conditional(delete, request.hasCondition() ? request.getCondition() : null);
    BiConsumer<CommandCall<DeleteResponse>, Answer> respond =
        (call, answer) -> {
          boolean hasQueue =
              answer.done()
                  ? lockQueues.tell(key, LockQueue::onReleased)
                  : lockQueues.tell(
                      key, (queue, now) -> queue.onLeft(request.getCondition().getValue(), now));
          DeleteResponse.Builder response =
              DeleteResponse.newBuilder()
                  .setHeader(call.header())
                  .setUncontended(answer.done() && !hasQueue)
                  .setVersion(version(answer))
                  .setNotMet(!answer.done());
          Value found = foundOrNull(answer, request.getReturnFound());
          call.answer((found == null ? response : response.setFound(found)).build());
        };
    new CommandCall<>(context, command, bytes, caller, respond).run(request.getWriteId());
    lockQueues.tell(key, LockQueue::onReleasing);
  }

  /**
   * Returns the command for a write. Without a condition, it reads the key to return the old value.
   */
  private static Command conditional(Write write, @Nullable Condition condition) {
    return condition == null
        ? new Command(List.of(), List.of(write.key()), List.of(write))
        : new Command(
            List.of(CommandCodec.check(write.key(), condition)), List.of(), List.of(write));
  }

  private static long version(Answer answer) {
    return answer.written().isEmpty() ? 0 : answer.written().get(0).offset();
  }

  /**
   * Returns the value that the key had before a put or a delete; null if there is none to return.
   * If the condition failed, the value is returned even if the client did not ask for it.
   */
  private static @Nullable Value foundOrNull(Answer answer, boolean isWanted) {
    List<Reply.@Nullable Value> values =
        answer.checked().isEmpty() ? answer.found() : answer.checked();
    Reply.Value found = values.isEmpty() || (answer.done() && !isWanted) ? null : values.getFirst();
    return found == null ? null : CommandCodec.toWire(found);
  }

  public void increment(IncrementRequest request, long bytes, Caller<IncrementResponse> caller) {
    Key key = key(request.getKey());
    List<Command.Check> checks = List.of();
    if (request.hasMin() || request.hasMax()) {
      long min = request.hasMin() ? request.getMin() : Long.MIN_VALUE;
      long max = request.hasMax() ? request.getMax() : Long.MAX_VALUE;
      checks =
          List.of(
              Command.Check.sumWithin(key, new StoredNumber.Bounds(request.getDelta(), min, max)));
    }
    Write write = Write.increment(key, request.getDelta(), request.getTtlMillis());
    Command command = new Command(checks, List.of(), List.of(write));
    new CommandCall<>(context, command, bytes, caller, CommandCalls::respondToIncrement)
        .run(request.getWriteId());
  }

  private static void respondToIncrement(CommandCall<IncrementResponse> call, Answer answer) {
    if (answer.done()) {
      respondWithSum(call, answer);
    } else if (answer.checked().isEmpty()) {
      // An earlier attempt wrote nothing, and the number that it found is not recorded.
      call.readKey(found -> respondOutOfBounds(call, found));
    } else {
      respondOutOfBounds(call, answer.checked().getFirst());
    }
  }

  /**
   * Responds with the sum, which is read from the logged operation, a put of that sum. For a retry,
   * this is the operation of the earlier attempt with the same write id. If the log no longer has
   * it, the sum is unknown. If it is not a single number, the client has used the id for a
   * different write.
   */
  private static void respondWithSum(CommandCall<IncrementResponse> call, Answer answer) {
    List<byte[]> logged = answer.written().getFirst().operations();
    Long sum =
        logged.size() == 1 ? StoredNumber.sumOrNull(Operation.value(logged.getFirst()), 0) : null;
    if (logged.isEmpty()) {
      call.fail(resultForgotten("its result has left the log: read the key."));
    } else if (sum == null) {
      call.onReply(Reply.Problem.ID_IS_TAKEN);
    } else {
      long expiry = Operation.expiry(logged.getFirst()); // negative if it is a time to live
      call.answer(
          IncrementResponse.newBuilder()
              .setHeader(call.header())
              .setVersion(version(answer))
              .setValue(sum)
              .setTtlMillis(expiry < 0 ? -expiry : call.clock().timeLeft(expiry, call.nowNanos()))
              .build());
    }
  }

  private static void respondOutOfBounds(
      CommandCall<IncrementResponse> call, Reply.@Nullable Value found) {
    Long number = StoredNumber.sumOrNull(found == null ? null : found.data(), 0);
    if (number == null) {
      call.onReply(Reply.Problem.noSum("The value to increment"));
    } else {
      call.answer(
          IncrementResponse.newBuilder()
              .setHeader(call.header())
              .setNotMet(true)
              .setValue(number)
              .setTtlMillis(found == null ? 0 : found.ttlMillis())
              .build());
    }
  }

  private static FailureStatus resultForgotten(String what) {
    return FailureStatus.ofRead(
        Failure.OUTSIDE_RETRY_WINDOW, "An earlier attempt was applied, but " + what);
  }

  public void setExpiry(SetExpiryRequest request, long bytes, Caller<SetExpiryResponse> caller) {
    Key key = key(request.getKey());
    Command.Check check =
        request.hasCondition()
            ? CommandCodec.check(key, request.getCondition())
            : Command.Check.present(key);
    Command command = Command.ofExpiry(check, request.getTtlMillis(), request.getOnlyExtend());
    new CommandCall<>(context, command, bytes, caller, CommandCalls::respondToSetExpiry)
        .run(request.getWriteId());
  }

  private static void respondToSetExpiry(CommandCall<SetExpiryResponse> call, Answer answer) {
    call.answer(
        SetExpiryResponse.newBuilder()
            .setHeader(call.header())
            .setVersion(version(answer))
            .setNotMet(!answer.done())
            .setLivesLonger(answer.failedCheck() == Command.LIVES_LONGER)
            .build());
  }

  public void txn(TxnRequest request, long bytes, Caller<TxnResponse> caller) {
    ShardLayout layout = commits.layout();
    Command command = CommandCodec.command(request);
    long lease = request.getRestoreLease();
    // A restore may write only while it holds its lease, which becomes one more check.
    if (lease != 0) {
      command = command.fencedBy(() -> holdsLease.test(lease));
    }
    CommandCall<TxnResponse> call =
        new CommandCall<>(context, command, bytes, caller, this::respondToTxn);
    if (layout.isInOneShard(command)) {
      call.run(request.getWriteId());
    } else {
      commits.begin(
          call.shard,
          command,
          layout,
          CommandCodec.writeId(request.getWriteId()),
          caller,
          reply -> {
            call.onReply(reply);
            commits.run(call::flush); // queued, so that several answers can leave together
          });
    }
  }

  private void respondToTxn(CommandCall<TxnResponse> call, Answer answer) {
    if (answer.done() && answer.repeated() && !call.command.gets().isEmpty()) {
      call.fail(resultForgotten("what its gets found is no longer known: read the keys."));
    } else {
      call.answer(
          CommandCodec.toWire(answer, call.header(), context.limits().answerBytes())
              .addAllVersions(answer.versions(call.command))
              .build());
    }
  }
}
