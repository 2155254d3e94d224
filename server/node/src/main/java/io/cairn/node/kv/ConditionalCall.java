package io.cairn.node.kv;

import com.google.protobuf.ByteString;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Surroundings;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.Value;
import io.cairn.v1.WriteId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A write of one key that depends on the key's current state. */
abstract class ConditionalCall<R> extends GuardedCall<R> {
  private final ByteString key;

  private ConditionalCall(
      Surroundings around,
      DiskReads diskReads,
      ByteString key,
      WriteId id,
      long bytes,
      Caller<R> caller) {
    this(around, diskReads, key, key.toByteArray(), id, bytes, caller);
  }

  private ConditionalCall(
      Surroundings around,
      DiskReads diskReads,
      ByteString key,
      byte[] keyBytes,
      WriteId id,
      long bytes,
      Caller<R> caller) {
    super(
        around,
        diskReads,
        around.shards().of(keyBytes),
        new Key[] {Key.of(keyBytes)},
        id,
        bytes,
        caller);
    this.key = key;
  }

  /** Writes a value if the condition holds. */
  static final class Put extends ConditionalCall<PutResponse> {
    private final PutRequest request;

    Put(
        Surroundings around,
        DiskReads diskReads,
        PutRequest request,
        long bytes,
        Caller<PutResponse> caller) {
      super(around, diskReads, request.getKey(), request.getWriteId(), bytes, caller);
      this.request = request;
    }

    @Override
    List<byte[]> largestOperations() {
      return List.of(putOf(new KeySource(request.getValue()), -request.getTtlMillis()));
    }

    @Override
    @Nullable List<byte[]> decide(Look newest, List<byte[]> largest) {
      return !request.hasCondition() || holds(request.getCondition(), newest.found(0))
          ? largest
          : null;
    }

    @Override
    void answer(long version) {
      Value found = version == 0 || request.getReturnFound() ? foundOrNull(0) : null;
      PutResponse.Builder response =
          PutResponse.newBuilder().setHeader(header()).setVersion(version).setNotMet(version == 0);
      if (found != null) {
        response.setFound(found);
      }
      answer(response.build());
    }
  }

  /** Deletes the key if the condition holds. */
  static final class Delete extends ConditionalCall<DeleteResponse> {
    private final DeleteRequest request;

    Delete(
        Surroundings around,
        DiskReads diskReads,
        DeleteRequest request,
        long bytes,
        Caller<DeleteResponse> caller) {
      super(around, diskReads, request.getKey(), request.getWriteId(), bytes, caller);
      this.request = request;
    }

    @Override
    List<byte[]> largestOperations() {
      return List.of(
          Operation.delete(
              new KeySource(request.getKey()), id().getClientId(), id().getSequence()));
    }

    @Override
    @Nullable List<byte[]> decide(Look newest, List<byte[]> largest) {
      return !request.hasCondition() || holds(request.getCondition(), newest.found(0))
          ? largest
          : null;
    }

    @Override
    void answer(long version) {
      Value found = version == 0 || request.getReturnFound() ? foundOrNull(0) : null;
      DeleteResponse.Builder response =
          DeleteResponse.newBuilder()
              .setHeader(header())
              .setVersion(version)
              .setNotMet(version == 0);
      if (found != null) {
        response.setFound(found);
      }
      answer(response.build());
    }
  }

  /** Adds to a number. */
  static final class Increment extends ConditionalCall<IncrementResponse> {
    private final long delta;
    private final long ttlMillis;
    private long sum;

    Increment(
        Surroundings around,
        DiskReads diskReads,
        IncrementRequest request,
        long bytes,
        Caller<IncrementResponse> caller) {
      super(around, diskReads, request.getKey(), request.getWriteId(), bytes, caller);
      delta = request.getDelta();
      ttlMillis = request.getTtlMillis();
    }

    @Override
    List<byte[]> largestOperations() {
      return List.of(putOf(StoredNumber.text(StoredNumber.LONGEST), Long.MAX_VALUE));
    }

    @Override
    @Nullable List<byte[]> decide(Look newest, List<byte[]> largest) {
      PendingTail.Entry before = newest.found(0);
      Long possible = StoredNumber.sumOrNull(before, delta);
      if (possible == null) {
        return null;
      }
      sum = possible;
      return List.of(
          putOf(StoredNumber.text(sum), before == null ? -ttlMillis : before.expiryMillis()));
    }

    @Override
    void answer(long version) {
      if (version == 0) {
        fail(StoredNumber.noSum("The key's value"));
      } else {
        answer(
            IncrementResponse.newBuilder()
                .setHeader(header())
                .setVersion(version)
                .setValue(sum)
                .build());
      }
    }

    @Override
    boolean needsWrittenValue() {
      return true;
    }

    @Override
    void onWrittenValue(Key value) {
      sum = StoredNumber.of(value);
    }
  }

  final byte[] putOf(Operation.ByteSource value, long expiry) {
    return Operation.put(new KeySource(key), value, expiry, id().getClientId(), id().getSequence());
  }
}
