package io.cairn.node.kv.commit;

import static io.cairn.node.kv.commit.CommandCodec.key;

import com.google.protobuf.MessageLite;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.Share;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommandRun;
import io.cairn.replication.core.command.CommandRun.Limits;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WriteId;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One running call of {@link CommandCalls}. It holds its share of the node's memory budget until it
 * is answered, or until a large answer has been sent.
 */
class CommandCall<R> extends ShardHost {
  /** The node's services and limits, which every call needs. */
  record Context(CallContext calls, DiskReads diskReads, Limits limits) {
    /**
     * Returns the shard that runs the command or, if the command has keys in several shards,
     * coordinates it.
     */
    Shard decidingShard(Command command) {
      Key key = command.decidingKey();
      return calls.shards().of(key.array(), key.position(), key.length());
    }
  }

  final Command command;
  private final CallContext callContext;
  private final Limits limits;
  private final Share share;
  private final Caller<R> caller;
  private final BiConsumer<CommandCall<R>, Answer> respond;

  /** The size of the values that {@link #tryHold} has charged so far. */
  private long heldValueBytes;

  CommandCall(
      Context context,
      Command command,
      long bytes,
      Caller<R> caller,
      BiConsumer<CommandCall<R>, Answer> respond) {
    this(context, command, new Share(context.calls.admission(), bytes), caller, respond);
  }

  CommandCall(
      Context context,
      Command command,
      Share share,
      Caller<R> caller,
      BiConsumer<CommandCall<R>, Answer> respond) {
    super(
        context.decidingShard(command),
        context.calls.shards(),
        context.diskReads,
        context.calls.lanes().current(),
        caller.trace());
    callContext = context.calls;
    limits = context.limits;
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
    CommandPhase whole = new CommandPhase.Whole(CommandCodec.writeId(WriteId.getDefaultInstance()));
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
