package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.QuorumView;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.world.Network;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connects a process with the metadata quorum: registers it, receives new versions, and makes its
 * heartbeats.
 */
final class MetadataAgent implements QuorumView {
  private static final Release RELEASE = new Release("", 1, FeatureLevel.NEWEST);
  private static final long TICK_MILLIS = 50;

  private static final Placement.Disk DISK = new Placement.Disk(1L << 40, 1L << 39);
  private static final int USAGE_TICKS = 2;

  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final Registration registration;
  private final DiskHealth disk = new DiskHealth(TICK_MILLIS, DiskHealth.SICK_AFTER_MILLIS);
  private Registration.Standing standing = Registration.Standing.MAY_REGISTER;
  private @Nullable ClusterMetadata known;
  private NodeUsage usage = NodeUsage.UNKNOWN;
  private long ticks;

  MetadataAgent(SimulatedProcess process, Registration registration) {
    this.process = process;
    this.registration = registration;
    cluster = process.cluster;
    world = process.world;
  }

  void start() {
    if (world.shape.has(Trait.LAGGING_QUORUM) && !world.isLiveness()) {
      ClusterMetadata old = cluster.authority.anyRecent();
      process.schedule(1, () -> process.onMetadata(old));
    }
    process.schedule(
        process.chance.between(100, world.shape.has(Trait.LAGGING_QUORUM) ? 50_000 : 5_000),
        this::register);
  }

  /** Registers the process, and retries until the metadata shows the registration. */
  private void register() {
    if (isRegistered()) {
      return;
    }
    process.schedule(process.chance.between(20_000, 300_000), this::register);
    ClusterMetadata seen = known;
    if (seen == null) {
      process.wiring().askForMetadata();
      return;
    }
    if (!process.clock.isSettled()) {
      return;
    }
    ProcessId self = process.self();
    process
        .wiring()
        .propose(
            new Register(
                self,
                List.of(process.node().address(), Integer.toString(self.nodeId())),
                seen.version(),
                RELEASE,
                cluster.environment.zone(self.nodeId()),
                false),
            result -> {
              switch (result) {
                case null -> {} // the quorum gave no answer
                case ChangeResult.Applied applied -> process.onMetadata(applied.metadata());
                case ChangeResult.Refused refused -> {
                  if (registration.onRefused(refused.refusal()) == Registration.Standing.REFUSED) {
                    process.onRefused();
                  }
                }
              }
            });
  }

  boolean isRegistered() {
    return standing == Registration.Standing.REGISTERED;
  }

  /** Adopts the metadata, unless a newer version is known. Returns true if it was adopted. */
  boolean onMetadata(ClusterMetadata metadata) {
    if (known == null || metadata.version() >= known.version()) {
      boolean first = known == null;
      known = metadata;
      process.wiring().onMetadata(metadata);
      process.clock.onMetadata();
      standing = registration.onMetadata(metadata);
      if (standing == Registration.Standing.OLD_COPY
          || standing == Registration.Standing.REPLACED) {
        process.onOutdated(standing);
        return false;
      }
      process.disk().accepted |= isRegistered();
      if (first && !isRegistered() && !world.shape.has(Trait.LAGGING_QUORUM)) {
        register();
      }
      return true;
    }
    return false;
  }

  /** Returns the newest known metadata. Call it only after the first has arrived. */
  ClusterMetadata known() {
    return Invariant.checkPresent(known, "metadata");
  }

  @Override
  public ClusterMetadata current() {
    return known == null ? ClusterMetadata.empty() : known;
  }

  @Override
  public List<Integer> memberIds() {
    return cluster.voters();
  }

  /** The {@link Authority} stands for any member, as long as a real quorum could have one. */
  @Override
  public int controllerOrNone() {
    List<Integer> running =
        memberIds().stream().filter(id -> cluster.node(id).processOrNull() != null).toList();
    return 2 * running.size() > memberIds().size() ? running.getFirst() : NodeMetadata.NONE;
  }

  @Override
  public boolean isController() {
    return controllerOrNone() == process.nodeId();
  }

  void tick() {
    disk.tick(process.disk().delay.probedMillis(world));
    if (ticks++ % USAGE_TICKS == 0) {
      measure();
    }
  }

  /** A key stands for 16 MiB, and an operation for {@link Shape#loadScale} a second. */
  void measure() {
    Map<Integer, Placement.ShardUsage> led = new TreeMap<>();
    for (RunningReplica replica : process.shards().replicas()) {
      if (replica.status().role() == Role.LEADER) {
        long bytes = (long) replica.held.folder.store.entries().size() << 24;
        long committed = replica.status().highWatermark();
        Placement.ShardUsage before = usage.shards().get(replica.shard());
        long load = before == null ? 0 : (committed - before.committed()) * world.shape.loadScale();
        led.put(
            replica.shard(), new Placement.ShardUsage(bytes, load, null, committed, bytes == 0, 0));
      }
    }
    usage =
        cluster.environment.usage(
            process.nodeId(), new NodeUsage(DISK, false, false, led, Set.of()));
  }

  NodeUsage usage() {
    return usage;
  }

  List<LogEnd> logEnds() {
    List<LogEnd> ends = new ArrayList<>();
    for (RunningReplica replica : process.shards().replicas()) {
      if (process.isReady() && replica.isRecovered()) {
        ends.add(
            new LogEnd(
                replica.shard(),
                process.nodeId(),
                replica.held.log.lastEpoch(),
                replica.status().durableEndOffset()));
      }
    }
    return ends;
  }

  boolean isDiskFull() {
    return process.isReady() && process.disk().space != LogSpace.AVAILABLE;
  }

  DiskHealth.Report diskHealth() {
    return cluster.parts.diskReport(disk);
  }

  /** Returns a heartbeat for the {@link Authority}. Its version is -1 without metadata. */
  Heartbeat heartbeat() {
    return new Heartbeat(
        process.isReady(),
        false,
        isDiskFull(),
        logEnds(),
        known == null ? -1 : known.version(),
        List.of(),
        List.of(),
        usage,
        diskHealth());
  }

  /** See {@link DiskHealth#excuseOrNull}. */
  @Nullable AlterIsr excuseOrNull(AlterIsr change, ReplicaStatus status) {
    return disk.excuseOrNull(
        change,
        known(),
        status.followers().stream()
            .filter(ReplicaStatus.Follower::connected)
            .collect(
                Collectors.toMap(
                    ReplicaStatus.Follower::nodeId, one -> one.lagTicks() * TICK_MILLIS)));
  }

  void hint(ProcessId gone) {
    toAuthority(() -> cluster.authority.onHint(process.nodeId(), gone));
  }

  private void toAuthority(Runnable arrival) {
    world.network.deliver(process.node().place(), Network.AUTHORITY, arrival);
  }
}
