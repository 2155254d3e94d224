package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.host.ReconcilerHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The shards of a process. It does the IO for the product's {@link ReplicaReconciler}. */
public final class Shards implements ReconcilerHost {
  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final ReplicaReconciler reconciler;
  private final SimulatedRepairs repairs;
  private final SortedMap<Integer, HeldShard> held = new TreeMap<>();

  /**
   * True if the process acts on metadata from before its registration, which may be older than its
   * disk.
   */
  private final boolean opensEarly;

  private boolean begun;
  private boolean open;
  private boolean advanceIsDue;
  private int timesOpened;
  private ClusterMetadata table = ClusterMetadata.empty();

  Shards(SimulatedProcess process) {
    this.process = process;
    cluster = process.cluster;
    world = process.world;
    reconciler = new ReplicaReconciler(process.self(), this);
    repairs = new SimulatedRepairs(process, this, reconciler);
    opensEarly = world.chance.coin();
  }

  void start() {
    process
        .disk()
        .folders
        .forEach((shard, folder) -> {
          if (folder.opens()) {
            hold(shard, folder);
          } else {
            process.disk().damaged.add(shard);
          }
        });
  }

  HeldShard hold(int shard, Folder folder) {
    HeldShard made = new HeldShard(process, shard, folder);
    held.put(shard, made);
    return made;
  }

  /** Closes a damaged shard. */
  void close(int shard) {
    Invariant.checkPresent(held.remove(shard), "a held shard").close();
  }

  void onTick() {
    if (!process.disk().isSound()) {
      repairs.scrub();
      advanceSoon();
    } else if (open) {
      repairs.advance(); // a new shard may need a copy although nothing is damaged any more
    }
  }

  void advanceSoon() {
    advanceIn(1);
  }

  /** Closes all logs and stores, with everything on disk. */
  void close() {
    held.values().forEach(HeldShard::close);
  }

  /** True once the process has recovered the shards that it found on its disk. */
  boolean areOpen() {
    return open;
  }

  /** Returns the metadata by which requests are routed. */
  ClusterMetadata table() {
    return table;
  }

  @Nullable HeldShard heldOrNull(int shard) {
    return held.get(shard);
  }

  List<RunningReplica> replicas() {
    List<RunningReplica> replicas = new ArrayList<>(held.size());
    for (HeldShard shard : held.values()) {
      if (shard.replicaOrNull() != null) {
        replicas.add(shard.replicaOrNull());
      }
    }
    return replicas;
  }

  public @Nullable RunningReplica replicaOrNull(int shard) {
    HeldShard found = held.get(shard);
    return found == null ? null : found.replicaOrNull();
  }

  private RunningReplica replica(int shard) {
    return Invariant.checkPresent(replicaOrNull(shard), "a replica");
  }

  /**
   * Counts the replicas that the process has opened, so that none takes an answer meant for
   * another.
   */
  int nextOpening() {
    return timesOpened++;
  }

  void onMetadata(ClusterMetadata metadata) {
    if (!begun && (opensEarly || process.agent().isRegistered())) {
      begun = true;
      held.values().forEach(HeldShard::open);
      open |= held.isEmpty();
    }
    cluster.parts.beforeReconciling(this, metadata);
    reconciler.onMetadata(metadata, process.nanos());
    advanceIn(process.handOffMicros());
  }

  void onRecovered(RunningReplica replica) {
    open |= replicas().stream().filter(RunningReplica::isRecovered).count() == held.size();
    replica.onTable(table);
    replica.onMetadata(replica.held.told);
    advanceIn(1);
  }

  private void advanceIn(int micros) {
    if (open && !advanceIsDue) {
      advanceIsDue = true;
      process.schedule(
          micros,
          () -> {
            advanceIsDue = false;
            repairs.advance();
            if (!reconciler.advance(process.nanos())) {
              advanceIn(world.chance.between(200, 20_000));
            }
          });
    }
  }

  // For the reconciler

  @Override
  public List<Integer> held() {
    return List.copyOf(held.keySet());
  }

  @Override
  public @Nullable ReplicaStatus statusOrNull(int shard) {
    RunningReplica replica = replicaOrNull(shard);
    return replica == null ? null : replica.status();
  }

