package io.cairn.reliability.size;

import io.cairn.client.CairnClient;
import io.cairn.reliability.Shell;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A cluster that ages. Three nodes hold much more than their memory, and serve a {@link DailyLoad},
 * {@link SlowReaders} and a continuous backup. One reboots, and one is replaced. The run fails if a
 * call fails, if one of the {@link Trends} keeps growing or stays high, or if a restore differs
 * from the data.
 */
public final class Ageing {
  private static final int SAMPLE_MILLIS = 10_000;
  private static final int REBOOT_MILLIS = 30_000;
  private static final int CUT_SECONDS = 15;

  /** A gauge, the difference that is only noise, and the level above which it must not stay. */
  private record Backlog(String gauge, double noise, double ceiling) {}

  private static final List<Backlog> BACKLOGS =
      List.of(
          new Backlog("cairn_expiry_lag_seconds", 1, 10),
          new Backlog("cairn_follower_lag_seconds", 1, 5),
          new Backlog("cairn_store_backlog", 4, 8),
          new Backlog("cairn_feeds_lag_operations", 100_000, 1_000_000),
          new Backlog("cairn_feeds_unsent_bytes", 1e6, 32e6),
          new Backlog("cairn_in_flight_bytes", 1e7, 32e6),
          new Backlog("cairn_backup_age_seconds", CUT_SECONDS, 4 * CUT_SECONDS));

  private final LimitedCluster cluster;
  private final Trends trends = new Trends();
  private final Set<String> wrong = new LinkedHashSet<>();

  private Ageing(LimitedCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns true if all went well. */
  public static boolean run(Path cairn, Path folder, Duration time, int mib)
      throws IOException, InterruptedException {
    Path backups = folder.resolve("backups");
    Set<String> wrong;
    String data;
    try (LimitedCluster cluster = new LimitedCluster(cairn, folder)) {
      cluster.start(3, Documents.splitKeys());
      Ageing ageing = new Ageing(cluster);
      data = ageing.live(Documents.ofMib(mib), time, backups);
      wrong = ageing.wrong;
    }
    try (LimitedCluster copy = new LimitedCluster(cairn, folder.resolve("restored"))) {
      copy.start(1, Documents.splitKeys());
      Shell.run(copy.command("restore", backups, "--lower-versions"));
      try (CairnClient client = copy.client()) {
        String restored = Documents.digest(client);
        tell("the cluster had " + data + ", and the restore has " + restored);
        if (!restored.equals(data)) {
          wrong.add("the restore differs from the data");
        }
      }
    }
    tell(wrong.isEmpty() ? "ageing: passed" : "ageing: FAILED: " + wrong);
    return wrong.isEmpty();
  }

  /** Returns the digest of the data, which the backup's last cut must have too. */
  private String live(Documents documents, Duration time, Path backups)
      throws IOException, InterruptedException {
    try (CairnClient client = cluster.client();
        CairnClient slow = cluster.client()) {
      tell("loading " + documents.count() + " documents");
      documents.load(client);
      Process follow =
          new ProcessBuilder(
                  cluster.command("backup", "follow", backups, "--cut-every=" + CUT_SECONDS + "s"))
              .redirectErrorStream(true)
              .redirectOutput(backups.resolveSibling("follow.log").toFile())
              .start();
      try {
        DailyLoad load = new DailyLoad(client);
        load.start(documents);
        serve(load, new SlowReaders(slow), time, follow);
        Waits.pauseMillis(SAMPLE_MILLIS); // for the last tokens to expire
        Instant quiet = Instant.now();
        String digest = Documents.digest(client);
        if (!Waits.until(
                LimitedCluster.PATIENCE, 1_000, () -> !follow.isAlive() || hasCutSince(quiet))
            || !follow.isAlive()) {
          wrong.add("the backup takes no cuts: see follow.log");
        }
        return digest;
      } finally {
        follow.destroyForcibly().waitFor();
      }
    }
  }

  private boolean hasCutSince(Instant time) {
    try {
      DoubleSummaryStatistics age = cluster.metrics(1).get("cairn_backup_age_seconds");
      return age != null && age.getMax() < Duration.between(time, Instant.now()).toSeconds() - 1;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private void serve(DailyLoad load, SlowReaders readers, Duration time, Process follow)
      throws IOException, InterruptedException {
    readers.start();
    // The time that a node needs to come back does not count, because no sample is taken in it.
    long samples = Math.max(1, time.toMillis() / SAMPLE_MILLIS);
    int faults = 0;
    for (long taken = 1; taken <= samples; taken++) {
      Waits.pauseMillis(SAMPLE_MILLIS);
      cluster.requireAlive();
      sample(load, readers, follow);
      if (faults < 2 && taken >= samples * (faults + 1) / 10) {
        load.onFaultEdge();
        cluster.kill(2 + faults);
        load.onFaultEdge();
        comeBack(2 + faults, faults == 1);
        faults++;
      }
    }
    load.finish();
    readers.finish();
    wrong.addAll(load.failures());
    wrong.addAll(readers.failures());
    wrong.addAll(trends.findings());
    tell(load.answered() + " operations; the medians of the four quarters:\n" + trends.table());
  }

  private void comeBack(int id, boolean isReplaced) {
    tell("node " + id + (isReplaced ? " is replaced" : " reboots"));
    if (isReplaced) {
      cluster.wipe(id);
    }
    Waits.pauseMillis(REBOOT_MILLIS);
    cluster.rejoin(id);
    tell("all are in sync");
  }

  private void sample(DailyLoad load, SlowReaders readers, Process follow) throws IOException {
    double p99Millis = load.takeLatencies().percentileNanos(99) / 1e6;
    trends.add("p99 of small calls, ms", 50, p99Millis);
    trends.add(
        "memory of the backup, MiB", 0, (double) LimitedCluster.memoryMib(follow.toHandle()));
    Map<String, Double> backlogs = new HashMap<>();
    List<Long> memories = new ArrayList<>();
    for (LocalNode node : cluster.nodes()) {
      memories.add(LimitedCluster.memoryMib(node.handle()));
      trends.add("memory of node " + node.id() + ", MiB", 0, (double) memories.get(node.id() - 1));
      trends.add("disk of node " + node.id() + ", MiB", 0, allocatedMib(cluster.data(node.id())));
      try (Stream<Path> files = Files.list(Path.of("/proc/" + node.handle().pid() + "/fd"))) {
        trends.add("open files of node " + node.id(), 0, (double) files.count());
      }
      cluster
          .metrics(node.id())
          .forEach((name, values) -> backlogs.merge(name, values.getMax(), Math::max));
    }
    for (Backlog backlog : BACKLOGS) {
      double value = Objects.requireNonNull(backlogs.get(backlog.gauge), backlog.gauge);
      trends.add(backlog.gauge, backlog.noise, backlog.ceiling, value);
    }
    tell(
        "p99 "
            + Math.round(p99Millis)
            + " ms, memory "
            + memories
            + " MiB, failures "
            + load.failures()
            + readers.failures());
  }

  /** Log segments are sparse files, so their lengths say little. Files may vanish meanwhile. */
  private static double allocatedMib(Path folder) throws IOException {
    return Double.parseDouble(
        Shell.run("sh", "-c", "du -sm \"$0\" 2>/dev/null | cut -f1", folder.toString()));
  }

  private static void tell(String line) {
    System.out.println(LocalTime.now(ZoneOffset.UTC).withNano(0) + " " + line);
  }
}
