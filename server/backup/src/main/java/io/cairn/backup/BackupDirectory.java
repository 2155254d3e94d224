package io.cairn.backup;

import com.google.common.collect.Lists;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoppableTarget;
import io.cairn.backup.files.StoredCut;
import io.cairn.backup.files.Target;
import io.cairn.client.CairnException;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A directory or bucket of backups. It decides which cluster the backups belong to, which run
 * continues, which restore point (<i>cut</i>) is restored, what a cut lacks, and what may be
 * deleted. No other class lists, begins or deletes runs. Other processes use the same files, so it
 * deletes only after a fresh listing.
 *
 * <p>A <i>run</i> is a full backup and the changes after it, stored in numbered files called
 * <i>parts</i>. A cut is a small file in a run, which selects the changes up to one moment. Cuts
 * are numbered across the whole directory, so that their order does not depend on clocks. A cut's
 * <i>gaps</i> are key ranges in which it is known to be incomplete, for example because a restore
 * was writing them. A <i>hold</i> is an empty file by which a reader keeps a run from being
 * deleted. {@link Run} shows the layout.
 */
public final class BackupDirectory implements AutoCloseable {

  /** A run that can be continued, and the change feed's cursor after its last part. */
  record OpenRun(RunWriter writer, byte[] cursor, Run listed) {}

  /** A cut that a restore is to read. Its parts exist. */
  record Choice(RunReader reader, CutFile file, StoredCut cut) {}

  /** Keeps a run from being deleted, until it is closed. */
  interface Hold extends AutoCloseable {
    /** Protects nothing: the target cannot be written. */
    Hold NONE = () -> {};

    @Override
    void close();
  }

  /** The last cut that this process has stored, and the other runs as they were then. */
  private record LastCut(RunWriter run, StoredCut cut, ConcurrentRunDetector others) {}

  public static final int DEFAULT_LEAST_RUNS = 2;

  /** A longer interval between two cuts causes a warning about the clocks. */
  private static final long LONGEST_STEP_MILLIS = Duration.ofDays(32).toMillis();

  /**
   * Matches the error message of a full target. Java has no exception type for that, and object
   * stores have different codes.
   */
  private static final Pattern FULL =
      Pattern.compile(
          "(?i)no space|not enough space|quota|storage cap|StorageFull|Insufficient ?Storage|Code: 507");

  /** The content of a hold. A full disk usually still takes an empty file. */
  private static final byte[] EMPTY = {};

  private final Target target;
  private final BackupClock clock;
  private final BackupListener listener;
  private int leastRuns = DEFAULT_LEAST_RUNS;

  /** The names of runs that this process is writing, and so must not delete. */
  private Set<String> runsBeingWritten = Set.of();

  /** The number of the last cut that this process has stored. It outlasts the loss of files. */
  private long lastCutNumber;

  private @Nullable LastCut lastCut;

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

  /** Sets the number of complete and readable runs that remain, however old they are. */
  public void keepAtLeast(int runs) {
    leastRuns = runs;
  }

