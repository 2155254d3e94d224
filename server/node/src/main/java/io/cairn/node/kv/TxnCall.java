package io.cairn.node.kv;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Checks;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.ScanRange;
import io.cairn.v1.Condition;
import io.cairn.v1.KeyRange;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.Seen;
import io.cairn.v1.TxnCheck;
import io.cairn.v1.TxnIncrement;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.Value;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A transaction within one shard, or one shard's part of a larger one. It depends on the keys of
 * its checks, gets and increments, in this order.
 */
final class TxnCall extends GuardedCall<TxnResponse> {
  /** The event loop looks up at most this number of keys itself. */
  private static final int FEW_KEYS = 16;

  private final TxnRequest request;
  private final int maxAnswerBytes;
  private final int maxBytes;

  /** Null for a transaction within one shard. */
  private final @Nullable TxnStage stage;

  private final List<TxnIncrement> increments;

  /** The bytes of the values that were read from the store. */
  private long storedBytes;

  private boolean valuesLeftOut;
  private boolean neededLeftOut;

  // The decision. Written by the thread that steps the replica.
  private int failedCheck;
  private @Nullable FailureStatus impossible;

  private TxnCall(
      Surroundings around,
      DiskReads diskReads,
      Shard shard,
      Key[] keys,
      List<TxnIncrement> increments,
      TxnRequest request,
      long bytes,
      Caller<TxnResponse> caller,
      int maxAnswerBytes,
      int maxBytes,
      @Nullable TxnStage stage) {
    super(around, diskReads, shard, keys, request.getWriteId(), bytes, caller);
    this.request = request;
    this.maxAnswerBytes = maxAnswerBytes;
    this.maxBytes = maxBytes;
    this.stage = stage;
    this.increments = increments;
  }

  /**
   * @param shard has all keys of the request
   * @param maxBytes the most bytes that a transaction may write
   * @param stage null for a transaction within one shard
   */
  static TxnCall of(
      Surroundings around,
      DiskReads diskReads,
      Shard shard,
      TxnRequest request,
      long bytes,
      Caller<TxnResponse> caller,
      int maxAnswerBytes,
      int maxBytes,
      @Nullable TxnStage stage) {
    List<ByteString> keys = new ArrayList<>();
    request.getChecksList().forEach(check -> keys.add(check.getKey()));
    keys.addAll(request.getGetsList());
    List<TxnIncrement> increments =
        request.getWritesList().stream()
            .filter(TxnWrite::hasIncrement)
            .map(TxnWrite::getIncrement)
            .toList();
    increments.forEach(increment -> keys.add(increment.getKey()));
    return new TxnCall(
        around,
        diskReads,
        shard,
        keys.stream().map(key -> Key.of(key.toByteArray())).toArray(Key[]::new),
        increments,
        request,
        bytes,
        caller,
        maxAnswerBytes,
        maxBytes,
        stage);
  }

  // Look

  @Override
  boolean onLook() {
    storedBytes = 0;
    valuesLeftOut = false;
    neededLeftOut = false;
    return keyCount() > FEW_KEYS || request.getUnchangedCount() > 0;
  }

  private int keyCount() {
    return request.getChecksCount() + request.getGetsCount() + increments.size();
  }

  /**
   * Drops further values once those read from the store exceed the answer's size limit, to bound
   * memory. The transaction fails later if it needs a dropped value.
   */
  @Override
  PendingTail.@Nullable Entry onStored(int index, PendingTail.@Nullable Entry stored) {
    storedBytes += stored == null ? 0 : stored.value().length();
    if (stored == null || storedBytes <= maxAnswerBytes) {
      return stored;
    }
    valuesLeftOut = true;
    neededLeftOut |= needsValue(index);
    return new PendingTail.Entry(
        stored.offset(),
        false,
        stored.modifiedMillis(),
        stored.expiryMillis(),
        Key.of(new byte[0]));
  }

  /** True if the transaction needs the key's value, not just its existence and version. */
  private boolean needsValue(int index) {
    return index >= request.getChecksCount()
        || request.getChecks(index).getCondition().getIsCase() == Condition.IsCase.VALUE;
  }

  @Override
  void compareRanges(Look complete) {
    if (request.getUnchangedCount() > 0) {
      complete.compare(selection(request.getUnchangedList()), unchangedSince(), shard().log());
    }
  }

