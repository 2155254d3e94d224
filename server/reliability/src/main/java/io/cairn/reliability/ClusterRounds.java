package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.rig.NotInTimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a cluster under load in rounds. Each round has some seconds of faults. Then all nodes must
 * get in sync again, and the history of calls and the nodes' data are checked.
 */
final class ClusterRounds implements AutoCloseable {
  private static final int CLIENTS = 3;
  private static final int THREADS_OF_EACH = 4;
  private static final long FAULTS_OF_A_ROUND_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final int WHOLE_AGAIN_SECONDS = 120;

  private final Experiment experiment;
  private final Path directory;
  private final long seed;
  private final Random random;
  private final java.io.PrintStream out;
  private final Disks disks = new Disks();
  private final FaultyCluster cluster;
  private final List<CairnClient> clients = new ArrayList<>();
  private final ClusterReport report = new ClusterReport();
  private final ColdKeys cold;
  private @Nullable Reshaper reshaper;
  private @Nullable Backups backups;

  /**
   * @param withDisks true if each node gets its own file system
   */
  ClusterRounds(Experiment experiment, int nodes, long seed, boolean withDisks) throws IOException {
    this.experiment = experiment;
    directory = experiment.directory();
    this.seed = seed;
    random = experiment.random();
    out = experiment.out();
    List<Path> data = new ArrayList<>();
    for (int nodeId = 1; nodeId <= nodes + 1; nodeId++) {
      Path parent =
          withDisks && nodeId <= nodes
              ? disks.add(directory)
              : Files.createDirectories(directory.resolve("node-" + nodeId));
      data.add(parent.resolve("data"));
    }
    cluster = new FaultyCluster(experiment.cairn(), directory, data);
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          CairnClient.builder()
              .endpoints(cluster.endpoints())
              .deadline(Duration.ofSeconds(8))
              .build());
    }
    cold = new ColdKeys(clients.get(0));
  }

  /**
   * Runs rounds with random faults from this list, until the time has passed or a round has failed.
   *
   * @param reshapes true if a {@link Reshaper} runs beside the faults
   * @param backsUp true if {@link Backups} do
   */
  ClusterReport run(List<String> names, boolean reshapes, boolean backsUp, Duration duration)
      throws Exception {
    start(names);
    if (backsUp) {
      backups =
          new Backups(
              experiment, cluster, new Clients(clients, cluster::yieldToStartingNode), cold);
    }
    reshaper = reshapes ? new Reshaper(cluster, new Random(random.nextLong())) : null;
    Faults faults = shuffled(names, random);
    long begin = System.nanoTime();
    while (report.good() && System.nanoTime() - begin < duration.toNanos()) {
      long faultsEnd = System.nanoTime() + FAULTS_OF_A_ROUND_NANOS;
      round(() -> System.nanoTime() < faultsEnd ? faults.next() : "");
    }
    finish();
    return report;
  }

  /** Deals the names in a random order, again and again: none comes twice before all have come. */
  static Faults shuffled(List<String> names, Random random) {
    List<String> left = new ArrayList<>();
    return () -> {
      if (left.isEmpty()) {
        left.addAll(names);
      }
      return left.remove(random.nextInt(left.size()));
    };
  }

  /** Runs one round with exactly these faults. For an upgrade, the cluster begins at level 1. */
  ClusterReport runOnce(List<String> names) throws Exception {
    if (names.contains("upgrade")) {
      cluster.members().forEach(member -> member.runAtLevels("1-1"));
    }
    start(names);
    List<String> left = new ArrayList<>(names);
    round(() -> left.isEmpty() ? "" : left.remove(0));
    finish();
    return report;
  }

  private void start(List<String> names) throws IOException, InterruptedException {
    if (names.stream().map(Nemeses::named).anyMatch(SickDisk.class::isInstance)) {
      for (ClusterMember member : cluster.members()) {
        member.useFaultyDisk();
      }
    }
    cluster.startAll();
    cluster.awaitInSync(WHOLE_AGAIN_SECONDS);
    out.println("the cluster is at feature level " + cluster.view().getLevel());
    cold.write();
  }

  /**
   * Compares the replicas. Then stops all nodes, and checks that their logs have each write once.
   */
  private void finish() throws Exception {
    List<String> complaints = new ArrayList<>();
    if (report.good()) {
      try {
        cluster.awaitSound(WHOLE_AGAIN_SECONDS, false);
        out.println("all replicas are sound and equal");
        if (backups != null) {
          complaints.addAll(backups.check());
        }
      } catch (NotInTimeException unsound) {
        complaints.add(String.valueOf(unsound.getMessage()));
      }
    }
    for (ClusterMember member : cluster.members()) {
      if (member.node().isStarted() && !member.node().hasEndedByItself()) {
        member.node().stop();
      }
    }
    for (ClusterMember member : cluster.members()) {
      member.checkLog();
      complaints.addAll(member.takeComplaints());
    }
    complaints.forEach(out::println);
    report.add(complaints, List.of());
  }

  /** Returns the name of the next fault; empty after the last one. */
  interface Faults {
    String next();
  }

  private void round(Faults faults) throws Exception {
    int number = report.nextRound();
    Recorder recorder = new Recorder();
    Registers registers = new Registers(number, recorder);
    StringBuilder story = new StringBuilder();
    Clients paced = new Clients(clients, cluster::yieldToStartingNode);
    Registers.Users users = registers.new Users(paced, THREADS_OF_EACH, random);
    List<SingleNodeUser> ofOneNode =
        cluster.members().stream()
            .map(
                member ->
                    new SingleNodeUser(
                        registers, member, new Random(random.nextLong()), paced.pace()))
            .toList();
    FeedMirror mirror = new FeedMirror(clients.get(1));
    LockUsers locks = new LockUsers(paced, String.format(Locale.ROOT, "lock-%05d", number));
    SessionReaders readers =
        new SessionReaders(paced, String.format(Locale.ROOT, "session-%05d", number));
    Transfers transfers =
        new Transfers(paced, String.format(Locale.ROOT, "bank-%05d", number), false, random);
    Transfers overShards =
        new Transfers(paced, String.format(Locale.ROOT, "banks-%05d", number), true, random);
    ListAppends appends =
        new ListAppends(paced, String.format(Locale.ROOT, "lists-%05d", number), random);
    Stage stage =
        new Stage(
            cluster,
            disks,
            random,
            registers,
            overShards,
            clients.get(0),
            report.failovers(),
            story);
    List<String> violations = new ArrayList<>();
    List<String> lost = new ArrayList<>();
    long checked = 0;
    if (reshaper != null) {
      reshaper.resume();
    }
    try {
      for (String name = faults.next(); !name.isEmpty(); name = faults.next()) {
        strike(name, stage);
      }
      stage.pause(500, 1_000);
    } catch (NotInTimeException never) {
      violations.add(String.valueOf(never.getMessage()));
    } finally {
      cluster.wires().heal();
      if (reshaper != null) {
        reshaper.pause();
      }
      users.stop();
      for (SingleNodeUser user : ofOneNode) {
        user.stop();
      }
    }
    violations.addAll(cluster.endedByThemselves());
    // If a node has ended by itself, that is the problem, and no further check makes sense.
    if (violations.isEmpty()) {
      try {
        cluster.startAll();
        cluster.awaitInSync(WHOLE_AGAIN_SECONDS);
        readAll(registers);
        cluster.members().forEach(ClusterMember::checkAlarms);
        RoundCheck.Found found = RoundCheck.check(registers, cluster);
        violations.addAll(found.violations());
        violations.addAll(mirror.check(found.content(), cluster));
        violations.addAll(locks.check(clients.get(0)));
        violations.addAll(transfers.check(clients.get(0)));
        violations.addAll(overShards.check(clients.get(0)));
        violations.addAll(appends.check(clients.get(0)));
        lost.addAll(found.lost());
        lost.addAll(cold.lost());
        if (reshaper != null) {
          stage.tell(reshaper.summary());
        }
        checked = found.operations();
      } catch (NotInTimeException never) {
        violations.add(String.valueOf(never.getMessage()));
        violations.addAll(cluster.endedByThemselves());
      }
    }
    mirror.close();
    locks.stop();
    transfers.stop();
    overShards.stop();
    appends.stop();
    violations.addAll(readers.stop());
    for (ClusterMember member : cluster.members()) {
      violations.addAll(member.takeComplaints());
    }
    int transactions = transfers.count() + overShards.count() + appends.count();
    report.addRound(recorder.operations().size() + transactions, checked);
    report.add(violations, lost);
    print(number, stage, violations, lost);
    System.out.println("  sums of one moment: " + (transfers.scans() + overShards.scans()));
    if (!violations.isEmpty() || !lost.isEmpty()) {
      write(number, stage, violations, lost);
    } else {
      forget();
    }
  }

  private void strike(String name, Stage stage) throws Exception {
    Nemesis nemesis = Nemeses.named(name);
    stage.pause(500, 2_000);
    if (nemesis.needsAll()) {
      cluster.awaitInSync(WHOLE_AGAIN_SECONDS);
    }
    cluster.members().forEach(ClusterMember::checkAlarms); // a restart ends some of them
    report.addFault(name);
    nemesis.strike(stage);
    if (backups != null) {
      backups.maybeKill(stage);
    }
  }

  /** Reads all keys as part of the history, so that a lost write fails the history's check. */
  private void readAll(Registers registers) {
    for (String key : registers.keys()) {
      for (int attempt = 0; attempt < 5; attempt++) {
        if (registers.get(clients.get(0), 0, key, true)) {
          break;
        }
      }
    }
  }

  /** Deletes the round's keys, so that the nodes stay small. */
  private void forget() {
    try {
      clients.get(0).clear(Registers.range(), ConsistencyLevel.STRONG);
    } catch (io.cairn.client.CairnException notNow) {
      out.println("the keys of this round could not be deleted: " + notNow.getMessage());
    }
  }

  private void print(int number, Stage stage, List<String> violations, List<String> lost) {
    out.printf(
        Locale.ROOT,
        "round %d: %d operations, failures %s, %d violations, %d lost%s%n",
        number,
        stage.registers().recorder().operations().size(),
        new TreeMap<>(stage.registers().recorder().failures()),
        violations.size(),
        lost.size(),
        stage.story());
    Stream.concat(violations.stream(), lost.stream()).limit(20).forEach(out::println);
  }

  private void write(int number, Stage stage, List<String> violations, List<String> lost)
      throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("seed " + seed + ", round " + number + stage.story());
    lines.addAll(violations);
    lines.addAll(lost);
    Recorder recorder = stage.registers().recorder();
    recorder.operations().stream()
        .sorted(Comparator.comparingLong(OperationRecord::invokeTime))
        .forEach(o -> lines.add(o + " version " + recorder.versionOrNull(o)));
    Path file = Files.write(directory.resolve("round-" + number + ".history"), lines);
    out.println("its history is in " + file);
  }

  @Override
  public void close() throws IOException {
    if (backups != null) {
      backups.close();
    }
    clients.forEach(CairnClient::close);
    cluster.close();
    disks.close();
  }
}
