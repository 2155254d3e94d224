package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.reliability.Shell;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Standalone;
import io.cairn.reliability.load.Bookings;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Copies of a cluster under load. Each is restored into a standalone node, and compared with the
 * {@link Bookings}.
 */
final class Backups {
  private static final long CUT_EVERY_MILLIS = 3_000;
  private static final int MIN_SECONDS = 10;
  private static final int LOST_NODES = 2;

  /** With fewer cuts than one in this time, the backups count as broken. */
  private static final int LONGEST_MEAN_SECONDS = 30;

  private final Site site;
  private final Trial trial;
  private final Cluster cluster;
  private final Path folder;
  private final Path backups;
  private final Bookings bookings;

  /** When each process of {@code follow} was started. */
  private final NavigableSet<Long> startMillis = new TreeSet<>();

  private Backups(Site site, Trial trial) throws IOException {
    this.site = site;
    this.trial = trial;
    cluster = site.cluster();
    folder = Files.createTempDirectory(cluster.folder(), "backup-");
    backups = folder.resolve("backups");
    Bookings.SPLIT_KEYS.forEach(key -> OperatorFaults.awaitSplit(site, key));
    cluster.await("empty accounts", 60, () -> Bookings.tryClear(site.load().patient()));
    bookings = new Bookings(site.load().clients(true), new Random(trial.random().nextLong()));
  }

  /**
   * Runs {@code cairn backup follow} beside the other rows, and kills it now and then. Then
   * restores every cut.
   */
  static void follow(Site site, Trial trial) throws IOException, InterruptedException {
    new Backups(site, trial).follow();
  }

  private void follow() throws IOException, InterruptedException {
    Moment began = Moment.now();
    BooleanSupplier isOver = () -> !trial.round().goesOn() && began.ageSeconds() > MIN_SECONDS;
    for (boolean isLast = false; !isLast; ) {
      Process follow = startFollow();
      try {
        isLast = Waits.until(Duration.ofSeconds(trial.random().nextInt(8, 40)), 100, isOver);
        if (isLast) {
          cluster.await("a cut", 120, () -> !follow.isAlive() || !cuts().isEmpty());
        }
        trial.require(follow.isAlive(), "backup follow ended by itself: see " + folder);
      } finally {
        follow.destroyForcibly().waitFor();
      }
    }
    bookings.stop();
    List<String> cuts = cuts();
    trial.expect(
        cuts.size() > began.ageSeconds() / LONGEST_MEAN_SECONDS,
        "there are only " + cuts.size() + " cuts");
    trial.figure(cuts.size() + " cuts of " + startMillis.size() + " processes");
    withCopy(copy -> checkCuts(cuts, copy));
  }

  private Process startFollow() throws IOException {
    startMillis.add(System.currentTimeMillis());
    return new ProcessBuilder(
            cluster.call(
                "backup",
                "follow",
                backups,
                "--cut-every=" + CUT_EVERY_MILLIS + "ms",
                "--copy-every=1m"))
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("follow.log").toFile()))
        .start();
  }

  private List<String> cuts() {
    try {
      return Shell.run(cluster.command("backup", "list", backups, "--all"))
          .lines()
          .filter(line -> line.contains("\t"))
          .toList();
    } catch (IOException noneYet) {
      return List.of();
    }
  }

  private void checkCuts(List<String> cuts, Standalone copy) throws IOException {
    Map<String, Long> lastOfRun = new HashMap<>();
    for (String line : cuts) {
      String[] timeAndRun = line.split("\t", -1);
      Instant time = Instant.parse(timeAndRun[0]);
      long millis = time.toEpochMilli();
      long started = Objects.requireNonNull(startMillis.floor(millis));
      Long last = lastOfRun.put(timeAndRun[1], millis);
      copy.restore(backups, time, Keys.BOOKINGS, Keys.IDLE);
      long began = last == null || last < started ? started : last + CUT_EVERY_MILLIS;
      check("the cut of " + time, copy.client(), began, millis);
    }
  }

  /** Kills all nodes under load, gives two of them up, and restores the salvage of the others. */
  static void salvage(Site site, Trial trial) throws IOException, InterruptedException {
    trial.awaitRecovery();
    new Backups(site, trial).salvage();
  }

  /** The survivors die last, so that the others cannot continue without them. */
  private void salvage() throws IOException, InterruptedException {
    trial.pause(2_000, 5_000);
    site.roles().awaitWell();
    List<Member> members = new ArrayList<>(cluster.members());
    Collections.shuffle(members, new Random(trial.random().nextLong()));
    List<Member> survivors = members.subList(LOST_NODES, members.size());
    trial.begin(
        "only the nodes " + survivors.stream().map(Member::id).toList() + " are left",
        cluster.ids());
    members.forEach(Member::kill);
    Member restarted = survivors.getFirst();
    restarted.start();
    bookings.stop();
    cluster.await(
        "a survivor's log to name the way out",
        90,
        () -> restarted.logOfThisStart().contains("cairn backup salvage"));
    restarted.kill();
    List<Object> words = new ArrayList<>(List.of("backup", "salvage", backups));
    survivors.forEach(member -> words.add("--data-dir=" + member.data()));
    trial.tell(Shell.run(Set.of(0, Standalone.HAS_GAPS), cluster.command(words.toArray())));
    withCopy(copy -> {
      copy.restoreSalvage(backups, Keys.BOOKINGS, Keys.IDLE);
      check("the salvage", copy.client(), Long.MAX_VALUE, Long.MAX_VALUE);
    });
  }

  private interface Checks {
    void run(Standalone copy) throws IOException;
  }

  private void withCopy(Checks checks) throws IOException {
    try (Standalone copy = new Standalone(cluster, folder)) {
      checks.run(copy);
    }
    trial.figure(bookings.confirmed() + " transfers");
    if (trial.round().verdict().hasPassed()) {
      LocalNodes.delete(folder);
    }
  }

  private void check(String what, CairnClient copy, long earliestMillis, long latestMillis) {
    trial.requireNone(what, bookings.check(copy, earliestMillis, latestMillis));
    trial.requireNone(what, site.load().cold().wrongInCopy(copy));
  }
}
