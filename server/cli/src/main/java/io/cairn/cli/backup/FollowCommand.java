package io.cairn.cli.backup;

import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.UnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code cairn backup follow}. It records up to two runs: the current one gets cuts until the next
 * one has copied all keys and has a cut of its own.
 */
@Command(
    name = "follow",
    description = {
      "Copy all keys, then store every change, with a cut each minute. Each cut can be restored.",
      "Runs until it is stopped, and waits for a cluster that is down. After a restart it continues."
    },
    footer = {
      "  cairn backup follow /backups --keep 14d",
      "  cairn backup follow s3://bucket/cairn --cut-every 10s --copy-every 7d --keep 30d"
    })
final class FollowCommand extends RecordingCommand {

  private static final Duration WAIT = Duration.ofMillis(50);

  @Option(
      names = "--cut-every",
      order = 1,
      paramLabel = "DURATION",
      defaultValue = "1m",
      converter = DurationConverter.class,
      description = "The time between two cuts: the most that a restore loses. Default: 1m.")
  Duration cutEvery;

  @Option(
      names = "--copy-every",
      order = 2,
      paramLabel = "DURATION",
      defaultValue = "24h",
      converter = DurationConverter.TimeToLive.class,
      description =
          "Begin a new run this often. A restore reads one run from its beginning. Default: 24h.")
  Duration copyEvery;

  /** The run that has the newest cut. */
  private @Nullable Recorder current;

  /** The run that has no cut yet. */
  private @Nullable Recorder next;

  /** The last trouble that was printed; each is printed once. */
  private @Nullable String trouble;

  @Override
  void record(CairnClient client, Cutter cutter, Target target)
      throws IOException, InterruptedException {
    Recorder.Source source = new Recorder.Source(client, cutter, cutEvery);
    deleteOldRuns(target); // a full disk may have ended the last process
    try {
      resume(source, target);
      while (!Thread.interrupted()) {
        if (next == null && (current == null || isOld(current))) {
          RunWriter run = RunWriter.begin(target, System.currentTimeMillis());
          next = new Recorder(source, run, RunWriter.NO_CURSOR);
          say("Copying all keys into the new run " + run.name() + ".");
        }
        if (current != null) {
          step(current, next == null ? WAIT : Duration.ZERO);
        }
        if (next != null && step(next, WAIT)) {
          close(current);
          current = next;
          next = null;
          deleteOldRuns(target);
        }
      }
    } finally {
      close(current);
      close(next);
    }
  }

  private boolean isOld(Recorder recorder) {
    long startMillis = Run.startMillis(recorder.run().name());
    return System.currentTimeMillis() - startMillis >= copyEvery.toMillis();
  }

  /** Continues the newest run of {@code follow} that has a cut, and a newer one that has none. */
  private void resume(Recorder.Source source, Target target) throws IOException {
    List<Run> runs = Run.list(target);
    for (int i = runs.size() - 1; i >= 0 && current == null; i--) {
      Run run = runs.get(i);
      boolean hasCut = !run.cuts().isEmpty();
      if (run.lastPart() == 0 || (!hasCut && next != null)) {
        continue;
      }
      try {
        RunReader reader = new RunReader(target, run);
        reader.checkPresent(run.lastPart());
        RunReader.Part last = reader.part(run.lastPart());
        if (last.cursor().length > 0) {
          Recorder recorder =
              new Recorder(source, RunWriter.after(target, run, last), last.cursor());
          current = hasCut ? recorder : null;
          next = hasCut ? next : recorder;
          say("Continuing the run " + run.name() + ".");
        }
      } catch (BadFileException bad) {
        say("The run cannot be continued: " + bad.getMessage() + ".");
        return;
      }
    }
  }

  /** Returns true if the step has stored a cut. */
  private boolean step(Recorder recorder, Duration wait) throws IOException, InterruptedException {
    try {
      StoredCut cut = recorder.step(wait);
      if (cut != null) {
        trouble = null;
        say(
            "Cut %s in run %s, after %s keys and changes."
                .formatted(
                    Times.text(cut.timeMillis()),
                    recorder.run().name(),
                    Units.count(recorder.changes())));
      } else if (recorder.obstacleOrNull() != null) {
        sayOnce("No cut yet. " + recorder.obstacleOrNull());
      }
      return cut != null;
    } catch (CairnException failed) {
      if (Recorder.endsRun(failed)) {
        say("The run " + recorder.run().name() + " ends here. " + failed.getMessage());
        drop(recorder);
      } else if (failed instanceof UnavailableException) {
        sayOnce("Waiting for the cluster. " + failed.getMessage());
      } else {
        throw failed;
      }
      TimeUnit.SECONDS.sleep(1);
      return false;
    }
  }

  private void drop(Recorder recorder) {
    recorder.close();
    if (recorder == current) {
      current = null;
    } else {
      next = null;
      recorder.run().discard();
    }
  }

  private static void close(@Nullable Recorder recorder) {
    if (recorder != null) {
      recorder.close();
    }
  }

  private void sayOnce(String sentence) {
    if (!sentence.equals(trouble)) {
      trouble = sentence;
      say(sentence);
    }
  }

  private void say(String sentence) {
    shell().err().println(sentence);
  }
}
