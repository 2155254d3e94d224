package io.cairn.benchmarks;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.rig.LocalNode;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Spread;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Measures what shards cost a node: at rest, under load, and when it starts again after {@code kill
 * -9}. Prints a row for each number of shards. Each node is a process of its own on this machine.
 */
final class ShardCosts {
  private static final int KEYS_OF_A_SHARD = 1_000;
  private static final int IN_FLIGHT = 64;
  private static final byte[] VALUE = new byte[Dataset.VALUE_BYTES];

  /** Three nodes with hundreds of shards need a while to start on one machine. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Long enough for a shard to notice that nobody uses it. */
  private static final long SETTLE_SECONDS = 75;

  private static final long REST_SECONDS = 20;
  private static final long WARM_UP_SECONDS = 10;
  private static final long LOAD_SECONDS = 10;

  /** The median of this many starts is printed. Each has writes to recover. */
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
    try (Testbed cluster =
        Testbed.start(nodes, true, Testbed.shards(shards, ShardCosts::firstKey))) {
      try (CairnClient client = client(cluster)) {
        AsyncCairnClient async = client.async();
        secondsUntilAllTakePuts(async, shards);
        TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
        ProcessorTime before = new ProcessorTime(cluster.handles());
        TimeUnit.SECONDS.sleep(REST_SECONDS);
        ProcessorTime.Used used = before.usedSince();
        double atRest = (used.workNanos() + used.compilerNanos()) / 1e7 / REST_SECONDS / nodes;
        out.printf(
            Locale.ROOT,
            "%6d %9.1f%% %8d %10d %8d",
            shards,
            atRest,
            status(cluster, "Threads"),
            status(cluster, "VmRSS") / 1024,
            megabytesOnDisk(cluster));
        putFor(async, shards, nodes * WARM_UP_SECONDS); // the nodes' JITs share the processors
        long inAll = putsPerSecond(async, shards);
        long inOne = putsPerSecond(async, 1);
        out.printf(Locale.ROOT, " %14d %15d", inAll, inOne);
        if (nodes > 1) {
          failOver(cluster, async, shards);
        } else {
          out.printf(" %11s %13s", "-", "-");
        }
      }
      List<Double> starts = new ArrayList<>();
      for (int i = 0; i < STARTS; i++) {
        if (i > 0) {
          try (CairnClient client = client(cluster)) {
            putFor(client.async(), shards, LOAD_SECONDS / 2);
          }
        }
        long began = System.nanoTime();
        cluster.processes().nodes().forEach(LocalNode::kill);
        cluster.processes().startAll();
        try (CairnClient client = client(cluster)) {
          for (int shard = 0; shard < shards; shard++) {
            client.exists(firstKey(shard).getBytes(StandardCharsets.UTF_8));
          }
        }
        cluster.leaderPort();
        starts.add((System.nanoTime() - began) / 1e9);
      }
      out.printf(
          Locale.ROOT, " %14.1f %13d%n", Spread.of(starts).median(), status(cluster, "Threads"));
    }
  }

  /**
   * Kills the node that leads the most shards without being the controller; then the controller.
   */
  private void failOver(Testbed cluster, AsyncCairnClient client, int shards)
      throws InterruptedException {
    DescribeResponse before = describe(cluster);
    int victim =
        IntStream.rangeClosed(1, nodes)
            .filter(nodeId -> nodeId != before.getController())
            .boxed()
            .max(Comparator.comparingLong(nodeId -> led(before, nodeId)))
            .orElseThrow();
    if (led(before, victim) > 0) {
      cluster.processes().node(victim).kill();
      out.printf(Locale.ROOT, " %11.2f", secondsUntilAllTakePuts(client, shards));
      cluster.processes().node(victim).start();
      cluster.leaderPort();
      putFor(client, shards, WARM_UP_SECONDS);
    } else {
      out.printf(" %11s", "-");
    }
    cluster.processes().node(describe(cluster).getController()).kill();
    out.printf(Locale.ROOT, " %13.2f", secondsUntilAllTakePuts(client, shards));
  }

  private static DescribeResponse describe(Testbed cluster) {
    return cluster
        .processes()
        .awaitView("a controller", PATIENCE, view -> view.getController() > 0);
  }

  private static long led(DescribeResponse cluster, int nodeId) {
    return cluster.getShardsList().stream().filter(shard -> shard.getLeader() == nodeId).count();
  }

  private static CairnClient client(Testbed cluster) {
    return cluster.client().deadline(PATIENCE).build();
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
    Lanes.run(shards, shards, (shard, answer) -> answer.from(put(client, (int) shard)));
    return (System.nanoTime() - began) / 1e9;
  }

  private static CompletionStage<?> put(AsyncCairnClient client, int shard) {
    String key = firstKey(shard) + ThreadLocalRandom.current().nextInt(KEYS_OF_A_SHARD);
    return client.put(key.getBytes(StandardCharsets.UTF_8), VALUE);
  }

  private static long putsPerSecond(AsyncCairnClient client, int shards)
      throws InterruptedException {
    putFor(client, shards, WARM_UP_SECONDS);
    return Math.round(putFor(client, shards, LOAD_SECONDS).perSecond());
  }

  /** Puts into the first {@code shards} shards. */
  private static Timeline putFor(AsyncCairnClient client, int shards, long seconds)
      throws InterruptedException {
    Timeline puts =
        Lanes.runFor(
            IN_FLIGHT,
            Duration.ofSeconds(seconds),
            (number, answer) ->
                answer.from(put(client, ThreadLocalRandom.current().nextInt(shards))));
    if (puts.failed() > 0) {
      throw new IllegalStateException("a put failed", puts.firstFailureOrNull());
    }
    return puts;
  }

  /** Returns a field of Linux's {@code /proc/PID/status}, averaged over the nodes. */
  private long status(Testbed cluster, String name) {
    return cluster.handles().stream().mapToLong(node -> Testbed.status(node, name)).sum() / nodes;
  }

  private long megabytesOnDisk(Testbed cluster) throws IOException {
    Process du = new ProcessBuilder("du", "-sm", cluster.processes().folder().toString()).start();
    try (var output = du.inputReader(StandardCharsets.UTF_8)) {
      return Long.parseLong(output.readLine().replaceAll("\\D.*", "")) / nodes;
    }
  }
}
