package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Measures what shards cost a node: at rest, under load, and when it starts again after {@code kill
 * -9}. Prints a row for each number of shards. Each node is a process of its own on this machine.
 */
final class ShardCosts {
  private static final int KEYS_OF_A_SHARD = 1_000;
  private static final int IN_FLIGHT = 64;

  /** Three nodes with hundreds of shards need a while to start on one machine. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Long enough for a shard to notice that nobody uses it. */
  private static final long SETTLE_SECONDS = 75;

  private static final long REST_SECONDS = 20;
  private static final long WARM_UP_SECONDS = 10;
  private static final long LOAD_SECONDS = 10;

  /** The median of so many starts is printed. Each has writes to recover. */
  private static final int STARTS = 3;

  private final int nodes;
  private final PrintStream out;

  /**
   * @param nodes 1 or 3; each holds every shard
   */
  ShardCosts(int nodes, PrintStream out) {
    this.nodes = nodes;
    this.out = out;
  }

  void run(List<Integer> shardCounts) throws IOException, InterruptedException {
    out.printf(
        Locale.ROOT,
        "%d node(s); for each node: processor at rest in %% of one, threads, memory and disk%n"
            + "%6s %10s %8s %10s %8s %14s %15s %11s %13s %14s %13s%n",
        nodes,
        "shards",
        "at rest",
        "threads",
        "memory MB",
        "disk MB",
        "puts/s in all",
        "puts/s in one",
        "failover s",
        "controller s",
        "start again s",
        "threads then");
    for (int shards : shardCounts) {
      measure(shards);
    }
  }

  private void measure(int shards) throws IOException, InterruptedException {
    String splitKeys =
        IntStream.range(1, shards).mapToObj(ShardCosts::firstKey).collect(Collectors.joining(","));
    try (LocalCluster cluster = LocalCluster.start(nodes, true, Map.of("split-keys", splitKeys))) {
      try (CairnClient client = client(cluster)) {
        AsyncCairnClient async = client.async();
        secondsUntilAllTakePuts(async, shards);
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        Duration before = processorTime(cluster);
        TimeUnit.SECONDS.sleep(REST_SECONDS);
        Duration used = processorTime(cluster).minus(before);
        double atRest = used.toMillis() / 10.0 / REST_SECONDS / nodes;
        out.printf(
            Locale.ROOT,
            "%6d %9.1f%% %8d %10d %8d",
            shards,
            atRest,
            status(cluster, "Threads"),
            status(cluster, "VmRSS") / 1024,
            megabytesOnDisk(cluster));
        IntSupplier any = () -> ThreadLocalRandom.current().nextInt(shards);
        putFor(async, any, nodes * WARM_UP_SECONDS); // the nodes' JITs share the processors
        long inAll = putsPerSecond(async, any);
        long inOne = putsPerSecond(async, () -> 0);
        out.printf(Locale.ROOT, " %14d %15d", inAll, inOne);
        if (nodes > 1) {
          failOver(cluster, async, shards);
        } else {
          out.printf(" %11s %13s", "-", "-");
        }
      }
      double[] starts = new double[STARTS];
      for (int i = 0; i < STARTS; i++) {
        if (i > 0) {
          try (CairnClient client = client(cluster)) {
            putFor(
                client.async(),
                () -> ThreadLocalRandom.current().nextInt(shards),
                LOAD_SECONDS / 2);
          }
        }
        long began = System.nanoTime();
        cluster.killAndStartAgain();
        cluster.leaderPort();
        starts[i] = (System.nanoTime() - began) / 1e9;
      }
      Arrays.sort(starts);
      out.printf(Locale.ROOT, " %14.1f %13d%n", starts[STARTS / 2], status(cluster, "Threads"));
    }
  }

  /**
   * Kills the node that leads the most shards without being the controller; then the controller.
   */
  private void failOver(LocalCluster cluster, AsyncCairnClient client, int shards)
      throws InterruptedException {
    DescribeResponse before = cluster.describe();
    int victim =
        IntStream.rangeClosed(1, nodes)
            .filter(nodeId -> nodeId != before.getController())
            .boxed()
            .max(Comparator.comparing(nodeId -> led(before, nodeId)))
            .orElseThrow();
    if (led(before, victim) > 0) {
      cluster.kill(victim);
      out.printf(Locale.ROOT, " %11.2f", secondsUntilAllTakePuts(client, shards));
      cluster.startAgain(victim);
      cluster.leaderPort();
      putFor(client, () -> ThreadLocalRandom.current().nextInt(shards), WARM_UP_SECONDS);
    } else {
      out.printf(" %11s", "-");
    }
    cluster.kill(cluster.describe().getController());
    out.printf(Locale.ROOT, " %13.2f", secondsUntilAllTakePuts(client, shards));
  }

  private static long led(DescribeResponse cluster, int nodeId) {
    return cluster.getShardsList().stream().filter(shard -> shard.getLeader() == nodeId).count();
  }

  private static CairnClient client(LocalCluster cluster) {
    return CairnClient.builder().endpoints(cluster.endpoints()).deadline(PATIENCE).build();
  }

  /** Returns the prefix of all keys in this shard. */
  private static String firstKey(int shard) {
    return String.format(Locale.ROOT, "%04d", shard);
  }

  /**
   * Puts a key into each shard, all at the same time. The client retries until every put succeeds.
   */
  private static double secondsUntilAllTakePuts(AsyncCairnClient client, int shards)
      throws InterruptedException {
    long began = System.nanoTime();
    AtomicInteger next = new AtomicInteger();
    put(client, next::getAndIncrement, shards, 1);
    return (System.nanoTime() - began) / 1e9;
  }

  private static void put(AsyncCairnClient client, IntSupplier shard, int lanes, int each)
      throws InterruptedException {
    byte[] value = new byte[128];
    InFlight.<Long>run(
        lanes,
        each,
        observer -> {
          String key =
              firstKey(shard.getAsInt()) + ThreadLocalRandom.current().nextInt(KEYS_OF_A_SHARD);
          InFlight.tell(client.put(key.getBytes(StandardCharsets.UTF_8), value), observer);
        });
  }

  private static long putsPerSecond(AsyncCairnClient client, IntSupplier shard)
      throws InterruptedException {
    putFor(client, shard, WARM_UP_SECONDS);
    return putFor(client, shard, LOAD_SECONDS) / LOAD_SECONDS;
  }

  private static long putFor(AsyncCairnClient client, IntSupplier shard, long seconds)
      throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    long puts = 0;
    while (System.nanoTime() - end < 0) {
      put(client, shard, IN_FLIGHT, 50);
      puts += IN_FLIGHT * 50;
    }
    return puts;
  }

  // What the processes use

  private static Duration processorTime(LocalCluster cluster) {
    return cluster.processes().stream()
        .map(process -> process.info().totalCpuDuration().orElseThrow())
        .reduce(Duration.ZERO, Duration::plus);
  }

  /** Returns a field of Linux's {@code /proc/PID/status}, averaged over the nodes. */
  private long status(LocalCluster cluster, String name) {
    return cluster.processes().stream().mapToLong(node -> NodeUsage.status(node, name)).sum()
        / nodes;
  }

  private long megabytesOnDisk(LocalCluster cluster) throws IOException {
    Process du = new ProcessBuilder("du", "-sm", cluster.directory().toString()).start();
    try (var output = du.inputReader(StandardCharsets.UTF_8)) {
      return Long.parseLong(output.readLine().replaceAll("\\D.*", "")) / nodes;
    }
  }
}
