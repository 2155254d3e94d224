package io.cairn.replication.simulator.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.cluster.BackupNoteReplicator;
import io.cairn.replication.core.cluster.LeaderDrain;
import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.feed.FeedOpenResult;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.feed.ShardFeed;
import io.cairn.replication.core.host.DamagedReplicaState;
import io.cairn.replication.core.host.ReconcilerHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.host.ReplicaReconciler;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.position.Cursor;
import io.cairn.replication.core.position.FeedPosition;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.FolderCheck;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The parts of a simulated cluster. A test plants a bug by replacing one of them. */
public class Parts {
  public Machine machine(Machine.Setup setup) {
    return new Machine(setup);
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
  public long incarnation(long random, Set<Long> earlier) {
    return random;
  }

  /** Decides whether a node may open the folder of a shard. */
  public FolderCheck folder(@Nullable String owner, String self, boolean heldData) {
    return FolderCheck.of(owner, self, heldData);
  }

  public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
    return metadata.apply(change);
  }

  /** Returns what heartbeats say of a disk. */
  public DiskHealth.Report diskReport(DiskHealth health) {
    return health.report();
  }

  /** False for a node that neither measures nor judges links. */
  public boolean reportsLinks(int nodeId) {
    return true;
  }

  /**
   * False if a leader's ISR is proposed without asking {@link StandAsidePolicy#keepMajorityOrNull}.
   */
  public boolean keepsMajority() {
    return true;
  }

  /** Returns the measurement of a link to a node whose client port is closed. */
  public LinkReport.Link linkToClosedPort(LinkReport.Link measured) {
    return measured;
  }

  /** False if the change is proposed without asking {@link LeaderDrain}. */
  public boolean preparesMoves(MetadataChange change) {
    return true;
  }

  /**
   * Returns the time of day that replicas get, given that of the cluster and that of their node.
   */
  public long timeOfDay(long agreedMillis, long ownMillis) {
    return agreedMillis;
  }

  /** Decides whether a restore may write. */
  public boolean holdsLease(BackupNoteReplicator rounds, BooleanSupplier isInNotes) {
    return rounds.isTrusted() && isInNotes.getAsBoolean();
  }

  /** Returns how long a restore waits before it writes. */
  public int revocationMillis(int toldMillis) {
    return toldMillis;
  }

  /** Makes a snapshot for another node. */
  public Snapshot snapshot(SimulatedStore store, SimulatedLog log) {
    return Snapshot.of(store, log);
  }

  /** True if a replica that was last told of this epoch may be replaced by the snapshot. */
  public boolean admits(Snapshot snapshot, long toldEpoch) {
    return snapshot.previousEpoch() <= toldEpoch;
  }

  /** Returns the history of a log, given the one that was saved before its last trim. */
  public ReplicaHistory history(ReplicaHistory saved, SimulatedLog log) {
    return saved.continuedBy(ReplicaHistory.of(log));
  }

  /** Returns what a repair knows of a damaged replica. */
  public DamagedReplicaState remains(DamagedReplicaState known) {
    return known;
  }

  /** True if a damaged copy of a store is refused. */
  public boolean verifiesCopies() {
    return true;
  }

  /** True if the files of a damaged replica stay until a copy replaces them. */
  public boolean keepsDamagedFiles() {
    return true;
  }

  /** Called when a node gets metadata, before its {@link ReplicaReconciler} does. */
  public void beforeReconciling(ReconcilerHost host, ClusterMetadata metadata) {}

  /** Returns the content with which the new shard of a split begins. */
  public Snapshot fork(SimulatedStore store, SimulatedLog log) {
    return Snapshot.of(store, log);
  }

  /** False if a new shard begins empty, given whether its parent's log ends at the split. */
  public boolean forks(boolean isAtSplit, World world) {
    return true;
  }

  /** Decides, when a read looks up its keys, whether they still belong to the shard. */
  public boolean stillHas(KeySelection shard, KeySelection.Range keys) {
    return shard.containsAll(Keys.select(keys));
  }

  /**
   * Returns where a client continues a scan; empty at the end of all keys.
   *
   * @param lookedUntil the end of the range that the node has scanned
   * @param knownEnd where the shard ends according to the client's map
   */
  public Key continuation(Key lookedUntil, Key knownEnd) {
    return lookedUntil;
  }

  /** Returns the operation that copies a key to the neighbouring shard. */
  public byte[] imported(String key, Versioned entry, long ttlMillis) {
    return Operation.imported(
        key.getBytes(UTF_8), entry.value().getBytes(UTF_8), entry.offset(), 0, ttlMillis);
  }

  /** Returns a node as the coordinator and participants of transactions see it. */
  public CommitNode commitNode(CommitNode node) {
    return node;
  }

  /**
   * Returns the guard that a node proposes for a command.
   *
   * @param stage null in the deciding shard of a command over several
   */
  public WriteGuard guard(WriteGuard guard, Command command, @Nullable CommandPhase stage) {
    return guard;
  }

  /** Returns the reply that a node sends to the client of a command. */
  public Reply reply(Reply reply) {
    return reply;
  }

  /** Returns what a client's session learns from an answer. */
  public List<Frontier.Span> toSession(List<Frontier.Span> seen) {
    return seen;
  }

  /**
   * Returns how far a transaction has read, after a further scan. The first read of a key counts.
   */
  public Frontier scanned(Frontier earlier, Frontier next) {
    return next.with(earlier);
  }

  /** Returns a replica's log and store as its change feeds see them. */
  public FeedSource feedSource(SimulatedFeedSource source) {
    return source;
  }

  /**
   * Opens the feeds of a stream.
   *
   * @param from null to begin with a snapshot
   */
  public FeedOpenResult openFeed(
      ClusterMetadata metadata,
      IntFunction<@Nullable FeedSource> sources,
      @Nullable Cursor from,
      Function<@Nullable Cursor, FeedOpenResult> continuation) {
    return continuation.apply(from);
  }

  /** Returns the place that a node reports in a message, given the true one. */
  public FeedPosition feedPlace(FeedPosition place, FeedSource source) {
    return place;
  }

  /** Returns the places of a feed that has stopped. */
  public List<FeedPosition> lastPlaces(ShardFeed feed, ClusterMetadata metadata) {
    return feed.lastPlaces(metadata);
  }

  /** Returns the map that a subscriber uses after it has fetched a new one. */
  public ClusterMetadata nextMap(ClusterMetadata old, ClusterMetadata fetched) {
    return fetched;
  }
}
