package io.cairn.node.request;

import io.cairn.api.CombiningQueue;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Pipelining;
import io.cairn.node.access.CallOrigin;
import io.cairn.node.access.Principals;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.Limit;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineLimits;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The server's side of one pipelined stream. The client sends batches of operations, each with an
 * id, and gets batches of answers in any order. gRPC's callbacks, which never overlap, start the
 * operations; any thread answers them.
 *
 * <p>While the network accepts no answers, the stream starts no operation and reads no message. The
 * bytes of unanswered operations are limited. An answer that waits keeps its operation's share of
 * the node's budget, as with other calls.
 */
final class PipelineStream implements StreamObserver<PipelineRequest>, Admission.Results {
  /** The largest response, unless a single answer is larger. */
  private static final int MESSAGE_BYTES = 64 << 10;

  /** Answers that are ready are sent each time this many operations have been started. */
  private static final int FLUSH_EVERY = 64;

  private static final FailureStatus LATE =
      FailureStatus.ofRead(
          Failure.DEADLINE_EXCEEDED, "The operation did not finish within its timeout.");

  private final PipelinePath path;
  private final PipelinePath.Table table;
  private final ServerCallStreamObserver<PipelineResponse> network;
  private final long limitBytes;

  /** Cancelling this context resets the HTTP/2 stream. */
  private final Context.@Nullable CancellableContext resets = StreamResets.currentOrNull();

  /** Checks the caller's permissions for each operation. */
  private final @Nullable CallOrigin origin = CallOrigin.currentOrNull();

  /** The operations whose answers are ready to be sent. */
  private final CombiningQueue<PipelinedCaller<?>> outgoing = new CombiningQueue<>(this::write);

  // Used only by gRPC's callbacks
  private List<PipelineOperation> arrived = List.of(); // the operations of the latest message
  private int begun; // how many of them have been started
  private long arrivedNanos;
  private boolean mustRequestNext;
  private boolean halfClosed;

  /**
   * Guards the fields below. The stream itself would be a slow lock: {@link PipelinePath} keeps it
   * in a hash set, and the JVM is slow to lock objects that have an identity hash.
   */
  private final Object lock = new Object();

  private final Map<Long, PipelinedCaller<?>> unanswered = new HashMap<>(); // guarded by lock
  private long unansweredBytes; // guarded by lock
  private long nextDeadlineNanos = Long.MAX_VALUE; // guarded by lock

  // Reasons to begin no more operations
  private volatile boolean served; // the client has sent its last operation, and all have begun
  private volatile boolean gone; // the call was cancelled
  private volatile @Nullable FailureStatus end; // the failure with which the stream will end

  private volatile long sentNanos = System.nanoTime();
  private boolean closed; // used only in turns of the queue

  PipelineStream(
      PipelinePath path,
      PipelinePath.Table table,
      ServerCallStreamObserver<PipelineResponse> network,
      long limitBytes) {
    this.path = path;
    this.table = table;
    this.network = network;
    this.limitBytes = limitBytes;
  }

  PipelinePath.Table table() {
    return table;
  }

  /** Opens the stream. Called within the service's method. */
  void open(int maxMessageBytes) {
    network.disableAutoRequest();
    network.setOnReadyHandler(this::begin);
    network.setOnCancelHandler(this::onGone);
    network.onNext(
        PipelineResponse.newBuilder()
            .setLimits(
                PipelineLimits.newBuilder()
                    .setMaxUnansweredBytes(limitBytes)
                    .setMaxMessageBytes(maxMessageBytes))
            .build());
    network.request(1);
  }

  @Override
  public void onNext(PipelineRequest request) {
    arrived = request.getOperationsList();
    begun = 0;
    arrivedNanos = System.nanoTime();
    mustRequestNext = true;
    begin();
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    begin();
  }

  @Override
  public void onError(Throwable cancelled) {} // the cancel handler is called too

