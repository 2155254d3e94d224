package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.reliability.Experiment.Report;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Waits;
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
  private final LocalNode node;
  private final CairnClient client;
  private @Nullable Writers repeating;

  private Kills(Experiment experiment) throws IOException {
    this.experiment = experiment;
    this.data = experiment.directory().resolve("data");
    this.node = experiment.node(data, "node.log", Experiment.ENVIRONMENT);
    this.client =
        CairnClient.builder()
            .endpoints(node.address())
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
    List<String> complaints = startAndCheck();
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
    node.kill();
    once.stop();
    complaints.addAll(AppliedOnce.check(data));
    report.add(once.acknowledged() + repeated.acknowledged(), complaints);
    experiment.print(report.runs(), once, complaints);
  }

  private void killWhileStarting() throws Exception {
    node.launch();
    Waits.pauseMillis(experiment.random().nextInt(1_500));
    node.kill();
  }

  private void checkTheEnd() throws Exception {
    List<String> complaints = startAndCheck();
    node.stop();
    complaints.addAll(AppliedOnce.check(data));
    report.addCheck(complaints);
  }

  /**
   * Starts the node and waits until it has answered the client's interrupted writes, then checks
   * all keys.
   */
  private List<String> startAndCheck() throws Exception {
    Experiment.serve(node);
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

  @Override
  public void close() {
    client.close();
    node.close();
  }
}
