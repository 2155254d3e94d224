package io.cairn.backup;

import com.google.common.collect.Lists;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Origin;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.files.Target;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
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

  /** A cut that a restore is to read. Its parts exist. */
  record Choice(RunReader reader, CutFile file, StoredCut cut) {}

  /** Keeps a run from being deleted, until it is closed. */
  interface Hold extends AutoCloseable {
    /** Protects nothing: the target cannot be written. */
    Hold NONE = () -> {};

    @Override
    void close();
  }

  private final Target target;
  private final BackupClock clock;
  private final BackupListener listener;

  /**
   * All work on the directory uses this clock and this listener.
   *
   * @param target is closed with the directory
   */
  public BackupDirectory(Target target, BackupClock clock, BackupListener listener) {
    this.target = target;
    this.clock = clock;
    this.listener = listener;
  }

  /** Returns the directory's name for messages. */
  public String place() {
    return target.place("");
  }

  BackupClock clock() {
    return clock;
  }

  BackupListener listener() {
    return listener;
  }

  /** Returns the runs, the oldest first. */
  public List<Run> runs() throws IOException {
    return Run.list(target);
  }

  public Catalog catalog() throws IOException {
    return new Catalog(target, clock);
  }

  /**
   * After a disaster, a job that still runs would make the new, empty cluster the newest backup,
   * and later delete the good ones.
   */
  void refuseOtherCluster(DescribeResponse cluster) throws IOException {
    List<CutFile> cuts = Run.cutsOf(runs());
    for (int i = cuts.size() - 1; i >= 0; i--) {
      try {
        if (Origin.of(cluster)
            .continues(new RunReader(target, cuts.get(i).run()).cut(cuts.get(i)).origin())) {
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

  /** Ends a salvage with its cut. */
  void storeSalvagedCut(RunWriter run, Origin origin, Frontier bounds, List<Gap> gaps)
      throws IOException {
    run.cut(
        new StoredCut(clock.millis(), origin, bounds, catalog().highestNumber() + 1, gaps),
        RunWriter.NO_CURSOR);
  }

  Selection select(@Nullable Instant time, Range keys) throws IOException {
    Choice choice = choose(time, keys);
    return new Selection(choice.reader, choice.file, keys);
  }

  /**
   * Chooses the cut of exactly this time, or else the newest before it that was not taken during a
   * restore of these keys.
   *
   * @param time null for the newest of all
   */
  Choice choose(@Nullable Instant time, Range keys) throws IOException {
    Catalog catalog = catalog();
    List<CutFile> cuts = catalog.cuts();
    if (cuts.isEmpty()) {
      throw new BackupException(
          place()
              + " has no backup: name the directory that `cairn backup` was given, which has a"
              + " folder for each run.");
    }
    for (CutFile file : Lists.reverse(cuts)) {
      if (Instant.ofEpochMilli(file.timeMillis()).equals(time)) {
        return open(catalog, file);
      }
    }
    List<CutFile> candidates = Lists.reverse(time == null ? cuts : catalog.cutsUntil(time));
    if (candidates.isEmpty()) {
      throw new BackupException(
          "No backup is so old: the oldest cut is of "
              + Times.text(cuts.get(0).timeMillis())
              + ".");
    }
    KeySelection wanted = KeySelection.of(List.of(keys));
    String passedOver =
        " taken during an unfinished restore. --to-time "
            + Times.text(candidates.get(0).timeMillis())
            + " chooses the newest of them.";
    for (CutFile file : candidates) {
      if (catalog
          .describe(file)
          .filter(cut -> cut.keys(Gap.Kind.RESTORING).overlaps(wanted))
          .isEmpty()) {
        if (!file.equals(candidates.get(0))) {
          listener.say("Warning: newer cuts are passed over, because they were" + passedOver);
        }
        return open(catalog, file);
      }
    }
    throw new BackupException("All cuts were" + passedOver);
  }

  /** Finds the cut that an interrupted restore had chosen. */
  Optional<Choice> find(String run, long timeMillis) throws IOException {
    Catalog catalog = catalog();
    for (CutFile file : Lists.reverse(catalog.cuts())) {
      if (file.run().name().equals(run) && file.timeMillis() == timeMillis) {
        return Optional.of(open(catalog, file));
      }
    }
    return Optional.empty();
  }

  private Choice open(Catalog catalog, CutFile file) throws IOException {
    catalog.clockDoubt(file).ifPresent(doubt -> listener.say("Warning: " + doubt));
    RunReader reader = new RunReader(target, file.run());
    reader.checkPresent(file.lastPart());
    return new Choice(reader, file, reader.cut(file));
  }

  /** Holds a run. Read it only afterwards: its deletion may have begun before. */
  Hold hold(Run run) throws IOException {
    // A clock that is behind must not make the hold look abandoned.
    long millis =
        Run.cutsOf(runs()).stream()
            .mapToLong(CutFile::timeMillis)
            .reduce(clock.millis(), Math::max);
    String file = run.newHoldName(millis);
    try {
      target.create(file, new byte[] {'\n'});
    } catch (IOException readOnly) {
      return Hold.NONE;
    }
    return () -> {
      try {
        target.delete(file);
      } catch (IOException refused) {
        // The hold expires.
      }
    };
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
