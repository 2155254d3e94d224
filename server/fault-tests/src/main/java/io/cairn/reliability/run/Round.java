package io.cairn.reliability.run;

import com.google.common.base.Throwables;
import io.cairn.client.CairnException;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.faults.Row;
import io.cairn.reliability.faults.Site;
import io.cairn.reliability.faults.Trial;
import io.cairn.reliability.faults.Verdict;
import io.cairn.reliability.load.Ledger;
import io.cairn.reliability.load.Series;
import io.cairn.reliability.load.Users;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One mixture of rows under load, and its verdict:
 *
 * <ul>
 *   <li>Nothing that was acknowledged is lost, and the histories of the {@link Users} keep all
 *       guarantees.
 *   <li>While only a minority is harmed, the cluster serves. Afterwards it becomes well by itself.
 *   <li>If no node is harmed, no call fails.
 *   <li>Every alarm is true, and no node ends without a reason.
 * </ul>
 */
final class Round implements Trial.Setting {
  private static final int CALM_MILLIS = 2_000;
  private static final int LATEST_START_MILLIS = 4_000;

  /** The longest stop that each row may cause while the majority is healthy. */
  private static final int STOP_SECONDS = 15;

  /** No row keeps its fault for longer, so each further row may delay a wait by as much. */
  private static final int LONGEST_FAULT_SECONDS = 120;

  /** These leave the replicas alone, so a status has nothing to report unless they harm a node. */
  private static final Set<Row.Part> CALM_PARTS = Set.of(Row.Part.CALLS, Row.Part.NETWORK);

  private final Site site;
  private final Cluster cluster;
  private final Trial.Options options;
  private final int number;
  private final List<Row> rows;
  private final Verdict verdict = new Verdict();
  private final Ledger bulk;
  private final Map<Row.Part, Semaphore> turns = new EnumMap<>(Row.Part.class);
  private final Map<Integer, Integer> logStarts = new HashMap<>();
  private final CountDownLatch mainRows;
  private double calmStopSeconds;
  private volatile boolean hasRestartedNodes;

  /**
   * The end of a round.
   *
   * @param checked the number of operations that were put in order
   * @param canGoOn false if the cluster has not recovered
   */
  record Result(boolean hasPassed, long checked, long confirmed, boolean canGoOn) {}

  Round(Site site, Trial.Options options, int number, List<Row> rows) {
    this.site = site;
    cluster = site.cluster();
    this.options = options;
    this.number = number;
    this.rows = rows;
    bulk = site.load().newLedger("bulk-" + number + "/");
    mainRows = new CountDownLatch((int) rows.stream().filter(row -> !row.isCompanion()).count());
    Stream.of(Row.Part.values()).forEach(part -> turns.put(part, new Semaphore(1, true)));
  }

  /**
   * @param choices gives each row the source of its choices
   */
  Result run(SplittableRandom random, Function<Row, SplittableRandom> choices)
      throws IOException, InterruptedException {
    boolean isBusy = isBusy(random);
    prepare(isBusy);
    boolean isCalm = !isBusy && rows.stream().allMatch(row -> CALM_PARTS.containsAll(row.parts()));
    Moment start = Moment.now();
    Users users = new Users(site.load(), number, isBusy, new Random(random.nextLong()));
    boolean canGoOn = false;
    try (Observer observer =
        new Observer(
            cluster, verdict, number == 1 ? List.of() : Observer.problems(cluster), isCalm)) {
      Waits.pauseMillis(rows.isEmpty() ? 5 * CALM_MILLIS : CALM_MILLIS);
      calmStopSeconds = site.pulse().longestStopSince(start).seconds();
      strike(random, choices);
      Moment healed = Moment.now();
      site.awaitService();
      Verdict.note("well after " + Math.round(healed.ageSeconds()) + " s");
      judgeService(start);
      users.check(site.roles()).forEach(verdict::fail);
      bulk.wrongIn(site.load().patient()).forEach(verdict::fail);
      bulk.deleteAll(site.load().patient());
      if (verdict.harmed().isEmpty()) {
        Waits.until(Duration.ofMinutes(2), 500, () -> observer.newProblems().isEmpty());
        verdict.failOnAny("problems that last without a fault", observer.newProblems());
      }
      canGoOn = true;
    } catch (NotInTimeException | CairnException stuck) {
      verdict.fail(String.valueOf(stuck.getMessage()));
      verdict.failOnAny("problems", Observer.problems(cluster));
      cluster.dumpThreads();
    }
    cluster.members().forEach(member -> member.takeComplaints().forEach(verdict::fail));
    if (!verdict.hasPassed()) {
      users.writeHistory(cluster.folder().resolve("round-" + number + ".history"));
      site.roles().changesSince(start).stream()
          .limit(40)
          .forEach(change -> System.out.println("  " + change));
    }
    return new Result(verdict.hasPassed(), users.checked(), bulk.count(), canGoOn);
  }

