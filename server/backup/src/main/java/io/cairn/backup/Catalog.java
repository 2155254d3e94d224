package io.cairn.backup;

import io.cairn.backup.files.BadFileException;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredCut;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One listing of a backup directory, with its restore points (<i>cuts</i>) in the order in which
 * they were stored. Each cut is a file in a <i>run</i>, which is a full backup and the changes
 * after it. The catalog reads only a few cuts of each run, because a bucket may have tens of
 * thousands. {@link BackupDirectory} makes a new catalog for each decision.
 *
 * <p>A cut's time is in its file's name, but clocks may be wrong. So the order comes from a
 * sequence number inside each file, which rises across all runs of the directory. Only cuts without
 * a known number are ordered by their times: those of an early release, which read as number 0, and
 * those whose file cannot be read.
 */
public final class Catalog {

  /** The tolerated clock skew. Correct clocks differ by less. */
  static final long SKEW_MILLIS = Duration.ofMinutes(5).toMillis();

  private final Function<Run, RunReader> readers;
  private final List<Run> runs;
  private final long nowMillis;

  /** The cut files that were read so far; empty for a bad file. */
  private final Map<CutFile, Optional<StoredCut>> contents = new HashMap<>();

  /** The sequence numbers of the cuts, as far as they are known. */
  private final Map<CutFile, Long> numbers = new HashMap<>();

  private final List<String> unreadable = new ArrayList<>();

  /** The cuts that are dated well before a cut that was stored earlier. */
  private final Set<CutFile> behind = new HashSet<>();

  private final List<CutFile> cuts;

  Catalog(List<Run> runs, Function<Run, RunReader> readers, InstantSource clock)
      throws IOException {
    this.readers = readers;
    this.runs = runs;
    nowMillis = clock.millis();
    for (Run run : runs) {
      if (!run.cuts().isEmpty()) {
        findNumbers(run.cuts());
      }
    }
    cuts = inOrder();
    long latestMillis = 0;
    for (CutFile cut : cuts) {
      if (cut.timeMillis() < latestMillis - SKEW_MILLIS) {
        behind.add(cut);
      } else if (!isAhead(cut)) {
        latestMillis = Math.max(latestMillis, cut.timeMillis());
      }
    }
  }

  /**
   * Finds the numbers of consecutive cuts of one run, and reads as few files as possible. The
   * numbers rise within a run, and skip only where another run got a cut in between. So if the
   * first of ten cuts has the number 21 and the last has 30, those between are known too. Otherwise
   * it halves the stretch, unless both ends are of a release without numbers. A file that cannot be
   * read counts as -1.
   */
  private void findNumbers(List<CutFile> stretch) throws IOException {
    int last = stretch.size() - 1;
    long low = describe(stretch.getFirst()).map(StoredCut::number).orElse(-1L);
    long high = describe(stretch.get(last)).map(StoredCut::number).orElse(-1L);
    if (low < 0 && high < 0 && describe(stretch.get(last / 2)).isEmpty()) {
      // The bucket may have moved the run to archive storage, where no file can be read. Halving
      // would then cost a request for each of its cuts.
      return;
    }
    if (low > 0 && high - low == last) {
      for (int i = 0; i <= last; i++) {
        numbers.put(stretch.get(i), low + i);
      }
    } else if (last > 0 && (low != 0 || high != 0)) {
      findNumbers(stretch.subList(0, last / 2 + 1));
      findNumbers(stretch.subList(last / 2 + 1, last + 1));
    }
  }

  /**
   * Sorts all cuts by number, and then by time. A cut without a number borrows that of the numbered
   * cut that is latest at or before its time, but is never placed before an earlier cut of its own
   * run. A time in the future is ignored for this.
   */
  private List<CutFile> inOrder() {
    record Place(long number, long timeMillis, CutFile cut) {}
    TreeMap<Long, Long> numberAt = new TreeMap<>();
    numbers.forEach((cut, number) -> numberAt.merge(cut.timeMillis(), number, Math::max));
    List<Place> places = new ArrayList<>();
    for (Run run : runs) {
      long number = 0;
      long millis = 0;
      for (CutFile cut : run.cuts()) {
        millis = isAhead(cut) ? millis : Math.max(millis, cut.timeMillis());
        Map.Entry<Long, Long> before = numberAt.floorEntry(millis);
        number =
            numbers.getOrDefault(cut, Math.max(number, before == null ? 0 : before.getValue()));
        places.add(new Place(number, millis, cut));
      }
    }
    places.sort(Comparator.comparingLong(Place::number).thenComparingLong(Place::timeMillis));
    return places.stream().map(Place::cut).toList();
  }

