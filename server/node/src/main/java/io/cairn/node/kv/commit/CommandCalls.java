package io.cairn.node.kv.commit;

import static io.cairn.node.kv.commit.CommandCodec.key;
import static io.cairn.node.trace.Stage.KEY_LOCK;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.Share;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.kv.write.KeySource;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.shard.Shard;
import io.cairn.node.trace.Span;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommandRun.Limits;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.ShardLayout;
import io.cairn.replication.core.command.StoredNumber;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.v1.Condition;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.Value;
import io.cairn.v1.WriteId;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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
  private final CallContext callContext;
  private final DiskReads diskReads;
  private final Commits commits;
  private final LongPredicate holdsLease;
  private final LockQueues lockQueues;
  private final Limits limits;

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
    this.callContext = callContext;
    this.diskReads = diskReads;
    this.commits = commits;
    lockQueues = new LockQueues(commits.timer());
    limits =
        new Limits(
            config.limits().maxMessageBytes(),
            config.log().maxRecordBytes() - LogRecord.HEADER_BYTES);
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
      lockQueues.add(request.getKey(), new LockPut(request, command, bytes, caller));
    } else {
      BiConsumer<Call<PutResponse>, Answer> respond =
          (call, answer) -> call.answer(putResponse(request, call, answer).build());
      new Call<>(command, bytes, caller, respond).run(request.getWriteId());
    }
  }

  private static PutResponse.Builder putResponse(PutRequest request, Call<?> call, Answer answer) {
    PutResponse.Builder response =
        PutResponse.newBuilder()
            .setHeader(call.header())
            .setVersion(version(answer))
            .setNotMet(!answer.done());
    Value found = foundOrNull(answer, request.getReturnFound());
    return found == null ? response : response.setFound(found);
  }

  /** A put in the queue of a lock. It may run several times, and on any thread. */
  private final class LockPut extends WaitingPut {
    private final PutRequest request;
    private final Command command;
    private final Share share;
    private final Caller<PutResponse> caller;
    private final Span held;

    LockPut(PutRequest request, Command command, long bytes, Caller<PutResponse> caller) {
      super(request, System.nanoTime(), caller.deadlineNanos());
      this.request = request;
      this.command = command;
      this.caller = caller;
      share = new Share(callContext.admission(), bytes);
      held = caller.trace().add(new Span(KEY_LOCK, arrivedNanos));
    }

    @Override
    boolean isGone() {
      return caller.isGone();
    }

    @Override
    boolean isAtLeader() {
      return decidingShard(command).status().readRefusalOrNull(Consistency.STRONG) == null;
    }

    @Override
    void run(boolean mayWrite) {
      long nowNanos = System.nanoTime();
      held.end(nowNanos);
      Command allowed = mayWrite ? command : command.fencedBy(() -> false);
      Call<PutResponse> call =
          new Call<>(allowed, share, caller, this::onAnswer) {
            @Override
            void fail(FailureStatus status) {
              lockQueues.tell(request.getKey(), (queue, _) -> queue.onFailed(LockPut.this));
              super.fail(status);
            }

            @Override
            long beganNanos() {
              return nowNanos; // the wait for the lock is no sign of overload
            }
          };
      if (caller.isGone()) {
        call.fail(FailureStatus.ofRead(Failure.CANCELLED, "The client no longer waits."));
      } else if (!mayWrite && !isRetry && leadsSurely(call.status())) {
        // The client only needs its ticket. Otherwise the replica finds out who leads, or what an
        // earlier attempt has done.
        onAnswer(call, new Answer(false, 0, false, List.of(), List.of(), List.of(), List.of()));
      } else {
        call.run(request.getWriteId());
      }
      call.flush();
    }

    private static boolean leadsSurely(ReplicaStatus status) {
      return status.readRefusalOrNull(Consistency.STRONG) == null
          && ReadRule.mayAnswer(
              status,
              status.epoch(),
              status.leadsAlone(),
              ReadBarrier.NOTHING_PENDING,
              System::nanoTime);
    }

    private void onAnswer(Call<PutResponse> call, Answer answer) {
      PutResponse.Builder response = putResponse(request, call, answer);
      long expiresInNanos = MILLISECONDS.toNanos(response.getFound().getTtlMillis());
      if (answer.done()) {
        lockQueues.tell(request.getKey(), (queue, now) -> queue.onTaken(this, now));
      } else if (!isAnonymous && response.hasFound() && expiresInNanos == 0) {
        lockQueues.tell(request.getKey(), (queue, _) -> queue.onFailed(this));
      } else if (lockQueues.holdsAgain(request.getKey(), this, expiresInNanos)) {
        return;
      }
      call.answer(response.setTicket(hasWaited && !isAnonymous ? ticket : 0).build());
    }
  }

  /** Returns the number of clients that wait at this node for the lock with this key. */
  public int lockWaiters(ByteString key) {
    return lockQueues.waiters(key);
  }

  public void delete(DeleteRequest request, long bytes, Caller<DeleteResponse> caller) {
    ByteString key = request.getKey();
    Write delete = Write.delete(key(key));
    Command command = conditional(delete, request.hasCondition() ? request.getCondition() : null);
    BiConsumer<Call<DeleteResponse>, Answer> respond =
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
    new Call<>(command, bytes, caller, respond).run(request.getWriteId());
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
    new Call<>(command, bytes, caller, CommandCalls::respondToIncrement).run(request.getWriteId());
  }

  private static void respondToIncrement(Call<IncrementResponse> call, Answer answer) {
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
  private static void respondWithSum(Call<IncrementResponse> call, Answer answer) {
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
      Call<IncrementResponse> call, Reply.@Nullable Value found) {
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
    new Call<>(command, bytes, caller, CommandCalls::respondToSetExpiry).run(request.getWriteId());
  }

  private static void respondToSetExpiry(Call<SetExpiryResponse> call, Answer answer) {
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
    Call<TxnResponse> call = new Call<>(command, bytes, caller, this::respondToTxn);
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

  private void respondToTxn(Call<TxnResponse> call, Answer answer) {
    if (answer.done() && answer.repeated() && !call.command.gets().isEmpty()) {
      call.fail(resultForgotten("what its gets found is no longer known: read the keys."));
    } else {
      call.answer(
          CommandCodec.toWire(answer, call.header(), limits.answerBytes())
              .addAllVersions(answer.versions(call.command))
              .build());
    }
  }

  /**
   * One running call. It holds its share of the node's memory budget until it is answered, or until
   * a large answer has been sent.
   */
  private class Call<R> extends ShardHost {
    private final Command command;
    private final Share share;
    private final Caller<R> caller;
    private final BiConsumer<Call<R>, Answer> respond;

    /** The size of the values that {@link #tryHold} has charged so far. */
    private long heldValueBytes;

    Call(Command command, long bytes, Caller<R> caller, BiConsumer<Call<R>, Answer> respond) {
      this(command, new Share(callContext.admission(), bytes), caller, respond);
    }

    Call(Command command, Share share, Caller<R> caller, BiConsumer<Call<R>, Answer> respond) {
      super(
          decidingShard(command),
          callContext.shards(),
          diskReads,
          callContext.lanes().current(),
          caller.trace());
      this.command = command;
      this.share = share;
      this.caller = caller;
      this.respond = respond;
    }

    void run(WriteId id) {
      CommandPhase whole = new CommandPhase.Whole(CommandCodec.writeId(id));
      new CommandRun(this, command, whole, limits, this::onReply).begin();
    }

    /** Reads the command's key as a STRONG get does. May be called from any thread. */
    void readKey(Consumer<Reply.@Nullable Value> then) {
      Command get = new Command(List.of(), List.of(command.decidingKey()), List.of());
      Consumer<Reply> onRead =
          reply -> {
            if (reply instanceof Answer answer) {
              then.accept(answer.found().getFirst());
            } else {
              onReply(reply);
            }
          };
      CommandPhase whole =
          new CommandPhase.Whole(CommandCodec.writeId(WriteId.getDefaultInstance()));
      new CommandRun(this, get, whole, limits, onRead).begin();
    }

    @Override
    public boolean tryHold(long valueBytes) {
      // valueBytes replaces the earlier amount, so only the growth is charged.
      long more = valueBytes - heldValueBytes;
      if (more <= Admission.CALL_BYTES) {
        return true; // too little to count
      }
      heldValueBytes = valueBytes;
      return share.tryGrowByValue(more);
    }

    void onReply(Reply reply) {
      switch (reply) {
        case Answer answer -> respond.accept(this, answer);
        case Reply.Problem problem -> fail(CommandCodec.toWire(problem));
        case Reply.Unconfirmed(WriteResult result) -> fail(failureOf(result));
        case Reply.Broken broken -> fail(callContext.answers().ofUnread(broken.cause()));
      }
    }

    private FailureStatus failureOf(WriteResult result) {
      return switch (result) {
        case WriteResult.Refused refused -> callContext.answers().of(refused.reason(), shard);
        case WriteResult.BelowLevel below -> Answers.belowLevel(shard, below.offset());
        case WriteResult.Unknown unknown -> Answers.of(unknown.reason());
        case WriteResult.Confirmed _, WriteResult.NotMet _, WriteResult.LookAgain _ ->
            throw new IllegalArgumentException("an unconfirmed command has the result " + result);
      };
    }

    ResponseHeader header() {
      return callContext.answers().header(shard);
    }

    void answer(R response) {
      int answerBytes = ((MessageLite) response).getSerializedSize();
      if (answerBytes > Admission.CALL_BYTES) { // its values take memory until the client has read
        // tryHold has already charged the values, so a failure to charge the rest is ignored.
        var _ = share.tryCover(answerBytes);
        caller.whenEnded(share::end);
        caller.answer(response);
        return;
      }
      try {
        caller.answer(response);
      } finally {
        share.end();
      }
    }

    void fail(FailureStatus status) {
      try {
        callContext.answers().refuseWrite(caller, status);
      } finally {
        share.end();
      }
    }

    @Override
    long deadlineNanos() {
      return caller.deadlineNanos();
    }

    @Override
    void shed(Limit limit) {
      fail(Answers.shedRead(limit));
    }

    @Override
    long beganNanos() {
      return caller.arrivedNanos();
    }

    @Override
    void flush() {
      caller.flush();
    }
  }

  /**
   * Returns the shard that runs the command or, if the command has keys in several shards,
   * coordinates it.
   */
  private Shard decidingShard(Command command) {
    Key key = command.decidingKey();
    return callContext.shards().of(key.array(), key.position(), key.length());
  }
}
