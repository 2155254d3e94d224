package io.cairn.client;

import io.cairn.api.Failure;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Timer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reports a client's calls to Micrometer: the timer {@code cairn.client.calls}, and the counters
 * {@code cairn.client.retries} and {@code cairn.client.errors}. All have the tag {@code call}, and
 * errors also {@code reason}. Only this class needs Micrometer on the class path.
 */
public final class MicrometerListener implements CallListener {

  private record Meters(Timer calls, Counter retries) {}

  private final MeterRegistry registry;
  private final Map<String, Meters> byCall = new ConcurrentHashMap<>();

  public MicrometerListener(MeterRegistry registry) {
    this.registry = registry;
  }

  /**
   * Reports to the global registry, and costs next to nothing while the program leaves it empty.
   */
  static CallListener global() {
    CallListener listener = new MicrometerListener(Metrics.globalRegistry);
    return (call, nanos, retries, failure) -> {
      if (!Metrics.globalRegistry.getRegistries().isEmpty()) {
        listener.onEnd(call, nanos, retries, failure);
      }
    };
  }

  @Override
  public void onEnd(String call, long nanos, int retries, @Nullable Failure failure) {
    Meters meters = byCall.get(call);
    if (meters == null) {
      meters =
          new Meters(
              registry.timer("cairn.client.calls", "call", call),
              registry.counter("cairn.client.retries", "call", call));
      byCall.put(call, meters);
    }
    meters.calls.record(nanos, TimeUnit.NANOSECONDS);
    if (retries > 0) {
      meters.retries.increment(retries);
    }
    if (failure != null) {
      registry.counter("cairn.client.errors", "call", call, "reason", failure.name()).increment();
    }
  }
}
