package io.cairn.node.metrics;

import io.cairn.api.Failure;
import io.cairn.node.flow.LimitCounts;
import io.cairn.v1.CallCounts;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** All meters of a node, in one registry. Thread-safe. */
public final class NodeMetrics implements AutoCloseable {

  /** The kinds of calls. Each has its own timer. */
  public enum Call {
    GET,
    MULTI_GET,
    EXISTS,
    PUT,
    DELETE,
    INCREMENT,
    SET_EXPIRY,
    TXN,
    CLEAR,
    SCAN,
    KEYS,
    WATCH
  }

  private static final Duration[] LATENCIES = {
    Duration.ofNanos(100_000),
    Duration.ofNanos(250_000),
    Duration.ofNanos(500_000),
    Duration.ofMillis(1),
    Duration.ofNanos(2_500_000),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(100),
    Duration.ofMillis(500),
    Duration.ofSeconds(2),
    Duration.ofSeconds(10)
  };

  private final TickingClock clock;
  private final PrometheusMeterRegistry registry;
  private final Map<Integer, ShardMetrics> shards = new ConcurrentHashMap<>();

  /** One permit for each further shard that may get histograms of its own. */
  private final Semaphore freeHistograms;

  private final Map<Call, Timer> calls = new EnumMap<>(Call.class);
  private final Map<Failure, Counter> refused = new EnumMap<>(Failure.class);
  private final LimitCounts limits;
  private final JvmGcMetrics garbageCollection = new JvmGcMetrics();

  /** Updates the gauges of a shard, or of the node. */
  private record Refresh(int shard, Runnable task) {
    static final int NO_SHARD = -1;
  }

  /** The updates that run before each scrape. */
  private final List<Refresh> refreshed = new CopyOnWriteArrayList<>();

  /**
   * @param maxShardHistograms how many shards get histograms of their own
   */
  public NodeMetrics(int maxShardHistograms) {
    this(maxShardHistograms, System::currentTimeMillis);
  }

