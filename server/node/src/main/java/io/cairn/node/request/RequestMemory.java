package io.cairn.node.request;

import static io.cairn.v1.WriteOutcome.WRITE_OUTCOME_NOT_APPLIED;
import static io.cairn.v1.WriteOutcome.WRITE_OUTCOME_UNKNOWN;

import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Limit;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.flow.OpenCalls;
import io.cairn.node.flow.PartialRequests;
import io.cairn.v1.WriteOutcome;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the memory that one call of the client port holds, and refuses the call if that does
 * not fit. Used by the event loop of the call's connection, except for the synchronized methods. A
 * request counts against two limits of the node, one after the other:
 *
 * <ul>
 *   <li>While it arrives, it holds network buffers, which count towards {@link PartialRequests}.
 *       When those run short, <i>large</i> requests are refused first.
 *   <li>Once parsed it holds heap, which counts towards {@link OpenCalls} until the call ends or
 *       its service asks for the next request. An open call also has a fixed cost there.
 * </ul>
 */
public final class RequestMemory extends ServerStreamTracer {
  private static final Context.Key<RequestMemory> CURRENT = Context.key("arrival");

  /** A request up to this size is not counted in the network buffers. */
  private static final long FREE_BYTES = 512;

  /** In a call with only one request, that request counts as large beyond this size. */
  private static final long SMALL_BYTES = 4 << 10;

  /**
   * In a call with a stream of requests, a request counts as large beyond this size. It is higher
   * because a refusal ends the stream with all its operations. The Java client's pipelined messages
   * stay below it.
   */
  private static final long BATCH_BYTES = 128 << 10;

  /**
   * The native memory of the decompressor (inflater) of a compressed request that is not read yet.
   */
  private static final long INFLATER_BYTES = 8 << 10;

  /**
   * The fixed cost of a call, {@link OpenCalls#CALL_BYTES}, covers a request of this size. Only the
   * heap beyond it is counted in addition.
   */
  private static final long INCLUDED_BYTES = 512;

  private static final FailureStatus TOO_MANY_PARTS =
      Limit.PARTIAL_REQUESTS.refusal(
          "Too many large requests are arriving at once: try again later.");
  private static final FailureStatus NO_HEAP =
      Limit.OPEN_CALLS.refusal(
          "The open calls and their requests take a quarter of this node's heap: try again later,"
              + " or raise CAIRN_HEAP.");

  private final PartialRequests partial;
  private final OpenCalls open;
  private final LimitCounts counts;
  private @Nullable ServerCall<?, ?> call;

  /** The bytes of the current request that have arrived so far. */
  private long arrivedBytes;

  /** The bytes that this call has added to {@link PartialRequests}. */
  private long countedBytes;

  private boolean isRefused;

  /** The heap that this call has reserved in {@link OpenCalls}. Guarded by this. */
  private long heldBytes;

  /**
   * True once the call has ended or was handed over, and reserves nothing more. Guarded by this.
   */
  private boolean isReleased;

  RequestMemory(PartialRequests partial, OpenCalls open, LimitCounts counts) {
    this.partial = partial;
    this.open = open;
    this.counts = counts;
  }

  static RequestMemory current() {
    return Objects.requireNonNull(CURRENT.get());
  }

  /**
   * Stops counting the current call, because its service has a budget of its own for it. Returns
   * the heap of its request; 0 if the call did not come over the network.
   */
  public static long handOver() {
    RequestMemory requestMemory = CURRENT.get();
    return requestMemory == null ? 0 : Math.max(0, requestMemory.release() - OpenCalls.CALL_BYTES);
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(CURRENT, this);
  }

  /** Returns false if the call was refused. */
  boolean begin(ServerCall<?, ?> begun) {
    call = begun;
    return holdOrRefuse(0);
  }

  @Override
  public void inboundWireSize(long more) {
    arrivedBytes += more;
    if (call != null && arrivedBytes > FREE_BYTES) {
      // A request never counts as large in its first HTTP/2 frame, which may be all of it.
      count(more, arrivedBytes > more && arrivedBytes > (isStream() ? BATCH_BYTES : SMALL_BYTES));
    }
  }

  /**
   * Called when a request has arrived completely. A negative {@code plainBytes} means that it is
   * compressed, and then its inflater is counted too. The inflater may live long, because in a call
   * with only one request, gRPC keeps that request unread until the client has finished sending.
   */
  @Override
  public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
    if (plainBytes < 0 && call != null) {
      count(INFLATER_BYTES, false);
    }
  }

  private void count(long bytes, boolean isLarge) {
    if (isRefused) {
      return;
    }
    boolean fits = partial.add(bytes, countedBytes, isLarge);
    countedBytes += bytes;
    if (!fits) {
      onLeftBuffers();
      counts.onRefusal(Limit.PARTIAL_REQUESTS);
      refuse(TOO_MANY_PARTS);
    }
  }

  @Override
  public void streamClosed(Status status) {
    call = null;
    onLeftBuffers();
    release();
  }

  /** Stops counting the request's network buffers, because it is being parsed or was dropped. */
  void onLeftBuffers() {
    if (countedBytes > 0) {
      partial.remove(countedBytes);
    }
    countedBytes = 0;
    arrivedBytes = 0;
  }

  /**
   * Reserves the heap of a request, and releases that of the call's previous request. If it does
   * not fit, refuses the call and returns false.
   */
  boolean holdOrRefuse(long requestBytes) {
    boolean fits = tryHold(requestBytes);
    if (!fits) {
      counts.onRefusal(Limit.OPEN_CALLS);
      refuse(NO_HEAP);
    }
    return fits;
  }

  /** The service is done with the last request. */
  void onRequestDone() {
    tryHold(0);
  }

  private synchronized boolean tryHold(long requestBytes) {
    long bytes = isReleased ? 0 : OpenCalls.CALL_BYTES + Math.max(0, requestBytes - INCLUDED_BYTES);
    boolean fits = open.tryResize(heldBytes, bytes);
    heldBytes = fits ? bytes : heldBytes;
    return fits;
  }

  private synchronized long release() {
    long held = heldBytes;
    isReleased = true;
    tryHold(0);
    return held;
  }

  /** Ends the call. Its service gets no further request. */
  void refuse(FailureStatus failure) {
    // The earlier requests of a stream may have been applied.
    WriteOutcome outcome = isStream() ? WRITE_OUTCOME_UNKNOWN : WRITE_OUTCOME_NOT_APPLIED;
    refuse(failure.withWriteOutcome(outcome).toException());
  }

  void refuse(StatusRuntimeException failure) {
    if (!isRefused && call != null) {
      call.close(
          failure.getStatus(), Objects.requireNonNullElseGet(failure.getTrailers(), Metadata::new));
    }
    isRefused = true;
  }

  private boolean isStream() {
    return call != null && !call.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  boolean isRefused() {
    return isRefused;
  }
}
