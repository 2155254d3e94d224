package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.NodeDisk;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a healthy shard of three replicas continue without acknowledged writes. One node is down
 * while the two others acknowledge them and lose power. One of the two returns on a disk snapshot
 * from before the writes, and the other only later. The writes must then come back, unless their
 * keys have changed or the status reports them.
 */
final class DiskSnapshot {
  private final Cluster cluster;
  private final World world;
  private final Runnable step;

  /**
   * @param step handles an event
   */
  DiskSnapshot(Cluster cluster, Runnable step) {
    this.cluster = cluster;
    this.step = step;
    world = cluster.world;
  }

  static boolean isPossibleIn(Cluster cluster) {
    return cluster.nodes().size() == 3
        && cluster.metadata().shards().size() == 1
        && cluster.metadata().shards().firstEntry().getValue().replicas().size() == 3;
  }

  /**
   * @param work runs a new client to its end
   */
  void run(Runnable work) {
    // The operator's last change may have arrived after the faults had ended.
    cluster.authority.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 0));
    List<SimulatedNode> nodes = new ArrayList<>(cluster.nodes());
    SimulatedNode absent = nodes.remove(world.chance.between(0, 2));
    SimulatedNode copied = nodes.remove(world.chance.between(0, 1));
    SimulatedNode intact = nodes.getFirst();
    absent.keepOff();
    absent.crash();
    await(() -> shard().memberOrNull(absent.id()) == null ? null : "a dead node is still in sync");
    NodeDisk snapshot = copied.disk().copy();
    if (world.chance.perMille(
        750)) { // otherwise its store may reveal that the writes are committed
      intact.disk().folders.values().forEach(folder -> folder.store.postponeFlush());
    }
    work.run();

    long epoch = shard().epoch();
    cluster.truth.shard(shard().shard()).forgetDue();
    intact.keepOff();
    intact.cutPower();
    copied.restore(snapshot);
    absent.switchOn();
    await(() ->
        shard().epoch() > epoch && Outage.serves(cluster, shard())
            ? null
            : "most replicas run, but the shard takes no STRONG writes");

    if (world.chance.coin()) {
      work.run();
    }

    Map<String, Optional<String>> due = cluster.truth.shard(shard().shard()).dueToReturn();
    int reports = reports();
    intact.switchOn();
    await(() ->
        reports() > reports || due.entrySet().stream().allMatch(this::isBack)
            ? null
            : "an acknowledged write has not come back");
    world.countIf(!due.isEmpty() && reports() == reports, Event.RETURNED_WRITES);
  }

  /**
   * Counts the cases in which the status reports the writes instead: files that were set aside,
   * offers that the leader could not judge, and logs that a snapshot replaces. Only a real node
   * examines the last.
   */
  private int reports() {
    Map<Event, Integer> counts = world.counts();
    return Stream.of(Event.FILES_SET_ASIDE, Event.OFFERS_OUT_OF_REACH, Event.REBUILDS)
        .mapToInt(event -> counts.getOrDefault(event, 0))
        .sum();
  }

  private boolean isBack(Map.Entry<String, Optional<String>> write) {
    return Optional.ofNullable(cluster.truth.ledger.newest(write.getKey()))
        .map(Versioned::value)
        .equals(write.getValue());
  }

  private ShardMetadata shard() {
    return cluster.metadata().shards().firstEntry().getValue();
  }

  private void await(Supplier<@Nullable String> whatIsMissingOrNull) {
    world.timeline.runToRest(step, whatIsMissingOrNull);
  }
}
