package io.cairn.replication.simulator.node;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gets a snapshot from another in-sync replica, piece by piece. If the source process ends, the
 * transfer restarts with another source. The snapshot then replaces first the log and then the
 * store.
 */
final class SnapshotTransfer {
  private final SimulatedProcess process;
  private final HeldShard held;
  private final Cluster cluster;
  private final World world;
  private final Chance chance;

  /** The snapshot that the source has made; null until it has answered. */
  private @Nullable Snapshot snapshot;

  private @Nullable SimulatedProcess source;
  private int piecesLeft;
  private int request;

  SnapshotTransfer(SimulatedProcess process, HeldShard held) {
    this.process = process;
    this.held = held;
    cluster = process.cluster;
    world = process.world;
    chance = process.chance;
  }

  void ask() {
    ShardMetadata shard = process.agent().known().shards().get(held.number);
    if (shard == null || !shard.involves(process.nodeId())) {
      request++;
      held.open(); // the node will delete it
      return;
    }
    if (shard.isr().contains(process.self().member())) {
      keepOwn();
      return;
    }
    int asked = ++request;
    process.schedule(
        world.shape.has(Trait.LASTING_FAULT) ? 2_000_000 : chance.between(20_000, 200_000),
        () -> {
          if (asked == request) {
            ask();
          }
        });
    if (source == null || !source.isUp() || snapshot == null) {
      snapshot = null;
      source = chooseOrNull(shard);
    }
    SimulatedProcess from = source;
    if (from != null) {
      process
          .wiring()
          .call(
              from.node(),
              back ->
                  from.schedule(
                      0,
                      () -> {
                        HeldShard theirs = from.shards().heldOrNull(held.number);
                        Snapshot made =
                            snapshot != null || theirs == null ? snapshot : theirs.snapshotOrNull();
                        if (made != null) {
                          back.execute(() -> process.schedule(0, () -> onPiece(asked, from, made)));
                        }
                      }));
    }
  }

  /** This replica was forced to lead meanwhile, so it must keep its own log and store. */
  private void keepOwn() {
    process.log(() -> "keeps what it has");
    request++;
    process.schedule(1, process::crash); // the next process opens its files
  }

  private @Nullable SimulatedProcess chooseOrNull(ShardMetadata shard) {
    List<SimulatedProcess> sources = new ArrayList<>();
    for (IsrMember member : shard.isr()) {
      SimulatedProcess other = cluster.node(member.nodeId()).processOrNull();
      if (other != null && other != process && other.self().member().equals(member)) {
        sources.add(other);
      }
    }
    return sources.isEmpty() ? null : chance.pick(sources);
  }

  private void onPiece(int asked, SimulatedProcess from, Snapshot made) {
    if (asked != request || from != source) {
      return;
    }
    if (snapshot == null) {
      ShardMetadata told = held.told.shards().get(held.number);
      if (told == null || !cluster.parts.admits(made, told.epoch())) {
        return;
      }
      snapshot = made;
      piecesLeft = chance.between(1, 4);
    }
    if (--piecesLeft > 0) {
      ask();
      return;
    }
    request++;
    process.schedule(chance.between(100, 5_000), () -> replaceLog(made));
  }

  private void replaceLog(Snapshot installed) {
    process.log(() -> "installs a snapshot of shard " + held.number + " at " + installed.offset());
    try {
      held.folder.replaceLog(held.log, installed);
    } catch (ReplicaLog.LogFailedException failed) {
      process.crash();
      return;
    }

    process.schedule(chance.between(100, 5_000), () -> replaceStore(installed));
  }

  private void replaceStore(Snapshot installed) {
    held.folder.replaceStore(installed);
    process.disk().damaged.remove(held.number);
    held.open();
  }
}
