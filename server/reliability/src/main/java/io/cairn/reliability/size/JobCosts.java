package io.cairn.reliability.size;

import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.client.WriteOption;
import io.cairn.reliability.Shell;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.load.Lanes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures each background job on three nodes, with a tenth of the data and with all of it. Prints
 * the elapsed time, the processor time of nodes and command, and their largest memory.
 */
public final class JobCosts {
  private static final int EXPIRING_KEYS_PER_MIB = 100;

  private interface Job {
    void run() throws IOException, InterruptedException;
  }

  private final Map<String, double[]> smallCosts = new HashMap<>();

  private JobCosts() {}

  public static void run(Path cairn, Path folder, int mib, boolean isSharded)
      throws IOException, InterruptedException {
    JobCosts costs = new JobCosts();
    for (int size : new int[] {mib / 10, mib}) {
      System.out.println(
          size + " MiB in " + (isSharded ? Documents.PREFIXES + " shards" : "1 shard"));
      Path own = folder.resolve(size + "-mib");
      costs.measureAll(cairn, own, size, isSharded ? Documents.splitKeys() : "");
      LocalNodes.delete(own);
    }
  }

  private void measureAll(Path cairn, Path folder, int mib, String splitKeys)
      throws IOException, InterruptedException {
    Path backups = folder.resolve("backups");
    try (LimitedCluster cluster = new LimitedCluster(cairn, folder.resolve("cluster"))) {
      cluster.start(3, splitKeys);
      try (CairnClient client = cluster.client()) {
        Shell.run(cluster.command("cluster", "set", "split-size", 4 * mib + "MiB"));
        measure("load", () -> Documents.ofMib(mib).load(client));
        cluster.awaitInSync();
        measure("backup", () -> Shell.run(cluster.command("backup", "create", backups)));
        measure("scrub", () -> Shell.run(cluster.command("cluster", "verify")));
        measure("expiry", () -> expire(cluster, client, mib * EXPIRING_KEYS_PER_MIB));
      }
      cluster.kill(3);
      measure("restart", () -> cluster.rejoin(3));
      cluster.kill(3);
      cluster.wipe(3);
      measure("copy", () -> cluster.rejoin(3));
    }
    LocalNodes.delete(folder.resolve("cluster"));
    try (LimitedCluster target = new LimitedCluster(cairn, folder.resolve("restored"))) {
      target.start(1, splitKeys);
      measure("restore", () -> Shell.run(target.command("restore", backups, "--lower-versions")));
    }
  }

  /** Puts keys that expire at once, at full speed, and waits until a watch has seen them go. */
  private static void expire(LimitedCluster cluster, CairnClient client, int keys)
      throws InterruptedException {
    CountDownLatch left = new CountDownLatch(keys);
    WriteOption soon = WriteOption.expireAfter(Duration.ofMillis(1));
    Watch watch =
        client.watch(
            WatchOptions.all().keysOnly(),
            batch ->
                batch.changes().stream().filter(Change::isGone).forEach(gone -> left.countDown()));
    try (watch) {
      Lanes.run(
          2_048,
          keys,
          (number, answer) ->
              answer.from(
                  client
                      .async()
                      .put(Documents.key(number, "token", number), Documents.value(20), soon)));
      if (!left.await(LimitedCluster.PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
        cluster.requireAlive();
        throw new IllegalStateException(left.getCount() + " keys have not expired");
      }
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // it ends with its thread
  private void measure(String name, Job job) throws IOException, InterruptedException {
    Map<Long, Long> usedMillis = new ConcurrentHashMap<>();
    AtomicLong mostMib = new AtomicLong();
    Runnable sample =
        () ->
            ProcessHandle.current()
                .children()
                .forEach(
                    child -> {
                      child
                          .info()
                          .totalCpuDuration()
                          .ifPresent(used -> usedMillis.put(child.pid(), used.toMillis()));
                      mostMib.accumulateAndGet(LimitedCluster.memoryMib(child), Math::max);
                    });
    sample.run();
    long usedBefore = sum(usedMillis);
    long began = System.nanoTime();
    ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
    try {
      sampler.scheduleWithFixedDelay(sample, 0, 250, TimeUnit.MILLISECONDS);
      job.run();
    } finally {
      sampler.shutdown();
    }
    double[] cost = {(System.nanoTime() - began) / 1e9, (sum(usedMillis) - usedBefore) / 1e3};
    double[] small = smallCosts.putIfAbsent(name, cost);
    System.out.printf(
        Locale.ROOT,
        "  %-8s %6.1f s, processors %6.1f s, %4d MiB%s%n",
        name,
        cost[0],
        cost[1],
        mostMib.get(),
        small == null
            ? ""
            : String.format(
                Locale.ROOT,
                "; for each byte %.2f and %.2f times as much",
                cost[0] / small[0] / 10,
                cost[1] / small[1] / 10));
  }

  private static long sum(Map<Long, Long> byProcess) {
    return byProcess.values().stream().mapToLong(Long::longValue).sum();
  }
}