  /**
   * Returns the same directory for the thread that verifies and deletes runs in the background.
   *
   * @param isStopped true once that thread is to give up its work
   * @param recordedRuns the names of the runs that this process is writing, which are not deleted
   */
  BackupDirectory forAudit(BooleanSupplier isStopped, Set<String> recordedRuns) {
    BackupDirectory same =
        new BackupDirectory(new StoppableTarget(target, isStopped), clock, listener);
    same.leastRuns = leastRuns;
    same.runsBeingWritten = recordedRuns;
    return same;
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

  /** Returns the runs by their names. A {@link #catalog} has their true order. */
  public List<Run> runs() throws IOException {
    return Run.list(target);
  }

  public Catalog catalog() throws IOException {
    return new Catalog(runs(), this::reader, clock);
  }

  private RunReader reader(Run run) {
    return new RunReader(target, run);
  }

  /**
   * Refuses a directory of another cluster. After a disaster, a backup job that still runs would
   * otherwise make the new, empty cluster the newest backup, and later delete the good ones.
   */
  void refuseOtherCluster(Catalog catalog, Predicate<BackupOrigin> isOwn) throws IOException {
    if (catalog.newest().filter(cut -> !isOwn.test(cut.origin())).isPresent()) {
      throw new BackupException(
          place()
              + " has the backups of another cluster: give this cluster a directory of its own.");
    }
  }

  RunWriter beginRun() throws IOException {
    return RunWriter.begin(target, clock.millis());
  }

  /**
   * Returns the runs that {@code cairn backup follow} can continue after a restart: its newest run
   * that has a cut, and a newer one that has none yet. Only the runs of that command store a cursor
   * of the change feed in their parts. The caller must {@link #verify} the runs.
   */
  List<OpenRun> continueRuns() throws IOException {
    List<OpenRun> open = new ArrayList<>();
    Catalog catalog = catalog();
    List<CutFile> cuts = catalog.cuts();
    String newest = cuts.isEmpty() ? "" : cuts.getLast().run().name();
    try {
      for (Run run : catalog.runs().reversed()) {
        boolean hasCut = !run.cuts().isEmpty();
        if (run.lastPart() == 0
            || (!hasCut && (!open.isEmpty() || run.name().compareTo(newest) < 0))) {
          continue;
        }
        RunReader reader = reader(run);
        reader.checkPresent(run.lastPart());
        RunReader.Part last = reader.part(run.lastPart());
        if (last.cursor().length > 0) {

          open.add(new OpenRun(RunWriter.after(target, run, last), last.cursor(), run));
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

  void verify(Run run, Consumer<BadFileException> onBad) throws IOException {
    reader(run).verify(onBad, bytes -> {});
  }

  /**
   * Stores a cut after the parts that the run has flushed. It first checks that the run's files are
   * still there, and that the directory has not received the backups of another cluster.
   *
   * <p>Listing the whole directory is expensive. So that is done only for a run's first cut, after
   * a failure, if the cluster's identity has changed, or if another process has stored a cut since
   * this one's last. Otherwise it checks only a stretch of the run's files, another one each time.
   *
   * @param draft the cut as it was taken from the cluster, without a number yet
   * @param isOwn true for the origin of an earlier cut if that cut is of the same cluster
   */
  StoredCut storeCut(RunWriter run, SourceCluster.Draft draft, Predicate<BackupOrigin> isOwn)
      throws IOException {
    LastCut known = lastCut;
    lastCut = null; // after a failure, everything is listed again
    Optional<StoredCut> before;
    ConcurrentRunDetector others;
    if (known != null
        && known.run.equals(run)
        && isOwn.test(known.cut.origin())
        && known.others.areUnchanged()) {
      run.checkInTurn();
      before = Optional.of(known.cut);
      others = known.others;
    } else {
      Catalog catalog = catalog();
      refuseOtherCluster(catalog, isOwn);
      if (lastCutNumber > 0 && catalog.cuts().isEmpty()) {
        listener.say("Warning: all backups in " + place() + " are gone. Is it still mounted?");
      }
      run.check(catalog.run(run.name()).orElse(null));
      lastCutNumber = Math.max(lastCutNumber, catalog.highestNumber());
      before = catalog.newest();
      others = new ConcurrentRunDetector(target, catalog, run.name());
    }
    lastCutNumber++;
    StoredCut cut =
        new StoredCut(
            draft.timeMillis(), draft.origin(), draft.cut().bounds(), lastCutNumber, draft.gaps());
    run.cutAfterFlush(cut);
    lastCut = new LastCut(run, cut, others);
    listener.onCut(run.name(), cut);
    if (!cut.keys(Gap.Kind.RESTORING).isEmpty()) {
      listener.say("Warning: a restore is unfinished, so this cut is no backup of its keys.");
    }
    if (before.isPresent()) {
      long stepMillis = cut.timeMillis() - before.get().timeMillis();
      String warning =
          "Warning: the cut before this one, of " + Times.text(before.get().timeMillis());
      if (stepMillis < -Catalog.SKEW_MILLIS || stepMillis > LONGEST_STEP_MILLIS) {
        listener.say(warning + ", is far from this machine's time. Check the clocks.");
      } else if (stepMillis > 0 && cut.isBefore(before.get())) {
        listener.say(warning + ", has later writes. Does a node run on an old copy of its data?");
      }
    }
    return cut;
  }

  /**
   * Stores the only cut of a salvage, which is a backup made from the data directories of stopped
   * nodes.
   */
  void storeSalvagedCut(RunWriter run, BackupOrigin origin, Frontier bounds, List<Gap> gaps)
      throws IOException {
    run.flush(RunWriter.NO_CURSOR);
    storeCut(
        run,
        new SourceCluster.Draft(new Cut(bounds), clock.millis(), clock.nanos(), origin, gaps),
        origin::continues);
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
    for (CutFile file : cuts.reversed()) {
      if (Instant.ofEpochMilli(file.timeMillis()).equals(time)) {
        return open(catalog, file);
      }
    }
    List<CutFile> candidates = Lists.reverse(time == null ? cuts : catalog.cutsUntil(time));
    if (candidates.isEmpty()) {
      throw new BackupException(
          "No backup is so old: the oldest cut is of "
              + Times.text(cuts.getFirst().timeMillis())
              + ".");
    }
    // A later cut may be dated before the wanted time, because a clock was wrong. Warn of it.
    if (time != null) {
      cuts.stream()
          .skip(cuts.indexOf(candidates.getFirst()) + 1L)
          .filter(cut -> Instant.ofEpochMilli(cut.timeMillis()).isBefore(time))
          .flatMap(cut -> catalog.clockDoubt(cut).stream())
          .findFirst()
          .ifPresent(
              doubt -> listener.say("Warning: " + doubt + " Only its exact time chooses it."));
    }
    KeySelection wanted = KeySelection.of(List.of(keys));
    String passedOver =
        " taken during an unfinished restore. --to-time "
            + Times.text(candidates.getFirst().timeMillis())
            + " chooses the newest of them.";
    for (CutFile file : candidates) {
      if (catalog
          .describe(file)
          .filter(cut -> cut.keys(Gap.Kind.RESTORING).overlaps(wanted))
          .isEmpty()) {
        if (!file.equals(candidates.getFirst())) {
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
    for (CutFile file : catalog.cuts().reversed()) {
      if (file.run().name().equals(run) && file.timeMillis() == timeMillis) {
        return Optional.of(open(catalog, file));
      }
    }
    return Optional.empty();
  }

  private Choice open(Catalog catalog, CutFile file) throws IOException {
    catalog.clockDoubt(file).ifPresent(doubt -> listener.say("Warning: " + doubt));
    RunReader reader = reader(file.run());
    reader.checkPresent(file.lastPart());
    return new Choice(reader, file, reader.cut(file));
  }

  /** Holds a run. Read it only afterwards: its deletion may have begun before. */
  Hold hold(Run run) throws IOException {
    // A hold is dated, and expires in case its reader was killed. It gets at least the time of the
    // newest cut, so that a clock that is behind does not make it look abandoned.
    long millis =
        Run.cutsOf(runs()).stream()
            .mapToLong(CutFile::timeMillis)
            .reduce(clock.millis(), Math::max);
    String file = run.newHoldName(millis);
    try {
      target.create(file, EMPTY);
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
        RunReader reader = reader(run);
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

  /**
   * Deletes the outdated runs that nobody needs. A failure is only a warning.
   *
   * @param keep null to delete nothing
   * @param inUse names runs that are needed although they may have no hold
   */
  void deleteOldRuns(@Nullable Duration keep, Supplier<List<String>> inUse)
      throws InterruptedException {
    if (keep != null) {
      prune(keep, inUse, false);
    }
  }

  /** Returns true if a write has failed for lack of space, and a run was deleted for it. */
  boolean makeRoom(Exception failure, @Nullable Duration keep, Supplier<List<String>> inUse)
      throws InterruptedException {
    if (keep == null
        || !(failure instanceof IOException)
        || !FULL.matcher(String.valueOf(failure.getMessage()).replace(place(), "")).find()) {
      return false;
    }
    listener.say("Looking for outdated runs, because " + place() + " is full.");
    return prune(keep, inUse, false) || prune(keep, inUse, true);
  }

  /**
   * Deletes the runs that {@link BackupRetention} finds outdated and not needed, and returns true
   * if it has deleted any.
   *
   * @param isFull true as the last resort on a full target. It then deletes just one run, whose age
   *     is judged by this machine's clock alone, without the usual protection against a wrong
   *     clock. One run fewer than {@link #keepAtLeast} demands may remain, but never none, because
   *     the run that waits for the space counts too.
   */
  private boolean prune(Duration keep, Supplier<List<String>> inUse, boolean isFull)
      throws InterruptedException {
    boolean hasDeleted = false;
    try {
      BackupRetention retention = new BackupRetention(this::reader, catalog(), keep, listener);
      List<Run> spare =
          isFull
              ? retention.spare(retention::looksOld, Math.max(1, leastRuns - 1))
              : retention.spare(retention::isOutdated, leastRuns);
      for (Run run : spare) {
        if (inUse.get().contains(run.name())) {
          listener.say("The run " + run.name() + " stays: its restore is unfinished.");
        } else if (!runsBeingWritten.contains(run.name())) {
          hasDeleted |= delete(run, retention);
        }
        if (isFull && hasDeleted) {
          break;
        }
      }
    } catch (IOException | CairnException failed) {
      listener.say("Warning: old runs are not deleted. " + failed.getMessage());
    }
    return hasDeleted;
  }

  /**
   * Deletes a run, unless it has a hold or has grown since it was listed.
   *
   * <p>It takes two steps, each after a fresh listing: first the cuts, and then the parts. A
   * restore writes its hold before it reads the parts. So if a restore begins during the first
   * step, the second listing shows its hold, and the parts stay.
   */
  private boolean delete(Run run, BackupRetention retention) {
    try {
      for (boolean cutsOnly : List.of(true, false)) {
        Run fresh = Run.list(target, run.name()).orElse(null);
        if (fresh == null) {
          break;
        }
        if (retention.isHeld(fresh)
            || fresh.lastPart() > run.lastPart()
            || fresh.cuts().size() > run.cuts().size()) {
          listener.say("The run " + run.name() + " stays: it is in use.");
          redateHolds(fresh, retention);
          return false;
        }
        if (cutsOnly) {
          fresh.deleteCuts(target);
        } else {
          fresh.delete(target);
        }
      }
      listener.say("Deleted the run " + run.name() + ".");
      return true;
    } catch (IOException refused) {
      String why =
          refused.getMessage()
              + (refused instanceof AccessDeniedException ? ": permission denied" : "");
      listener.say("Warning: the run " + run.name() + " cannot be deleted. " + why);
      return false;
    }
  }

  /**
   * Gives a hold with a future date the present time. Its reader may be alive, so the hold is not
   * deleted, but begins to age.
   */
  private void redateHolds(Run run, BackupRetention retention) throws IOException {
    for (String hold : retention.futureHolds(run)) {
      target.create(run.newHoldName(retention.latestMillis()), EMPTY);
      target.delete(hold);
    }
  }

  /** Frees the space of a run that will get no cut. Does nothing if it has one after all. */
  void discard(RunWriter writer) {
    writer.abandon();
    try {
      Run run = Run.list(target, writer.name()).orElse(null);
      if (run != null && run.cuts().isEmpty()) {
        run.delete(target);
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
