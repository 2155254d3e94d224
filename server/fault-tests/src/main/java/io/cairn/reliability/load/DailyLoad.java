package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.WriteOption;
import io.cairn.reliability.bed.Keys;
import io.cairn.rig.load.Latencies;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.rig.load.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/**
 * The calls of an ageing cluster, at constant rates that two processors can serve for all three
 * nodes. The amount of live data stays the same.
 */
public final class DailyLoad {

  static final int HOT_PREFIX = 0;
  static final int LARGE_PREFIX = 2;

  private static final int QUEUE_PREFIX = 1;
  private static final int SESSIONS = 1_000;
  private static final int SESSION_PREFIXES = 4;
  private static final int LARGE_VALUES = 32;
  private static final int TOKENS_AT_ONCE = 300;

  private final AsyncCairnClient client;
  private final List<PacedLoop> loops = new ArrayList<>();
  private final Map<String, Timeline> timelines = new LinkedHashMap<>();
  private Latencies latencies = new Latencies(); // guarded by this

  /** Rises before and after each fault, during which a shard may not be writable. */
  private final AtomicInteger faults = new AtomicInteger();

  public DailyLoad(CairnClient client) {
    this.client = client.async();
  }

  public void start(Documents documents) {
    WriteOption month = WriteOption.expireAfter(Duration.ofDays(30));
    every(
        "renewals",
        100,
        number ->
            timed(
                client.put(
                    Documents.key(number % SESSION_PREFIXES, "session", number % SESSIONS),
                    Documents.value(100),
                    month)));
    every("tokens", 1, this::issueTokens);
    every(
        "reads",
        30,
        number -> timed(client.get(documents.anyKey()).thenApply(Objects::requireNonNull)));
    every(
        "updates",
        5,
        number -> timed(client.put(documents.anyKey(), Documents.value(Documents.VALUE_BYTES))));
    every(
        "hot keys",
        20,
        number ->
            client.put(Documents.key(HOT_PREFIX, "hot", number % 100), Documents.value(30_000)));
    every(
        "large values",
        1,
        number ->
            client.put(
                Documents.key(LARGE_PREFIX, "large", number % LARGE_VALUES),
                Documents.value(number % 3 == 0 ? 1 << 20 : 10)));
    every("jobs", 5, this::passJob);
  }

  private void every(String name, int perSecond, LongFunction<CompletableFuture<?>> call) {
    PacedLoop loop = new PacedLoop(new Schedule.Open(perSecond), 1_000, LoopClock.real());
    loops.add(loop);
    timelines.put(name, loop.start(name, (number, answer) -> answer.from(call.apply(number))));
  }

  private CompletableFuture<?> timed(CompletableFuture<?> call) {
    long began = System.nanoTime();
    return call.thenRun(() -> {
      synchronized (this) {
        latencies.record(System.nanoTime() - began);
      }
    });
  }

  /**
   * Puts keys into one shard, where those of a minute expire together. A second after their time,
   * the last one must be gone.
   */
  private CompletableFuture<?> issueTokens(long number) {
    int faultsBefore = faults.get();
    List<byte[]> keys =
        LongStream.range(0, TOKENS_AT_ONCE)
            .mapToObj(index -> Documents.key(HOT_PREFIX, "token", number * TOKENS_AT_ONCE + index))
            .toList();
    Duration life = Duration.ofSeconds(62 - number % 60);
    Executor later =
        CompletableFuture.delayedExecutor(life.plusSeconds(1).toMillis(), TimeUnit.MILLISECONDS);
    return CompletableFuture.allOf(
            keys.stream()
                .map(key -> client.put(key, Documents.value(20), WriteOption.expireAfter(life)))
                .toArray(CompletableFuture<?>[]::new))
        .thenComposeAsync(_ -> client.exists(keys.get(TOKENS_AT_ONCE - 1)), later)
        .thenAccept(exists -> {
          if (exists && faultsBefore % 2 == 0 && faults.get() == faultsBefore) {
            throw new IllegalStateException("an expired token is shown at " + Instant.now());
          }
        });
  }

  private CompletableFuture<?> passJob(long number) {
    byte[] key = Documents.key(QUEUE_PREFIX, "job", number);
    ScanOptions head =
        ScanOptions.in(KeyRange.prefix((Keys.documents(QUEUE_PREFIX) + "job/").getBytes(UTF_8)))
            .limit(1);
    return client
        .put(key, Documents.value(500))
        .thenCompose(put -> client.scan(head, job -> {}))
        .thenCompose(found -> client.delete(key));
  }

  /** Call it when a fault begins, and when the cluster has overcome it. */
  public void onFaultEdge() {
    faults.incrementAndGet();
  }

  /** Returns the latencies of the small calls since the last time. */
  public synchronized Latencies takeLatencies() {
    Latencies taken = latencies;
    latencies = new Latencies();
    return taken;
  }

  public long answered() {
    return timelines.values().stream().mapToLong(Timeline::answered).sum();
  }

  public List<String> failures() {
    return timelines.entrySet().stream()
        .filter(entry -> entry.getValue().failed() > 0)
        .map(entry ->
            entry.getValue().failed()
                + " "
                + entry.getKey()
                + " failed: "
                + entry.getValue().firstFailureOrNull())
        .toList();
  }

  public void finish() throws InterruptedException {
    loops.forEach(PacedLoop::stop);
    for (PacedLoop loop : loops) {
      loop.finish();
    }
  }
}
