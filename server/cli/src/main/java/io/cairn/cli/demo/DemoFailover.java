package io.cairn.cli.demo;

import static io.cairn.cli.demo.DemoNodes.PATIENCE;

import io.cairn.cli.cluster.ClusterView;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The demo's failover scenario, under write load: the leader is killed, another node takes over,
 * and the killed one returns.
 */
final class DemoFailover {

  private static final long LINE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_MILLIS = 5;
  private static final int WARM_WRITES = 500;

  private final LocalCluster cluster;
  private final CairnClient observer;
  private final DemoLoad strong;
  private final DemoLoad eventual;
  private final DemoNarrator story;

  // The counts of confirmed writes, and the time, when the last progress line was printed.
  private int strongAtLastLine;
  private int eventualAtLastLine;
  private long lastLineNanos;

  /** The id of the node that was killed. */
  private int killed;

  /** The longest time between two confirmed STRONG writes during the failover. */
  private long stallNanos;

  /** The time from the killed node's restart until it was in sync again. */
  private long returnNanos;

  DemoFailover(
      LocalCluster cluster,
      CairnClient observer,
      DemoLoad strong,
      DemoLoad eventual,
      DemoNarrator story) {
    this.cluster = cluster;
    this.observer = observer;
    this.strong = strong;
    this.eventual = eventual;
    this.story = story;
  }

  /** Returns when all three nodes are in sync. */
  void awaitServing() {
    DescribeResponse agreed = awaitAllInSync();
    for (LocalNode node : cluster.nodes()) {
      story.add("node " + node.id() + ": process " + node.handle().pid() + " on " + node.address());
    }
    ShardDescription shard = DemoNodes.shard(agreed);
    story.tell(
        String.format(
            Locale.ROOT,
            "Node %d leads; nodes %s are in sync.",
            shard.getLeader(),
            ClusterView.list(shard.getInSyncReplicasList())));
  }

  /**
   * Returns after 500 acknowledged writes of each level, because new processes are slow at first.
   */
  void awaitFlow() {
    story.tell("Writes begin. A STRONG one is confirmed when all nodes in sync have it on disk,");
    story.add("an EVENTUAL one when the leader has.");
    lastLineNanos = System.nanoTime();
    awaitWrites(
        () -> strong.confirmedCount() >= WARM_WRITES && eventual.confirmedCount() >= WARM_WRITES);
  }

  /** Kills the leader after a third of the time, and restarts it after two thirds. */
  void playFor(Duration duration) throws InterruptedException {
    long third = duration.toNanos() / 3;
    showFor(third);
    long killNanos = System.nanoTime();
    kill();
    showFor(third - (System.nanoTime() - killNanos));
    comeBack();
    showFor(third);
  }

  /** Prints a line each second: the leader, the in-sync nodes and the write rates. */
  private void showFor(long nanos) throws InterruptedException {
    long endNanos = System.nanoTime() + nanos;
    while (endNanos - System.nanoTime() > 0) {
      long leftNanos = endNanos - System.nanoTime();
      TimeUnit.NANOSECONDS.sleep(Math.clamp(leftNanos, 0, LINE_NANOS));
      if (leftNanos > LINE_NANOS / 2) {
        show();
      }
    }
  }

  private void show() {
    long now = System.nanoTime();
    int strongNow = strong.confirmedCount();
    int eventualNow = eventual.confirmedCount();
    long nanos = now - lastLineNanos;
    ShardDescription shard = DemoNodes.shard(observer.describe());
    story.tell(
        "leader %s, in sync %s; confirmed: STRONG %s, EVENTUAL %s"
            .formatted(
                ClusterView.nodeOrDash(shard.getLeader()),
                ClusterView.list(shard.getInSyncReplicasList()),
                Units.rate(strongNow - strongAtLastLine, nanos),
                Units.rate(eventualNow - eventualAtLastLine, nanos)));
    lastLineNanos = now;
    strongAtLastLine = strongNow;
    eventualAtLastLine = eventualNow;
  }