  /** Returns the runs in the order of their last cuts, and then those without a cut. */
  public List<Run> runs() {
    return Stream.concat(
            lastCuts().stream().map(CutFile::run),
            runs.stream().filter(run -> run.cuts().isEmpty()))
        .toList();
  }

  Optional<Run> run(String name) {
    return runs.stream().filter(run -> run.name().equals(name)).findAny();
  }

  /** Returns all cuts, the oldest first. */
  public List<CutFile> cuts() {
    return cuts;
  }

  /** Returns the last cut of each run, the oldest first. */
  public List<CutFile> lastCuts() {
    return cuts.stream().filter(cut -> cut.equals(cut.run().lastCutOrNull())).toList();
  }

  /** Returns the content of a cut's file, unless the file is bad. */
  public Optional<StoredCut> describe(CutFile cut) throws IOException {
    Optional<StoredCut> content = contents.getOrDefault(cut, Optional.empty());
    if (!contents.containsKey(cut)) {
      try {
        content = Optional.of(readers.apply(cut.run()).cut(cut));
      } catch (BadFileException bad) {
        unreadable.add(String.valueOf(bad.getMessage()));
      }
      contents.put(cut, content);
    }
    return content;
  }

  /** Names the bad files among the cuts that were read so far. */
  public List<String> unreadable() {
    return unreadable;
  }

  /** Returns the newest cut whose file can be read. */
  Optional<StoredCut> newest() throws IOException {
    for (CutFile cut : cuts.reversed()) {
      if (describe(cut).isPresent()) {
        return describe(cut);
      }
    }
    return Optional.empty();
  }

  long highestNumber() {
    return numbers.values().stream().max(Long::compare).orElse(0L);
  }

  long nowMillis() {
    return nowMillis;
  }

  /** True if the cut is dated in the future. */
  public boolean isAhead(CutFile cut) {
    return cut.timeMillis() > nowMillis + SKEW_MILLIS;
  }

  /** Returns a sentence if the cut's time contradicts the present or the order of cuts. */
  public Optional<String> clockDoubt(CutFile cut) {
    if (!isAhead(cut) && !behind.contains(cut)) {
      return Optional.empty();
    }
    String when = isAhead(cut) ? "in the future" : "before an earlier cut";
    return Optional.of(
        "The cut of "
            + Times.text(cut.timeMillis())
            + " is dated "
            + when
            + ": a clock is or was wrong.");
  }

  /**
   * Returns the cuts at or before a time, the oldest first. The list ends at the first cut of a
   * later time: whatever was stored after that cut is too new, even if its own clock said
   * otherwise. A cut that is dated in the future does not end the list, because its time is known
   * to be wrong.
   */
  List<CutFile> cutsUntil(Instant time) {
    Predicate<CutFile> isInTime = cut -> !Instant.ofEpochMilli(cut.timeMillis()).isAfter(time);
    return cuts.stream().takeWhile(isInTime.or(this::isAhead)).filter(isInTime).toList();
  }

  /**
   * Returns the age of the newest cut that can be restored in full and is not dated in the future.
   * Such a cut has all the data files (<i>parts</i>) that it needs, and no key range in which it is
   * known to be incomplete (<i>gap</i>).
   */
  public Optional<Duration> age() throws IOException {
    for (CutFile cut : cuts.reversed()) {
      if (!isAhead(cut)
          && cut.run().firstMissingPart() > cut.lastPart()
          && describe(cut).filter(stored -> stored.gaps().isEmpty()).isPresent()) {
        return Optional.of(Duration.ofMillis(Math.max(0, nowMillis - cut.timeMillis())));
      }
    }
    return Optional.empty();
  }
}
