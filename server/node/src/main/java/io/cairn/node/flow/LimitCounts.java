package io.cairn.node.flow;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** Counts refusals and delays by the {@link Limit} that caused them. Thread-safe. */
public final class LimitCounts {
  private final Map<Limit, Counter> refusals;
  private final Map<Limit, Counter> delays;

  public LimitCounts(MeterRegistry registry) {
    refusals =
        counters(
            registry, "cairn.limit.refusals", "Calls rejected or cut off, by the limit reached");
    delays =
        counters(
            registry,
            "cairn.limit.delays",
            "Calls and acknowledgements held back, by the limit reached");
  }

  private static Map<Limit, Counter> counters(MeterRegistry registry, String name, String meaning) {
    Map<Limit, Counter> counters = new EnumMap<>(Limit.class);
    for (Limit limit : Limit.values()) {
      counters.put(
          limit,
          Counter.builder(name)
              .description(meaning)
              .tag("limit", limit.label())
              .register(registry));
    }
    return counters;
  }

  public void onRefusal(Limit limit) {
    Objects.requireNonNull(refusals.get(limit)).increment();
  }

  public void onDelay(Limit limit) {
    Objects.requireNonNull(delays.get(limit)).increment();
  }
}
