package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.rig.LocalNode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SplitShard;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Runs {@code cairn backup follow} beside the faults, and kills it now and then. At the end all
 * nodes are killed under load, and two are given up. Every cut, and the salvage of the others, is
 * restored and compared with the {@link Bookings}.
 */
final class Backups implements AutoCloseable {
  /** Its name in a list of nemeses. */
  static final String NAME = "backup";

  private static final long CUT_EVERY_MILLIS = 3_000;
  private static final int LOST_NODES = 2;

  /** With fewer cuts than one in this time, the backups count as broken. */
  private static final long LONGEST_MEAN_MILLIS = 30_000;

  private final Experiment experiment;
  private final FaultyCluster cluster;
  private final ColdKeys cold;
  private final Bookings bookings;
  private final Path backups;
  private final List<String> violations = new ArrayList<>();
  private int faults;

  /** When each process of {@code follow} was started. */
  private final NavigableSet<Long> startMillis = new TreeSet<>();

  private Process follow;

  Backups(Experiment experiment, FaultyCluster cluster, Clients clients, ColdKeys cold)
      throws IOException {
    this.experiment = experiment;
    this.cluster = cluster;
    this.cold = cold;
    backups = experiment.directory().resolve("backups");
    Bookings.SPLIT_KEYS.forEach(key -> cluster.await("a split at " + key, 60, () -> isSplit(key)));
    bookings = new Bookings(clients, experiment.random());
    follow = startFollow();
  }

  private boolean isSplit(String key) {
    SplitShard.Builder split = SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(key));
    try {
      cluster.change(ChangeRequest.newBuilder().setSplitShard(split).build());
    } catch (StatusRuntimeException notNow) {
      // asked again
    }
    return cluster.starts().contains(key);
  }

  private Process startFollow() throws IOException {
    startMillis.add(System.currentTimeMillis());
    return new ProcessBuilder(
            command(
                "backup",
                "follow",
                backups,
                "--cut-every=" + CUT_EVERY_MILLIS + "ms",
                "--copy-every=1m",
                "--endpoints=" + cluster.endpoints()))
        .redirectErrorStream(true)
        .redirectOutput(
            ProcessBuilder.Redirect.appendTo(experiment.directory().resolve("follow.log").toFile()))
        .start();
  }

  /**
   * Called after each fault. Kills {@code follow} after the first and each third, and restarts it.
   */
  void maybeKill(Stage stage) throws IOException {
    if (faults++ % 3 == 0) {
      killFollow();
      follow = startFollow();
      stage.tell("kill -9 of backup follow");
    }
  }

  private void killFollow() {
    if (!follow.isAlive()) {
      violations.add("backup follow ended by itself: see follow.log");
    }
    close();
  }

  /** Ends all nodes, and returns what is wrong with the backups. */
  List<String> check() throws IOException, InterruptedException {
    killFollow();
    long endMillis = System.currentTimeMillis();
    Path salvaged = salvage();
    Map<String, String> alone = new HashMap<>(Experiment.ENVIRONMENT);
    alone.remove("CAIRN_SPLIT_KEYS");

    Path data = experiment.directory().resolve("restored");
    LocalNode node = experiment.node(data, "node.log", alone);
    String address = node.address();
    try (node;
        CairnClient copy =
            CairnClient.builder().endpoints(address).deadline(Duration.ofSeconds(60)).build()) {
      Experiment.serve(node);
      restore(salvaged, Instant.now(), address);
      check("the salvage", copy, Long.MAX_VALUE, Long.MAX_VALUE);
      List<String> cuts = run("backup", "list", backups, "--all").lines().toList();
      Map<String, Long> lastOfRun = new HashMap<>();
      for (String line : cuts) {
        String[] timeAndRun = line.split("\t", -1);
        Instant time = Instant.parse(timeAndRun[0]);
        long millis = time.toEpochMilli();
        long started = Objects.requireNonNull(startMillis.floor(millis));
        Long last = lastOfRun.put(timeAndRun[1], millis);
        restore(backups, time, address);
        long began = last == null || last < started ? started : last + CUT_EVERY_MILLIS;
        check("the cut of " + time, copy, began, millis);
      }
      if (cuts.size() <= (endMillis - startMillis.first()) / LONGEST_MEAN_MILLIS) {
        violations.add("there are only " + cuts.size() + " cuts: see follow.log");
      }
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "restored the salvage and %d cuts of %d runs, with %d confirmed transfers and %d kills of follow%n",
              cuts.size(),
              lastOfRun.size(),
              bookings.confirmed(),
              startMillis.size() - 1);
    }
    return violations;
  }

  /** The survivors die last, so that the others cannot continue without them. */
  private Path salvage() throws IOException, InterruptedException {
    cluster.awaitInSync(120);
    List<ClusterMember> members = new ArrayList<>(cluster.members());
    Collections.shuffle(members, experiment.random());
    members.forEach(ClusterMember::killMinusNine);
    List<ClusterMember> survivors = members.subList(LOST_NODES, members.size());
    ClusterMember restarted = survivors.get(0);
    long logged = Files.size(restarted.log());
    restarted.start();
    bookings.stop();
    cluster.await(
        "a survivor's log to name the way out", 90, () -> namesSalvage(restarted, logged));
    restarted.killMinusNine();
    Path salvaged = experiment.directory().resolve("salvaged");
    List<Object> arguments = new ArrayList<>(List.of("backup", "salvage", salvaged));
    survivors.forEach(member -> arguments.add("--data-dir=" + member.data()));
    try {
      experiment.out().println(run(arguments.toArray()));
    } catch (IOException warned) { // a merged shard may not be deleted yet; the restore decides
      experiment.out().println(warned.getMessage());
    }
    return salvaged;
  }

  private static boolean namesSalvage(ClusterMember member, long fromByte) {
    try (InputStream log = Files.newInputStream(member.log())) {
      log.skipNBytes(fromByte);
      return new String(log.readAllBytes(), UTF_8).contains("cairn backup salvage");
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private void restore(Path from, Instant time, String address) throws IOException {
    run(
        "restore",
        from,
        "--to-time=" + time,
        "--from=" + Bookings.FIRST,
        "--replace",
        "--lower-versions",
        "--endpoints=" + address);
  }

  private void check(String what, CairnClient copy, long earliestMillis, long latestMillis) {
    Stream.concat(
            bookings.check(copy, earliestMillis, latestMillis).stream(),
            cold.lackingIn(copy).stream())
        .forEach(wrong -> violations.add(what + ": " + wrong));
  }

  private String run(Object... arguments) throws IOException {
    return Shell.run(command(arguments));
  }

  private String[] command(Object... arguments) {
    return Stream.concat(Stream.of(experiment.cairn()), Stream.of(arguments))
        .map(String::valueOf)
        .toArray(String[]::new);
  }

  @Override
  public void close() {
    follow.destroyForcibly().onExit().join();
  }
}
