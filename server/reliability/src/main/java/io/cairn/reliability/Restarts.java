package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Lanes;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SetMinInsyncReplicas;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Kills all three members of a cluster with one shard, again and again, during writes and changes
 * of the metadata. After each restart a new client must be served, and all nodes must be in sync,
 * within 30 s. A slower round leaves its logs and thread dumps behind.
 */
final class Restarts {

  private static final Duration SLOW = Duration.ofSeconds(30);
  private static final Duration HOPELESS = Duration.ofMinutes(5);
  private static final int POLL_MILLIS = 200;

  private final Experiment experiment;
  private final Random random;
  private final LocalCluster cluster;
  private final ConfirmedKeys keys = new ConfirmedKeys();

  private Restarts(Experiment experiment, LocalCluster cluster) {
    this.experiment = experiment;
    this.cluster = cluster;
    random = experiment.random();
  }

  /** Returns true if no round was slow, and no confirmed key is missing at the end. */
  static boolean run(Experiment experiment, int rounds) throws IOException, InterruptedException {
    Program program = Program.cairn(experiment.cairn());
    try (LocalCluster cluster = new LocalCluster(program, experiment.directory(), POLL_MILLIS)) {
      cluster.start("restarts", 3, Map.of());
      cluster.awaitInSync(HOPELESS);
      return new Restarts(experiment, cluster).run(rounds);
    }
  }

  private boolean run(int rounds) throws IOException, InterruptedException {
    List<Duration> times = new ArrayList<>();
    for (int round = 1; round <= rounds; round++) {
      killUnderLoad();
      if (random.nextInt(4) == 0) { // also during the start or the first election
        inAnyOrder(LocalNode::launch, 500);
        cluster.node(1 + random.nextInt(3)).awaitAddress();
        inAnyOrder(LocalNode::kill, 1_000);
      }
      inAnyOrder(LocalNode::launch, 1_000);
      Duration time = awaitService(round);
      times.add(time);
      experiment
          .out()
          .printf(Locale.ROOT, "round %d: serves after %d ms%n", round, time.toMillis());
    }
    Collections.sort(times);
    long slow = times.stream().filter(time -> time.compareTo(SLOW) > 0).count();
    try (CairnClient client = newClient()) {
      int lost = NewKeys.missing(keys, client);
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "restarts: %d rounds, %d slow, median %d ms, longest %d ms; %d of %d writes lost%n",
              rounds,
              slow,
              times.get(rounds / 2).toMillis(),
              times.get(rounds - 1).toMillis(),
              lost,
              keys.count());
      return slow == 0 && lost == 0 && keys.count() > 0;
    }
  }

  private CairnClient newClient() {
    return CairnClient.builder().endpoints(cluster.endpoints()).deadline(SLOW).build();
  }

  private void killUnderLoad() throws InterruptedException {
    Lanes writes;
    Thread changes;
    try (CairnClient client = newClient()) {
      writes = new Lanes(4, number -> true, NewKeys.puts(keys, client, 100)).start();
      changes = new Thread(() -> changeMetadata(client));
      changes.start();
      Waits.pauseMillis(random.nextInt(1_000));
      inAnyOrder(LocalNode::kill, random.nextBoolean() ? 1 : 500);
      writes.stop();
    }
    writes.awaitEnd();
    changes.join();
  }

  private static void changeMetadata(CairnClient client) {
    try {
      for (int turn = 0; ; turn++) {
        client.change(
            ChangeRequest.newBuilder()
                .setSetMinInsyncReplicas(
                    SetMinInsyncReplicas.newBuilder().setReplicas(1 + turn % 2))
                .build());
      }
    } catch (CairnException | IllegalStateException killedOrClosed) {
      // the round is over
    }
  }

  private void inAnyOrder(Consumer<LocalNode> action, int mostMillisBefore)
      throws InterruptedException {
    List<LocalNode> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, random);
    for (LocalNode node : nodes) {
      Waits.pauseMillis(random.nextInt(mostMillisBefore));
      action.accept(node);
    }
  }

  private Duration awaitService(int round) throws IOException, InterruptedException {
    long beganNanos = System.nanoTime();
    try (CairnClient client = newClient()) {
      CompletableFuture<Void> served =
          CompletableFuture.runAsync(
              () -> cluster.await("round " + round + " is served", HOPELESS, () -> serves(client)));
      try {
        served.get(SLOW.toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException | ExecutionException slow) {
        keepEvidence(experiment.directory().resolve("round-" + round));
        served.join();
      }
      return Duration.ofNanos(System.nanoTime() - beganNanos);
    }
  }

  private static boolean serves(CairnClient client) {
    try {
      client.delete(new byte[] {'-'});
      return LocalCluster.isInSync(client.describe(), 3);
    } catch (CairnException notYet) {
      return false;
    }
  }

  private void keepEvidence(Path folder) throws IOException, InterruptedException {
    Files.createDirectories(folder);
    dumpThreads(ProcessHandle.current(), folder.resolve("client.threads"));
    for (LocalNode node : cluster.nodes()) {
      Files.writeString(folder.resolve(node.id() + ".log"), node.log());
      if (node.isRunning()) {
        dumpThreads(node.handle(), folder.resolve(node.id() + ".threads"));
      }
    }
  }

  private static void dumpThreads(ProcessHandle process, Path file)
      throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    Process dump =
        new ProcessBuilder(jcmd.toString(), Long.toString(process.pid()), "Thread.print")
            .redirectErrorStream(true)
            .redirectOutput(file.toFile())
            .start();
    if (!dump.waitFor(SLOW.toSeconds(), TimeUnit.SECONDS)) {
      dump.destroyForcibly();
    }
  }
}
