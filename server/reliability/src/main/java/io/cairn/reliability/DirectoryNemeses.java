package io.cairn.reliability;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Faults that imitate an operator's mistakes with data directories and addresses. */
final class DirectoryNemeses {
  private static final String OLD_COPY = "The data directory is an old copy";

  private DirectoryNemeses() {}

  /** A member that does not run, and a copy of its data directory. */
  private record Copied(ClusterMember member, Path copy) {

    static Copied of(Stage stage, String name) throws IOException, InterruptedException {
      ClusterMember member = stage.cluster().any(stage.random());
      if (stage.random().nextBoolean()) {
        member.node().stop();
      } else {
        member.killMinusNine();
      }
      Path copy = member.log().resolveSibling(name);
      Shell.run("rm", "-rf", copy.toString());
      Shell.run("cp", "-a", member.data().toString(), copy.toString());
      return new Copied(member, copy);
    }
  }

  /**
   * Replaces a node's data directory by a copy that was made before its last start. The node has
   * lost what it confirmed since then, so it must exit. No other node may exit.
   */
  static final class OldCopy implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      Copied copied = Copied.of(stage, "old-copy");
      ClusterMember member = copied.member();
      member.start();
      cluster.awaitInSync(90);
      for (int shard = 0; shard < FaultyCluster.SHARDS; shard++) {
        OperatorNemeses.transfer(stage, shard);
      }
      stage.pause(500, 3_000);
      boolean all = stage.random().nextBoolean();
      stage.tell(
          String.format(
              Locale.ROOT,
              "kill -9 of %s; node %d gets an old copy of its directory",
              all ? "all nodes" : "one node",
              member.nodeId()));
      List<ClusterMember> killed = all ? cluster.members() : List.of(member);
      killed.parallelStream().forEach(ClusterMember::killMinusNine);
      member.replaceData(copied.copy());
      cluster.startAll();
      member.awaitRefusal(OLD_COPY);
      if (stage.random().nextBoolean()) { // as a supervisor would
        member.start();
        member.awaitRefusal(OLD_COPY);
      }
      member.wipe();
      member.start();
      cluster.awaitInSync(90);
    }
  }

  /** Starts a second process on a copy of a node's directory, on another machine. */
  static final class Clone implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      Copied copied = Copied.of(stage, "clone");
      ClusterMember member = copied.member();
      stage.tell(String.format(Locale.ROOT, "a clone of node %d", member.nodeId()));
      member.start();
      cluster.awaitInSync(90);
      try (ClusterMember clone = cluster.cloneOf(member, copied.copy())) {
        clone.start();
        clone.awaitRefusal(OLD_COPY);
      }
      cluster.awaitInSync(60);
    }
  }

  /** Removes the folder of a shard. The node must copy the shard from its leader. */
  static final class MissingFolder implements Nemesis {
    @Override
    public boolean needsAll() {
      return true;
    }

    @Override
    public void strike(Stage stage) throws Exception {
      ClusterMember member = stage.cluster().any(stage.random());
      int shard = stage.anyShard();
      stage.tell(
          String.format(
              Locale.ROOT, "node %d without its folder of shard %d", member.nodeId(), shard));
      member.killMinusNine();
      member.checkLog();
      Path folder = member.data().resolve("shards").resolve(Integer.toString(shard));
      member.cause(Alarm.BAD_DISK);
      Shell.run("rm", "-r", folder.toString());
      if (stage.random().nextBoolean()) {
        Files.createDirectory(folder); // where it would be mounted
      }
      member.startAsItIs();
      stage.cluster().awaitSound(120, true);
    }
  }

  /** Stops all nodes and starts them with other addresses. */
  static final class NewAddresses implements Nemesis {
    @Override
    public void strike(Stage stage) throws Exception {
      FaultyCluster cluster = stage.cluster();
      stage.tell("new addresses of all nodes");
      cluster.members().parallelStream().forEach(ClusterMember::killMinusNine);
      cluster.moveAll();
      cluster.startAll();
      cluster.awaitInSync(90);
    }
  }
}
