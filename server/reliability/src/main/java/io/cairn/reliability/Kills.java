package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.reliability.Experiment.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Kills a node with -9 at random moments under load, always on the same data. Every fourth kill is
 * preceded by an extra kill during the node's start.
 *
 * <p>A quarter of the writers use the client, which repeats interrupted writes until the node is
 * back. Each of their writes must be acknowledged in the end, and be in the log exactly once.
 */
final class Kills implements AutoCloseable {
  private static final int FIRST_REPEATING = Writers.COUNT * 3 / 4;

  private final Experiment experiment;
  private final Report report = new Report();
  private final Ledger ledger = new Ledger(Experiment.KEYS);
  private final Path data;
  private final int port;
  private final CairnClient client;
  private @Nullable Writers repeating;

  private Kills(Experiment experiment) throws IOException {
    this.experiment = experiment;
    this.data = experiment.directory().resolve("data");
    this.port = RunningNode.freePort(); // the same after each restart, for the client
    this.client =
        CairnClient.builder()
            .endpoints("127.0.0.1:" + port)
            .deadline(Duration.ofMinutes(2))
            .maxAttempts(Integer.MAX_VALUE)
            .build();
  }

  static Report run(Experiment experiment, int kills) throws Exception {
    try (Kills run = new Kills(experiment)) {
      while (run.report.runs() < kills) {
        if (run.report.runs() % 4 == 3) {
          run.killWhileStarting();
        }
        run.killUnderLoad();
      }
      run.checkTheEnd();
      return run.report;
    }
  }

  private void killUnderLoad() throws Exception {
    try (RunningNode node = start()) {
      List<String> complaints = check(node);
      Writers once =
          Writers.start(
              ledger, WriteCalls.once(node.channel()), experiment.random(), 0, FIRST_REPEATING);
      Writers repeated =
          Writers.start(
              ledger,
              WriteCalls.repeated(client),
              experiment.random(),
              FIRST_REPEATING,
              Writers.COUNT);
      repeating = repeated;
      experiment.load(once);
      node.process().close();
      once.stop();
      complaints.addAll(AppliedOnce.check(data));
      report.add(once.acknowledged() + repeated.acknowledged(), complaints);
      experiment.print(report.runs(), once, complaints);
    }
  }

  private void killWhileStarting() throws Exception {
    try (RunningNode node = start()) {
      RunningNode.pauseMillis(experiment.random().nextInt(1_500));
      node.process().close();
    }
  }

  private void checkTheEnd() throws Exception {
    try (RunningNode node = start()) {
      List<String> complaints = check(node);
      node.process().stop();
      complaints.addAll(AppliedOnce.check(data));
      report.addCheck(complaints);
    }
  }

  /**
   * Waits until the node is back and has answered the client's interrupted writes, then checks all
   * keys.
   */
  private List<String> check(RunningNode node) throws Exception {
    node.awaitServing();
    List<String> complaints = new ArrayList<>();
    Writers interrupted = repeating;
    if (interrupted != null) {
      interrupted.stop();
      interrupted
          .errors()
          .forEach((kind, count) -> complaints.add(count + " writes of the client: " + kind));
    }
    complaints.addAll(Check.andSettle(ledger, node.channel()));
    return complaints;
  }

  private RunningNode start() throws IOException {
    return RunningNode.start(
        experiment.cairn(), data, experiment.nodeLog(), Experiment.ENVIRONMENT, port);
  }

  @Override
  public void close() {
    client.close();
  }
}
