package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.Placement;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.Failure;
import io.cairn.replication.simulator.SimulatedDisk;
import io.cairn.replication.simulator.SimulatedLog;
import io.cairn.replication.simulator.SimulatedStore;
import io.cairn.replication.simulator.Snapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node with a folder for each shard that it holds. Opens, divides and deletes them in the order
 * in which a real node does.
 */
final class Host {

  /** The log and the store of a replica. They survive a crash. */
  record Folder(SimulatedDisk log, SimulatedStore store) {
    static Folder of(Snapshot snapshot) {
      Folder folder = new Folder(new SimulatedDisk(), new SimulatedStore());
      new SimulatedLog(folder.log)
          .reset(snapshot.offset(), snapshot.previousCrc(), snapshot.previousEpoch());
      folder.store.install(snapshot.entries(), snapshot.offset(), snapshot.clock());
      return folder;
    }
  }

  final ElasticSimulation simulation;
  final int id;
  private final Map<Integer, Folder> folders = new TreeMap<>();

  /**
   * For each deleted shard, the metadata version that caused the deletion. Only used by a check.
   */
  private final Map<Integer, Long> deletedAt = new TreeMap<>();

  private final Map<Integer, HostedReplica> replicas = new TreeMap<>();
  private ProcessId self;
  private boolean up;
  private int opened;

  /** The metadata for which shards are being opened or deleted; null if none are. */
  private @Nullable ClusterMetadata adopting;

  private LogSpace space = LogSpace.AVAILABLE;

  /** The newest metadata that has arrived. */
  private ClusterMetadata heard = ClusterMetadata.empty();

  /** The metadata used to route requests to shards. */
  private ClusterMetadata table = ClusterMetadata.empty();

  /** The newest metadata that all replicas have got. */
  private ClusterMetadata told = ClusterMetadata.empty();

  Host(ElasticSimulation simulation, int id) {
    this.simulation = simulation;
    this.id = id;
    self = new ProcessId(id, simulation.chance.uuid(), 0);
  }

  ProcessId self() {
    return self;
  }

  ClusterMetadata table() {
    return table;
  }

  Set<Integer> shards() {
    return folders.keySet();
  }

  @Nullable HostedReplica replicaOrNull(int shard) {
    return replicas.get(shard);
  }

  /** Returns the replica that a request for this key reaches. */
  @Nullable HostedReplica ownerOrNull(Key key) {
    return table.shards().isEmpty() ? null : replicas.get(Controller.ownerOf(table, key).shard());
  }

  /** Returns the node's monotonic clock, which has an arbitrary origin. */
  long nanos() {
    return 1_000 * simulation.nowMicros() + 1_000_000_000_000L * id;
  }

  long wallMillis() {
    return 1_000_000 + simulation.nowMicros() / 1_000;
  }

  /** Runs an action later, if this process still runs then. */
  void schedule(long afterMicros, Runnable action) {
    long incarnation = self.incarnation();
    simulation.schedule(
        afterMicros,
        () -> {
          if (up && self.incarnation() == incarnation) {
            action.run();
          }
        });
  }

  // Start and end

  void start() {
    if (!up) {
      up = true;
      self = new ProcessId(id, self.storeId(), self.incarnation() + 1);
      simulation.log(() -> "n" + id + " starts with shards " + folders.keySet());
      new TreeMap<>(folders).forEach(this::open);
      schedule(simulation.chance.between(1, ElasticSimulation.TICK_MICROS), () -> tick(true));
    }
  }

  private HostedReplica open(int shard, Folder folder) {
    HostedReplica replica = new HostedReplica(this, shard, folder, opened++);
    folders.put(shard, folder);
    replicas.put(shard, replica);
    replica.recover();
    replica.step(new Input.LogSpaceChanged(space));
    return replica;
  }

  void crash(int downMicros) {
    if (up) {
      simulation.log(() -> "n" + id + " crashes");
      simulation.count(ElasticSimulation.Event.CRASH);
      up = false;
      adopting = null;
      heard = ClusterMetadata.empty();
      table = heard;
      told = heard;
      replicas.clear();
      for (Folder folder : folders.values()) {
        folder.log.crash(simulation.chance);
        folder.store.crash(simulation.chance);
      }
      simulation.schedule(downMicros, this::start);
    }
  }

  void fillDisk(int micros) {
    setSpace(LogSpace.EXHAUSTED);
    simulation.schedule(micros, () -> setSpace(LogSpace.AVAILABLE));
  }

  private void setSpace(LogSpace changed) {
    space = changed;
    replicas.values().forEach(replica -> replica.step(new Input.LogSpaceChanged(changed)));
  }

  // The controller

  private void tick(boolean beats) {
    schedule(ElasticSimulation.TICK_MICROS, () -> tick(!beats));
    replicas.values().forEach(HostedReplica::tick);
    if (!isRegistered()) {
      propose(
          new Register(
              id,
              self.storeId(),
              self.incarnation(),
              List.of("n" + id),
              heard.version(),
              Release.UNKNOWN));
    }
    if (beats) {
      heartbeat();
    }
  }

  private void heartbeat() {
    List<LogEnd> ends = new ArrayList<>();
    Map<Integer, Placement.ShardUsage> led = new TreeMap<>();
    replicas.forEach(
        (shard, replica) -> {
          ReplicaStatus status = replica.status();
          ends.add(new LogEnd(shard, id, status.logEpoch(), status.durableEndOffset()));
          if (status.role() == Role.LEADER) {
            long bytes = (long) replica.store.entries().size() << 24;
            led.put(
                shard,
                new Placement.ShardUsage(bytes, 0, null, status.highWatermark(), bytes == 0));
          }
        });
    ProcessId from = self;
    boolean ready = isRegistered() && adopting == null;
    long version = heard.version();
    simulation.deliver(
        id,
        ElasticSimulation.CONTROLLER,
        () -> simulation.controller.onHeartbeat(from, ready, ends, led, version));
  }

