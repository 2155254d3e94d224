package io.cairn.backup.files;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A listing of the files of one <i>run</i>, which is a full backup and the changes after it. Runs
 * share no files. A run's folder has three kinds of file: numbered <i>parts</i> contain the
 * changes, a <i>cut</i> defines a restore point, and a <i>hold</i> protects the run from deletion.
 * This class builds and parses their names, and never reads their content.
 *
 * <pre>
 *   20261226T074500.123Z-3fa91c0b/000001.part                        the first changes that arrived
 *   20261226T074500.123Z-3fa91c0b/000042-20261226T080000.456Z.cut    a cut within parts 1 to 42
 *   20261226T074500.123Z-3fa91c0b/20261227T093000.789Z-5be0c2d1.hold a restore reads the run
 * </pre>
 */
public final class Run {

  /** Ends the name of a file that is being written, or whose writer was killed. */
  public static final String UNFINISHED = ".unfinished";

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final String TIME_FORM = "(\\d{8}T\\d{6}\\.\\d{3}Z)";
  private static final Pattern NAME = Pattern.compile(TIME_FORM + "-[0-9a-f]{8}");
  private static final Pattern HOLD = Pattern.compile(NAME.pattern() + "\\.hold");
  private static final Pattern PART = Pattern.compile("(\\d{6,9})\\.part");
  private static final Pattern CUT = Pattern.compile("(\\d{6,9})-" + TIME_FORM + "\\.cut");

  /** The file of a cut, which needs the parts up to {@code lastPart}. */
  public record CutFile(Run run, int lastPart, long timeMillis) {
    public String name() {
      return cutName(run.name, lastPart, timeMillis);
    }
  }

  private final String name;
  private final Map<String, Long> sizes = new HashMap<>();
  private final List<CutFile> cuts = new ArrayList<>();
  private final List<String> unfinished = new ArrayList<>();
  private final List<Integer> parts = new ArrayList<>();
  private final Map<String, Long> holds = new TreeMap<>();

  Run(String name) {
    this.name = name;
  }

  /** Returns the runs of a target, the oldest first. Ignores files with other names. */
  public static List<Run> list(Target target) throws IOException {
    return of(target.list());
  }

  /** Lists one run. Returns nothing if it has no file. */
  public static Optional<Run> list(Target target, String name) throws IOException {
    return of(target.list(name, "", Integer.MAX_VALUE)).stream().findAny();
  }

  /**
   * True if a run has a cut after this file. Lists none of the earlier files.
   *
   * @param after empty to ask for any cut
   */
  public static boolean hasCutAfter(Target target, String name, String after) throws IOException {
    return !cutsOf(of(target.list(name, after, Integer.MAX_VALUE))).isEmpty();
  }

  private static List<Run> of(Map<String, Long> files) {
    Map<String, Run> runs = new TreeMap<>();
    files.forEach((file, bytes) -> {
      String[] names = file.split("/", 2);
      if (names.length == 2 && isName(names[0])) {
        runs.computeIfAbsent(names[0], Run::new).add(names[1], bytes);
      }
    });
    for (Run run : runs.values()) {
      run.cuts.sort(Comparator.comparingInt(CutFile::lastPart));
      run.parts.sort(null);
    }
    return List.copyOf(runs.values());
  }

  private void add(String file, long bytes) {
    sizes.put(name + "/" + file, bytes);
    Matcher part = PART.matcher(file);
    Matcher cut = CUT.matcher(file);
    if (part.matches()) {
      parts.add(Integer.parseInt(part.group(1)));
    } else if (cut.matches() && millisOf(cut.group(2)) >= 0) {
      cuts.add(new CutFile(this, Integer.parseInt(cut.group(1)), millisOf(cut.group(2))));
    } else if (HOLD.matcher(file).matches()) {
      holds.put(name + "/" + file, startMillis(file));
    } else if (file.endsWith(UNFINISHED)) {
      unfinished.add(name + "/" + file);
    }
  }

  /** Returns the cuts of all these runs by the times in their names. */
  public static List<CutFile> cutsOf(List<Run> runs) {
    return runs.stream()
        .flatMap(run -> run.cuts.stream())
        .sorted(Comparator.comparingLong(CutFile::timeMillis))
        .toList();
  }

  public static String newName(long nowMillis) {
    String random = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    return TIME.format(Instant.ofEpochMilli(nowMillis)) + "-" + random;
  }

  static boolean isName(String folder) {
    Matcher matcher = NAME.matcher(folder);
    return matcher.matches() && millisOf(matcher.group(1)) >= 0;
  }

  public static String partName(String run, int number) {
    return String.format(Locale.ROOT, "%s/%06d.part", run, number);
  }

  static String cutName(String run, int lastPart, long timeMillis) {
    String time = TIME.format(Instant.ofEpochMilli(timeMillis));
    return String.format(Locale.ROOT, "%s/%06d-%s.cut", run, lastPart, time);
  }

  /** Returns when the run of this name began. */
  public static long startMillis(String run) {
    return millisOf(run.substring(0, run.indexOf('-')));
  }

  /** Returns -1 for digits that are no time. */
  private static long millisOf(String time) {
    try {
      return Instant.from(TIME.parse(time)).toEpochMilli();
    } catch (DateTimeException invalid) {
      return -1;
    }
  }

  public String name() {
    return name;
  }

  /** Returns the cuts, the oldest first. */
  public List<CutFile> cuts() {
    return cuts;
  }

  public @Nullable CutFile lastCutOrNull() {
    return cuts.isEmpty() ? null : cuts.getLast();
  }

  /** Returns the highest number that a part has or that a cut needs; 0 for none. */
  public int lastPart() {
    CutFile cut = lastCutOrNull();
    return Math.max(parts.isEmpty() ? 0 : parts.getLast(), cut == null ? 0 : cut.lastPart);
  }

  /** Returns the numbers of the parts that exist, in order. */
  List<Integer> parts() {
    return parts;
  }

  /** Returns the number of the first part that is missing; above {@link #lastPart} if none is. */
  public int firstMissingPart() {
    int number = 1;
    while (sizes.containsKey(partName(name, number))) {
      number++;
    }
    return number;
  }

  /** True if the run has no cut, but other files that {@link #delete} removes. */
  public boolean isLeftover() {
    return cuts.isEmpty() && parts.size() + unfinished.size() + holds.size() > 0;
  }

  public String newHoldName(long nowMillis) {
    return name + "/" + newName(nowMillis) + ".hold";
  }

  /** Returns the time of each hold by the name of its file. */
  public Map<String, Long> holds() {
    return holds;
  }

  public long bytes() {
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  long bytesOf(String file) {
    return sizes.getOrDefault(file, 0L);
  }

  public void deleteCuts(Target target) throws IOException {
    for (CutFile cut : cuts) {
      target.delete(cut.name());
    }
  }

  /**
   * Deletes the cuts first, and the parts from the last to the first. If the process is killed
   * meanwhile, the remaining files are still a valid run.
   */
  public void delete(Target target) throws IOException {
    deleteCuts(target);
    for (String file : holds.keySet()) {
      target.delete(file);
    }
    for (String file : unfinished) {
      target.delete(file);
    }
    for (int i = parts.size() - 1; i >= 0; i--) {
      target.delete(partName(name, parts.get(i)));
    }
  }
}
