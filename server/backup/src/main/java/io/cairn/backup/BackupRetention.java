package io.cairn.backup;

import com.google.common.collect.Maps;
import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.StoredCut;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Decides which runs of a {@link BackupDirectory} are older than the retention period and no longer
 * needed. It judges one {@link Catalog}, which is a listing of the directory, and deletes nothing
 * itself.
 *
 * <p>A <i>run</i> is a full copy of all keys and the changes after it, in numbered files called
 * <i>parts</i>. Its restore points are called <i>cuts</i>. A cut's <i>gaps</i> are key ranges in
 * which it is known to be incomplete.
 *
 * <p>A run is <i>outdated</i> by its age, which is measured so that one wrong clock cannot age all
 * runs at once. An outdated run is <i>spare</i> only if a restore could not need it. These runs
 * stay: a minimum number of complete runs, the newest complete run with writes that the latest
 * backup lacks, and a run with far more data than the newer ones.
 */
final class BackupRetention {

  private static final long HOUR_MILLIS = Duration.ofHours(1).toMillis();

  /**
   * How long a hold, the file by which a restore protects a run, counts after the retention period.
   */
  private static final long HOLD_MILLIS = Duration.ofDays(2).toMillis();

  /** A cluster that has shrunk by this factor may have been cleared by mistake. */
  private static final int LOSS_FACTOR = 10;

  /** How useful a run is for a restore. Only the last two kinds count as <i>complete</i>. */
  private enum Worth {
    /**
     * It is damaged, or its last cut has gaps and the run is not merely {@link #READABLE}. Its
     * earlier cuts do not make up for that, because another run may have a newer cut without gaps.
     */
    INCOMPLETE,

    /**
     * It can be read, but it has no key, or all its cuts were taken during an unfinished restore.
     */
    READABLE,

    /**
     * Its last cut has no gaps, but the cluster had no key when the run began. The keys that it has
     * may have been written and deleted between two cuts, so that no cut restores them.
     */
    BEGAN_EMPTY,

    /** Its last cut has no gaps, and its full copy has keys. */
    SOUND
  }

  private final Function<Run, RunReader> readers;
  private final Catalog catalog;
  private final long keepMillis;
  private final BackupListener listener;

  /** The last cut of each run, the newest first. */
  private final List<CutFile> ends;

  private final Set<Run> outdated = new HashSet<>();

  /**
   * The time of each run's last cut. If a cut that was stored earlier has a later time, which is
   * not in the future, that time is used, so that a clock that was behind does not age the run.
   */
  private final Map<Run, Long> endMillis = new HashMap<>();

  /**
   * A time that has surely passed: the earliest among the present and the last cuts of the recent
   * runs. A single clock that is ahead cannot raise it.
   */
  private long surelyPastMillis;

  BackupRetention(
      Function<Run, RunReader> readers, Catalog catalog, Duration keep, BackupListener listener) {
    this.readers = readers;
    this.catalog = catalog;
    this.keepMillis = keep.toMillis();
    this.listener = listener;
    ends = catalog.lastCuts().reversed();
    surelyPastMillis = catalog.nowMillis();
    long latestMillis = 0;
    for (CutFile cut : catalog.cuts()) {
      long millis = Math.max(latestMillis, cut.timeMillis());
      endMillis.put(cut.run(), millis);
      latestMillis = catalog.isAhead(cut) ? latestMillis : millis;
    }
    findOutdated();
  }

  /**
   * Finds the outdated runs. A run's age is not simply the present minus the time of its last cut.
   * It is the sum of the <i>steps</i> since then: from the end of each run to the end of the next,
   * and from the newest to the present.
   *
   * <p>A clock jump cannot be told from a pause in the backups, so either counts as one usual step:
   * a step of more than an hour and more than three times the median counts as the median. With
   * daily runs, for example, a clock that jumps ahead by a year ages each run by only one day.
   */
  private void findOutdated() {
    long[] steps = new long[ends.size()];
    for (int i = 0; i < steps.length; i++) {
      long laterMillis = i == 0 ? catalog.nowMillis() : ends.get(i - 1).timeMillis();
      steps[i] = Math.max(0, laterMillis - ends.get(i).timeMillis());
    }
    long medianStep =
        Arrays.stream(steps).sorted().skip((steps.length - 1) / 2).findFirst().orElse(0);
    long ageMillis = 0;
    for (int i = 0; i < steps.length; i++) {
      CutFile end = ends.get(i);
      if (ageMillis <= keepMillis || i < 2) {
        surelyPastMillis = Math.min(surelyPastMillis, end.timeMillis());
      }
      ageMillis += steps[i] > Math.max(HOUR_MILLIS, 3 * medianStep) ? medianStep : steps[i];
      if (ageMillis > keepMillis && (looksOld(end.run()) || catalog.isAhead(end))) {
        outdated.add(end.run());
      }
    }
    for (Run run : catalog.runs()) {
      if (run.cuts().isEmpty() && looksOld(run) && Run.startMillis(run.name()) < surelyPastMillis) {
        outdated.add(run);
      }
    }
  }

  boolean isOutdated(Run run) {
    return outdated.contains(run);
  }

  /**
   * True if the run is outdated by this machine's clock. One without a cut may still be growing.
   */
  boolean looksOld(Run run) {
    Long end = endMillis.get(run);
    return end == null
        ? catalog.nowMillis() - Run.startMillis(run.name()) > Math.max(keepMillis, HOUR_MILLIS)
        : catalog.nowMillis() - end > keepMillis;
  }

  /**
   * True if a reader holds the run, and the hold is too recent to assume that the reader was
   * killed.
   */
  boolean isHeld(Run run) {
    return run.holds().values().stream()
        .anyMatch(millis -> millis + HOLD_MILLIS > surelyPastMillis);
  }

