package io.cairn.cli.demo;

import io.cairn.cli.cluster.ClusterView;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import io.cairn.rig.LocalCluster;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.SetSetting;
import io.cairn.v1.ShardDescription;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The demo scenario in which a cluster grows under write load: shards are split, two nodes join and
 * get their share of the replicas, and one node is lost for good and replaced.
 */
final class DemoGrowth {

  private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int REPLICAS = 3;

  private final LocalCluster cluster;
  private final CairnClient observer;
  private final DemoLoad load;
  private final DemoNarrator story;
  // The count of confirmed writes, and the time, when the last progress line was printed.
  private int confirmedAtLastLine;
  private long lastLineNanos = System.nanoTime();

  DemoGrowth(LocalCluster cluster, CairnClient observer, DemoLoad load, DemoNarrator story) {
    this.cluster = cluster;
    this.observer = observer;
    this.load = load;
    this.story = story;
  }

  /** Runs the scenario for about this duration, or longer if replicas are still moving. */
  void playFor(Duration duration) throws InterruptedException {
    await("three nodes in sync", now -> now.getShardsCount() > 0 && isSettled(now));
    story.tell("Three nodes hold one shard. Writes begin: STRONG, 1 KiB each.");
    story.add(
        "So that much happens soon, a shard is divided from 4 MiB on (not 8 GiB), and a node");
    story.add("is replaced when it has been away for 3 s (not 10 minutes).");
    set("split-size", "4MiB");
    set("repair-after", "3s");
    load.start();
    long part = duration.toNanos() / 5;
    showFor(part);
    join(4);
    showFor(part);
    join(5);
    showFor(part);
    lose();
    showFor(part);
    load.stop();
    story.tell("Writes have ended. The last replicas move.");
    await("three replicas of each shard in sync", DemoGrowth::isSettled);
    // No replica may move during the comparison. Moves in progress finish first.
    set("placement-hold", "on");
    set("split-size", "0");
    await("the end of the last move", DemoGrowth::isSettled);
  }

  private void set(String name, String value) {
    observer.change(
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName(name).setValue(value))
            .build());
  }

  private void join(int nodeId) {
    story.tell("Node " + nodeId + " is started. Nobody tells the cluster what to do with it.");
    cluster.join();
    await("a replica on node " + nodeId, now -> held(now).getOrDefault(nodeId, 0) > 0);
    show();
  }

  /** Kills the node with the most replicas, other than the controller. */
  private void lose() {
    DescribeResponse now = observer.describe();
    int lost =
        held(now).entrySet().stream()
            .filter(entry -> entry.getKey() != now.getController())
            .max(Map.Entry.comparingByValue())
            .orElseThrow()
            .getKey();
    load.forgetGaps();
    cluster.node(lost).close();
    story.tell("kill -9 of node " + lost + ", which never comes back.");
    await("no replica on node " + lost, then -> !held(then).containsKey(lost));
    story.tell(
        "Other nodes have its replicas. Longest time between two confirmed writes: "
            + DemoNarrator.seconds(load.longestGapNanos())
            + ".");
  }

  private void showFor(long nanos) throws InterruptedException {
    long endNanos = System.nanoTime() + nanos;
    while (endNanos - System.nanoTime() > LINE_NANOS) {
      TimeUnit.NANOSECONDS.sleep(LINE_NANOS);
      show();
    }
    TimeUnit.NANOSECONDS.sleep(Math.max(0, endNanos - System.nanoTime()));
  }

  private void show() {
    DescribeResponse now = observer.describe();
    int confirmed = load.confirmedCount();
    long nanos = System.nanoTime() - lastLineNanos;
    String moving =
        now.getShardsList().stream()
            .filter(shard -> shard.getAdding() != 0)
            .map(shard -> "shard " + shard.getShard() + " moves to node " + shard.getAdding())
            .collect(Collectors.joining(", "));
    story.tell(
        String.format(
            Locale.ROOT,
            "shards: %d; replicas: %s; confirmed: %s%s",
            now.getShardsCount(),
            held(now).entrySet().stream()
                .map(entry -> entry.getValue() + " on node " + entry.getKey())
                .collect(Collectors.joining(", ")),
            Units.rate(confirmed - confirmedAtLastLine, nanos),
            moving.isEmpty() ? "" : "; " + moving));
    confirmedAtLastLine = confirmed;
    lastLineNanos = System.nanoTime();
  }

  /** Returns the number of replicas by node, without the nodes that have none. */
  private static Map<Integer, Integer> held(DescribeResponse cluster) {
    Map<Integer, Integer> held = new TreeMap<>();
    cluster
        .getShardsList()
        .forEach(shard ->
            shard.getReplicasList().forEach(nodeId -> held.merge(nodeId, 1, Integer::sum)));
    return held;
  }

  private static boolean isSettled(DescribeResponse cluster) {
    return cluster.getShardsList().stream()
        .allMatch(shard ->
            shard.getLeader() != 0
                && shard.getAdding() == 0
                && shard.getSplitAt().isEmpty()
                && shard.getReplicasCount() == REPLICAS
                && shard.getInSyncReplicasCount() == REPLICAS);
  }

  private void await(String what, Predicate<DescribeResponse> reached) {
    DemoNodes.await(observer, what, reached);
  }

  /**
   * Reads each shard from each of its replicas. Returns true if no acknowledged write is missing,
   * and the replicas of a shard hold the same data.
   */
  boolean check() {
    BitSet left = load.confirmed();
    boolean equal = true;
    long keys = 0;
    List<ShardDescription> shards = observer.describe().getShardsList();
    for (ShardDescription shard : shards) {
      Set<String> digests = new HashSet<>();
      long keysOfShard = 0;
      for (int nodeId : shard.getReplicasList()) {
        DemoCheck check =
            DemoCheck.of(
                cluster.node(nodeId), rangeOf(shard, shards), entry -> load.tickOff(entry, left));
        keysOfShard = check.keys();
        digests.add(check.digest());
      }
      keys += keysOfShard;
      equal &= digests.size() == 1;
      story.add(
          String.format(
              Locale.ROOT,
              "shard %d: %s keys, %s on nodes %s",
              shard.getShard(),
              Units.count(keysOfShard),
              digests.size() == 1 ? "the same" : "DIFFERENT",
              ClusterView.list(shard.getReplicasList())));
    }
    int lost = left.cardinality();
    story.add("");
    story.add(
        "%s writes were confirmed: %s"
            .formatted(
                Units.count(load.confirmedCount()),
                lost == 0 ? "every one is on three nodes." : Units.count(lost) + " ARE LOST."));
    if (load.failedCount() > 0) {
      story.add(
          Units.count(load.failedCount()) + " writes failed. The first: " + load.firstFailure());
    }
    return lost == 0 && equal && keys >= load.confirmedCount();
  }

  private static KeyRange rangeOf(ShardDescription shard, List<ShardDescription> shards) {
    byte[] start = shard.getStart().toByteArray();
    return shards.stream()
        .map(other -> other.getStart().toByteArray())
        .filter(other -> Arrays.compareUnsigned(other, start) > 0)
        .min(Arrays::compareUnsigned)
        .map(end -> KeyRange.between(start, end))
        .orElse(KeyRange.from(start));
  }
}
