package io.cairn.backup;

import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.client.CairnClient;
import io.cairn.client.UnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Continuous backup, as in {@code cairn backup follow}: stores every change of a cluster. It
 * records up to two runs at a time. The current run gets restore points (<i>cuts</i>) until the
 * next one has copied all keys and has a cut of its own. One thread calls {@link #step()} in a
 * loop, while a {@link BackupAuditor} verifies whole runs in the background.
 */
public final class ContinuousBackup implements AutoCloseable {

  /**
   * The periods of cuts and of new runs.
   *
   * @param keep the age at which a run is deleted; null for never
   */
  public record Schedule(Duration cutEvery, Duration copyEvery, @Nullable Duration keep) {}

  /** The longest time for which {@link #finish} tries. */
  public static final Duration LAST_CUT = Duration.ofSeconds(15);

  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration WAIT = Duration.ofMillis(50);

  /**
   * How long recording waits for a new audit. An audit of small runs ends within this time, so a
   * damaged run gets no further cut.
   */
  private static final Duration AUDIT_WAIT = Duration.ofSeconds(3);

  private final BackupDirectory directory;
  private final SourceCluster source;
  private final Schedule schedule;

  /** The run that has the newest cut. */
  private @Nullable Recorder current;

  /** The run that has no cut yet. */
  private @Nullable Recorder next;

  /** The last message of {@link #sayOnce}, which is not repeated until a cut succeeds. */
  private @Nullable String lastWarning;

  private @Nullable BackupAuditor audit;

  /** True if a new run has got its first cut, so that old runs may now be deleted. */
  private boolean isAuditDue;

  /** True once {@link #open} has looked for runs to continue. */
  private boolean isOpen;

  private boolean isClusterDown;

  public ContinuousBackup(
      BackupDirectory directory,
      CairnClient client,
      CutCoordinator cutCoordinator,
      Schedule schedule) {
    this.directory = directory;
    this.source = new SourceCluster(client, cutCoordinator, directory);
    this.schedule = schedule;
  }

  /** Stores the changes that have arrived. Takes a cut or begins a run if one is due. */
  public void step() throws IOException, InterruptedException {
    try {
      if (!isOpen || isClusterDown) {
        source.describe();
        isClusterDown = false;
      }
      if (!isOpen) {
        open();
      }
      advanceRuns();
      if (isAuditDue && audit == null) {
        startAudit(List.of());
      }
    } catch (UnavailableException down) {
      sayOnce("Waiting for the cluster. " + down.getMessage());
      isClusterDown = true;
      directory.clock().sleep(PAUSE);
    } catch (IOException failed) {
      close();
      if (!directory.makeRoom(failed, schedule.keep, source::runsBeingRestored)) {
        throw failed;
      }
    }
  }

  /**
   * Stores a last cut, with all writes so far. Returns false if none succeeded in {@link
   * #LAST_CUT}.
   */
  public boolean finish() throws IOException, InterruptedException {
    dropDamagedRuns();
    Recorder recorder = current == null ? next : current;
    String obstacle = "";
    if (recorder != null) {
      recorder.hurry();
      long beganNanos = directory.clock().nanos();
      try {
        while (directory.clock().nanos() - beganNanos < LAST_CUT.toNanos()) {
          if (record(recorder, WAIT)) {
            return true;
          }
        }
      } catch (RunEndedException | UnavailableException failed) {
        obstacle = " " + failed.getMessage();
      }
    }
    say("Warning: there is no last cut." + obstacle);
    return false;
  }

  /** Continues where the last process ended, and deletes old runs. */
  private void open() throws IOException, InterruptedException {
    List<Run> continued = new ArrayList<>();
    for (BackupDirectory.OpenRun run : directory.continueRuns()) {
      Recorder recorder =
          new Recorder(directory, source, schedule.cutEvery, run.writer(), run.cursor());
      continued.add(run.listed());
      if (!run.listed().cuts().isEmpty()) {
        current = recorder;
      } else {
        next = recorder;
      }
    }
    isOpen = true;
    startAudit(continued);
    if (audit != null && !continued.isEmpty()) {
      say(
          "The run's files are verified meanwhile. If one is bad, the new cuts may be lost too, and a new run begins.");
    }
  }

  private void startAudit(List<Run> continued) throws IOException, InterruptedException {
    Set<String> recorded = new HashSet<>();
    recorders().forEach(recorder -> recorded.add(recorder.run().name()));
    isAuditDue = false;
    audit = new BackupAuditor(directory, source, schedule.keep, continued, recorded);
    audit.start(directory.clock(), AUDIT_WAIT);
    dropDamagedRuns();
  }

  /** Ends the runs in which the audit has found damage. */
  private void dropDamagedRuns() throws IOException, InterruptedException {
    BackupAuditor running = audit;
    if (running == null) {
      return;
    }
    if (running.hasEnded()) {
      audit = null;
    }
    for (Recorder recorder : recorders()) {
      BadFileException bad = running.damageOrNull(recorder.run().name());
      if (bad != null) {
        say(
            "The run "
                + recorder.run().name()
                + " ends here. The run cannot be continued: "
                + bad.getMessage()
                + ".");
        drop(recorder);
      }
    }
  }

  private List<Recorder> recorders() {
    return Stream.of(current, next).filter(Objects::nonNull).toList();
  }

  private void advanceRuns() throws IOException, InterruptedException {
    dropDamagedRuns();
    if (next == null && (current == null || isOld(current))) {
      source.describe();
      RunWriter run = directory.beginRun();
      next = new Recorder(directory, source, schedule.cutEvery, run, RunWriter.NO_CURSOR);
      say("Copying all keys into the new run " + run.name() + ".");
    }
    if (current != null) {
      advance(current, next == null ? WAIT : Duration.ZERO);
    }
    if (next != null && advance(next, WAIT)) {
      close(current);
      current = next;
      next = null;
      isAuditDue = true;
    }
  }

  private boolean isOld(Recorder recorder) {
    long startMillis = Run.startMillis(recorder.run().name());
    return Math.abs(directory.clock().millis() - startMillis) >= schedule.copyEvery.toMillis();
  }

  /** Returns true if the recorder has stored a cut. */
  private boolean advance(Recorder recorder, Duration wait)
      throws IOException, InterruptedException {
    try {
      return record(recorder, wait);
    } catch (RunEndedException ended) {
      say("The run " + recorder.run().name() + " ends here. " + ended.getMessage());
      drop(recorder);
      directory.clock().sleep(PAUSE);
      return false;
    }
  }

  private boolean record(Recorder recorder, Duration wait)
      throws IOException, InterruptedException, RunEndedException {
    StoredCut cut = recorder.step(wait);
    if (cut != null) {
      lastWarning = null;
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
  }

  private void drop(Recorder recorder) {
    recorder.close();
    if (recorder == current) {
      current = null;
    } else {
      next = null;
    }
    directory.discard(recorder.run());
  }

  @Override
  public void close() {
    if (audit != null) {
      audit.close();
      audit = null;
    }
    close(current);
    close(next);
    current = null;
    next = null;
    isOpen = false;
  }

  private static void close(@Nullable Recorder recorder) {
    if (recorder != null) {
      recorder.close();
      recorder.run().abandon();
    }
  }

  private void sayOnce(String sentence) {
    if (!sentence.equals(lastWarning)) {
      lastWarning = sentence;
      say(sentence);
    }
  }

  private void say(String sentence) {
    directory.listener().say(sentence);
  }
}
