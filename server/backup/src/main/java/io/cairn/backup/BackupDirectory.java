package io.cairn.backup;

import com.google.common.collect.Lists;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.files.Target;
import io.cairn.backup.stopped.Salvage;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A directory or bucket of backups, and the rules for it: whose it is, which run continues, which
 * cut is restored, what a cut lacks, and what may be deleted. No other class lists, begins or
 * deletes runs. It caches nothing, because other processes use the same files.
 */
public final class BackupDirectory implements AutoCloseable {

  /** A run that can be continued, and the feed's place after its last part. */
  record OpenRun(RunWriter writer, byte[] cursor, boolean hasCut) {}

  private final Target target;
  private final InstantSource clock;
  private final BackupListener listener;

  /**
   * All work on the directory uses this clock and this listener.
   *
   * @param target is closed with the directory
   * @param clock dates runs, cuts and expiry. Waits and retries do not use it.
   */
  public BackupDirectory(Target target, InstantSource clock, BackupListener listener) {
    this.target = target;
    this.clock = clock;
    this.listener = listener;
  }

  /** Returns the directory's name for messages. */
  public String place() {
    return target.place("");
  }

  InstantSource clock() {
    return clock;
  }

  BackupListener listener() {
    return listener;
  }

  /** Returns the runs, the oldest first. */
  public List<Run> runs() throws IOException {
    return Run.list(target);
  }

  /**
   * After a disaster, a job that still runs would make the new, empty cluster the newest backup,
   * and later delete the good ones.
   */
  void refuseOtherCluster(DescribeResponse cluster) throws IOException {
    List<CutFile> cuts = Run.cutsOf(runs());
    for (int i = cuts.size() - 1; i >= 0; i--) {
      try {
        if (isOf(new RunReader(target, cuts.get(i).run()).cut(cuts.get(i)), cluster)) {
          return;
        }
        throw new BackupException(
            place()
                + " has the backups of another cluster: give this cluster a directory of its own.");
      } catch (BadFileException bad) {
        listener.say("Warning: " + bad.getMessage() + ".");
      }
    }
  }

  private static boolean isOf(StoredCut cut, DescribeResponse cluster) {
    String otherId = cluster.getRandomId();
    return cut.clusterId().equals(cluster.getHeader().getClusterId())
        && (cut.randomId().isEmpty() || otherId.isEmpty() || cut.randomId().equals(otherId));
  }

  RunWriter beginRun() throws IOException {
    return RunWriter.begin(target, clock.millis());
  }

  /** Continues the newest run of {@code follow} that has a cut, and a newer one that has none. */
  List<OpenRun> continueRuns() throws IOException {
    List<OpenRun> open = new ArrayList<>();
    try {
      for (Run run : Lists.reverse(runs())) {
        boolean hasCut = !run.cuts().isEmpty();
        if (run.lastPart() == 0 || (!hasCut && !open.isEmpty())) {
          continue;
        }
        RunReader reader = new RunReader(target, run);
        reader.checkPresent(run.lastPart());
        RunReader.Part last = reader.part(run.lastPart());
        if (last.cursor().length > 0) {
          open.add(new OpenRun(RunWriter.after(target, run, last), last.cursor(), hasCut));
          listener.say("Continuing the run " + run.name() + ".");
          if (hasCut) {
            break;
          }
        }
      }
    } catch (BadFileException bad) {
      listener.say("The run cannot be continued: " + bad.getMessage() + ".");
    }
    return open;
  }

  /** Ends a salvage with its cut. The cut covers every key, and does not record the gaps. */
  void storeSalvagedCut(RunWriter run, Salvage.Result result) throws IOException {
    run.cut(
        new StoredCut(
            clock.millis(),
            result.identity().clusterId(),
            result.identity().randomId(),
            result.bounds()),
        RunWriter.NO_CURSOR);
  }

  /**
   * Selects the newest cut at or before a time.
   *
   * @param time null for the newest of all
   */
  Selection select(@Nullable Instant time, Range keys) throws IOException {
    List<CutFile> cuts = Run.cutsOf(runs());
    if (cuts.isEmpty()) {
      throw new BackupException(
          place()
              + " has no backup: name the directory that `cairn backup` was given, which has a"
              + " folder for each run.");
    }
    for (int i = cuts.size() - 1; i >= 0; i--) {
      CutFile file = cuts.get(i);
      if (time == null || !Instant.ofEpochMilli(file.timeMillis()).isAfter(time)) {
        RunReader reader = new RunReader(target, file.run());
        reader.checkPresent(file.lastPart());
        return new Selection(reader, file, keys);
      }
    }
    throw new BackupException(
        "No backup is so old: the oldest cut is of " + Times.text(cuts.get(0).timeMillis()) + ".");
  }

  /**
   * Names each file that a cut lacks, and reports if there is no cut at all.
   *
   * @param verify true to read every file, and to name the bad ones too
   */
  public List<String> problems(List<Run> runs, boolean verify) throws IOException {
    List<String> problems = new ArrayList<>();
    long totalBytes = runs.stream().mapToLong(Run::bytes).sum();
    AtomicLong readBytes = new AtomicLong();
    try (Meter meter = listener.begin(Stage.VERIFY, totalBytes)) {
      for (Run run : runs) {
        RunReader reader = new RunReader(target, run);
        CutFile last = run.lastCutOrNull();
        try {
          reader.checkPresent(last == null ? 0 : last.lastPart());
        } catch (BadFileException missing) {
          problems.add(String.valueOf(missing.getMessage()));
        }
        if (verify) {
          reader.verify(
              bad -> problems.add(String.valueOf(bad.getMessage())),
              bytes -> meter.update(readBytes.addAndGet(bytes)));
        }
      }
    }
    if (Run.cutsOf(runs).isEmpty()) {
      problems.add(place() + " has no backup");
    }
    return problems;
  }

  /** Returns the age of the newest cut, if there is one and it is older than allowed. */
  public Optional<Duration> ageAbove(Duration maxAge, List<Run> runs) {
    return newestCut(runs)
        .map(cut -> Duration.ofMillis(clock.millis() - cut.timeMillis()))
        .filter(age -> age.compareTo(maxAge) > 0);
  }

  private static Optional<CutFile> newestCut(List<Run> runs) {
    return Run.cutsOf(runs).stream().reduce((older, newer) -> newer);
  }

  /**
   * Deletes the runs whose last cut is too old. Only a run that began before that of the newest cut
   * may go.
   *
   * @param keep null to delete nothing
   */
  void deleteOldRuns(@Nullable Duration keep) throws IOException {
    if (keep == null) {
      return;
    }
    List<Run> runs = runs();
    int newest = newestCut(runs).map(cut -> runs.indexOf(cut.run())).orElse(0);
    for (Run run : runs.subList(0, newest)) {
      CutFile last = run.lastCutOrNull();
      long lastMillis = last == null ? Run.startMillis(run.name()) : last.timeMillis();
      if (clock.millis() - lastMillis > keep.toMillis()) {
        run.delete(target);
        listener.say("Deleted the run " + run.name() + ".");
      }
    }
  }

  /** Frees the space of a run that will get no cut. Does nothing if it has one after all. */
  void discard(RunWriter writer) {
    writer.abandon();
    try {
      for (Run run : runs()) {
        if (run.name().equals(writer.name()) && run.cuts().isEmpty()) {
          run.delete(target);
        }
      }
    } catch (IOException failed) {
      // A run without a cut harms nothing, and --keep deletes it later.
    }
  }

  @Override
  public void close() {
    target.close();
  }
}
