package io.cairn.reliability.faults;

import io.cairn.reliability.Shell;
import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Member;
import io.cairn.rig.LocalNodes;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Faults that imitate an operator's mistakes with data directories and addresses. */
final class DirectoryFaults {
  private static final String OLD_COPY = "The data directory is an old copy";

  private DirectoryFaults() {}

  /** Deletes the data of a node, which then restarts with its old id. */
  static void wipe(Site site, Trial trial) throws IOException {
    Member member = begin(site, trial, "loses its disk");
    member.kill();
    member.wipe();
    trial.pause(0, 2_000);
    member.start();
    site.roles().awaitWell();
  }

  /**
   * Replaces a node's data directory by a copy that was made before its last start. The node has
   * lost what it confirmed since then, so it must exit. No other node may exit.
   */
  static void putOldCopyBack(Site site, Trial trial) throws IOException {
    Member member = begin(site, trial, "is copied");
    Path copy = copy(site, trial, member);
    site.homes().forEach(home -> OperatorFaults.transfer(site, trial, home));
    trial.pause(500, 3_000);
    List<Integer> killed =
        trial.random().nextBoolean() ? site.cluster().ids() : List.of(member.id());
    trial.begin("kill -9 of the nodes " + killed + ", and the copy is put back", killed);
    killed.parallelStream().forEach(id -> site.cluster().member(id).kill());
    member.wipe();
    Shell.run("cp", "-a", copy + "/.", member.data().toString());
    LocalNodes.delete(copy);
    member.expectEnd();
    site.cluster().startAll();
    member.awaitEnd(OLD_COPY);
    if (trial.random().nextBoolean()) { // as a supervisor would
      member.expectEnd();
      member.start();
      member.awaitEnd(OLD_COPY);
    }
    member.wipe();
    member.start();
    site.roles().awaitWell();
  }

  /** Starts a second process on a copy of a node's directory, on another machine. */
  static void startClone(Site site, Trial trial) throws IOException, InterruptedException {
    Member member = begin(site, trial, "is cloned");
    Path copy = copy(site, trial, member);
    Member clone = site.cluster().cloneOf(member, copy);
    clone.expectEnd();
    clone.start();
    clone.awaitEnd(OLD_COPY);
    trial.requireNone("the clone", clone.takeComplaints());
    clone.channel().shutdownNow();
    LocalNodes.delete(copy);
  }

  /** Copies the directory of a node while it is down, and waits until it is back. */
  private static Path copy(Site site, Trial trial, Member member) throws IOException {
    if (trial.random().nextBoolean()) {
      member.stop();
    } else {
      member.kill();
    }
    Path copy = site.cluster().folder().resolve("copy");
    Shell.run("cp", "-a", member.data().toString(), copy.toString());
    member.start();
    site.roles().awaitWell();
    return copy;
  }

  /** Removes the folder of a shard. The node must copy the shard from its leader. */
  static void removeFolder(Site site, Trial trial) throws IOException {
    trial.awaitRecovery();
    ShardDescription shard = site.roles().shard(trial.anyOf(site.homes()));
    Member member = site.cluster().member(trial.anyOf(shard.getReplicasList()));
    trial.begin(
        "node " + member.id() + " loses the folder of shard " + shard.getShard(), member.id());
    trial.cause(member, Alarm.BAD_DISK);
    member.kill();
    member.checkLog();
    Path folder = member.data().resolve("shards/" + shard.getShard());
    LocalNodes.delete(folder);
    if (trial.random().nextBoolean()) {
      Files.createDirectory(folder); // where it would be mounted
    }
    member.startAsItIs();
    Scrubs.awaitSound(site, true);
  }

  static void changeAddresses(Site site, Trial trial) {
    trial.begin("all nodes get new addresses", site.cluster().ids());
    site.cluster().killAll();
    site.cluster().movePorts();
  }

  private static Member begin(Site site, Trial trial, String what) {
    trial.awaitRecovery();
    Member member = trial.anyOf(site.cluster().members());
    trial.begin("node " + member.id() + " " + what, member.id());
    return member;
  }
}
