package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.client.internal.Rpc;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reports finished calls to a client's {@link CallListener}, and keeps the listener's exceptions
 * from failing the calls.
 */
final class CallReports {

  private volatile CallListener listener;

  CallReports(CallListener listener) {
    this.listener = listener;
  }

  /** Reports to Micrometer's global registry, if the program has that library. */
  static CallReports byDefault() {
    try {
      Class.forName(
          "io.micrometer.core.instrument.Metrics", false, CallReports.class.getClassLoader());
      return new CallReports(MicrometerListener.global());
    } catch (ClassNotFoundException absent) {
      return new CallReports(CallListener.NONE);
    }
  }

  void onEnd(Rpc<?, ?, ?> rpc, long nanos, int attempts, @Nullable Failure failure) {
    try {
      listener.onEnd(rpc.name(), nanos, Math.max(0, attempts - 1), failure);
    } catch (RuntimeException | LinkageError thrown) {
      listener = CallListener.NONE;
      LoggerFactory.getLogger(CallReports.class)
          .warn("The client's call listener has thrown, and is no longer called", thrown);
    }
  }
}
