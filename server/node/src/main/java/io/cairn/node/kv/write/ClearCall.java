package io.cairn.node.kv.write;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.kv.read.Ranges;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.ScanRange;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.Seen;
import io.cairn.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a range delete on each shard that has keys of the range. All shards deliver their results on
 * the same thread, one after the other. If the request allows a partial result, the call ends
 * before the first shard that another node leads.
 *
 * <p>A shard that moves, splits or merges meanwhile refuses its part. The client could not repeat
 * the call without clearing the other shards twice, so this node finishes that part for it. It does
 * so only while the client waits, because a later attempt could delete the client's new writes.
 */
public final class ClearCall {
  private final CallContext callContext;
  private final Forwarder forwarder;
  private final ClearRequest request;
  private final long bytes;
  private final Caller<ClearResponse> caller;
  private final List<ShardTable.Part> parts = new ArrayList<>();
  private final List<ShardTable.Part> refusedParts = new ArrayList<>();

  /** In a partial result, the range that the client must clear at other nodes. */
  private @Nullable KeyRange rest;

  /** The number of shards whose result has not arrived yet. */
  private int outstanding;

  private boolean mayHaveChanged;

  /** True while every failure is a refusal that the {@link Forwarder} may overcome. */
  private boolean mayFinish = true;

  private @Nullable FailureStatus failure;
  private volatile Runnable stopFinishing = () -> {};

  public ClearCall(
      Forwarder forwarder, ClearRequest request, long bytes, Caller<ClearResponse> caller) {
    callContext = forwarder.callContext();
    this.forwarder = forwarder;
    this.request = request;
    this.bytes = bytes;
    this.caller = caller;
  }

  public void begin() {
    caller.whenEnded(() -> stopFinishing.run());
    ScanRange whole = Ranges.of(request.getRange());
    for (ShardTable.Part part : callContext.shards().table().parts(whole)) {
      WriteResult.Refusal refusal = part.shard().status().readRefusalOrNull(Consistency.STRONG);
      if (refusal != null && request.getPartial() && !parts.isEmpty()) {
        rest = Ranges.toWire(new ScanRange(part.range().start(), whole.end(), false, false));
        break;
      }
      if (refusal != null) {
        fail(callContext.answers().of(refusal, part.shard()));
        return;
      }
      parts.add(part);
    }
    outstanding = parts.size();
    if (parts.isEmpty()) {
      answer(List.of());
      return;
    }
    ReplyLane lane = callContext.lanes().current();
    parts.forEach(part -> propose(part, lane));
  }

  private void propose(ShardTable.Part part, ReplyLane lane) {
    byte[] operation =
        Operation.deleteRange(
            new KeySource(ByteString.copyFrom(part.range().start())),
            new KeySource(ByteString.copyFrom(part.range().end())),
            Operation.NO_CLIENT,
            0);
    Consistency level = RequestValidator.level(request.getConsistency());
    if (level == Consistency.EVENTUAL) {
      Operation.markOfferable(operation);
    }
    part.shard()
        .propose(
            new Proposal(
                operation,
                level,
                Operation.NO_CLIENT,
                0,
                0,
                true,
                caller.trace().add(new Part(lane, part))),
            lane);
  }

  /** The range delete on one shard. */
  private final class Part extends PendingWrite {
    private final ShardTable.Part part;

    Part(ReplyLane lane, ShardTable.Part part) {
      super(lane, caller.arrivedNanos());
      this.part = part;
    }

    @Override
    protected void onWriteResult(WriteResult result) {
      switch (result) {
        case WriteResult.Confirmed _ -> mayHaveChanged = true;
        case WriteResult.Refused refused -> {
          failure = callContext.answers().of(refused.reason(), part.shard());
          mayFinish &= forwarder.mayOvercome(failure);
          refusedParts.add(part);
        }
        case WriteResult.BelowLevel below -> {
          mayHaveChanged = true;
          mayFinish = false;
          failure = Answers.belowLevel(part.shard(), below.offset());
        }
        case WriteResult.Unknown unknown -> {
          mayHaveChanged = true;
          mayFinish = false;
          failure = Answers.of(unknown.reason());
        }
        case WriteResult.NotMet _, WriteResult.LookAgain _ ->
            throw new IllegalStateException("a write without a condition has the result " + result);
      }
      onResult();
    }

    @Override
    protected void flush() {
      caller.flush();
    }
  }

  private void onResult() {
    if (--outstanding > 0) {
      return;
    }
    if (failure == null) {
      answer(List.of());
    } else if (mayHaveChanged && mayFinish && !caller.isGone()) {
      finish();
    } else {
      fail(failure);
    }
  }

  /** Has the {@link Forwarder} clear the refused parts, at their current leaders. */
  private void finish() {
    parts.removeAll(refusedParts);
    List<KeySelection.Range> ranges =
        refusedParts.stream().map(part -> Ranges.keys(part.range())).toList();
    stopFinishing =
        forwarder.clear(
            KeySelection.of(ranges),
            request.getConsistency(),
            caller,
            cleared -> {
              answer(cleared.getSeenList());
              caller.flush();
            },
            failed -> {
              fail(failed);
              caller.flush();
            });
    if (caller.isGone()) {
      stopFinishing.run(); // it has left before the task was set
    }
  }

  /**
   * @param finished what the {@link Forwarder} has cleared
   */
  private void answer(List<Seen> finished) {
    ClearResponse.Builder response =
        ClearResponse.newBuilder()
            .setHeader(
                callContext
                    .answers()
                    .header(
                        finished.isEmpty()
                            ? parts.stream().map(ShardTable.Part::shard).toList()
                            : List.of()));
    parts.forEach(part -> response.addSeen(Answers.seen(part.shard(), Ranges.keys(part.range()))));
    response.addAllSeen(finished);
    caller.answer((rest == null ? response : response.setRest(rest)).build());
    callContext.admission().leave(bytes);
  }

  private void fail(FailureStatus status) {
    callContext
        .answers()
        .refuseRead(
            caller,
            status.withWriteOutcome(
                mayHaveChanged
                    ? WriteOutcome.WRITE_OUTCOME_UNKNOWN
                    : WriteOutcome.WRITE_OUTCOME_NOT_APPLIED));
    callContext.admission().leave(bytes);
  }
}
