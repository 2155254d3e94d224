package io.cairn.node.kv.write;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.Caller;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.WriteId;
import java.util.concurrent.RejectedExecutionException;

/**
 * A put or delete of one key. The thread that read the request from the network also encodes it and
 * sends the answer. The call holds its share of the node's memory budget until it is answered.
 *
 * <p>{@link #propose} hands the write to the shard, whose {@code ReplicaDriver} runs it through the
 * replica. The result comes back in {@link #onWriteResult}.
 */
public abstract class WriteCall<R> extends PendingWrite {
  private static final WriteId NO_ID = WriteId.getDefaultInstance();
  private static final byte[] NOT_PROPOSED = new byte[0];

  private final CallContext callContext;
  private final DiskReads diskReads;
  private final Shard shard;
  private final long bytes;
  private final Caller<R> caller;
  private byte[] operation = NOT_PROPOSED;

  private WriteCall(
      CallContext callContext, DiskReads diskReads, Shard shard, long bytes, Caller<R> caller) {
    super(callContext.lanes().current(), caller.arrivedNanos());
    this.callContext = callContext;
    this.diskReads = diskReads;
    this.shard = shard;
    this.bytes = bytes;
    this.caller = caller;
  }

  public static void put(
      CallContext callContext,
      DiskReads diskReads,
      PutRequest request,
      long bytes,
      Caller<PutResponse> caller) {
    WriteId id = request.hasWriteId() ? request.getWriteId() : NO_ID;
    byte[] operation =
        Operation.put(
            new KeySource(request.getKey()),
            new KeySource(request.getValue()),
            Operation.expiresAfter(request.getTtlMillis()),
            id.getClientId(),
            id.getSequence());
    Shard shard = shardOf(callContext, operation, request.getKey(), request.getValue());
    new Put(callContext, diskReads, shard, bytes, caller)
        .propose(operation, RequestValidator.level(request.getConsistency()), id);
  }

  public static void delete(
      CallContext callContext,
      DiskReads diskReads,
      DeleteRequest request,
      long bytes,
      Caller<DeleteResponse> caller) {
    WriteId id = request.hasWriteId() ? request.getWriteId() : NO_ID;
    byte[] operation =
        Operation.delete(new KeySource(request.getKey()), id.getClientId(), id.getSequence());
    Shard shard = shardOf(callContext, operation, request.getKey(), ByteString.EMPTY);
    new Delete(callContext, diskReads, shard, bytes, caller)
        .propose(operation, RequestValidator.level(request.getConsistency()), id);
  }

  private static final class Put extends WriteCall<PutResponse> {
    Put(
        CallContext callContext,
        DiskReads diskReads,
        Shard shard,
        long bytes,
        Caller<PutResponse> caller) {
      super(callContext, diskReads, shard, bytes, caller);
    }

    @Override
    PutResponse response(ResponseHeader header, long version) {
      return PutResponse.newBuilder().setHeader(header).setVersion(version).build();
    }
  }

  private static final class Delete extends WriteCall<DeleteResponse> {
    Delete(
        CallContext callContext,
        DiskReads diskReads,
        Shard shard,
        long bytes,
        Caller<DeleteResponse> caller) {
      super(callContext, diskReads, shard, bytes, caller);
    }

    @Override
    DeleteResponse response(ResponseHeader header, long version) {
      return DeleteResponse.newBuilder().setHeader(header).setVersion(version).build();
    }
  }

  abstract R response(ResponseHeader header, long version);

  /** Finds the shard by the key in the encoded operation, which ends with the key and the value. */
  private static Shard shardOf(
      CallContext callContext, byte[] operation, ByteString key, ByteString value) {
    int position = operation.length - value.size() - key.size();
    return callContext.shards().of(operation, position, key.size());
  }

  final void propose(byte[] operation, Consistency level, WriteId id) {
    this.operation = operation;
    if (level == Consistency.EVENTUAL) {
      Operation.markOfferable(operation);
    }
    shard.propose(
        new Proposal(
            operation,
            level,
            id.getClientId(),
            id.getSequence(),
            id.getSeenOffset(),
            Integer.compareUnsigned(id.getAttempt(), 1) <= 0,
            caller.trace().add(this)),
        lane());
  }

  @Override
  protected final void onWriteResult(WriteResult result) {
    switch (result) {
      case WriteResult.Confirmed confirmed -> onConfirmed(confirmed);
      case WriteResult.Refused refused -> fail(callContext.answers().of(refused.reason(), shard));
      case WriteResult.BelowLevel below -> fail(Answers.belowLevel(shard, below.offset()));
      case WriteResult.Unknown unknown -> fail(Answers.of(unknown.reason()));
      case WriteResult.NotMet _, WriteResult.LookAgain _ ->
          throw new IllegalStateException("a write without a condition has the result " + result);
    }
  }

  private void onConfirmed(WriteResult.Confirmed confirmed) {
    if (!confirmed.duplicate()) {
      succeed(confirmed.offset());
      return;
    }
    try {
      diskReads.add(new RetryCheck(confirmed.offset()));
    } catch (RejectedExecutionException closing) {
      fail(Answers.of(WriteResult.UnknownReason.STOPPED));
    }
  }

  /**
   * Checks a write whose id the shard already knows. It reads the earlier write from the log, and
   * refuses this one if it is a different write that reuses the id.
   */
  private final class RetryCheck implements DiskReads.DiskRead {
    private final long offset;

    RetryCheck(long offset) {
      this.offset = offset;
    }

    @Override
    public void read() {
      Shards shards = callContext.shards();
      CommittedOperations earlier;
      try {
        earlier =
            CommittedOperations.recall(
                shards.table().metadata(), shard.number(), shards::logOrNull, offset);
      } catch (RuntimeException failed) {
        fail(callContext.answers().ofUnread(failed));
        return;
      }
      if (earlier.isOf(Operation.clientId(operation), Operation.sequence(operation))
          && !earlier.has(operation)) {
        fail(FailureStatus.ofWrite(Failure.INVALID_WRITE_ID, Reply.Problem.ID_IS_TAKEN.message()));
      } else {
        succeed(offset);
      }
    }

    @Override
    public void finish() {
      caller.flush();
    }
  }

  private void succeed(long version) {
    try {
      caller.answer(response(callContext.answers().header(shard), version));
    } finally {
      callContext.admission().leave(bytes);
    }
  }

  private void fail(FailureStatus status) {
    try {
      callContext.answers().refuseWrite(caller, status);
    } finally {
      callContext.admission().leave(bytes);
    }
  }

  @Override
  protected long deadlineNanos() {
    return caller.deadlineNanos();
  }

  @Override
  protected void flush() {
    caller.flush();
  }
}
