package io.cairn.backup;

import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.UnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stores every change of a cluster: {@code cairn backup follow}. It records up to two runs: the
 * current one gets cuts until the next one has copied all keys and has a cut of its own. One thread
 * calls {@link #step()} again and again.
 */
public final class ContinuousBackup implements AutoCloseable {

  /**
   * The periods of cuts and of new runs.
   *
   * @param keep the age at which a run is deleted; null for never
   */
  public record Schedule(Duration cutEvery, Duration copyEvery, @Nullable Duration keep) {}

  private static final Duration WAIT = Duration.ofMillis(50);

  private final BackupDirectory directory;
  private final Recorder.Source source;
  private final Schedule schedule;

  /** The run that has the newest cut. */
  private @Nullable Recorder current;

  /** The run that has no cut yet. */
  private @Nullable Recorder next;

  /** The last trouble that was reported; each is reported once. */
  private @Nullable String trouble;

  /** Checks the directory, deletes its old runs, and continues where the last process ended. */
  public ContinuousBackup(
      BackupDirectory directory, CairnClient client, Cutter cutter, Schedule schedule)
      throws IOException {
    this.directory = directory;
    this.source = new Recorder.Source(client, cutter, directory.clock(), schedule.cutEvery);
    this.schedule = schedule;
    directory.refuseOtherCluster(client.describe());
    directory.deleteOldRuns(schedule.keep); // a full disk may have ended the last process
    for (BackupDirectory.OpenRun run : directory.continueRuns()) {
      Recorder recorder = new Recorder(source, run.writer(), run.cursor());
      if (run.hasCut()) {
        current = recorder;
      } else {
        next = recorder;
      }
    }
  }

  /** Stores the changes that have arrived. Takes a cut or begins a run if one is due. */
  public void step() throws IOException, InterruptedException {
    if (next == null && (current == null || isOld(current))) {
      RunWriter run = directory.beginRun();
      next = new Recorder(source, run, RunWriter.NO_CURSOR);
      say("Copying all keys into the new run " + run.name() + ".");
    }
    if (current != null) {
      advance(current, next == null ? WAIT : Duration.ZERO);
    }
    if (next != null && advance(next, WAIT)) {
      close(current);
      current = next;
      next = null;
      directory.deleteOldRuns(schedule.keep);
    }
  }

  private boolean isOld(Recorder recorder) {
    long startMillis = Run.startMillis(recorder.run().name());
    return directory.clock().millis() - startMillis >= schedule.copyEvery.toMillis();
  }

  /** Returns true if the recorder has stored a cut. */
  private boolean advance(Recorder recorder, Duration wait)
      throws IOException, InterruptedException {
    try {
      StoredCut cut = recorder.step(wait);
      if (cut != null) {
        trouble = null;
        say(
            String.format(
                Locale.ROOT,
                "Cut %s in run %s, after %,d keys and changes.",
                Times.text(cut.timeMillis()),
                recorder.run().name(),
                recorder.changes()));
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
      directory.discard(recorder.run());
    }
  }

  @Override
  public void close() {
    close(current);
    close(next);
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
    directory.listener().say(sentence);
  }
}
