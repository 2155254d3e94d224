package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Roles;
import io.cairn.reliability.load.Ledger;
import io.cairn.reliability.load.Pulse;
import io.cairn.reliability.load.Series;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * One row under way. What it <em>requires</em> must always hold. What it <em>expects</em> is a
 * target of its own, which counts only if no other row can be the cause of a miss.
 */
public final class Trial {
  /** All calls work again this long after a fault has begun. */
  static final int TARGET_SECONDS = 10;

  /** On a busy machine, calls must work again within so much more time. */
  public static final int UNTIMED_SECONDS = 60;

  /** No role changes later than this. It is longer, because leaders are spread after a failover. */
  private static final int SETTLING_SECONDS = 20;

  /** A fault that has shown no effect by then counts as harmless in a short run. */
  private static final int SHORTEST_SECONDS = 7;

  private static final int CALM_SECONDS = 3;
  private static final int LONGEST_QUIET_SECONDS = 60;
  private static final Pattern ASIDE = Pattern.compile("(?:[Nn]ode (\\d+) )?stands aside");

  /**
   * The choices of a run that rows obey.
   *
   * @param holdSeconds the least duration of a lasting fault; with 0 it ends as soon as it can be
   *     judged
   * @param isTimed false on a busy machine: calls must work again, but their pause is not judged
   * @param shards the number of shards to which {@code small-heaps} grows
   */
  public record Options(int holdSeconds, boolean isTimed, int shards) {}

  /** The round of a trial. */
  public interface Setting {
    Options options();

    Verdict verdict();

    /** The keys of this round alone. They are checked and deleted when it has ended. */
    Ledger bulk();

    /** The control for times: the longest stop under the round's load, before any fault. */
    double calmStopSeconds();

    /** The length of a node's log when the round began. */
    int logStart(int id);

    boolean hasOneRow();

    /** True while a row that is no companion has not ended. */
    boolean goesOn();

    /** True if nodes may still be recovering from an earlier row. */
    boolean hasRestartedNodes();
  }

  private final Site site;
  private final Row row;
  private final Setting round;
  private final Options options;
  private final SplittableRandom random;
  private final boolean isJudged;
  private final List<String> figures = new ArrayList<>();
  private final Map<String, Double> baselineMillis = new LinkedHashMap<>();
  private Moment start = Moment.now();
  private double settlingSeconds = SETTLING_SECONDS;

  public Trial(Site site, Row row, Setting round, SplittableRandom random) {
    this.site = site;
    this.row = row;
    this.round = round;
    this.random = random;
    options = round.options();
    isJudged = round.hasOneRow() && row.hasTargetsOn().test(site.installation());
  }

  /** Runs the row, and prints its figures. */
  public void run() throws IOException, InterruptedException {
    try {
      row.steps().run(site, this);
    } finally {
      tell(figures.isEmpty() ? "over" : "over: " + String.join(", ", figures));
    }
  }

  Setting round() {
    return round;
  }

  Ledger bulk() {
    return round.bulk();
  }

  SplittableRandom random() {
    return random;
  }

  <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns the leader of some home, or in one of this many cases any node. */
  int leaderOrAny(int oneIn) {
    return random.nextInt(oneIn) == 0
        ? anyOf(site.cluster().ids())
        : site.roles().leader(anyOf(site.homes()));
  }

  void pause(int fromMillis, int toMillis) {
    Waits.pauseMillis(random.nextInt(fromMillis, toMillis));
  }

  /** For a row that would leave too few replicas while nodes recover from an earlier one. */
  void awaitRecovery() {
    if (round.hasRestartedNodes()) {
      site.roles().awaitWell();
    }
  }

  /**
   * Notes that the fault begins now, and which nodes it hits. If it hits none, no call may fail.
   */
  void begin(String fault, List<Integer> victims) {
    round.verdict().harm(victims);
    start = Moment.now();
    tell(fault);
  }

  void begin(String fault, int victim) {
    begin(fault, List.of(victim));
  }

  /** Notes that the fault makes this alarm true for this node. */
  void cause(Member member, Alarm alarm) {
    round.verdict().cause(alarm);
    member.cause(alarm);
  }

  void tell(String what) {
    Verdict.note(row.name() + ": " + what);
  }

  Moment start() {
    return start;
  }

  /** Returns the end of a fault that needs this long to be judged. */
  Moment end(int leastSeconds) {
    return start.plus(Math.max(leastSeconds, options.holdSeconds()));
  }

  /** Waits for a condition until so long after the fault's start. Returns whether it holds. */
  boolean within(double seconds, BooleanSupplier condition) {
    double limit = options.isTimed() || !isJudged ? seconds : seconds + UNTIMED_SECONDS;
    return Waits.until(
        Duration.ofMillis((long) (1_000 * (limit - start.ageSeconds()))), 100, condition);
  }

