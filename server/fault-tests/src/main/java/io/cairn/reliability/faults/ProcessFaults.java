package io.cairn.reliability.faults;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SetSetting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/** Faults that kill or pause processes. The run starts again what they leave dead. */
final class ProcessFaults {
  private static final int LONGER_THAN_TIMEOUTS_MILLIS = 4_500;
  private static final int RESTART_SECONDS = 30;

  private ProcessFaults() {}

  /** Prefers a leader that is not the controller, which is left to {@link #killController}. */
  static void killLeader(Site site, Trial trial) {
    trial.awaitRecovery();
    List<Integer> leaders =
        site.homes().stream()
            .map(site.roles()::leader)
            .filter(id -> id != site.roles().controller())
            .toList();
    int victim = leaders.isEmpty() ? site.roles().nextVictim() : trial.anyOf(leaders);
    site.roles().lead(victim);
    failOver(site, trial, victim, "a leader");
  }

  static void killController(Site site, Trial trial) {
    trial.awaitRecovery();
    failOver(site, trial, site.roles().controller(), "the controller");
  }

  /**
   * The node stays dead until all calls work, so the transactions that it left behind lock no key.
   */
  private static void failOver(Site site, Trial trial, int victim, String role) {
    trial.begin("kill -9 of node " + victim + ", " + role, victim);
    site.cluster().member(victim).kill();
    site.awaitCalls();
    trial.figure("longest stop " + site.pulse().longestStopSince(trial.start()));
    trial.pause(0, 3_000);
  }

  static void killFollower(Site site, Trial trial) {
    int victim = site.roles().follower(trial.anyOf(site.homes()));
    trial.begin("kill -9 of node " + victim + ", a follower", victim);
    site.cluster().member(victim).kill();
    trial.pause(0, 4_000);
  }

  /**
   * In one of four cases the node is killed again while it starts. A client must get all
   * interrupted writes through.
   */
  static void killAny(Site site, Trial trial) throws IOException {
    Member member = trial.anyOf(site.cluster().members());
    trial.begin("kill -9 of node " + member.id(), member.id());
    member.kill();
    if (trial.random().nextInt(4) == 0) {
      member.start();
      trial.pause(0, (int) (1_000 * site.firstStartSeconds()));
      trial.tell("and again while it starts");
      member.kill();
    }
    member.start();
    site.awaitService();
    trial.expectNone(
        "writes that a patient client gave up", site.load().patientFailures().since(trial.start()));
  }

  static void killAll(Site site, Trial trial) {
    trial.begin("kill -9 of all nodes", site.cluster().ids());
    site.cluster().killAll();
    trial.pause(0, 1_500);
  }

  /**
   * Kills all nodes during changes of the metadata, and sometimes again during their start or first
   * election. A new client must be served within 30 s, or on a slow machine in twice the time of
   * the cluster's first start.
   */
  static void killInAnyOrder(Site site, Trial trial) throws InterruptedException {
    trial.begin("kill -9 of all nodes in turn", site.cluster().ids());
    Thread changes = new Thread(() -> changeMetadata(site), "changes");
    changes.start();
    trial.pause(0, 1_000);
    inAnyOrder(site, trial, Member::kill, trial.random().nextBoolean() ? 1 : 500);
    changes.join();
    if (trial.random().nextInt(4) == 0) {
      inAnyOrder(site, trial, Member::startAsItIs, 500);
      trial.pause(0, (int) (1_000 * site.firstStartSeconds()));
      inAnyOrder(site, trial, Member::kill, 1_000);
    }
    inAnyOrder(site, trial, Member::startAsItIs, 1_000);
    Moment launched = Moment.now();
    try (CairnClient client = site.cluster().client().build()) {
      site.cluster().await("a served client", 300, () -> isServed(client));
    }
    site.roles().awaitWell();
    trial.figure("serves after " + Trial.number(launched.ageSeconds()) + " s");
    trial.expect(
        !trial.round().options().isTimed()
            || launched.ageSeconds() < Math.max(RESTART_SECONDS, 2 * site.firstStartSeconds()),
        "the restart is slow");
  }

  /** Goes on until a change fails. */
  private static void changeMetadata(Site site) {
    SetSetting.Builder lease = SetSetting.newBuilder().setName("read-lease");
    int turn = site.roles().newest().getReadLeaseMillis() == 0 ? 1 : 0;
    while (site.roles()
        .change(ChangeRequest.newBuilder().setSetSetting(lease.setValue(turn % 2 * 200 + "ms")))
        .isOk()) {
      turn++;
    }
  }

  private static boolean isServed(CairnClient client) {
    try {
      client.delete(new byte[] {'-'});
      return true;
    } catch (CairnException notYet) {
      return false;
    }
  }

  private static void inAnyOrder(
      Site site, Trial trial, Consumer<Member> action, int mostMillisBefore) {
    List<Member> members = new ArrayList<>(site.cluster().members());
    Collections.shuffle(members, new Random(trial.random().nextLong()));
    for (Member member : members) {
      trial.pause(0, mostMillisBefore);
      action.accept(member);
    }
  }

  /** Makes a process hang for longer than all timeouts, and then continue. */
  static void pause(Site site, Trial trial) {
    Member member = site.cluster().member(trial.leaderOrAny(3));
    trial.begin("SIGSTOP of node " + member.id(), member.id());
    member.node().pause();
    trial.pause(LONGER_THAN_TIMEOUTS_MILLIS, LONGER_THAN_TIMEOUTS_MILLIS + 3_000);
    member.node().resume();
  }
}