  /**
   * Starts the operations that have arrived, as long as the network accepts answers. Asks for the
   * next message when all have started.
   */
  private void begin() {
    long nowNanos = System.nanoTime();
    while (begun < arrived.size() && end == null && network.isReady()) {
      begin(arrived.get(begun++), nowNanos);
      if (begun % FLUSH_EVERY == 0) {
        flush();
      }
    }
    flush();
    if (begun < arrived.size() || end != null) {
      return;
    }
    arrived = List.of();
    begun = 0;
    if (halfClosed) {
      served = true;
      flush();
    } else if (mustRequestNext && network.isReady()) {
      mustRequestNext = false;
      network.request(1);
    }
  }

  private void begin(PipelineOperation operation, long nowNanos) {
    long id = operation.getId();
    boolean isDuplicateId;
    boolean fits;
    synchronized (lock) {
      isDuplicateId = unanswered.containsKey(id);
      fits = unanswered.isEmpty() || unansweredBytes + Pipelining.bytesOf(operation) <= limitBytes;
    }
    if (id == 0) {
      endWith(FailureStatus.ofRead(Failure.INVALID_OPERATION, "An operation has no id."));
    } else if (isDuplicateId) {
      endWith(
          FailureStatus.ofRead(
              Failure.INVALID_OPERATION,
              "The id "
                  + Long.toUnsignedString(id)
                  + " came again while an operation with it was not answered yet."));
    } else if (!fits) {
      onShed(operation);
      path.refuse(
          operation,
          this,
          Limit.MAX_PIPELINED.refusal(
              "This stream may have "
                  + limitBytes
                  + " bytes of operations unanswered, which is limits.max-pipelined of this"
                  + " node."));
    } else if (isLate(operation, nowNanos)) {
      onShed(operation);
      path.onLate();
      refused(operation).fail(LATE);
    } else {
      FailureStatus denied = origin == null ? null : origin.admitOrRefuse(operation);
      if (denied == null) {
        path.begin(operation, this);
      } else {
        path.refuse(operation, this, denied);
      }
    }
  }

  private void onShed(PipelineOperation operation) {
    if (origin != null) {
      origin.onShed(operation);
    }
  }

  String principalOf(PipelineOperation operation) {
    return origin == null ? Principals.NONE : origin.principalOf(operation);
  }

