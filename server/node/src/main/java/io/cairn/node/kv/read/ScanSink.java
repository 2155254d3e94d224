package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.api.Positions;
import io.cairn.node.flow.ResponseFlow;
import io.cairn.node.flow.ScanMemory;
import io.cairn.node.request.Refusable;
import io.cairn.node.request.StreamWakeups;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.Entry;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.Seen;
import io.cairn.v1.Value;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The response stream of a scan. It packs entries into messages, and charges them to the node's
 * {@link ScanMemory}. Its <i>sender</i>, which adds the entries, is a {@link ScanCall} or a {@link
 * ForwardedScan}. The sink remembers how far the scan has come, so that one sender can take over
 * from the other. Not thread-safe.
 */
public abstract class ScanSink<R> implements Refusable {
  /** The approximate size of an entry in a message, without its key and value. */
  private static final int ENTRY_OVERHEAD_BYTES = 24;

  private final ServerCallStreamObserver<R> observer;
  private final Timer timer;
  private final int chunkBytes;
  private final long beganNanos = System.nanoTime();
  private final StreamWakeups wakeups;

  /** The size of the message that is being built. */
  private long gatheredBytes;

  private ScanMemory.@Nullable Claim claim;
  private LongUnaryOperator heldBytes = LongUnaryOperator.identity();

  /** True if memory is reserved for the message that is being built. */
  private boolean isReserved;

  /** The memory for which the scan waits; 0 if it does not wait. */
  private long wantedBytes;

  // The position, from which another node can continue
  private ByteString lastKey = ByteString.EMPTY;
  private long entries;

  /** The keys and offsets that the headers have named so far. */
  private final List<Seen> reads = new ArrayList<>();

  private Predicate<FailureStatus> successor = failure -> false;
  private boolean isSnapshotRead;

  /**
   * @param timer counts the scan when it completes
   * @param chunkBytes a message is sent when it has this size
   */
  private ScanSink(StreamObserver<R> observer, Timer timer, int chunkBytes) {
    this.observer = (ServerCallStreamObserver<R>) observer;
    this.timer = timer;
    this.chunkBytes = chunkBytes;
    wakeups = new StreamWakeups(this.observer);
  }

  /**
   * Charges this scan's messages to the memory from now on. Must be called on the thread that
   * received the request, before the service's method returns.
   */
  final void chargeTo(ScanMemory memory) {
    ScanMemory.Claim opened =
        memory.open(
            ResponseFlow.ofCurrentCall(),
            () -> wakeups.reset("Other scans need the memory of this one."));
    claim = opened;
    wakeups.whenCancelled(opened::end);
    observer.setOnCloseHandler(opened::end);
  }

  /**
   * Returns false if this entry must wait for memory. The sender must then let go of it, and read
   * it again once it {@link #mayContinue}.
   */
  final boolean mayAdd(int keyBytes, Value value) {
    long bytes = gatheredBytes + entryBytes(keyBytes, value);
    if (isReserved || heldBytes.applyAsLong(bytes) <= ScanMemory.SMALL_BYTES) {
      return true;
    }
    wantedBytes = heldBytes.applyAsLong(Math.max(bytes, chunkBytes));
    return mayContinue();
  }

  /**
   * Returns false while the scan waits for memory. Its sender is woken when it should ask again.
   */
  final boolean mayContinue() {
    if (wantedBytes > 0 && (claim == null || claim.tryReserve(wantedBytes, wakeups::wake))) {
      wantedBytes = 0;
      isReserved = true;
    }
    return wantedBytes == 0;
  }

  /** Leaves the line of scans that wait for memory. */
  final void stopWaiting() {
    if (claim != null) {
      claim.leaveLine();
    }
  }

  /** Sets the memory that the sender holds for a message of a given size. */
  final void setHeldBytes(LongUnaryOperator ofMessage) {
    heldBytes = ofMessage;
  }

  /**
   * Sets the handler that is offered the scan if this node cannot continue it. The handler returns
   * true if it takes over.
   */
  final void setSuccessor(Predicate<FailureStatus> newSuccessor) {
    successor = newSuccessor;
  }

  /** Returns true if the scan continues elsewhere. Its sender must have ended. */
  final boolean handOver(FailureStatus failure) {
    return !hasSnapshot() && successor.test(failure);
  }

  /**
   * Makes this a snapshot read, which must not continue on another node once it has begun to read.
   */
  final void makeSnapshotRead() {
    isSnapshotRead = true;
  }

  final boolean isSnapshotRead() {
    return isSnapshotRead;
  }

  private boolean hasSnapshot() {
    return isSnapshotRead && !reads.isEmpty();
  }

  /** Returns the failure for the client, which must not invite it to resume a snapshot read. */
  final FailureStatus worded(FailureStatus failure) {
    return hasSnapshot() && failure.failure().isRetryable()
        ? FailureStatus.snapshotLost(
            failure.equals(ScanCall.placeLost())
                ? "It was not read for a second or more, and another call needed its place."
                : failure.equals(ScanCall.REVOKED) ? ScanCall.KEPT_TOO_MUCH : failure.message())
        : failure;
  }

