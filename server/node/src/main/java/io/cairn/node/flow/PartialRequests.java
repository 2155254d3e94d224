package io.cairn.node.flow;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the requests that have arrived only in part. {@link Admission} sees a request when it is
 * whole, but HTTP/2 interleaves the calls of a connection, so hundreds of large ones could take all
 * network buffers before that. A pipelined stream has only one such request, and is not counted.
 *
 * <p>The server must run its calls on the event loops, and use this both as tracer and interceptor.
 */
public final class PartialRequests extends ServerStreamTracer.Factory implements ServerInterceptor {
  private static final Context.Key<Arrival> ARRIVAL = Context.key("arrival");
  private static final long FREE_BYTES = 4 << 10;
  private static final FailureStatus TOO_MANY =
      FailureStatus.ofWrite(
          Failure.OVERLOADED, "Too many large requests are arriving at once: try again later.");

  private final BufferPoolMXBean buffers =
      ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
          .filter(pool -> pool.getName().equals("direct"))
          .findAny()
          .orElseThrow();
  private final long networkBytes;
  private final LimitCounts counts;
  private final AtomicLong allBytes = new AtomicLong();

  /**
   * @param networkBytes the limit of all network buffers
   */
  public PartialRequests(long networkBytes, LimitCounts counts) {
    this.counts = counts;
    this.networkBytes = networkBytes;
  }

  /** A frame keeps the whole buffer in which it arrived, which may be ten times its size. */
  private boolean hasRoomBeside(long otherBytes) {
    return otherBytes <= networkBytes / 128
        || (otherBytes <= networkBytes / 4 && buffers.getMemoryUsed() <= networkBytes / 2);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new Arrival();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      return next.startCall(call, headers);
    }
    Arrival arrival = Objects.requireNonNull(ARRIVAL.get());
    arrival.call = call;
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q request) {
        if (!arrival.isRefused) {
          super.onMessage(request);
        }
      }

      @Override
      public void onHalfClose() {
        if (!arrival.isRefused) {
          super.onHalfClose();
        }
      }
    };
  }

  /** The request of one call. Used by the event loop of its connection. */
  private final class Arrival extends ServerStreamTracer {
    /** Null unless the request is awaited. */
    private @Nullable ServerCall<?, ?> call;

    private long bytes;
    private long countedBytes;
    private boolean isRefused;

    @Override
    public Context filterContext(Context context) {
      return context.withValue(ARRIVAL, this);
    }

    @Override
    public void inboundWireSize(long more) {
      ServerCall<?, ?> waiting = call;
      bytes += more;
      if (waiting == null || bytes <= FREE_BYTES) {
        return;
      }
      countedBytes += more;
      long otherBytes = allBytes.addAndGet(more) - countedBytes;
      if (bytes > more && !hasRoomBeside(otherBytes)) { // a first frame may be all
        isRefused = true;
        counts.onRefusal(Limit.PARTIAL_REQUESTS);
        end();
        StatusRuntimeException failure = TOO_MANY.toException();
        waiting.close(failure.getStatus(), failure.getTrailers());
      }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long plainBytes) {
      end();
    }

    @Override
    public void streamClosed(Status status) {
      end();
    }

    private void end() {
      call = null;
      if (countedBytes > 0) {
        allBytes.addAndGet(-countedBytes);
        countedBytes = 0;
      }
    }
  }
}