  /**
   * Returns the offset up to which the client has read the ranges; 0 if it has read none of them in
   * this shard. Returns -1 if it has read in a shard that has since been merged, because the
   * changes there are unknown. No log goes back to -1, so the ranges count as changed.
   */
  private long unchangedSince() {
    List<Seen> read = request.getUnchangedSinceShardsList();
    return read.stream().anyMatch(seen -> isMerged(seen.getShard()))
        ? -1
        : Checks.seen(read, shard().number()).getOffset();
  }

  private static KeySelection selection(List<KeyRange> ranges) {
    return KeySelection.of(
        ranges.stream()
            .map(Ranges::of)
            .map(range -> new KeySelection.Range(Key.of(range.start()), Key.of(range.end())))
            .toList());
  }

  // Decide

  @Override
  boolean holdsLocks() {
    return stage != null;
  }

  /** A transaction over several shards may be decided only in the epoch in which it began. */
  @Override
  boolean mayPropose(Look complete) {
    return !(stage instanceof TxnStage.Decide) || complete.epoch() == stage.id().epoch();
  }

  @Override
  void onResult(WriteResult result) {
    if (stage != null) {
      stage.result().accept(result);
    }
  }

  /**
   * Checks the size of this shard's part. The keys that the part depends on are logged too, so they
   * count.
   */
  @Override
  @Nullable FailureStatus problemOrNull(List<byte[]> largest) {
    long bytes = largest.stream().mapToLong(operation -> operation.length).sum();
    return stage == null || bytes <= maxBytes + maxBytes / 2
        ? null
        : FailureStatus.ofRead(
            Failure.INVALID_TRANSACTION,
            "The keys and values of the transaction in shard "
                + shard().number()
                + " have "
                + bytes
                + " bytes, more than one record takes: check, get and write fewer keys.");
  }

  @Override
  List<byte[]> largestOperations() {
    return staged(operations(null));
  }

  private List<byte[]> staged(List<byte[]> writes) {
    return stage == null
        ? writes
        : stage.operations(keys(), selection(request.getUnchangedList()), writes);
  }

  /**
   * @param sums the results of the increments; null to assume the longest possible numbers
   */
  private List<byte[]> operations(@Nullable List<byte[]> sums) {
    List<byte[]> operations = new ArrayList<>(request.getWritesCount());
    int increment = 0;
    for (TxnWrite write : request.getWritesList()) {
      boolean first = stage == null && operations.isEmpty();
      long client = first ? id().getClientId() : Operation.NO_CLIENT;
      long sequence = first ? id().getSequence() : 0;
      operations.add(
          switch (write.getWriteCase()) {
            case PUT -> {
              TxnPut put = write.getPut();
              yield Operation.put(
                  new KeySource(put.getKey()),
                  new KeySource(put.getValue()),
                  -put.getTtlMillis(),
                  client,
                  sequence);
            }
            case DELETE -> Operation.delete(new KeySource(write.getDelete()), client, sequence);
            case INCREMENT ->
                sums == null
                    ? Operation.put(
                        new KeySource(write.getIncrement().getKey()),
                        StoredNumber.text(StoredNumber.LONGEST),
                        Long.MAX_VALUE,
                        client,
                        sequence)
                    : sums.get(increment++);
            case CLEAR -> {
              ScanRange range = Ranges.of(write.getClear());
              yield Operation.deleteRange(
                  Operation.ByteSource.of(range.start()),
                  Operation.ByteSource.of(range.end()),
                  client,
                  sequence);
            }
            case WRITE_NOT_SET -> throw new IllegalStateException("a write that was checked");
          });
    }
    return operations;
  }

  @Override
  @Nullable List<byte[]> decide(Look newest, List<byte[]> largest) {
    failedCheck = 0;
    impossible = null;
    if (neededLeftOut) {
      impossible = tooLarge();
      return null;
    }
    for (int i = 0; i < request.getChecksCount() && failedCheck == 0; i++) {
      TxnCheck check = request.getChecks(i);
      failedCheck = holds(check.getCondition(), newest.found(i)) ? 0 : i + 1;
    }
    if (failedCheck == 0 && newest.isRangeChanged()) {
      failedCheck = request.getChecksCount() + 1;
    }
    if (bytesOf(newest, request.getChecksCount(), request.getGetsCount()) > maxAnswerBytes) {
      impossible = tooLarge();
    }
    if (failedCheck > 0
        || impossible != null
        || largest.isEmpty()
        || (stage != null && !stage.isMet())) {
      return null;
    }
    return increments.isEmpty() ? largest : withSums(newest);
  }

