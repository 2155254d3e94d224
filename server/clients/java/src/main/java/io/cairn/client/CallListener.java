package io.cairn.client;

import io.cairn.api.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Learns how each request of a client has ended, for metrics. Scans and watches are not reported.
 * It runs on the connection's event loop, so it must not block.
 *
 * @see MicrometerListener
 */
public interface CallListener {

  /** Reports nothing. */
  CallListener NONE = (call, nanos, retries, failure) -> {};

  /**
   * @param call the gRPC method, for example "Put"
   * @param nanos the time of all attempts and the pauses between them
   * @param retries the attempts after the first
   * @param failure null if the call succeeded
   */
  void onEnd(String call, long nanos, int retries, @Nullable Failure failure);
}
