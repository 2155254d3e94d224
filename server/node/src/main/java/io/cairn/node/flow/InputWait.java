package io.cairn.node.flow;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;

/**
 * How long a call had waited in its connection's {@link InputQueue} when gRPC began its timeout.
 *
 * @param formerNanos how long the head of that queue had waited when this call joined it
 */
public record InputWait(long waitedNanos, long formerNanos) {
  static final InputWait NONE = new InputWait(0, 0);

  private static final Context.Key<InputWait> CURRENT = Context.keyWithDefault("input-wait", NONE);
  private static final ServerStreamTracer PLAIN = new ServerStreamTracer() {};

  /** Puts each call's wait into its context. The server must run its calls on the event loops. */
  public static final class Tracers extends ServerStreamTracer.Factory {
    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
      InputWait wait = InputQueue.waitOfDecoded();
      if (wait.equals(NONE)) {
        return PLAIN;
      }
      return new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          return wait.addTo(context);
        }
      };
    }
  }

  public Context addTo(Context context) {
    return context.withValue(CURRENT, this);
  }

  public static InputWait ofCurrentCall() {
    return CURRENT.get();
  }

  /** True if the call has used up its whole timeout in the queue. */
  public boolean isLate(long timeoutNanos) {
    return waitedNanos > Math.max(0, timeoutNanos);
  }

  /**
   * True if this is a standing queue, by the same measure as for the other queues: even the shorter
   * of the two waits exceeds half of the timeout. A pause or a burst lengthens only one of them.
   */
  public boolean stands(long timeoutNanos) {
    return Math.min(waitedNanos, formerNanos) > Math.max(0, timeoutNanos) / 2;
  }
}
