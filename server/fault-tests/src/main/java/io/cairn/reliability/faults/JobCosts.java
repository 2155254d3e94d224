package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.client.WriteOption;
import io.cairn.reliability.Shell;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Standalone;
import io.cairn.reliability.bed.Usage;
import io.cairn.reliability.load.Documents;
import io.cairn.rig.LocalNodes;
import io.cairn.timing.Lanes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures each background job with a tenth of the data, and then with all of it. The first is the
 * control: no job may need much more CPU time for each byte of the second.
 */
final class JobCosts {
  private static final int EXPIRING_KEYS_PER_MIB = 100;

  /**
   * A deeper tree and cold caches cost something. A job that grew with the square would need 10.
   */
  private static final double MAX_TIMES_FOR_A_BYTE = 3;

  private interface Job {
    void run() throws IOException, InterruptedException;
  }

  private final Site site;
  private final Trial trial;
  private final Cluster cluster;
  private final Map<String, Double> smallSeconds = new HashMap<>();

  private JobCosts(Site site, Trial trial) {
    this.site = site;
    this.trial = trial;
    cluster = site.cluster();
  }

  static void run(Site site, Trial trial) throws IOException, InterruptedException {
    int mib = site.installation().dataMib();
    site.roles().set("split-size", 4 * mib + "MiB");
    JobCosts costs = new JobCosts(site, trial);
    try (CairnClient client = site.cluster().client().build()) {
      costs.measureAll(client, mib / 10);
      client.clear(Documents.ALL, ConsistencyLevel.STRONG);
      costs.measureAll(client, mib);
    }
  }

  private void measureAll(CairnClient client, int mib) throws IOException, InterruptedException {
    Path folder = cluster.folder().resolve(mib + "-mib");
    Path backups = folder.resolve("backups");
    Member member = cluster.member(3);
    trial.begin(mib + " MiB", member.id());
    measure("load", () -> Documents.ofMib(mib).load(client));
    site.roles().awaitWell();
    measure("backup", () -> Shell.run(cluster.call("backup", "create", backups)));
    measure("scrub", () -> Shell.run(cluster.call("cluster", "verify")));
    measure("expiry", () -> expire(client, mib * EXPIRING_KEYS_PER_MIB));
    site.failOver(member);
    measure("restart", () -> site.rejoin(member));
    site.failOver(member);
    member.wipe();
    measure("copy", () -> site.rejoin(member));
    try (Standalone copy = new Standalone(cluster, folder)) {
      measure("restore", () -> copy.restore(backups, Instant.now(), Keys.DOCUMENTS, Keys.BOOKINGS));
    }
    LocalNodes.delete(folder);
  }

  /** Puts keys that expire at once, at full speed, and waits until a watch has seen them go. */
  private void expire(CairnClient client, int keys) throws InterruptedException {
    AtomicLong gone = new AtomicLong();
    WriteOption soon = WriteOption.expireAfter(Duration.ofMillis(1));
    Watch watch =
        client.watch(
            WatchOptions.prefix(Keys.DOCUMENTS).keysOnly(),
            batch -> gone.addAndGet(batch.changes().stream().filter(Change::isGone).count()));
    try (watch) {
      Lanes.run(
          2_048,
          keys,
          (number, answer) ->
              answer.from(
                  client
                      .async()
                      .put(Documents.key(number, "token", number), Documents.value(20), soon)));
      cluster.await("the expiry of all keys", Site.LARGE_JOB_SECONDS, () -> gone.get() >= keys);
    }
  }

  private void measure(String name, Job job) throws IOException, InterruptedException {
    Usage.Meter meter = new Usage.Meter();
    Moment began = Moment.now();
    try (meter) {
      job.run();
    }
    double seconds = meter.processorSeconds();
    Double small = smallSeconds.putIfAbsent(name, seconds);
    double times = small == null ? 1 : seconds / small / 10;
    trial.tell(
        String.format(
            Locale.ROOT,
            "%-8s %6.1f s, processors %6.1f s, %4.0f MiB%s",
            name,
            began.ageSeconds(),
            seconds,
            meter.mostMemoryMib(),
            small == null ? "" : "; for each byte " + Trial.number(times) + " times as much"));
    trial.expect(times <= MAX_TIMES_FOR_A_BYTE, "the " + name + " grows faster than the data");
  }
}
