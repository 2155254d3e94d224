package io.cairn.node.cluster;

import io.cairn.node.config.CairnVersion;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.OldCopyException;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Registration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers this process in the cluster metadata, and stops the node if {@link Registration} finds
 * that it must not run, for example because its data directory is an old copy. The registration is
 * proposed again and again until the metadata shows it. Used only by the cluster's thread.
 */
final class NodeRegistrar {

  private static final Logger LOG = LoggerFactory.getLogger(NodeRegistrar.class);

  /** How long registration waits for this node's previous process to end, in failure timeouts. */
  private static final int PATIENCE_TIMEOUTS = 10;

  /** The message for the operator while the node is not registered. */
  static final String NOT_TAKEN_IN =
      "This node has not been taken in by its cluster: a majority of the nodes that agree on the"
          + " metadata must run, and reach it. If they are lost for good, keep this node's data"
          + " directory: `cairn backup salvage` reads it.";

  /** A failure to register is logged once it has lasted this long. */
  private static final long NOT_TAKEN_IN_TICKS = 15_000 / Shards.TICK_MILLIS;

  /** Proposes a change of the metadata, and passes on the result, or null if there was none. */
  interface Proposer {
    void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then);
  }

  private final DataDirectory directory;
  private final ProcessId self;
  private final List<String> endpoints;
  private final String zone;
  private final Membership.Dependencies dependencies;
  private final Proposer proposer;
  private final Registration registration;

  private volatile boolean isRegistered;
  private boolean awaitsAnswer;
  private long unregisteredTicks;

  NodeRegistrar(
      DataDirectory directory,
      List<String> endpoints,
      String zone,
      int timeoutTicks,
      Membership.Dependencies dependencies,
      Proposer proposer) {
    this.directory = directory;
    this.endpoints = endpoints;
    this.zone = zone;
    this.dependencies = dependencies;
    this.proposer = proposer;
    self = directory.process();
    registration =
        new Registration(self, directory.earlierStarts(), PATIENCE_TIMEOUTS * timeoutTicks);
  }

  /** Any thread may call it. */
  boolean isRegistered() {
    return isRegistered;
  }

  /** Reads this process's standing from new metadata. Returns false if the node must stop. */
  boolean onMetadata(ClusterMetadata newer) {
    Registration.Standing standing = registration.onMetadata(newer);
    isRegistered = standing == Registration.Standing.REGISTERED;
    if (standing == Registration.Standing.REPLACED) {
      stop(
          "This node was replaced",
          "another process has joined the cluster as node " + self.nodeId());
      return false;
    }
    if (standing == Registration.Standing.OLD_COPY && dependencies.network() != null) {
      dependencies
          .failStop()
          .fail("The data directory is an old copy", new OldCopyException(self.nodeId()));
      return false;
    }
    return true;
  }

  void tick(long metadataVersion) {
    if (isRegistered) {
      return;
    }
    if (!awaitsAnswer) {
      awaitsAnswer = true;
      proposer.propose(
          new NodeChange.Register(
              self,
              endpoints,
              metadataVersion,
              CairnVersion.release(),
              zone,
              dependencies.shards().held().stream().anyMatch(shard -> shard.log().lastEpoch() > 0)),
          this::onAnswer);
    }
    if (++unregisteredTicks == NOT_TAKEN_IN_TICKS
        && !directory.identity().clusterName().isEmpty()) {
      LOG.warn(NOT_TAKEN_IN);
    }
  }

  private void onAnswer(@Nullable ChangeResult result) {
    awaitsAnswer = false;
    if (result instanceof ChangeResult.Refused refused
        && registration.onRefused(refused.refusal()) == Registration.Standing.REFUSED) {
      stop("The node cannot join its cluster", refused.sentence());
    }
  }

  private void stop(String what, String why) {
    dependencies.failStop().fail(what, new IllegalStateException(why));
  }
}