  private boolean isBusy(SplittableRandom random) {
    return switch (rows.size()) {
      case 0 -> random.nextBoolean();
      case 1 -> !rows.getFirst().isMeasured();
      default -> rows.stream().noneMatch(row -> row.parts().contains(Row.Part.CALLS));
    };
  }

  private void prepare(boolean isBusy) {
    cluster.extendWaitsBy(options.isTimed() ? 0 : Trial.UNTIMED_SECONDS);
    site.roles().awaitWell();
    // Each node counts its own quiet period after a fault, which may outlast the controller's.
    cluster.await(
        "the end of all quiet periods", LONGEST_FAULT_SECONDS, () -> !Observer.isAnyAside(cluster));
    if (!isBusy && site.installation().isLean()) {
      cluster.ids().forEach(site.roles()::lead);
    }
    cluster.ids().forEach(site.balancer()::admit);
    site.awaitService();
    if (number == 1) {
      Waits.until(Duration.ofMinutes(2), 500, () -> Observer.problems(cluster).isEmpty());
      verdict.failOnAny("problems after the first start", Observer.problems(cluster));
    } else {
      cluster.members().forEach(member -> logStarts.put(member.id(), member.node().log().length()));
    }
  }

  private void strike(SplittableRandom random, Function<Row, SplittableRandom> choices)
      throws InterruptedException {
    if (rows.size() > 1) {
      cluster.extendWaitsBy(LONGEST_FAULT_SECONDS * (rows.size() - 1));
    }
    List<Thread> threads = new ArrayList<>();
    for (Row row : rows) {
      long delayMillis =
          row.isCompanion()
              ? 0
              : random.nextInt(rows.size() == 1 ? LATEST_START_MILLIS / 4 : LATEST_START_MILLIS);
      SplittableRandom own = choices.apply(row);
      threads.add(new Thread(() -> strike(row, delayMillis, own), row.name()));
    }
    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }
    cluster.extendWaitsBy(options.isTimed() ? 0 : Trial.UNTIMED_SECONDS);
  }

  private void strike(Row row, long delayMillis, SplittableRandom random) {
    Waits.pauseMillis(delayMillis);
    List<Semaphore> needed = row.parts().stream().sorted().map(turns::get).toList();
    needed.forEach(Semaphore::acquireUninterruptibly);
    try {
      try {
        new Trial(site, row, this, random).run();
      } finally {
        heal(row.parts());
      }
    } catch (NotInTimeException stuck) {
      verdict.fail(row.name() + ": " + stuck.getMessage());
    } catch (IOException | InterruptedException | RuntimeException failed) {
      verdict.fail(row.name() + " broke off: " + Throwables.getStackTraceAsString(failed));
    } finally {
      needed.forEach(Semaphore::release);
      if (!row.isCompanion()) {
        mainRows.countDown();
      }
    }
  }

  private void heal(Set<Row.Part> parts) throws IOException {
    if (parts.contains(Row.Part.NETWORK)) {
      site.router().heal();
    }
    if (parts.contains(Row.Part.DISKS)) {
      cluster.members().forEach(Member::mendDisk);
      cluster.spare().mendDisk();
    }
    if (parts.contains(Row.Part.PROCESSES)) {
      hasRestartedNodes = true;
      cluster.startAll();
    }
  }

  private void judgeService(Moment start) {
    Set<Integer> harmed = verdict.harmed();
    if (harmed.isEmpty()) {
      verdict.failOnAny(
          "plain calls that failed without a cause", site.load().trickle().failuresSince(start));
      verdict.failOnAny(
          "calls of the client that failed without a cause", site.pulse().failures().since(start));
      if (options.isTimed()) { // a lock is lost by time alone
        verdict.failOnAny(
            "locks that were lost without a cause", site.pulse().lostLocks().since(start));
      }
    }
    if (harmed.size() <= (site.installation().hasSpareNode() ? 1 : 0)) {
      Series.Stop stop = site.pulse().longestStopSince(start);
      Verdict.note("longest stop " + stop);
      if (stop.seconds()
          > STOP_SECONDS * Math.max(1, rows.size())
              + 3 * calmStopSeconds
              + (options.isTimed() ? 0 : Trial.UNTIMED_SECONDS)) {
        verdict.fail("a healthy majority did not serve for " + stop);
      }
    }
  }

  @Override
  public Trial.Options options() {
    return options;
  }

  @Override
  public Verdict verdict() {
    return verdict;
  }

  @Override
  public Ledger bulk() {
    return bulk;
  }

  @Override
  public double calmStopSeconds() {
    return calmStopSeconds;
  }

  @Override
  public int logStart(int id) {
    return logStarts.getOrDefault(id, 0);
  }

  @Override
  public boolean hasOneRow() {
    return rows.size() == 1;
  }

  @Override
  public boolean goesOn() {
    return mainRows.getCount() > 0;
  }

  @Override
  public boolean hasRestartedNodes() {
    return hasRestartedNodes;
  }
}