  final StreamWakeups wakeups() {
    return wakeups;
  }

  /** The last key that was added; empty if there was none. */
  final ByteString lastKey() {
    return lastKey;
  }

  final long entries() {
    return entries;
  }

  /** Returns the keys that headers have named. */
  final KeySelection announced() {
    return KeySelection.of(
        reads.stream().filter(Seen::hasStart).map(read -> Positions.span(read).keys()).toList());
  }

  @Override
  public final void fail(FailureStatus status) {
    observer.onError(status.toException());
  }

  final void complete() {
    observer.onCompleted();
    timer.record(System.nanoTime() - beganNanos, TimeUnit.NANOSECONDS);
  }

  final ServerCallStreamObserver<R> observer() {
    return observer;
  }

  abstract boolean keysOnly();

  abstract R headerMessage(ResponseHeader header, Seen read);

  abstract R lastMessage(KeyRange rest);

  abstract void addEntry(ByteString key, Value value, long expiresMillis);

  abstract R takeMessage();

  /**
   * Sends the header that precedes the entries of a shard.
   *
   * @param read the keys that the scan reads there, and the offset below which it sees everything
   */
  final void sendHeader(ResponseHeader header, Seen read) {
    reads.add(read);
    observer.onNext(headerMessage(header, read));
  }

  /**
   * Ends the scan early, and sends the remaining range, which the client reads from another node.
   */
  final void complete(KeyRange rest) {
    observer.onNext(lastMessage(rest));
    complete();
  }

  /**
   * Adds an entry to the message.
   *
   * @param expiresMillis as in {@link ScanResponse#getExpiresMillisList}
   */
  final void add(ByteString key, Value value, long expiresMillis) {
    addEntry(key, value, expiresMillis);
    lastKey = key;
    entries++;
    gatheredBytes += entryBytes(key.size(), value);
  }

  private long entryBytes(int keyBytes, Value value) {
    return ENTRY_OVERHEAD_BYTES + (long) keyBytes + (keysOnly() ? 0 : value.getData().size());
  }

  /** Returns true if the message is to be sent before more is added. */
  final boolean isFull() {
    return gatheredBytes >= chunkBytes;
  }

  /** Sends an empty message, so that a client does not take a long search for a dead node. */
  final void sendSignOfLife() {
    flush();
    observer.onNext(takeMessage());
  }

  final void flush() {
    if (gatheredBytes > 0) {
      if (claim != null) {
        claim.onMessage(heldBytes.applyAsLong(gatheredBytes));
      }
      gatheredBytes = 0;
      isReserved = false;
      observer.onNext(takeMessage());
    }
  }

  /** Entries with their values. */
  public static final class Entries extends ScanSink<ScanResponse> {
    private ScanResponse.Builder message = ScanResponse.newBuilder();

    public Entries(StreamObserver<ScanResponse> observer, Timer timer, int chunkBytes) {
      super(observer, timer, chunkBytes);
    }

    @Override
    boolean keysOnly() {
      return false;
    }

    @Override
    ScanResponse headerMessage(ResponseHeader header, Seen read) {
      return ScanResponse.newBuilder().setHeader(header).setRead(read).build();
    }

    @Override
    ScanResponse lastMessage(KeyRange rest) {
      return ScanResponse.newBuilder().setRest(rest).build();
    }

    @Override
    void addEntry(ByteString key, Value value, long expiresMillis) {
      message.addEntries(Entry.newBuilder().setKey(key).setValue(value));
      if (value.getTtlMillis() != 0) {
        message.addExpiresMillis(expiresMillis);
      }
    }

    @Override
    ScanResponse takeMessage() {
      ScanResponse taken = message.build();
      message = ScanResponse.newBuilder();
      return taken;
    }
  }

  /** Keys alone. */
  public static final class Keys extends ScanSink<KeysResponse> {
    private KeysResponse.Builder message = KeysResponse.newBuilder();

    public Keys(StreamObserver<KeysResponse> observer, Timer timer, int chunkBytes) {
      super(observer, timer, chunkBytes);
    }

    @Override
    boolean keysOnly() {
      return true;
    }

    @Override
    KeysResponse headerMessage(ResponseHeader header, Seen read) {
      return KeysResponse.newBuilder().setHeader(header).setRead(read).build();
    }

    @Override
    KeysResponse lastMessage(KeyRange rest) {
      return KeysResponse.newBuilder().setRest(rest).build();
    }

    @Override
    void addEntry(ByteString key, Value value, long expiresMillis) {
      message.addKeys(key);
    }

    @Override
    KeysResponse takeMessage() {
      KeysResponse taken = message.build();
      message = KeysResponse.newBuilder();
      return taken;
    }
  }
}
