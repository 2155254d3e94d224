package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Standalone;
import io.cairn.reliability.bed.Usage;
import io.cairn.reliability.load.DailyLoad;
import io.cairn.reliability.load.Documents;
import io.cairn.reliability.load.SlowReaders;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A cluster that ages. Its nodes hold much more than their memory, and serve a {@link DailyLoad},
 * {@link SlowReaders} and a continuous backup. One reboots, and one is replaced. No call may fail,
 * none of the {@link Trends} may keep growing or stay high, and a restore must equal the data.
 */
final class Ageing {
  /** Fewer samples could not tell a leak from noise. */
  private static final int MIN_SAMPLES = 90;

  private static final int LONGEST_SAMPLE_MILLIS = 10_000;
  private static final int REBOOT_MILLIS = 30_000;
  private static final int CUT_SECONDS = 15;

  /** In a short run the logs of the busy shards are still filling. */
  private static final int DISK_NOISE_MIB = 256;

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

  private final Site site;
  private final Trial trial;
  private final Cluster cluster;
  private final Path backups;
  private final Trends trends = new Trends();

  private Ageing(Site site, Trial trial) {
    this.site = site;
    this.trial = trial;
    cluster = site.cluster();
    backups = cluster.folder().resolve("backups");
  }

  static void run(Site site, Trial trial) throws IOException, InterruptedException {
    Ageing ageing = new Ageing(site, trial);
    String data = ageing.live(Documents.ofMib(site.installation().dataMib()));
    try (Standalone copy =
        new Standalone(site.cluster(), site.cluster().folder().resolve("copy"))) {
      copy.restore(ageing.backups, Instant.now(), Keys.DOCUMENTS, Keys.BOOKINGS);
      String restored = Documents.digest(copy.client());
      trial.figure(data);
      trial.require(restored.equals(data), "the restore has " + restored + " instead of " + data);
    }
  }

  /** Returns the digest of the data, which the backup's last cut must have too. */
  private String live(Documents documents) throws IOException, InterruptedException {
    try (CairnClient client = cluster.client().build();
        CairnClient slow = cluster.client().build()) {
      trial.tell("loading " + documents.count() + " documents");
      documents.load(client);
      Process follow =
          new ProcessBuilder(
                  cluster.call("backup", "follow", backups, "--cut-every=" + CUT_SECONDS + "s"))
              .redirectErrorStream(true)
              .redirectOutput(backups.resolveSibling("follow.log").toFile())
              .start();
      try {
        DailyLoad load = new DailyLoad(client);
        load.start(documents);
        serve(load, new SlowReaders(slow), follow);
        Waits.pauseMillis(LONGEST_SAMPLE_MILLIS); // for the last tokens to expire
        Moment quiet = Moment.now();
        String digest = Documents.digest(client);
        cluster.await(
            "a cut", Site.LARGE_JOB_SECONDS, () -> !follow.isAlive() || hasCutSince(quiet));
        trial.require(follow.isAlive(), "backup follow ended by itself: see follow.log");
        return digest;
      } finally {
        follow.destroyForcibly().waitFor();
      }
    }
  }

  private boolean hasCutSince(Moment time) {
    Double age = cluster.member(1).metrics().get("cairn_backup_age_seconds");
    return age != null && age < time.ageSeconds() - 1;
  }

  private void serve(DailyLoad load, SlowReaders readers, Process follow)
      throws IOException, InterruptedException {
    readers.start();
    long millis = 1_000L * Math.max(MIN_SAMPLES, trial.round().options().holdSeconds());
    // The time that a node needs to come back does not count, because no sample is taken in it.
    long samples = Math.max(MIN_SAMPLES, millis / LONGEST_SAMPLE_MILLIS);
    int faults = 0;
    for (long taken = 1; taken <= samples; taken++) {
      Waits.pauseMillis(millis / samples);
      sample(load, follow);
      if (faults < 2 && taken >= samples * (faults + 1) / 10) {
        interrupt(load, cluster.member(2 + faults), faults == 1);
        faults++;
      }
    }
    List<String> doubts = trends.settleAllButDoubts();
    if (!doubts.isEmpty()) {
      trial.tell("watching for as long again: " + String.join("; ", doubts));
      for (long taken = 1; taken <= samples; taken++) {
        Waits.pauseMillis(millis / samples);
        sample(load, follow);
      }
    }
    load.finish();
    readers.finish();
    trial.requireNone("calls that failed", load.failures());
    trial.requireNone("readers that failed", readers.failures());
    trends.findings().forEach(finding -> trial.expect(false, finding));
    trial.tell(
        load.answered() + " operations; the medians of the four quarters:\n" + trends.table());
  }

  private void interrupt(DailyLoad load, Member member, boolean isReplaced) throws IOException {
    trial.begin("node " + member.id() + (isReplaced ? " is replaced" : " reboots"), member.id());
    load.onFaultEdge();
    site.failOver(member);
    load.onFaultEdge();
    if (isReplaced) {
      member.wipe();
    }
    Waits.pauseMillis(REBOOT_MILLIS);
    site.rejoin(member);
    trial.tell("all are in sync");
  }

  private void sample(DailyLoad load, Process follow) throws IOException {
    trends.add("p99 of small calls, ms", 50, load.takeLatencies().percentileNanos(99) / 1e6);
    trends.add("memory of the backup, MiB", 0, Usage.memoryMib(follow.toHandle()));
    Map<String, Double> backlogs = new HashMap<>();
    for (Member member : cluster.members()) {
      ProcessHandle process = member.node().handle();
      trends.add("memory of node " + member.id() + ", MiB", 0, Usage.memoryMib(process));
      trends.add(
          "disk of node " + member.id() + ", MiB", DISK_NOISE_MIB, Usage.diskMib(member.data()));
      trends.add("open files of node " + member.id(), 0, Usage.openFiles(process));
      member.metrics().forEach((name, value) -> backlogs.merge(name, value, Math::max));
    }
    for (Backlog backlog : BACKLOGS) {
      double value = Objects.requireNonNull(backlogs.get(backlog.gauge), backlog.gauge);
      trends.add(backlog.gauge, backlog.noise, backlog.ceiling, value);
    }
  }
}