  NodeMetrics(int maxShardHistograms, LongSupplier wallMillis) {
    freeHistograms = new Semaphore(maxShardHistograms);
    clock = new TickingClock(wallMillis);
    registry =
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), clock);
    limits = new LimitCounts(registry);
    for (Call call : Call.values()) {
      calls.put(
          call,
          Timer.builder("cairn.call")
              .description("Latency of successful requests, from arrival to response")
              .tag("call", call.name().toLowerCase(Locale.ROOT))
              .serviceLevelObjectives(LATENCIES)
              .register(registry));
    }
    for (Failure failure : Failure.values()) {
      if (failure.isOnTheWire()) {
        refused.put(
            failure,
            Counter.builder("cairn.refused")
                .description("Requests that were answered with an error")
                .tag("reason", failure.name())
                .register(registry));
      }
    }
    new ClassLoaderMetrics().bindTo(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    garbageCollection.bindTo(registry);
  }

  public ShardMetrics shard(int shard) {
    return shards.computeIfAbsent(
        shard, number -> new ShardMetrics(registry, limits, number, freeHistograms.tryAcquire()));
  }

  public Timer call(Call call) {
    return Objects.requireNonNull(calls.get(call));
  }

  public LimitCounts limits() {
    return limits;
  }

  public void refused(Failure failure) {
    Counter counter = refused.get(failure);
    if (counter != null) {
      counter.increment();
    }
  }

  /** Returns the counts for the status. Scans and feeds are left out: clients set their pace. */
  public CallCounts callCounts() {
    return CallCounts.newBuilder()
        .addAllBucketMicros(Arrays.stream(LATENCIES).map(TimeUnit.MICROSECONDS::convert).toList())
        .addAllReads(buckets(Call.GET, Call.MULTI_GET, Call.EXISTS))
        .addAllWrites(
            buckets(Call.PUT, Call.DELETE, Call.INCREMENT, Call.SET_EXPIRY, Call.TXN, Call.CLEAR))
        .setRefused((long) refused.values().stream().mapToDouble(Counter::count).sum())
        .build();
  }

  /**
   * Returns the number of these calls in each latency bucket. The last bucket has no upper bound.
   */
  private List<Long> buckets(Call... kinds) {
    long[] sums = new long[LATENCIES.length + 1];
    for (Call kind : kinds) {
      // Read before the buckets, so that a call that ends meanwhile is not taken for a slow one.
      long all = call(kind).count();
      CountAtBucket[] upTo = call(kind).takeSnapshot().histogramCounts();
      long counted = 0;
      for (int i = 0; i < sums.length; i++) {
        long next = Math.max(counted, i < LATENCIES.length ? (long) upTo[i].count() : all);
        sums[i] += next - counted;
        counted = next;
      }
    }
    return Arrays.stream(sums).boxed().toList();
  }

  /** Registers the time that slow calls spend in a stage. The peer is empty if there is none. */
  public Counter slowSeconds(String stage, String peer) {
    return Counter.builder("cairn.slow")
        .description("Time that slow reads and writes have spent in a stage")
        .baseUnit("seconds")
        .tags("stage", stage, "peer", peer)
        .register(registry);
  }

  /** Registers a histogram of durations. */
  public Timer timer(String name, String meaning) {
    return Timer.builder(name)
        .description(meaning)
        .serviceLevelObjectives(LATENCIES)
        .register(registry);
  }

  /** Registers a counter of the node. */
  public Counter counter(String name, String meaning) {
    return Counter.builder(name).description(meaning).register(registry);
  }

  /** Registers a count that something else keeps. The caller must keep the source alive. */
  public <T> void counter(String name, String meaning, T source, ToDoubleFunction<T> count) {
    FunctionCounter.builder(name, source, count).description(meaning).register(registry);
  }

  /** Registers a value of the node that is read when the metrics are requested. */
  public void gauge(String name, String unit, String meaning, DoubleSupplier value) {
    newGauge(name, unit, meaning, value).register(registry);
  }

  /** Registers a value of one shard, like {@link #gauge}. */
  public void shardGauge(
      int shard, String name, String unit, String meaning, DoubleSupplier value) {
    newGauge(name, unit, meaning, value).tag("shard", Integer.toString(shard)).register(registry);
  }

  private static Gauge.Builder<?> newGauge(
      String name, String unit, String meaning, DoubleSupplier value) {
    return Gauge.builder(name, value, DoubleSupplier::getAsDouble)
        .description(meaning)
        .baseUnit(unit.isEmpty() ? null : unit)
        .strongReference(true);
  }

  /**
   * Registers a shard's gauge with a changing set of series, for example one for each follower.
   *
   * @param label name of the label whose values are the keys of the map
   */
  public void shardGauges(
      int shard, String name, String meaning, String label, Supplier<Map<String, Double>> values) {
    MultiGauge gauges =
        MultiGauge.builder(name)
            .description(meaning)
            .tag("shard", Integer.toString(shard))
            .register(registry);
    refreshAtScrape(shard, gauges, label, values);
  }

  /** Registers a gauge of the node with a changing set of series, like {@link #shardGauges}. */
  public void gauges(
      String name, String meaning, String label, Supplier<Map<String, Double>> values) {
    MultiGauge gauges = MultiGauge.builder(name).description(meaning).register(registry);
    refreshAtScrape(Refresh.NO_SHARD, gauges, label, values);
  }

  private void refreshAtScrape(
      int shard, MultiGauge gauges, String label, Supplier<Map<String, Double>> values) {
    refreshed.add(
        new Refresh(
            shard,
            () -> {
              List<MultiGauge.Row<?>> rows = new ArrayList<>();
              values
                  .get()
                  .forEach((of, value) -> rows.add(MultiGauge.Row.of(Tags.of(label, of), value)));
              gauges.register(rows, true);
            }));
  }

  /** Removes the meters of a shard that this node no longer holds. */
  public synchronized void forget(int shard) {
    refreshed.removeIf(refresh -> refresh.shard == shard);
    ShardMetrics forgotten = shards.remove(shard);
    if (forgotten != null && forgotten.hasOwnHistograms()) {
      freeHistograms.release();
    }
    String number = Integer.toString(shard);
    registry.getMeters().stream()
        .filter(meter -> number.equals(meter.getId().getTag("shard")))
        .forEach(registry::remove);
  }

  /** Advances the coarse clock that the timers read. */
  public void tick() {
    clock.tick();
  }

  /** Returns all metrics in Prometheus' text format. */
  public synchronized String scrape() {
    refreshed.forEach(refresh -> refresh.task.run());
    return registry.scrape();
  }

  @Override
  public void close() {
    garbageCollection.close();
    registry.close();
  }

  /**
   * A clock that shows the time of the last tick. Reading it must be cheap: each timer reads it
   * twice per call, to expire its recorded maximum.
   */
  private static final class TickingClock implements Clock {
    private final LongSupplier wallMillis;
    private volatile long latest;

    TickingClock(LongSupplier wallMillis) {
      this.wallMillis = wallMillis;
      tick();
    }

    void tick() {
      latest = wallMillis.getAsLong();
    }

    @Override
    public long wallTime() {
      return latest;
    }

    @Override
    public long monotonicTime() {
      return System.nanoTime();
    }
  }
}
