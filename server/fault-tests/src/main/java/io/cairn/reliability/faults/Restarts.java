package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.RaiseLevel;
import java.io.IOException;
import java.util.List;

/** Restarts that an operator plans. With a spare node they harm nobody, so no call may fail. */
final class Restarts {
  private Restarts() {}

  static void inTurn(Site site, Trial trial) throws IOException {
    begin(site, trial, "each node is restarted in turn");
    for (Member member : site.cluster().members()) {
      restart(site, trial, member, member.levels());
    }
    trial.expectNoLinkBlamed();
  }

  /**
   * Upgrades the nodes one after the other to a version that supports one more feature level.
   * Sometimes first upgrades one node and rolls it back. Raises the level at the end, after which
   * the old version must be refused.
   */
  static void upgrade(Site site, Trial trial) throws IOException {
    Cluster cluster = site.cluster();
    int level = site.roles().newest().getLevel();
    Member first = trial.anyOf(cluster.members());
    String old = first.levels();
    String next = level + "-" + (level + 1);
    begin(site, trial, "from the levels " + old + " to " + next);
    if (trial.random().nextBoolean()) {
      restart(site, trial, first, next);
      restart(site, trial, first, old);
    }
    for (Member member : cluster.members()) {
      restart(site, trial, member, next);
    }
    cluster.spare().runAtLevels(next);
    site.roles()
        .insistOn(
            ChangeRequest.newBuilder().setRaiseLevel(RaiseLevel.newBuilder().setLevel(level + 1)));
    cluster.await(
        "the new level on all nodes",
        30,
        () -> cluster.members().stream().allMatch(member -> member.describe().getLevel() > level));
    stop(site, trial, first);
    first.runAtLevels(old);
    first.expectEnd();
    first.start();
    first.awaitEnd("was used at feature level " + (level + 1));
    start(site, trial, first, next);
  }

  private static void begin(Site site, Trial trial, String what) {
    trial.awaitRecovery();
    boolean isHarmless = site.installation().hasSpareNode() && trial.round().hasOneRow();
    trial.begin(what, isHarmless ? List.of() : site.cluster().ids());
  }

  private static void restart(Site site, Trial trial, Member member, String levels)
      throws IOException {
    stop(site, trial, member);
    start(site, trial, member, levels);
  }

  private static void stop(Site site, Trial trial, Member member) {
    site.balancer().drain(member.id());
    trial.round().verdict().setAway(member.id());
    trial.expect(member.stop() == 0, "node " + member.id() + " did not stop cleanly");
    site.balancer().awaitClosed(member.id());
  }

  private static void start(Site site, Trial trial, Member member, String levels)
      throws IOException {
    member.runAtLevels(levels);
    member.start();
    Moment launched = Moment.now();
    site.roles().awaitWell();
    site.balancer().admit(member.id());
    trial.round().verdict().setAway(0);
    trial.tell(
        "well "
            + Math.round(launched.ageSeconds())
            + " s after the restart of node "
            + member.id());
  }
}