  private static long bytesOf(Look newest, int from, int count) {
    long bytes = 0;
    for (int i = from; i < from + count; i++) {
      PendingTail.Entry entry = newest.found(i);
      bytes += entry == null ? 0 : entry.value().length();
    }
    return bytes;
  }

  private @Nullable List<byte[]> withSums(Look newest) {
    List<byte[]> sums = new ArrayList<>();
    int firstIndex = request.getChecksCount() + request.getGetsCount();
    for (int i = 0; i < increments.size(); i++) {
      TxnIncrement increment = increments.get(i);
      Key key = newest.key(firstIndex + i);
      PendingTail.Entry before = isCleared(key) ? null : newest.found(firstIndex + i);
      Long sum = StoredNumber.sumOrNull(before, increment.getDelta());
      if (sum == null) {
        impossible = StoredNumber.noSum("The value of " + key + " in a transaction");
        return null;
      }
      boolean first = stage == null && i == 0 && request.getWrites(0).hasIncrement();
      sums.add(
          Operation.put(
              new KeySource(increment.getKey()),
              StoredNumber.text(sum),
              before == null ? -increment.getTtlMillis() : before.expiryMillis(),
              first ? id().getClientId() : Operation.NO_CLIENT,
              first ? id().getSequence() : 0));
    }
    return staged(operations(sums));
  }

  /**
   * True if one of the transaction's range deletes covers the key, before the key is incremented.
   */
  private boolean isCleared(Key key) {
    for (TxnWrite write : request.getWritesList()) {
      if (write.hasClear() && selection(List.of(write.getClear())).contains(key)) {
        return true;
      }
    }
    return false;
  }

  private FailureStatus tooLarge() {
    return FailureStatus.ofRead(
        Failure.ANSWER_TOO_LARGE,
        "The transaction needs values of more than "
            + maxAnswerBytes
            + " bytes together, which is limits.max-message of this node: ask for fewer keys, or"
            + " check versions instead of values.");
  }

  // Answer

  @Override
  void answer(long version) {
    FailureStatus failure = impossible;
    boolean done = isDecided() ? failedCheck == 0 : version > 0;
    if (isDecided() && failure != null) {
      fail(failure);
    } else if (!isDecided() && done && request.getGetsCount() > 0) {
      fail(foundIsForgotten());
    } else {
      answer(done ? done(version) : notMet());
    }
  }

  static FailureStatus foundIsForgotten() {
    return FailureStatus.ofRead(
        Failure.OUTSIDE_RETRY_WINDOW,
        "An earlier attempt of the transaction was applied, but what its gets found is no longer"
            + " known: read the keys.");
  }

  private TxnResponse done(long version) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setHeader(header());
    for (int i = 0; i < request.getWritesCount(); i++) {
      response.addVersions(version + i); // they follow each other in the log
    }
    addGets(response);
    return response.build();
  }

  private TxnResponse notMet() {
    TxnResponse.Builder response = TxnResponse.newBuilder().setHeader(header()).setNotMet(true);
    if (isDecided()) {
      response.setFailedCheck(failedCheck);
      addGets(response);
      long bytes = 0;
      List<OptionalValue> checked = new ArrayList<>();
      for (int i = 0; i < request.getChecksCount(); i++) {
        checked.add(found(i));
        bytes += checked.get(i).getSerializedSize();
      }
      if (!valuesLeftOut && bytes + response.build().getSerializedSize() <= maxAnswerBytes) {
        response.addAllChecked(checked);
      }
    }
    return response.build();
  }

  private void addGets(TxnResponse.Builder response) {
    for (int i = 0; i < request.getGetsCount(); i++) {
      response.addFound(found(request.getChecksCount() + i));
    }
  }

  private OptionalValue found(int index) {
    Value value = foundOrNull(index);
    return value == null
        ? OptionalValue.getDefaultInstance()
        : OptionalValue.newBuilder().setValue(value).build();
  }
}