  /** True if the operation timed out before it could start, while it waited for the network. */
  private boolean isLate(PipelineOperation operation, long nowNanos) {
    long millis = Integer.toUnsignedLong(operation.getTimeoutMillis());
    return millis != 0 && nowNanos - arrivedNanos >= TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** Registers an operation that will be refused. */
  Caller<Void> refused(PipelineOperation operation) {
    return caller(operation, null, (answer, never) -> {});
  }

  /**
   * Registers an operation. Returns the receiver of its answer.
   *
   * @param timer measures the time until the operation succeeds; null if it will be refused
   */
  <R> Caller<R> caller(
      PipelineOperation operation,
      @Nullable Timer timer,
      BiConsumer<PipelineAnswer.Builder, R> setter) {
    long deadlineNanos =
        operation.getTimeoutMillis() == 0
            ? Long.MAX_VALUE
            : arrivedNanos
                + TimeUnit.MILLISECONDS.toNanos(
                    Integer.toUnsignedLong(operation.getTimeoutMillis()));
    PipelinedCaller<R> caller =
        new PipelinedCaller<>(
            this,
            operation,
            Pipelining.bytesOf(operation),
            arrivedNanos,
            deadlineNanos,
            timer,
            setter);
    synchronized (lock) {
      unanswered.put(caller.id(), caller);
      unansweredBytes += caller.bytes();
      nextDeadlineNanos = Math.min(nextDeadlineNanos, deadlineNanos);
    }
    return caller;
  }

  /** Queues an answer, which leaves with the next flush. */
  void answered(PipelinedCaller<?> caller) {
    outgoing.add(caller);
  }

  void flush() {
    outgoing.drain();
  }

  /** Sends the queued answers. Called by {@link #outgoing}, on one thread at a time. */
  private void write() {
    if (gone || closed) {
      discard();
      return;
    }
    List<PipelinedCaller<?>> leaving = new ArrayList<>();
    while (network.isReady() && outgoing.peekOrNull() != null) {
      PipelineResponse.Builder response = PipelineResponse.newBuilder();
      long bytes = 0;
      PipelinedCaller<?> next = outgoing.peekOrNull();
      while (next != null) {
        PipelineAnswer answer = Objects.requireNonNull(next.answerOrNull());
        bytes += answer.getSerializedSize();
        if (bytes > MESSAGE_BYTES && !leaving.isEmpty()) {
          break;
        }
        response.addAnswers(answer);
        leaving.add(next);
        outgoing.pollOrNull();
        next = outgoing.peekOrNull();
      }
      forget(leaving); // first, because the client may reuse an id as soon as it has the answer
      long nowNanos = System.nanoTime();
      leaving.forEach(caller -> caller.count(nowNanos, origin));
      sentNanos = nowNanos;
      network.onNext(response.build());
      leaving.forEach(PipelinedCaller::end);
      leaving.clear();
    }
    maybeClose();
  }

  private void discard() {
    PipelinedCaller<?> unread = outgoing.pollOrNull();
    while (unread != null) {
      unread.end();
      unread = outgoing.pollOrNull();
    }
  }

  private void forget(List<PipelinedCaller<?>> callers) {
    synchronized (lock) {
      for (PipelinedCaller<?> caller : callers) {
        if (unanswered.remove(caller.id()) != null) {
          unansweredBytes -= caller.bytes();
        }
      }
    }
  }

  private void maybeClose() {
    FailureStatus failure = end;
    boolean idle;
    synchronized (lock) {
      idle = unanswered.isEmpty();
    }
    if (failure != null && (idle || failure.failure() == Failure.INVALID_OPERATION)) {
      closed = true;
      network.onError(failure.toException());
      release();
    } else if (served && idle) {
      closed = true;
      network.onCompleted();
      release();
    }
  }

  /**
   * Starts no more operations, and ends the stream. Running operations are answered first, unless
   * the client broke the protocol.
   */
  void endWith(FailureStatus failure) {
    end = failure;
    flush();
  }

  private void onGone() {
    gone = true;
    release();
    flush();
  }

  private void release() {
    path.closed(this);
    List<PipelinedCaller<?>> left;
    synchronized (lock) {
      left = List.copyOf(unanswered.values());
      unanswered.clear();
      unansweredBytes = 0;
    }
    left.forEach(PipelinedCaller::end);
  }

  @Override
  public long idleNanos(long nowNanos) {
    return network.isReady() ? 0 : nowNanos - sentNanos;
  }

  @Override
  public long heldBytes() {
    synchronized (lock) {
      return unanswered.values().stream()
          .map(PipelinedCaller::answerOrNull)
          .filter(Objects::nonNull)
          .mapToLong(answer -> Admission.CALL_BYTES + (long) answer.getSerializedSize())
          .sum();
    }
  }

  /** Resets the stream, because an error would wait behind the unread answers. */
  @Override
  public void evict() {
    if (resets != null) {
      resets.cancel(new TimeoutException("Other calls need the memory of its unread answers."));
    }
  }

  /** Answers operations that have timed out. May be called from any thread. */
  void tick(long nowNanos) {
    List<PipelinedCaller<?>> late = new ArrayList<>();
    synchronized (lock) {
      if (nextDeadlineNanos == Long.MAX_VALUE || nextDeadlineNanos - nowNanos > 0) {
        return;
      }
      nextDeadlineNanos = Long.MAX_VALUE;
      for (PipelinedCaller<?> caller : unanswered.values()) {
        if (caller.isGone() || caller.deadlineNanos() == Long.MAX_VALUE) {
          continue;
        }
        if (caller.deadlineNanos() - nowNanos <= 0) {
          late.add(caller);
        } else {
          nextDeadlineNanos = Math.min(nextDeadlineNanos, caller.deadlineNanos());
        }
      }
    }
    for (PipelinedCaller<?> caller : late) {
      caller.fail(LATE);
    }
    flush();
  }
}
