package io.cairn.reliability.network;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.rig.NotInTimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Runs {@link Cases} one after the other on one cluster. {@link Namespaces} starts it. */
public final class NetworkRun {
  private NetworkRun() {}

  /** Exits with 0 if all cases have passed, with 1 if not, and with 2 if the run broke off. */
  public static void main(String[] arguments) {
    try {
      Namespaces.bindToCaller();
      System.exit(run(Options.parse(List.of(arguments))) ? 0 : 1);
    } catch (IllegalArgumentException | IOException failed) {
      System.err.println(failed);
      System.exit(2);
    }
  }

  private static boolean run(Options options) throws IOException {
    Map<String, Cases.Case> cases = Cases.matching(options.cases());
    Site site = Site.start(options);
    Moment idleSince = Moment.now();
    site.settle();
    List<String> failed = new ArrayList<>();
    for (Map.Entry<String, Cases.Case> each : cases.entrySet()) {
      Trial trial = new Trial(site, idleSince);
      try {
        judge(each.getValue(), site, trial);
        recover(site, trial);
      } finally {
        trial.print(each.getKey());
      }
      if (!trial.hasPassed()) {
        failed.add(each.getKey());
      }
      idleSince = Moment.now();
    }
    try (CairnClient client = site.cluster().client().build()) {
      int confirmed = site.writes().count();
      Set<String> lost = site.writes().lost(client);
      lost.stream().limit(20).forEach(key -> System.out.println("lost: " + key));
      System.out.printf(
          Locale.ROOT,
          "%d cases passed, %d failed %s; %d of %d confirmed writes lost%n",
          cases.size() - failed.size(),
          failed.size(),
          failed,
          lost.size(),
          confirmed);
      return failed.isEmpty() && lost.isEmpty();
    }
  }

  private static void judge(Cases.Case steps, Site site, Trial trial) {
    try {
      steps.run(site, trial);
    } catch (IOException | RuntimeException failed) {
      trial.fail("the case broke off: " + failed);
    }
    trial.finish();
    site.router().heal();
    System.out.println("  " + Moment.now() + " healed");
  }

  private static void recover(Site site, Trial trial) {
    Moment healed = Moment.now();
    try {
      site.settle();
    } catch (NotInTimeException stuck) {
      trial.fail("after the fault, " + stuck.getMessage());
      site.restart(site.cluster().ids());
      site.settle();
    }
    trial.figure("well after " + Trial.number(healed.ageSeconds()) + " s");
    try (CairnClient client = site.cluster().client().build()) {
      trial.expectNone("confirmed writes lost", trial.bulk().lost(client));
      trial.bulk().deleteAll(client);
    } catch (CairnException failed) {
      trial.fail("its writes cannot be checked: " + failed);
    }
  }
}
