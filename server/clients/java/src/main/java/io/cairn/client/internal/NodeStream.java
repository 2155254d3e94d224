package io.cairn.client.internal;

import com.google.common.collect.Iterables;
import io.cairn.api.CombiningQueue;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Pipelining;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A pipelined stream to a node: one long-lived gRPC call that carries many requests, called
 * operations, and matches the answers to them by id. When it ends, its unanswered operations fail,
 * and the {@link Node} opens a new stream for later requests. Thread-safe.
 *
 * <p>Batches form naturally. An operation is sent at once if the network has accepted the previous
 * message. Otherwise it goes with the next message, as do operations that are added while answers
 * are being delivered.
 *
 * <p>The node and the client limit how many bytes may be unanswered. Operations beyond the limit
 * wait in a queue here, until they <i>depart</i> for the node. Their number is limited by the
 * client's limit of outstanding calls. If even the fastest operations take a large part of their
 * time, the node is overloaded, and a {@link Backlog} refuses new ones at once.
 *
 * <p>An attempt's timeout is extended while the node is merely slow, because a retry would only
 * join the back of the same queue. An operation does not time out while the node keeps answering
 * those ahead of it, and neither does a write while {@link ConnectionLiveness} finds the connection
 * alive. The call's deadline still applies.
 */
public final class NodeStream extends ClientCall.Listener<PipelineResponse> {

  /** Larger requests are sent as separate gRPC calls, because they would delay the others. */
  public static final int MAX_REQUEST_BYTES = 32 << 10;

  /** Size limit of a message, unless a single operation is larger. */
  private static final int MESSAGE_BYTES = 32 << 10;

  private static final long MAX_UNANSWERED_BYTES = 16 << 20;

  private static final long MILLI_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** A wait in the queue up to this long is not deducted from the timeout that the node is told. */
  private static final long BRIEF_NANOS = 10 * MILLI_NANOS;

  /**
   * Uses the smallest on-ready threshold, so the stream is not ready until the network has accepted
   * the whole previous message. This is what creates batches.
   */
  private static final CallOptions OPTIONS = Node.ON_EVENT_LOOP.withOnReadyThreshold(1);

  private final Node node;
  private final ConnectionLiveness liveness;
  private final ClientCall<PipelineRequest, PipelineResponse> call;

  /** The operations that have not departed. A thread that drains it runs {@link #write}. */
  private final CombiningQueue<Operation<?>> outgoing = new CombiningQueue<>(this::write);

  /** The operations that have departed and have no answer yet, by id. */
  private final Map<Long, Operation<?>> unanswered = new ConcurrentHashMap<>();

  /** The detectors of overload, among which the operations are divided by shard and kind. */
  private final Backlog[] backlogs = Backlog.ofStream();

  private final AtomicLong unansweredBytes = new AtomicLong();
  private final AtomicLong lastId = new AtomicLong();
  private final Deadlines deadlines = new Deadlines(this::operations);

  /** This limit and the next have initial values until the node has sent its own. */
  private volatile long maxUnansweredBytes = Pipelining.INITIAL_UNANSWERED_BYTES;

  private volatile int maxMessageBytes = (int) Pipelining.INITIAL_UNANSWERED_BYTES;
  private volatile @Nullable Attributes connection;

  /** When the last message arrived from the node. */
  private volatile long heardNanos = System.nanoTime();

  /**
   * The id of a recently answered operation, which only grows. Operations with lower ids have
   * reached the node, and so no longer wait in this client.
   */
  private volatile long answeredId;

  private volatile boolean started;
  private volatile boolean retired;
  private volatile @Nullable End end;

  /** The connection's event loop; null until the node has sent its limits. */
  private volatile @Nullable EventExecutor loop;

  private final Runnable sendPlanned = this::sendPlanned;
  private boolean isSendPlanned; // only used on the loop
  private boolean halfClosed; // only used in write
  private @Nullable OutOfMemoryError lackOfMemory; // only used in write

  /**
   * Why the stream has ended.
   *
   * @param unknownMethod true if the node does not support pipelined streams
   */
  private record End(FailureStatus failure, @Nullable Throwable cause, boolean unknownMethod) {}

  NodeStream(Node node) {
    this.node = node;
    this.liveness = node.pulse();
    this.call = node.newCall(KvGrpc.getPipelineMethod(), OPTIONS);
  }