  private void kill() {
    DescribeResponse before = observer.describe();
    killed = DemoNodes.shard(before).getLeader();
    int confirmed = strong.confirmedCount();
    boolean controller = before.getController() == killed;
    strong.forgetGaps();
    long killNanos = System.nanoTime();
    cluster.node(killed).kill();
    story.tell(
        String.format(
            Locale.ROOT,
            "kill -9 of node %d, the leader%s, after %s confirmed STRONG writes.",
            killed,
            controller ? " (and the controller, so two elections)" : "",
            Units.count(confirmed)));
    ShardDescription after =
        DemoNodes.shard(
            DemoNodes.await(
                observer,
                "another leader",
                now ->
                    DemoNodes.shard(now).getLeader() != 0
                        && DemoNodes.shard(now).getLeader() != killed));
    story.tell(
        String.format(
            Locale.ROOT,
            "Node %d leads, %s after the kill.",
            after.getLeader(),
            DemoNarrator.seconds(System.nanoTime() - killNanos)));
    awaitConfirmation();
    stallNanos = strong.longestGapNanos();
    story.tell(
        "Writes continue. Longest time between two confirmed STRONG writes: %s."
            .formatted(DemoNarrator.seconds(stallNanos)));
  }

  /** Waits until the new leader has confirmed a STRONG write. */
  private void awaitConfirmation() {
    int confirmed = strong.confirmedCount();
    awaitWrites(() -> strong.confirmedCount() > confirmed);
  }

  private void awaitWrites(BooleanSupplier areConfirmed) {
    if (!Waits.until(PATIENCE, POLL_MILLIS, areConfirmed)) {
      throw CliException.failed(
          "Writes were not confirmed for " + PATIENCE.toSeconds() + " s. " + strong.firstFailure());
    }
  }

  private void comeBack() {
    story.tell("Node " + killed + " is started again, with its data.");
    long beginNanos = System.nanoTime();
    cluster.node(killed).start();
    awaitAllInSync();
    returnNanos = System.nanoTime() - beginNanos;
    story.tell(
        String.format(
            Locale.ROOT,
            "Node %d is in sync again, %s after its start.",
            killed,
            DemoNarrator.seconds(returnNanos)));
  }

  private DescribeResponse awaitAllInSync() {
    return DemoNodes.await(
        observer, "three nodes in sync", now -> LocalCluster.isInSync(now, DemoNodes.SIZE));
  }

  /**
   * Reads everything back from each node. Returns true if no confirmed STRONG write is missing and
   * all nodes hold the same data.
   */
  boolean check() {
    awaitAllInSync();
    story.tell("Writes have ended. Reading everything back from each node.");
    int lost = 0;
    int eventualLost = 0;
    Set<String> digests = new HashSet<>();
    for (LocalNode node : cluster.nodes()) {
      BitSet strongLeft = strong.confirmed();
      BitSet eventualLeft = eventual.confirmed();
      DemoCheck check =
          DemoCheck.of(
              node,
              KeyRange.all(),
              entry -> {
                strong.tickOff(entry, strongLeft);
                eventual.tickOff(entry, eventualLeft);
              });
      lost = Math.max(lost, strongLeft.cardinality());
      eventualLost = Math.max(eventualLost, eventualLeft.cardinality());
      digests.add(check.digest());
      story.add(
          String.format(
              Locale.ROOT,
              "node %d: %s keys, SHA-256 %s...",
              node.id(),
              Units.count(check.keys()),
              check.digest().substring(0, 16)));
    }

    boolean equal = digests.size() == 1;
    story.add("");
    story.add(
        "%s STRONG writes were confirmed: %s"
            .formatted(
                Units.count(strong.confirmedCount()),
                lost == 0 ? "every one is on every node." : Units.count(lost) + " ARE LOST."));
    story.add(
        "%s EVENTUAL writes were confirmed: %s"
            .formatted(
                Units.count(eventual.confirmedCount()),
                eventualLost == 0
                    ? "every one is there too."
                    : Units.count(eventualLost)
                        + " were only on the killed leader, which this level allows."));
    story.add("The three nodes hold " + (equal ? "the same." : "DIFFERENT DATA."));
    story.add(
        String.format(
            Locale.ROOT,
            "Writes stalled for %s when node %d was killed; it was in sync again %s after its start.",
            DemoNarrator.seconds(stallNanos),
            killed,
            DemoNarrator.seconds(returnNanos)));
    tellFailures("STRONG", strong);
    tellFailures("EVENTUAL", eventual);
    return lost == 0 && equal;
  }

  /** Prints failed writes. There should be none, because the client hides a failover. */
  private void tellFailures(String level, DemoLoad load) {
    if (load.belowLevelCount() > 0) {
      story.add(
          "%s %s writes reached fewer nodes than they should, and are not counted."
              .formatted(Units.count(load.belowLevelCount()), level));
    }
    if (load.failedCount() > 0) {
      story.add(
          "%s %s writes failed and are not counted. The first failure: %s"
              .formatted(Units.count(load.failedCount()), level, load.firstFailure()));
    }
  }
}
