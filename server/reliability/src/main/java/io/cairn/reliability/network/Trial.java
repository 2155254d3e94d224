package io.cairn.reliability.network;

import io.cairn.rig.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/** One case under way: the targets that cases share, and its figures and violations. */
final class Trial {
  /** All calls work again this long after a fault has begun. */
  static final int TARGET_SECONDS = 10;

  /** No role changes later than this. It is longer, because leaders are spread after a failover. */
  private static final int SETTLING_SECONDS = 20;

  /** A fault that has shown no effect by then counts as harmless in a short run. */
  private static final int SHORTEST_SECONDS = 7;

  private static final int CALM_SECONDS = 3;
  private static final int LONGEST_QUIET_SECONDS = 60;
  private static final int UNTIMED_SECONDS = 60;
  private static final Pattern ASIDE = Pattern.compile("(?:[Nn]ode (\\d+) )?stands aside");

  private final Site site;
  private final Writes bulk = new Writes("bulk/");
  private final List<String> figures = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<Integer, Integer> logStarts = new HashMap<>();
  private final Map<String, Double> baselineMillis = new LinkedHashMap<>();
  private Moment start;
  private double settlingSeconds = SETTLING_SECONDS;

  /** Creates a trial that covers the time from {@code start}, unless {@link #begin} is called. */
  Trial(Site site, Moment start) {
    this.site = site;
    this.start = start;
  }

  /** The writes of this case alone. They are checked and deleted when it has ended. */
  Writes bulk() {
    return bulk;
  }

  Moment start() {
    return start;
  }

  void measureBaseline() {
    Moment from = Moment.now();
    from.plus(Math.max(CALM_SECONDS, site.options().holdSeconds() / 4.0)).await();
    List.of("put", "get")
        .forEach(kind -> baselineMillis.put(kind, site.load().meanMillisSince(kind, from)));
  }

  /** Notes that the fault begins now. */
  void begin(String fault) {
    site.cluster().ids().forEach(id -> logStarts.put(id, site.cluster().node(id).log().length()));
    start = Moment.now();
    System.out.println("  " + start + " fault: " + fault + "; " + site.roles());
  }

  /** Returns the end of a fault that needs this long to be judged. */
  Moment end(int leastSeconds) {
    return start.plus(Math.max(leastSeconds, site.options().holdSeconds()));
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
    within(settlingSeconds + CALM_SECONDS, this::isCalm);
    Moment lately = Moment.now().plus(-CALM_SECONDS);
    expectNone("series that do not work", site.load().stoppedSince(lately));
    SteadyLoad.Stop stop = site.load().longestStopSince(start);
    figure("longest stop " + number(stop.seconds()) + " s (" + stop.series() + ")");
    figure(site.load().failuresSince(start).size() + " calls failed");
    if (site.options().isTimed()) {
      expect(stop.seconds() <= stopSeconds, "a stop of more than " + stopSeconds + " s");
      expectNone("late failures", site.load().failuresSince(start.plus(TARGET_SECONDS)));
      expectNone("lost locks", site.load().lostLocksSince(start));
      expectNone("late changes of roles", site.roles().changesSince(start.plus(settlingSeconds)));
    } else {
      expect(within(settlingSeconds, this::isCalm), "the cluster does not come to rest");
    }
  }

  private boolean isCalm() {
    Moment lately = Moment.now().plus(-CALM_SECONDS);
    return site.roles().changesSince(lately).isEmpty()
        && site.load().longestStopSince(lately).seconds() < CALM_SECONDS / 2.0;
  }

  /** Checks that calls no longer stall once the target's time is over. */
  void expectNoRelapse() {
    SteadyLoad.Stop stop = site.load().longestStopSince(start.plus(TARGET_SECONDS));
    expect(
        !site.options().isTimed() || stop.seconds() < CALM_SECONDS,
        "a late stop of " + number(stop.seconds()) + " s (" + stop.series() + ")");
  }

  /** Compares the mean times after the target's time with those of {@link #measureBaseline}. */
  void expectSpeed() {
    baselineMillis.forEach(
        (kind, before) -> {
          double millis = site.load().meanMillisSince(kind, start.plus(TARGET_SECONDS));
          figure(kind + " " + number(millis) + " ms against " + number(before));
          expect(millis <= 1.5 * before, "a " + kind + " takes more than 1.5 times as long");
        });
  }

  /** Waits for a condition until so long after the fault's start. Returns whether it holds. */
  boolean within(double seconds, BooleanSupplier condition) {
    double limit = site.options().isTimed() ? seconds : seconds + UNTIMED_SECONDS;
    return Waits.until(
        Duration.ofMillis((long) (1_000 * (limit - start.ageSeconds()))), 100, condition);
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
    for (int id : site.cluster().ids()) {
      ASIDE
          .matcher(site.cluster().node(id).log().substring(logStarts.getOrDefault(id, 0)))
          .results()
          .forEach(line -> ids.add(line.group(1) == null ? id : Integer.parseInt(line.group(1))));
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

  /** Makes the checks that hold for every fault. */
  void finish() {
    List<Roles.Change> changes = site.roles().changesSince(start);
    figure(changes.size() + " changes of roles, stood aside " + aside() + ", failed " + failed());
    expectNone(
        "ISRs below a majority",
        changes.stream().filter(change -> !change.hasMajorities()).toList());
    expectNone(
        "nodes that ended",
        site.cluster().ids().stream()
            .filter(id -> site.cluster().node(id).hasEndedByItself())
            .toList());
    if (!hasPassed()) {
      changes.stream().limit(20).forEach(change -> System.out.println("  " + change));
    }
  }

  void expect(boolean holds, String violation) {
    if (!holds) {
      fail(violation);
    }
  }

  void expectNone(String what, Collection<?> found) {
    expect(found.isEmpty(), what + " (" + found.size() + "): " + found.stream().limit(3).toList());
  }

  void fail(String violation) {
    violations.add(violation);
  }

  void figure(String text) {
    figures.add(text);
  }

  static String number(double value) {
    return String.format(Locale.ROOT, value < 10 ? "%.2f" : "%.1f", value);
  }

  boolean hasPassed() {
    return violations.isEmpty();
  }

  void print(String name) {
    System.out.println(
        (hasPassed() ? "passed " : "FAILED ") + name + ": " + String.join(", ", figures));
    violations.forEach(violation -> System.out.println("  wrong: " + violation));
  }
}