  void open() {
    call.start(this, node.headers("")); // each operation names its own caller
    call.request(1);
    started = true;
    outgoing.drain();
  }

  /**
   * Returns the queued and the unanswered operations. The queue comes first, so that an operation
   * that is sent meanwhile is not missed.
   */
  private Iterable<Operation<?>> operations() {
    return Iterables.concat(outgoing.waiting(), unanswered.values());
  }

  boolean isOpen() {
    return end == null && !retired;
  }

  /**
   * Returns the attributes that identify the stream's connection. Null until the node has answered,
   * because gRPC may still move the stream to another connection.
   */
  @Nullable Attributes connectionOrNull() {
    return connection;
  }

  /** True if operations wait to be sent. */
  boolean hasQueue() {
    return outgoing.waiting().iterator().hasNext();
  }

  boolean isBusy() {
    return isOpen() && !unanswered.isEmpty();
  }

  /** True if a request of this size fits into a message. */
  boolean takes(int requestBytes) {
    return requestBytes <= maxMessageBytes / 2;
  }

  /** Creates the {@link Exchange} for one request. The request is sent when the exchange starts. */
  <Q, A> Exchange exchange(
      Rpc.Piped<Q, A> rpc, Q request, long timeoutNanos, Call<?, A, ?> caller) {
    PipelineOperation.Builder message = PipelineOperation.newBuilder();
    message.setId(lastId.incrementAndGet()); // never 0
    // The node is told a timeout that ends just after the client's. The node's answer then frees
    // the operation's share of the limit on unanswered bytes. A write to a shard (waitsAtLiveNode)
    // is given the longest time to which its attempt may be extended, which is normally all the
    // time that its call has left.
    long longestNanos = caller.queuedTimeoutNanos();
    long atNodeNanos = caller.waitsAtLiveNode() ? longestNanos : timeoutNanos;
    message.setTimeoutMillis((int) Math.min(Integer.MAX_VALUE, 1 + atNodeNanos / MILLI_NANOS));
    rpc.request().accept(message, request);
    message.setPrincipal(caller.principal());
    return new Operation<>(message.build(), timeoutNanos, longestNanos, rpc.answer(), caller);
  }

  /** A request on this stream. */
  private final class Operation<A> implements Exchange {

    private final PipelineOperation message;
    private final long bytes;

    /** The attempt's timeout before any extension. */
    private final long timeoutNanos;

    private final long startNanos = System.nanoTime();

    /**
     * When {@link #onTimeout} is due next. For a write, that is first after half of the timeout, so
     * that a quiet connection is probed before the timeout has passed.
     */
    private volatile long deadlineNanos;

    /** The deadline is never extended beyond this time. */
    private volatile long latestDeadlineNanos;

    /** Takes the answer out of its envelope; returns null if it is of the wrong kind. */
    private final Function<PipelineAnswer, @Nullable A> reader;

    private final Call<?, A, ?> caller;
    private long departedNanos; // published by the map of unanswered operations
    private final Backlog backlog;

    /**
     * The value that {@link Backlog#enter} returned. It is passed back when the operation leaves
     * the backlog, which then knows how much work was served during the wait.
     */
    private long ticket; // published by the queue

    /** True once the request may have reached the node. */
    private volatile boolean departed;

    private volatile boolean over;

    Operation(
        PipelineOperation message,
        long timeoutNanos,
        long longestNanos,
        Function<PipelineAnswer, @Nullable A> reader,
        Call<?, A, ?> caller) {
      this.message = message;
      this.bytes = Pipelining.bytesOf(message);
      this.timeoutNanos = timeoutNanos;
      this.deadlineNanos =
          startNanos + (caller.waitsAtLiveNode() ? timeoutNanos / 2 : timeoutNanos);
      this.latestDeadlineNanos = startNanos + longestNanos;
      this.reader = reader;
      this.caller = caller;
      backlog = Backlog.of(backlogs, caller.route().attemptedShard(), caller.waitsAtLiveNode());
    }

    @Override
    public void start() {
      ticket =
          backlog.enter(
              bytes, latestDeadlineNanos - startNanos, startNanos, node.retryBudget().isSpent());
      if (ticket == Backlog.REFUSED) {
        if (endNow()) {
          caller.onFailure(node, Failures.shed(node.name()), null, false);
        }
        return;
      }
      outgoing.add(this);
      deadlines.watch(deadlineNanos);
      sendSoon();
    }

