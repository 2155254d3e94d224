package io.cairn.reliability.faults;

import io.cairn.reliability.Shell;
import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.bed.Moment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Disks that freeze, fill up, fail or lose their power. */
final class DiskFaults {
  private DiskFaults() {}

  /** Stops all writes to a disk again and again for a while, so that every sync waits. */
  static void freeze(Site site, Trial trial) throws IOException {
    Member member = anyMember(site, trial);
    String disk = member.data().resolveSibling("").toString();
    trial.begin("the disk of node " + member.id() + " freezes again and again", member.id());
    for (int i = 0; i < 8; i++) {
      Shell.run("fsfreeze", "-f", disk);
      try {
        trial.pause(50, i == 4 ? 3_000 : 900);
      } finally {
        Shell.run("fsfreeze", "-u", disk);
      }
      trial.pause(10, 300);
    }
  }

  /** Fills a disk with other files, and deletes them again. */
  static void fill(Site site, Trial trial) throws IOException {
    Member member = site.cluster().member(trial.leaderOrAny(4));
    Path ballast = member.data().resolveSibling("ballast");
    Path rest = member.data().resolveSibling("rest");
    site.cluster().await("the start of node " + member.id(), 60, member::tryHoldStarts);
    try {
      trial.begin("the disk of node " + member.id() + " is full", member.id());
      trial.cause(member, Alarm.FULL_DISK);
      // The node writes too, so only the last part can be exact.
      long most = Files.getFileStore(ballast.resolveSibling("")).getUsableSpace() - (128 << 20);
      Shell.run("fallocate", "-l", Long.toString(most), ballast.toString());
      Shell.run(
          "sh", "-c", "dd if=/dev/zero of=\"$0\" bs=4096 2>/dev/null || true", rest.toString());
      trial.pause(3_000, 8_000);
      if (site.installation().hasSpareNode()) {
        Moment full = Moment.now();
        trial.expect(
            trial.within(
                trial.start().ageSeconds() + Trial.TARGET_SECONDS,
                () -> site.pulse().stoppedSince(full).isEmpty()),
            "the others do not take over while the disk is full");
      }
    } finally {
      Files.deleteIfExists(ballast);
      Files.deleteIfExists(rest);
      Shell.run(
          "sync",
          "-f",
          ballast.resolveSibling("").toString()); // otherwise a power cut restores the files
      member.allowStarts();
    }
  }

  /** The spare node has no disk of its own. */
  private static Member anyMember(Site site, Trial trial) {
    int id = trial.leaderOrAny(2);
    return site.cluster().member(site.cluster().ids().contains(id) ? id : 1);
  }

  /**
   * Cuts the power of all nodes at once. The processes are stopped before the disks are copied.
   * Otherwise a node could confirm a write that is not in its copy.
   */
  static void cutPower(Site site, Trial trial) throws IOException {
    Cluster cluster = site.cluster();
    trial.pause(0, 3_000);
    trial.begin("all nodes lose their power", cluster.ids());
    cluster.members().forEach(member -> member.node().pause());
    cluster.disks().keepAll();
    cluster.killAll();
    cluster.disks().bringBackAll();
  }

  /**
   * From now on every sync of a node fails. It must end by itself, and a standalone node must
   * confirm no later write.
   */
  static void failSyncs(Site site, Trial trial) {
    trial.awaitRecovery();
    Member member =
        site.cluster()
            .member(trial.anyOf(site.roles().shard(trial.anyOf(site.homes())).getReplicasList()));
    trial.begin("each sync of node " + member.id() + " fails", member.id());
    trial.cause(member, Alarm.BAD_DISK);
    member.expectEnd();
    member.disk().failSyncs();
    Moment inForce = Moment.now();
    member.awaitEnd("");
    trial.figure("ended after " + Trial.number(inForce.ageSeconds()) + " s");
    trial.require(
        site.installation().nodes() > 1 || !site.load().ledger().hasConfirmedOneSentAfter(inForce),
        "a write was confirmed although its sync failed");
  }
}