  void measureBaseline() {
    Moment from = Moment.now();
    from.plus(Math.max(CALM_SECONDS, options.holdSeconds() / 4.0)).await();
    List.of("put", "get")
        .forEach(kind -> baselineMillis.put(kind, site.pulse().meanMillisSince(kind, from)));
  }

  /**
   * Allows the changes of roles so far, and those of a node that returns after its quiet period.
   */
  void allowChanges() {
    settlingSeconds = start.ageSeconds() + LONGEST_QUIET_SECONDS;
  }

  /**
   * Keeps the fault until all calls work and the roles are stable, and judges the time until then.
   */
  void expectService() {
    expectService(TARGET_SECONDS);
  }

  void expectService(int stopSeconds) {
    end(SHORTEST_SECONDS).await();
    within(isJudged ? settlingSeconds + CALM_SECONDS : SETTLING_SECONDS, this::isCalm);
    Pulse pulse = site.pulse();
    expectNone("series that do not work", pulse.stoppedSince(Moment.now().plus(-CALM_SECONDS)));
    expectStop(pulse.longestStopSince(start), stopSeconds);
    figure(pulse.failures().since(start).size() + " calls failed");
    if (options.isTimed()) {
      expectNone("late failures", pulse.failures().since(start.plus(TARGET_SECONDS)));
      expectNone("lost locks", pulse.lostLocks().since(start));
      expectNone("late changes of roles", site.roles().changesSince(start.plus(settlingSeconds)));
    } else if (isJudged) {
      expect(within(settlingSeconds, this::isCalm), "the cluster does not come to rest");
    }
    List<Roles.Change> changes = site.roles().changesSince(start);
    figure(changes.size() + " changes of roles, stood aside " + aside() + ", failed " + failed());
    expectNone(
        "ISRs below a majority",
        changes.stream().filter(change -> !change.hasMajorities()).toList());
  }

  /** A stop counts only as far as it exceeds those of the calm time before the fault. */
  void expectStop(Series.Stop stop, int seconds) {
    figure("longest stop " + stop);
    expect(
        !options.isTimed() || stop.seconds() <= seconds + round.calmStopSeconds(),
        "a stop of " + stop + " instead of " + seconds + " s");
  }

  private boolean isCalm() {
    Moment lately = Moment.now().plus(-CALM_SECONDS);
    return site.roles().changesSince(lately).isEmpty()
        && site.pulse().longestStopSince(lately).seconds() < CALM_SECONDS / 2.0;
  }

  /** Checks that calls no longer stall once the target's time is over. */
  void expectNoRelapse() {
    Series.Stop stop = site.pulse().longestStopSince(start.plus(TARGET_SECONDS));
    expect(!options.isTimed() || stop.seconds() < CALM_SECONDS, "a late stop of " + stop);
  }

  /** Compares the mean times after the target's time with those of {@link #measureBaseline}. */
  void expectSpeed() {
    baselineMillis.forEach((kind, before) -> {
      double millis = site.pulse().meanMillisSince(kind, start.plus(TARGET_SECONDS));
      figure(kind + " " + number(millis) + " ms against " + number(before));
      expect(
          !options.isTimed() || millis <= 1.5 * before,
          "a " + kind + " takes more than 1.5 times as long");
    });
  }

  void expectNobodyAside() {
    expectNoLinkBlamed();
    expectNone("nodes that counted as failed", failed());
  }

  void expectNoLinkBlamed() {
    expectNone("nodes that stood aside", aside());
  }

  private Set<Integer> aside() {
    Set<Integer> ids = new TreeSet<>();
    for (Member member : site.cluster().members()) {
      ASIDE
          .matcher(member.node().log().substring(round.logStart(member.id())))
          .results()
          .forEach(line ->
              ids.add(line.group(1) == null ? member.id() : Integer.parseInt(line.group(1))));
    }
    return ids;
  }

  private List<Integer> failed() {
    return site.roles().changesSince(start).stream()
        .flatMap(change -> Roles.failed(change.view()).stream())
        .distinct()
        .sorted()
        .toList();
  }

  void expect(boolean holds, String violation) {
    require(holds || !isJudged, violation);
  }

  void expectNone(String what, Collection<?> found) {
    if (isJudged) {
      requireNone(what, found);
    }
  }

  void require(boolean holds, String violation) {
    if (!holds) {
      round.verdict().fail(row.name() + ": " + violation);
    }
  }

  void requireNone(String what, Collection<?> found) {
    round.verdict().failOnAny(row.name() + ": " + what, found);
  }

  void figure(String text) {
    figures.add(text);
  }

  static String number(double value) {
    return String.format(Locale.ROOT, value < 10 ? "%.2f" : "%.1f", value);
  }
}
