package io.cairn.reliability.run;

import io.cairn.reliability.bed.Equipment;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.reliability.bed.Namespaces;
import io.cairn.reliability.faults.Row;
import io.cairn.reliability.faults.Scrubs;
import io.cairn.reliability.faults.Site;
import io.cairn.reliability.faults.Verdict;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The life of one installation: a {@link Round} after the other. {@link Run} starts it in {@link
 * Namespaces} of its own.
 */
public final class Life {
  static final String ROUND = "round ";
  static final String FAILED = "FAILED ";

  private final Plan plan;
  private final Site site;
  private final Map<String, Integer> uses = new TreeMap<>();
  private final List<String> failed = new ArrayList<>();
  private int rounds;
  private long checked;
  private long confirmed;

  private Life(Plan plan, Site site) {
    this.plan = plan;
    this.site = site;
  }

  /**
   * Takes {@code CAIRN FOLDER CGROUPS} and a {@link Plan}. Exits with 0 if all rounds have passed,
   * with 1 if not, and with 2 if it broke off.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Namespaces.bindToCaller();
    Plan plan = Plan.parse(List.of(arguments).subList(3, arguments.length));
    Site site =
        Site.start(
            new Equipment(
                plan.installation(), Path.of(arguments[0]), Path.of(arguments[1]), arguments[2]));
    Verdict.note("well " + Math.round(site.firstStartSeconds()) + " s after the first start");
    Runtime.getRuntime().halt(new Life(plan, site).live() ? 0 : 1);
  }

  private boolean live() throws IOException, InterruptedException {
    Dealer dealer = new Dealer(plan);
    SplittableRandom random = new SplittableRandom(plan.seed() + 1);
    Moment began = Moment.now();
    boolean goesOn = true;
    while (goesOn) {
      List<Row> rows = dealer.next();
      String names =
          rows.isEmpty()
              ? "no fault"
              : rows.stream().map(Row::name).collect(Collectors.joining(" + "));
      System.out.println(ROUND + ++rounds + ": " + names);
      Moment start = Moment.now();
      Round.Result result =
          new Round(site, plan.options(), rounds, rows).run(random.split(), this::choicesOf);
      checked += result.checked();
      confirmed += result.confirmed();
      System.out.println(
          (result.hasPassed() ? "passed " : FAILED)
              + names
              + " in "
              + Math.round(start.ageSeconds())
              + " s, "
              + result.checked()
              + " operations checked");
      if (!result.hasPassed()) {
        failed.add(names);
      }
      boolean isOver =
          plan.rounds() > 0
              ? rounds == plan.rounds()
              : plan.each() == 0 && began.ageSeconds() > plan.duration().toSeconds();
      // A row that runs alone is judged whatever the others did. After a failed mixture, the files
      // stay as they are.
      goesOn =
          !isOver && dealer.hasNext() && result.canGoOn() && (failed.isEmpty() || plan.each() > 0);
    }
    boolean hasPassed = failed.isEmpty() && endsSound();
    System.out.printf(
        Locale.ROOT,
        "%d rounds passed, %d failed %s; %d operations checked, %d writes confirmed%n",
        rounds - failed.size(),
        failed.size(),
        failed,
        checked,
        confirmed + site.load().ledger().count());
    return hasPassed;
  }

  /**
   * A row's choices depend only on the seed and on how often it has run, so it can be repeated
   * alone.
   */
  private SplittableRandom choicesOf(Row row) {
    int before = uses.merge(row.name(), 1, Integer::sum) - 1;
    return new SplittableRandom(31 * plan.seed() + row.name().hashCode() + 1_000_003L * before);
  }

  /** Compares the replicas. Then kills all nodes, and checks their logs. */
  private boolean endsSound() throws IOException {
    Scrubs.awaitSound(site, false);
    site.cluster().killAll();
    Verdict verdict = new Verdict();
    for (Member member : site.cluster().members()) {
      member.checkLog();
      member.takeComplaints().forEach(verdict::fail);
    }
    return verdict.hasPassed();
  }
}
