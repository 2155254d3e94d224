package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.world.Network;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connects a process with the metadata quorum: registers it, receives new versions, and makes its
 * heartbeats.
 */
final class MetadataAgent {
  private static final Release RELEASE = new Release("", 1, FeatureLevel.NEWEST);
  private static final long TICK_MILLIS = 50;

  private final SimulatedProcess process;
  private final Cluster cluster;
  private final World world;
  private final Registration registration;
  private final DiskHealth disk = new DiskHealth(TICK_MILLIS, DiskHealth.SICK_AFTER_MILLIS);
  private Registration.Standing standing = Registration.Standing.MAY_REGISTER;
  private @Nullable ClusterMetadata known;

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
    ProcessId self = process.self();
    process
        .wiring()
        .propose(
            new Register(
                self.nodeId(),
                self.storeId(),
                self.incarnation(),
                List.of(process.node().address()),
                seen.version(),
                RELEASE),
            result -> {
              if (result instanceof ChangeResult.Applied applied) {
                process.onMetadata(applied.metadata());
              } else if (result instanceof ChangeResult.Refused refused
                  && registration.onRefused(refused.refusal()) == Registration.Standing.REFUSED) {
                process.onRefused();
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

  void tick() {
    disk.tick(process.disk().delay.probedMillis(world));
  }

  Wiring.Heartbeat heartbeat() {
    boolean ready = process.isReady();
    List<LogEnd> ends = new ArrayList<>();
    Map<Integer, Placement.ShardUsage> led = new TreeMap<>();
    for (RunningReplica replica : process.shards().replicas()) {
      ReplicaStatus status = replica.status();
      if (ready && replica.isRecovered()) {
        ends.add(
            new LogEnd(
                replica.shard(),
                process.nodeId(),
                replica.held.log.lastEpoch(),
                status.durableEndOffset()));
      }
      if (status.role() == Role.LEADER) {
        long bytes = (long) replica.held.folder.store.entries().size() << 24;
        led.put(
            replica.shard(),
            new Placement.ShardUsage(bytes, 0, null, status.highWatermark(), bytes == 0));
      }
    }
    boolean full = ready && process.disk().space != LogSpace.AVAILABLE;
    long version = known == null ? -1 : known.version();
    DiskHealth.Report health = cluster.parts.diskReport(disk);
    return new Wiring.Heartbeat(ready, full, health, ends, led, version);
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

  void sayGoodbye() {
    toAuthority(() -> cluster.authority.onLeaving(process.self()));
  }

  private void toAuthority(Runnable arrival) {
    world.network.deliver(process.node().place(), Network.AUTHORITY, arrival);
  }
}
