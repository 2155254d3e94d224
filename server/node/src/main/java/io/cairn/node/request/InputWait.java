package io.cairn.node.request;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;

/**
 * How long a call had waited in its connection's {@link ReadAhead} when gRPC began its timeout.
 *
 * @param stoodNanos the time since that queue was last empty
 */
public record InputWait(long waitedNanos, long stoodNanos) {
  static final InputWait NONE = new InputWait(0, 0);

  private static final Context.Key<InputWait> CURRENT = Context.keyWithDefault("input-wait", NONE);
  private static final ServerStreamTracer PLAIN = new ServerStreamTracer() {};

  /** Puts each call's wait into its context. The server must run its calls on the event loops. */
  public static final class Tracers extends ServerStreamTracer.Factory {
    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
      InputWait wait = ReadAhead.waitOfDecoded();
      if (wait.equals(NONE)) {
        return PLAIN;
      }
      return new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          return context.withValue(CURRENT, wait);
        }
      };
    }
  }

  static InputWait ofCurrentCall() {
    return CURRENT.get();
  }

  /**
   * True if the call is to be refused, so that the event loop catches up. As in the other queues,
   * it must have waited for half of its time. The backlog must also have lasted for all of that
   * time, which a burst that can be served in time does not.
   */
  boolean refuses(long timeoutNanos) {
    long nanos = Math.max(0, timeoutNanos);
    return stoodNanos > nanos && waitedNanos > nanos / 2;
  }
}
