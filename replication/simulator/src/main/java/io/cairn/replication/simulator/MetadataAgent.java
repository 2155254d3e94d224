package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a process with the metadata quorum: registers it, receives new versions, sends
 * heartbeats, and proposes changes.
 */
final class MetadataAgent {
  private final SimulatedProcess process;
  private final Simulation simulation;
  private final Registration registration;
  private Registration.Standing standing = Registration.Standing.MAY_REGISTER;
  private @Nullable ClusterMetadata known;

  MetadataAgent(SimulatedProcess process, Registration registration) {
    this.process = process;
    this.registration = registration;
    simulation = process.simulation;
  }

  void start() {
    process.schedule(process.chance.between(100, 5_000), this::register);
  }

  /** Registers the process, and retries until the metadata shows the registration. */
  private void register() {
    if (isRegistered()) {
      return;
    }
    process.schedule(process.chance.between(20_000, 300_000), this::register);
    ClusterMetadata seen = known;
    if (seen == null) {
      heartbeat(); // asks for the metadata
      return;
    }
    ProcessId self = process.self();
    propose(
        new Register(
            self.nodeId(),
            self.storeId(),
            self.incarnation(),
            List.of(process.node().address()),
            seen.version(),
            Release.UNKNOWN),
        result -> {
          if (result instanceof ChangeResult.Applied applied) {
            process.onMetadata(applied.metadata());
          } else if (result instanceof ChangeResult.Refused refused
              && registration.onRefused(refused.refusal()) == Registration.Standing.REFUSED) {
            process.onRefused();
          }
        });
  }

  private boolean isRegistered() {
    return standing == Registration.Standing.REGISTERED;
  }

  /**
   * Adopts the metadata, unless a newer version is known. Returns true if it was adopted and the
   * process is registered.
   */
  boolean onMetadata(ClusterMetadata metadata) {
    if (known == null || metadata.version() >= known.version()) {
      boolean first = known == null;
      known = metadata;
      standing = registration.onMetadata(metadata);
      if (standing == Registration.Standing.OLD_COPY
          || standing == Registration.Standing.REPLACED) {
        process.onOutdated(standing);
        return false;
      }
      process.disk().accepted |= isRegistered();
      if (first && !isRegistered()) {
        register();
      }
      return isRegistered();
    }
    return false;
  }

  /** Returns the newest known metadata. Call it only after the process has registered. */
  ClusterMetadata known() {
    return Invariant.checkPresent(known, "metadata");
  }

  void tick() {
    heartbeat();
  }

  private void heartbeat() {
    ProcessId self = process.self();
    boolean ready = process.isReady();
    boolean full = ready && process.replicaLog().space() != LogSpace.AVAILABLE;
    List<LogEnd> ends = List.of();
    if (ready) {
      ReplicaStatus status = process.replica().machine().status();
      ends =
          List.of(
              new LogEnd(
                  Simulation.SHARD,
                  self.nodeId(),
                  process.replicaLog().lastEpoch(),
                  status.durableEndOffset()));
    }
    long version = known == null ? -1 : known.version();
    List<LogEnd> told = ends;
    toAuthority(() -> simulation.authority.onHeartbeat(process, ready, full, told, version));
  }

  void hint(ProcessId gone) {
    toAuthority(() -> simulation.authority.onHint(process.nodeId(), gone));
  }

  void sayGoodbye() {
    toAuthority(() -> simulation.authority.onLeaving(process.self()));
  }

  /** Proposes a metadata change. Both the proposal and its answer may get lost. */
  void propose(MetadataChange change, Consumer<ChangeResult> onAnswer) {
    toAuthority(
        () ->
            simulation.authority.onProposal(
                change,
                result ->
                    simulation.network.deliver(
                        Network.AUTHORITY,
                        process.node().place(),
                        () -> process.schedule(0, () -> onAnswer.accept(result)))));
  }

  private void toAuthority(Runnable arrival) {
    simulation.network.deliver(process.node().place(), Network.AUTHORITY, arrival);
  }
}
