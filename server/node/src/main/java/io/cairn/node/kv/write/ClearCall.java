package io.cairn.node.kv.write;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.node.kv.read.Ranges;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Checks;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.ScanRange;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a range delete on each shard that has keys of the range. All shards deliver their results on
 * the same thread, one after the other. If the request allows a partial result, the call ends
 * before the first shard that another node leads.
 */
public final class ClearCall {
  private final Surroundings around;
  private final ClearRequest request;
  private final long bytes;
  private final Caller<ClearResponse> caller;
  private final List<ShardTable.Part> parts = new ArrayList<>();
  private @Nullable KeyRange rest;
  private int outstanding;
  private boolean mayHaveChanged;
  private @Nullable FailureStatus failure;

  public ClearCall(
      Surroundings around, ClearRequest request, long bytes, Caller<ClearResponse> caller) {
    this.around = around;
    this.request = request;
    this.bytes = bytes;
    this.caller = caller;
  }

  public void begin() {
    ScanRange whole = Ranges.of(request.getRange());
    for (ShardTable.Part part : around.shards().table().parts(whole)) {
      WriteResult.Refusal refusal = part.shard().status().readRefusalOrNull(Consistency.STRONG);
      if (refusal != null && request.getPartial() && !parts.isEmpty()) {
        rest =
            KeyRange.newBuilder()
                .setStart(ByteString.copyFrom(part.range().start()))
                .setEnd(ByteString.copyFrom(whole.end()))
                .build();
        break;
      }
      if (refusal != null) {
        failure = around.answers().of(refusal, part.shard());
        answer();
        return;
      }
      parts.add(part);
    }
    outstanding = parts.size();
    if (parts.isEmpty()) {
      answer();
      return;
    }
    ReplyLane lane = around.lanes().current();
    parts.forEach(part -> propose(part, lane));
  }

  private void propose(ShardTable.Part part, ReplyLane lane) {
    byte[] operation =
        Operation.deleteRange(
            new KeySource(ByteString.copyFrom(part.range().start())),
            new KeySource(ByteString.copyFrom(part.range().end())),
            Operation.NO_CLIENT,
            0);
    Consistency level = Checks.level(request.getConsistency());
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
                caller.trace().add(new Part(lane, part.shard()))),
            lane);
  }

  /** The range delete on one shard. */
  private final class Part extends PendingWrite {
    private final Shard shard;

    Part(ReplyLane lane, Shard shard) {
      super(lane, caller.arrivedNanos());
      this.shard = shard;
    }

    @Override
    public void onConfirmed(WriteResult.Confirmed confirmed) {
      mayHaveChanged = true;
      onResult();
    }

    @Override
    public void onRefused(WriteResult.Refused refused) {
      failure = around.answers().of(refused.reason(), shard);
      onResult();
    }

    @Override
    public void onBelowLevel(WriteResult.BelowLevel below) {
      mayHaveChanged = true;
      failure = Answers.belowLevel(shard, below.offset());
      onResult();
    }

    @Override
    public void onUnknown(WriteResult.Unknown unknown) {
      mayHaveChanged = true;
      failure = Answers.of(unknown.reason());
      onResult();
    }

    @Override
    protected void flush() {
      caller.flush();
    }
  }

  private void onResult() {
    outstanding--;
    if (outstanding == 0) {
      answer();
    }
  }

  private void answer() {
    FailureStatus failed = failure;
    if (failed == null) {
      ClearResponse.Builder response =
          ClearResponse.newBuilder()
              .setHeader(
                  around.answers().header(parts.stream().map(ShardTable.Part::shard).toList()));
      parts.forEach(
          part -> response.addSeen(Answers.seen(part.shard(), Ranges.keys(part.range()))));
      caller.answer((rest == null ? response : response.setRest(rest)).build());
    } else {
      around
          .answers()
          .refuseRead(
              caller,
              failed.withWriteOutcome(
                  mayHaveChanged
                      ? WriteOutcome.WRITE_OUTCOME_UNKNOWN
                      : WriteOutcome.WRITE_OUTCOME_NOT_APPLIED));
    }
    around.admission().leave(bytes);
  }
}
