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
 * needed.
 *
 * <p>It judges one {@link Catalog}, and deletes nothing itself.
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

  /** How useful a run is for a restore. */
  private enum Worth {
    /** Its last cut is damaged or has gaps. Another run may have a newer whole cut. */
    INCOMPLETE,
    /** It has no key, or all its cuts are from during a restore. */
    READABLE,
    /** It is whole, but began without a key. Later keys may have come and gone between two cuts. */
    BEGAN_EMPTY,
    SOUND
  }

  private final Function<Run, RunReader> readers;
  private final Catalog catalog;
  private final long keepMillis;
  private final BackupListener listener;

  /** The last cut of each run, the newest first. */
  private final List<CutFile> ends;

  private final Set<Run> outdated = new HashSet<>();

  /** The time of each run's last cut. A cut is never older than one that was stored before it. */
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
   * Finds the outdated runs. A run's age is the sum of the intervals between the runs since. A
   * clock jump cannot be told from a pause in the backups, so either counts as one usual interval.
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
   */
  List<Run> spare(Predicate<Run> isCandidate, int leastRuns)
      throws IOException, InterruptedException {
    List<Run> spare = new ArrayList<>();
    boolean hasCandidate = ends.stream().skip(1).map(CutFile::run).anyMatch(isCandidate);
    int completeRuns = 0;
    long largestCopyBytes = 0;
    boolean hasReadable = false;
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