  @Override
  public boolean logEndsAt(ShardKeys.Origin origin) {
    return origin.isEndOf(replica(origin.shard()).held.log);
  }

  @Override
  public boolean isStoreOpen(int shard) {
    return replica(shard).folder().staged == null;
  }

  @Override
  public void route(ClusterMetadata metadata) {
    replicas().forEach(replica -> replica.onTable(metadata));
    table = metadata;
  }

  @Override
  public void tell(int shard, ClusterMetadata metadata) {
    RunningReplica replica = replicaOrNull(shard);
    if (replica != null) {
      replica.held.told = metadata;
      replica.post(() -> replica.onMetadata(metadata));
    }
  }

  @Override
  public void report(int shard, Input input) {
    RunningReplica replica = replica(shard);
    replica.post(() -> replica.step(input));
  }

  @Override
  public void open(int shard) {
    long deletedAt = process.disk().deleted.getOrDefault(shard, 0L);
    world.countIf(process.agent().known().version() < deletedAt, Event.DELETED_SHARDS_REOPENED);
    job(shard, true, () -> create(shard, Snapshot.EMPTY));
  }

  @Override
  public void split(int shard, ShardKeys.Origin origin) {
    RunningReplica parent = replica(origin.shard());
    job(
        shard,
        true,
        () -> {
          if (parent.status().role() == ReplicaStatus.Role.DAMAGED
              || parent != replicaOrNull(origin.shard())
              || !isStoreOpen(origin.shard())) {
            return; // its store is closed
          }
          if (held.containsKey(shard)) {
            close(shard);
          }
          boolean isAtSplit = origin.isEndOf(parent.held.log);
          world.countIf(!isAtSplit, Event.MISSED_SPLITS);
          Snapshot content =
              cluster.parts.forks(isAtSplit, world)
                  ? cluster.parts.fork(parent.folder().store, parent.held.log)
                  : Snapshot.EMPTY;
          process.log(() -> "splits shard " + shard + " at " + content.offset());
          Folder folder =
              process
                  .disk()
                  .create(
                      shard,
                      world.shape.has(Trait.BIT_ROT)
                          ? content.with(parent.held.history())
                          : content);
          if (content.offset() > 0 || parent.folder().store.appliedOffset() == 0) {
            folder.copyTail(parent.held.log);
          }
          RunningReplica made = hold(shard, folder).open();
          made.step(parent.machine().replica.inheritance());
          made.checks().onSplitFrom(parent.checks());
          made.folder().rot = parent.folder().rot; // they share their files
          if (process.disk().damaged.contains(origin.shard())) {
            process.disk().damaged.add(shard);
          }
        });
  }

  private RunningReplica create(int shard, Snapshot content) {
    process.log(() -> "makes shard " + shard + " at " + content.offset());
    return hold(shard, process.disk().create(shard, content)).open();
  }

  @Override
  public void delete(int shard) {
    job(shard, false, () -> deleteNow(shard));
  }

  void deleteNow(int shard) {
    process.log(() -> "deletes shard " + shard);
    ShardMetadata newest = cluster.metadata().shards().get(shard);
    Failure.require(
        newest == null
            || !newest.isr().contains(process.self().member())
            || cluster.node(process.nodeId()) != process.node(),
        "I4: node {} deletes shard {} while it is in sync",
        process.nodeId(),
        shard);
    world.countIf(newest != null, Event.MOVES);
    HeldShard gone = held.remove(shard);
    if (gone != null && newest == null && world.shape.has(Trait.BIT_ROT)) {
      ReplicaHistory history = gone.history();
      if (history.lastEpoch() == ReplicaHistory.of(cluster.metadata(), shard).lastEpoch()) {
        cluster.merged.put(shard, history);
      }
    }
    process.disk().delete(shard, table.version());
  }

  private void job(int shard, boolean needsSpace, Runnable work) {
    int micros =
        process.stalls() ? world.chance.between(2_000, 900_000) : world.chance.between(100, 20_000);
    process.schedule(
        micros,
        () -> {
          if (!needsSpace || process.disk().space != LogSpace.EXHAUSTED) {
            work.run();
          }
          reconciler.onJobEnded(shard);
          advanceIn(1);
        });
  }
}
