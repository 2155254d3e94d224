package io.cairn.replication.simulator;

import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.position.Place;
import io.cairn.replication.core.replica.FolderCheck;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.Start;
import io.cairn.replication.core.transaction.TransactionPart;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The parts of a simulated cluster. A test plants a bug by replacing one of them. */
public class Parts {
  public Machine machine(ProcessId self, ReplicaOptions options, Start start) {
    return Machine.of(new Replica(self, Simulation.SHARD, options, start));
  }

  public SimulatedLog log(SimulatedDisk disk) {
    return new SimulatedLog(disk);
  }

  public SimulatedStore store() {
    return new SimulatedStore();
  }

  /**
   * Returns the incarnation of a process.
   *
   * @param random a number that no other process has
   * @param earlier the incarnations of earlier processes on the disk
   */
  long incarnation(long random, Set<Long> earlier) {
    return random;
  }

  /** Returns a node as the coordinator and participants of transactions see it. */
  CommitNode commitNode(CommitNode node) {
    return node;
  }

  /** Returns the part of a transaction that one shard prepares. */
  TransactionPart transactionPart(TransactionPart part) {
    return part;
  }

  /** Decides whether a node may open the folder of its shard. */
  FolderCheck folder(@Nullable String owner, String self, boolean heldData) {
    return FolderCheck.of(owner, self, heldData);
  }

  /** Applies a change with {@link ClusterMetadata#apply}. */
  public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
    return metadata.apply(change);
  }

  /** Returns a replica's log and store as its change feeds see them. */
  FeedSource feedSource(SimulatedFeedSource source) {
    return source;
  }

  /**
   * Returns the position from which a node resumes a feed, given the subscriber's saved position.
   */
  Place feedStart(Place saved, FeedSource source) {
    return saved;
  }

  /**
   * Returns the feed position that a node reports in a message, given the true position after it.
   */
  Place feedPlace(Place position, FeedSource source) {
    return position;
  }

  /** Makes a snapshot for another node. */
  Snapshot snapshot(SimulatedStore store, SimulatedLog log) {
    return Snapshot.of(store, log);
  }
}