    /** Called when its turn has come. Returns false if the exchange has already ended. */
    boolean depart(long nowNanos) {
      departedNanos = nowNanos;
      departed = !over; // set first, so that any later failure treats the request as sent
      boolean isSent = !over;
      if (!isSent) {
        backlog.onDropped(bytes, ticket);
      }
      return isSent;
    }

    /** Returns the request, whose timeout tells the node how much time is really left. */
    PipelineOperation departingMessage() {
      if (departedNanos - startNanos <= BRIEF_NANOS) {
        return message;
      }
      long leftMillis = 1 + Math.max(0, latestDeadlineNanos - departedNanos) / MILLI_NANOS;
      return message.toBuilder()
          .setTimeoutMillis((int) Math.min(message.getTimeoutMillis(), leftMillis))
          .build();
    }

    /** Ends the exchange. Returns false if it had already ended. */
    private synchronized boolean endNow() {
      boolean first = !over;
      over = true;
      return first;
    }

    void onAnswer(PipelineAnswer answer) {
      if (answer.hasFailure()) {
        backlog.onDropped(bytes, ticket);
      } else {
        backlog.onServed(bytes, ticket, Math.max(0, heardNanos - startNanos), heardNanos);
      }
      if (!endNow()) {
        return;
      }
      A answered = answer.hasFailure() ? null : reader.apply(answer);
      if (answered != null) {
        caller.onAnswer(node, answered);
      } else {
        FailureStatus failure =
            answer.hasFailure()
                ? Failures.worded(FailureStatus.read(answer.getFailure()), node.name())
                : FailureStatus.ofRead(
                    Failure.UNRECOGNISED, node.name() + " sent the wrong kind of answer.");
        if (failure.failure() == Failure.UNAUTHENTICATED && caller.principal().isEmpty()) {
          retire(); // the next stream sends the newest token
          caller.onStaleToken(node, failure);
        } else {
          caller.onFailure(node, failure, null, true);
        }
      }
    }

    void onStreamEnd(End streamEnd) {
      if (!endNow()) {
        return;
      }
      if (streamEnd.unknownMethod()) {
        caller.onNoStream(node);
      } else {
        caller.onFailure(node, streamEnd.failure(), streamEnd.cause(), departed);
      }
    }

    /**
     * Cancels only in the client. The operation's bytes count as unanswered until the node answers.
     */
    @Override
    public void cancel(String why) {
      if (endNow()) {
        FailureStatus failure =
            FailureStatus.ofRead(
                Failure.UNREACHABLE, "Cannot reach " + node.name() + ": " + why + ".");
        caller.onFailure(node, failure, null, departed);
      }
    }

    @Override
    public long deadlineNanos() {
      return deadlineNanos;
    }

    @Override
    public boolean isOver() {
      return over;
    }

    /**
     * Extends the deadline or fails the operation. A write waits for as long as its connection
     * counts as alive. A read waits until the stream has been silent for a whole timeout, but gets
     * no further extension once a later operation has been answered: it is then slow at the node,
     * and not held up by those ahead of it.
     */
    @Override
    public void onTimeout() {
      long nowNanos = System.nanoTime();
      boolean isWrite = caller.waitsAtLiveNode();
      long patienceNanos =
          isWrite
              ? caller.patienceNanos(this, node, liveness, startNanos, timeoutNanos)
              : heardNanos + timeoutNanos - nowNanos;
      long leftNanos = Math.min(patienceNanos, latestDeadlineNanos - nowNanos);
      if (leftNanos > 0) {
        deadlineNanos = nowNanos + leftNanos;
        if (!isWrite && answeredId > message.getId()) { // it has reached the node by now
          latestDeadlineNanos = deadlineNanos;
        }
      } else if (endNow()) {
        caller.onFailure(node, Failures.noAnswer(node.name()), null, departed);
      }
    }
  }

  /**
   * Sends the queued operations. On the connection's event loop, it first lets the loop read the
   * answers of all nodes, so that the requests which they trigger share a message. Other threads
   * send at once.
   */
  private void sendSoon() {
    EventExecutor own = loop;
    if (own == null || !own.inEventLoop() || own.isShuttingDown()) {
      outgoing.drain();
    } else if (!isSendPlanned) {
      isSendPlanned = true;
      own.execute(sendPlanned);
    }
  }

