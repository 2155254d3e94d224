package io.cairn.node.kv.commit;

import static io.cairn.node.trace.Stage.KEY_LOCK;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Share;
import io.cairn.node.request.Caller;
import io.cairn.node.trace.Span;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import java.util.List;

/** A put in the queue of a lock. It may run several times, and on any thread. */
final class LockPut extends WaitingPut {
  private final CommandCall.Context context;
  private final LockQueues lockQueues;
  private final PutRequest request;
  private final Command command;
  private final Share share;
  private final Caller<PutResponse> caller;
  private final Span held;

  LockPut(
      CommandCall.Context context,
      LockQueues lockQueues,
      PutRequest request,
      Command command,
      long bytes,
      Caller<PutResponse> caller) {
    super(request, System.nanoTime(), caller.deadlineNanos());
    this.context = context;
    this.lockQueues = lockQueues;
    this.request = request;
    this.command = command;
    this.caller = caller;
    share = new Share(context.calls().admission(), bytes);
    held = caller.trace().add(new Span(KEY_LOCK, arrivedNanos));
  }

  @Override
  boolean isGone() {
    return caller.isGone();
  }

  @Override
  boolean isAtLeader() {
    return context.decidingShard(command).status().readRefusalOrNull(Consistency.STRONG) == null;
  }

  @Override
  void run(boolean mayWrite) {
    long nowNanos = System.nanoTime();
    held.end(nowNanos);
    Command allowed = mayWrite ? command : command.fencedBy(() -> false);
    CommandCall<PutResponse> call =
        new CommandCall<>(context, allowed, share, caller, this::onAnswer) {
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

  private void onAnswer(CommandCall<PutResponse> call, Answer answer) {
    PutResponse.Builder response = CommandCalls.putResponse(request, call, answer);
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