  private boolean isRegistered() {
    NodeMetadata node = heard.nodes().get(id);
    return node != null && node.process().equals(self);
  }

  void propose(MetadataChange change) {
    simulation.deliver(id, ElasticSimulation.CONTROLLER, () -> simulation.controller.apply(change));
  }

  // Shards come and go

  void onMetadata(ClusterMetadata newer) {
    if (up && newer.version() > heard.version()) {
      heard = newer;
      maybeAdopt();
    }
  }

  private void maybeAdopt() {
    ClusterMetadata adopted = adopting;
    if (adopted == null) {
      adopting = heard;
      adopt(heard);
    } else {
      replicas.values().stream()
          .filter(replica -> heard.isUntouched(replica.shard, id, told, adopted))
          .forEach(replica -> replica.onMetadata(heard));
    }
  }

  /**
   * Opens one missing shard at a time. Then routes requests by the new metadata, and finally passes
   * it to the replicas.
   */
  private void adopt(ClusterMetadata metadata) {
    for (ShardMetadata agreed : metadata.shards().values()) {
      if (agreed.involves(id) && !replicas.containsKey(agreed.shard())) {
        if (!simulation.parts.forksFirst()) {
          replicas.values().forEach(replica -> replica.onMetadata(metadata));
        }
        schedule(
            simulation.delayMicros(),
            () -> {
              maybeOpen(agreed, metadata.version());
              adopt(metadata);
            });
        return;
      }
    }
    table = metadata;
    replicas.values().forEach(HostedReplica::onTable);
    schedule(simulation.delayMicros(), () -> tell(metadata));
  }

  private void maybeOpen(ShardMetadata agreed, long version) {
    ShardKeys.Origin origin = agreed.keys().origin();
    HostedReplica parent =
        origin == null || table.shards().containsKey(agreed.shard())
            ? null
            : replicas.get(origin.shard());
    if (origin == null || parent == null || !parent.endsAt(origin)) {
      // After a restart the metadata may be older than the disk. An empty replica that is created
      // because of it is deleted later.
      boolean isOutdated = version < deletedAt.getOrDefault(agreed.shard(), 0L);
      if (isOutdated && origin != null && agreed.isr().contains(self.member())) {
        simulation.log(() -> "n" + id + " hears of a shard that it has deleted");
      }
      Failure.require(
          origin == null || isOutdated || !agreed.isr().contains(self.member()),
          "I13: node {} is in sync, but cannot make the new shard {}",
          id,
          agreed.shard());
      open(agreed.shard(), Folder.of(Snapshot.EMPTY));
    } else if (parent.status().durableEndOffset() >= origin.endOffset()) {
      parent.step(new Input.Committed(origin.endOffset()));
      Snapshot fork = simulation.parts.forkOrNull(parent.snapshot(), origin);
      if (fork != null) {
        simulation.log(() -> "n" + id + " makes shard " + agreed.shard() + " at " + origin);
        open(agreed.shard(), Folder.of(fork)).step(parent.replica.inheritance());
      }
    }
  }

  /**
   * Passes the metadata to the replicas in order of shard number, so a divided shard gets it before
   * the new shard does.
   */
  private void tell(ClusterMetadata metadata) {
    for (HostedReplica replica : List.copyOf(replicas.values())) {
      replica.onMetadata(metadata);
      ShardMetadata agreed = metadata.shards().get(replica.shard);
      boolean isLeft = agreed == null ? metadata.isMerged(replica.shard) : !agreed.involves(id);
      if (isLeft && replica.status().role() == Role.FOLLOWER) {
        simulation.log(() -> "n" + id + " deletes shard " + replica.shard);
        ShardMetadata newest = simulation.controller.metadata().shards().get(replica.shard);
        Failure.require(
            newest == null || !newest.isr().contains(self.member()),
            "I4: node {} deletes shard {} while it is in sync",
            id,
            replica.shard);
        replica.step(new Input.Withdraw());
        replicas.remove(replica.shard);
        folders.remove(replica.shard);
        deletedAt.put(replica.shard, metadata.version());
        if (agreed != null) {
          simulation.count(ElasticSimulation.Event.MOVE);
        }
      }
    }
    adopting = null;
    told = metadata;
    if (heard.version() > metadata.version()) {
      maybeAdopt();
    }
  }

  /**
   * Replaces a replica by a copy of the leader's store, unless the node is no longer to hold it.
   */
  void fetch(HostedReplica replica) {
    ShardMetadata agreed = heard.shards().get(replica.shard);
    HostedReplica source =
        agreed == null || !agreed.hasLeader()
            ? null
            : simulation.host(agreed.leader()).replicaOrNull(replica.shard);
    if (agreed == null || !agreed.involves(id)) {
      replica.later(() -> reopen(replica, replica.folder));
    } else if (source == null || source.status().role() != Role.LEADER) {
      schedule(ElasticSimulation.TICK_MICROS, () -> fetch(replica));
    } else {
      simulation.count(ElasticSimulation.Event.SNAPSHOT);
      Folder copy = Folder.of(source.snapshot());
      replica.later(() -> reopen(replica, copy));
    }
  }

  /**
   * Reopens a replica on this folder, but waits until the node has finished opening other shards.
   */
  private void reopen(HostedReplica old, Folder folder) {
    if (adopting != null) {
      schedule(ElasticSimulation.TICK_MICROS, () -> reopen(old, folder));
    } else {
      open(old.shard, folder).onMetadata(table);
      maybeAdopt();
    }
  }
}