  /**
   * Returns the latest among the present and the last cuts of the two newest runs. A single clock
   * that is behind cannot lower it.
   */
  long latestMillis() {
    return ends.stream()
        .limit(2)
        .mapToLong(CutFile::timeMillis)
        .reduce(catalog.nowMillis(), Math::max);
  }

  /** Returns the files of the holds that a wrong clock has dated far ahead. */
  List<String> futureHolds(Run run) {
    return List.copyOf(
        Maps.filterValues(run.holds(), millis -> millis - HOLD_MILLIS > latestMillis()).keySet());
  }

  /**
   * Returns the candidates for deletion that are not the last remaining way to recover some data,
   * oldest first. If there is a candidate, it reads the runs that are to remain.
   *
   * <p>It goes from the newest run to the oldest. A run is <i>wanted</i> while too few complete
   * runs have been found, or if it has writes that the newest cut lacks and no complete run has
   * been kept for that reason yet. A wanted run stays if it is complete. If it is merely {@code
   * READABLE}, it stays only if all newer runs are {@code INCOMPLETE}. If it is {@code INCOMPLETE},
   * it stays only if no newer run is complete. The same test applies to a run whose full copy is
   * over {@link #LOSS_FACTOR} times as large as that of each newer sound run that stays, except
   * that a run that began empty does not stay for its size.
   *
   * @param leastRuns the number of complete runs that must remain
   */
  List<Run> spare(Predicate<Run> isCandidate, int leastRuns)
      throws IOException, InterruptedException {
    List<Run> spare = new ArrayList<>();
    boolean hasCandidate = ends.stream().skip(1).map(CutFile::run).anyMatch(isCandidate);
    int completeRuns = 0;
    long largestCopyBytes = 0;
    boolean hasReadable = false; // a newer run was read, and is not INCOMPLETE
    boolean keepsLostWrites = false;
    for (CutFile end : hasCandidate ? ends : List.<CutFile>of()) {
      boolean hasLostWrites = !keepsLostWrites && hasWhatNewestLacks(end);
      boolean isNeeded = false;
      long copyBytes = readers.apply(end.run()).bytesUpTo(lastPartOfCopy(end.run()));
      boolean isWanted = completeRuns < leastRuns || hasLostWrites;
      if (isWanted || copyBytes > LOSS_FACTOR * largestCopyBytes) {
        Worth worth = worthOf(end);
        isNeeded =
            switch (worth) {
              case SOUND -> true;
              case BEGAN_EMPTY -> isWanted;
              case READABLE -> !hasReadable;
              case INCOMPLETE -> completeRuns == 0;
            };
        hasReadable |= worth != Worth.INCOMPLETE;
        boolean isWhole = worth == Worth.SOUND || worth == Worth.BEGAN_EMPTY;
        completeRuns += isWhole ? 1 : 0;
        largestCopyBytes = Math.max(largestCopyBytes, worth == Worth.SOUND ? copyBytes : 0);
        if (hasLostWrites && isWhole) {
          keepsLostWrites = true;
          listener.say(
              "The run " + end.run().name() + " stays: it has writes that the newest lacks.");
        } else if (isNeeded && !isWanted) {
          listener.say(
              "Warning: the run "
                  + end.run().name()
                  + " stays: all newer ones have far less data."
                  + " If that is intended, delete its folder.");
        }
      }
      if (!isNeeded) {
        spare.add(end.run());
      }
    }
    catalog.runs().stream().filter(Run::isLeftover).forEach(spare::add);
    return spare.reversed().stream().filter(isCandidate).toList();
  }

  /** Returns the last part of a run's initial copy of all keys, which its first cut follows. */
  private static int lastPartOfCopy(Run run) {
    return run.cuts().get(0).lastPart();
  }

  /** True if the cluster was replaced since this cut, or went back to an old copy of its data. */
  private boolean hasWhatNewestLacks(CutFile file) throws IOException {
    StoredCut cut = catalog.describe(file).orElse(null);
    StoredCut newest = catalog.newest().orElse(null);
    return cut != null
        && newest != null
        && (!newest.origin().continues(cut.origin()) || newest.isBefore(cut));
  }

  private Worth worthOf(CutFile end) throws IOException, InterruptedException {
    try {
      RunReader reader = readers.apply(end.run());
      List<Gap> gaps = reader.cut(end).gaps();
      if (gaps.stream().anyMatch(gap -> gap.kind() != Gap.Kind.RESTORING)) {
        return Worth.INCOMPLETE;
      }
      Set<StoredChange.Kind> kinds = EnumSet.noneOf(StoredChange.Kind.class);
      // For each part, whether the run has had a put by the end of that part.
      List<Boolean> hasPutByPart = new ArrayList<>();
      reader.read(
          end,
          change -> kinds.add(change.kind()),
          bytes -> hasPutByPart.add(kinds.contains(StoredChange.Kind.PUT)));
      if (kinds.contains(StoredChange.Kind.PUT)) {
        Worth ifWhole =
            hasPutByPart.indexOf(true) < lastPartOfCopy(end.run())
                ? Worth.SOUND
                : Worth.BEGAN_EMPTY;
        for (CutFile cut : end.run().cuts().reversed()) {
          if (reader.cut(cut).gaps().isEmpty()) {
            return cut.equals(end) ? ifWhole : Worth.INCOMPLETE;
          }
        }
      }
      return Worth.READABLE;
    } catch (BadFileException bad) {
      listener.say("Warning: " + bad.getMessage() + ".");
      return Worth.INCOMPLETE;
    }
  }
}