  private void sendPlanned() {
    isSendPlanned = false;
    outgoing.drain();
  }

  /** Sends the queued operations. The queue runs this method on one thread at a time. */
  private void write() {
    End over = end;
    if (over != null) {
      endAll(
          lackOfMemory == null
              ? over
              : new End(
                  over.failure().withMessage(Failures.outOfMemory(lackOfMemory, node.name())),
                  lackOfMemory,
                  false));
      return;
    }
    if (lackOfMemory != null) {
      return; // the stream is about to end
    }
    boolean more = started;
    while (more && call.isReady()) {
      PipelineRequest message = nextMessageOrNull();
      more = message != null;
      if (message != null) {
        try {
          call.sendMessage(message);
        } catch (OutOfMemoryError full) { // this thread may be sending for other callers
          lackOfMemory = full;
          call.cancel("The client is out of memory.", full);
          return;
        }
      }
    }
    if (retired && started && !halfClosed && outgoing.peekOrNull() == null) {
      halfClosed = true;
      call.halfClose();
    }
  }

  private @Nullable PipelineRequest nextMessageOrNull() {
    PipelineRequest.Builder message = null;
    int limit = Math.min(MESSAGE_BYTES, maxMessageBytes);
    long bytes = 0;
    Operation<?> next = outgoing.peekOrNull();
    long nowNanos = next == null ? 0 : System.nanoTime();
    while (next != null) {
      if (!next.isOver()
          && ((message != null && bytes + next.bytes > limit) || !mayBeUnanswered(next))) {
        break;
      }
      if (next.depart(nowNanos)) {
        unanswered.put(next.message.getId(), next);
        unansweredBytes.addAndGet(next.bytes);
        message = message == null ? PipelineRequest.newBuilder() : message;
        message.addOperations(next.departingMessage());
        bytes += next.bytes;
      }
      outgoing.pollOrNull();
      next = outgoing.peekOrNull();
    }
    return message == null ? null : message.build();
  }

  private boolean mayBeUnanswered(Operation<?> next) {
    return unansweredBytes.get() + next.bytes <= maxUnansweredBytes || unanswered.isEmpty();
  }

  private void endAll(End over) {
    List<Operation<?>> all = new ArrayList<>(unanswered.values());
    unanswered.clear();
    Operation<?> waiting = outgoing.pollOrNull();
    while (waiting != null) {
      all.add(waiting);
      waiting = outgoing.pollOrNull();
    }
    all.forEach(operation -> operation.onStreamEnd(over));
  }

  @Override
  public void onReady() {
    outgoing.drain();
  }

  @Override
  public void onMessage(PipelineResponse response) {
    heardNanos = System.nanoTime();
    liveness.onHeard(heardNanos);
    int answers = response.getAnswersCount();
    if (answers > 0) {
      answeredId = Math.max(answeredId, response.getAnswers(answers - 1).getId());
    }
    if (response.hasLimits()) {
      connection = call.getAttributes();
      loop = ThreadExecutorMap.currentExecutor();
      maxUnansweredBytes =
          Math.min(MAX_UNANSWERED_BYTES, response.getLimits().getMaxUnansweredBytes());
      maxMessageBytes = response.getLimits().getMaxMessageBytes();
    }
    if (loop == null) {
      outgoing.gather(() -> response.getAnswersList().forEach(this::onAnswer));
    } else {
      response.getAnswersList().forEach(this::onAnswer);
      sendSoon(); // operations may wait for the bytes that are now answered
    }
    call.request(1);
  }

  private void onAnswer(PipelineAnswer answer) {
    Operation<?> operation = unanswered.remove(answer.getId());
    if (operation != null) {
      unansweredBytes.addAndGet(-operation.bytes);
      operation.onAnswer(answer);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    boolean unknownMethod = status.getCode() == Status.Code.UNIMPLEMENTED;
    if (unknownMethod) {
      node.onStreamUnknown();
    }
    node.handshake().forget();
    end =
        new End(Failures.ofStream(status, trailers, node.name()), status.getCause(), unknownMethod);
    outgoing.drain();
  }

  /** Takes no more operations. The stream ends when all its operations are answered. */
  void retire() {
    retired = true;
    outgoing.drain();
  }
}
