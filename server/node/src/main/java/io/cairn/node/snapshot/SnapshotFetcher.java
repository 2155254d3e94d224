package io.cairn.node.snapshot;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DiskFullPolicy;
import io.cairn.node.snapshot.SnapshotTransfer.Least;
import io.cairn.node.snapshot.SnapshotTransfer.Outcome;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches copies of shards' stores from other nodes: for a replica that cannot catch up from the
 * leader's log ({@link #fetch(int)}), and for a damaged one ({@link #fetchForRepair}). A copy is
 * used only when all its blocks are verified.
 *
 * <p>All work runs as steps on one thread, so one shard is copied at a time. The leader is asked
 * first, because it keeps the log records that follow the copy, then the other in-sync replicas
 * ({@link SourceChoice}). If an operator forces this node to lead the shard meanwhile, it keeps its
 * own data.
 *
 * <p>The <i>source</i> is the node that sends a copy. A copy may take several calls, and the files
 * of an interrupted call stay on disk, even through a restart. Every replica has table files of its
 * own, so only the node that sent those files, their <i>origin</i>, can continue them.
 *
 * <p>A variable named {@code agreed} holds a shard's entry in the cluster metadata.
 */
public final class SnapshotFetcher implements AutoCloseable {

  /** What the fetcher needs of the node's replicas that are stopped while they await a copy. */
  public interface Replicas {

    /**
     * @param received true if the received copy replaces the shard's log and store
     */
    void reopen(int shard, boolean received);

    /**
     * Deletes the replica's old store, to make room for the copy. Returns false instead if the
     * replica may have acknowledged a write that the copy lacks.
     *
     * @param successor the history of the copy: its epochs, and the offset at which each ends
     */
    boolean deleteStore(int shard, ReplicaHistory successor) throws IOException;

    /**
     * Returns the shard's newest epoch that the replica has learned from the metadata. A copy from
     * a later epoch is refused, because the shard may have been split meanwhile. That copy would
     * lack the keys that were split off, and a replica must keep them until the new shard has them
     * on the same node (invariant I17).
     */
    long toldEpoch(int shard);

    /** Returns {@link Long#MAX_VALUE} if the disk does not tell. */
    long freeBytes();
  }

  /**
   * @param bytesPerSecond the rate at which a source is expected to send
   * @param reserveBytes the free space below which the node refuses puts
   * @param waitMillis the time between two pings of the source during a {@link SnapshotCall}, and
   *     the unit of that call's timeouts
   */
  public record Limits(long bytesPerSecond, long reserveBytes, long waitMillis) {
    public Limits(long bytesPerSecond, long reserveBytes) {
      this(bytesPerSecond, reserveBytes, 1_000);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetcher.class);
  private static final long RETRY_MILLIS = 500;

  /** The time that a follower is given to apply what its leader has applied. */
  private static final long APPLY_MILLIS = 2_000;

  private final DataDirectory directory;
  private final DiskFullPolicy diskFullPolicy;
  private final SourceChannels channels;
  private final MetadataQuorum quorum;
  private final Replicas replicas;
  private final FailStop failStop;

  /** Identifies this node and its process in each request. */
  private final Hello hello;

  private final Limits limits;

  /** The gRPC context of all calls, so that {@link #close} can cancel a running one. */
  private final Context.CancellableContext context = Context.ROOT.withCancellation();

  /** By shard, the copies that have begun, and are neither complete nor given up. */
  private final Map<Integer, SnapshotTransfer> unfinished = new ConcurrentSkipListMap<>();

  private final NodeThread thread;

  /**
   * @param newChannel opens a channel to a node; returns null if its address is unknown
   */
  public SnapshotFetcher(
      DataDirectory directory,
      IntFunction<@Nullable ManagedChannel> newChannel,
      MetadataQuorum quorum,
      Replicas replicas,
      FailStop failStop,
      Hello hello,
      Limits limits) {
    this.directory = directory;
    diskFullPolicy = new DiskFullPolicy(directory.path());
    var _ = BlockingClientCall.class; // a gRPC before 1.70 fails now, not at the first copy
    this.quorum = quorum;
    this.replicas = replicas;
    this.failStop = failStop;
    this.hello = hello;
    this.limits = limits;
    thread = new NodeThread("cairn-snapshot-fetch", failStop);
    channels = new SourceChannels(newChannel, thread);
    for (int shard : directory.shardNumbers()) {
      if (ReceivedSnapshot.isPartial(directory.snapshot(shard))) {
        later(shard, 0, () -> deleteWhenNeedless(shard));
      }
    }
  }

  /** Replaces a shard whose replica cannot catch up from the leader's log, and reopens it. */
  public void fetch(int shard) {
    later(shard, 0, () -> attempt(shard));
  }

  private SnapshotTransfer transferOf(int shard) throws IOException {
    SnapshotTransfer copy = unfinished.get(shard);
    if (copy == null) {
      copy = new SnapshotTransfer(directory, shard, hello, quorum, replicas, limits);
      unfinished.put(shard, copy);
      later(shard, RETRY_MILLIS, () -> deleteWhenNeedless(shard));
    }
    return copy;
  }

  /**
   * Polls an unfinished copy, and deletes it when it is no longer needed: the replica may get in
   * sync with its own files, or move away.
   */
  private void deleteWhenNeedless(int shard) throws IOException {
    Path files = directory.snapshot(shard);
    if (!unfinished.containsKey(shard) && !ReceivedSnapshot.isPartial(files)) {
      return;
    }
    if (isRegistered() && (isInSync(shard) || !isWanted(shard))) {
      forget(shard);
    } else {
      later(shard, RETRY_MILLIS, () -> deleteWhenNeedless(shard));
    }
  }

  /** Ends a copy, and deletes its files unless it is complete. */
  private void forget(int shard) throws IOException {
    SnapshotTransfer copy = unfinished.remove(shard);
    if (copy != null) {
      copy.close();
    }
    if (ReceivedSnapshot.isPartial(directory.snapshot(shard))) {
      SnapshotSource.delete(directory.snapshot(shard));
    }
  }

  /**
   * Returns a sentence for each copy that does not fit on the disk. May be called from any thread.
   */
  public List<String> problems() {
    return unfinished.values().stream()
        .flatMap(copy -> Stream.ofNullable(copy.problemOrNull()))
        .toList();
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** Queues a step. A shard that has to wait lets the others go first. */
  private void later(int shard, long delayMillis, Step step) {
    thread.after(
        delayMillis,
        () -> {
          try {
            if (!context.isCancelled()) {
              step.run();
            }
          } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
          } catch (IOException | RuntimeException failed) {
            failStop.fail("Shard " + shard + " could not be copied from another node", failed);
          }
        });
  }

  /**
   * Makes one call for the shard's copy, and queues another attempt unless the copy is then
   * complete. Gives the copy up if the metadata shows that it is no longer needed.
   */
  private void attempt(int shard) throws IOException, InterruptedException {
    boolean isCurrent = isRegistered();
    boolean isInSync = isInSync(shard);
    boolean isWanted = isWanted(shard);
    if (!isCurrent && (isInSync || !isWanted)) {
      later(shard, RETRY_MILLIS, () -> attempt(shard));
      return;
    }
    if (isInSync) { // only an operator can force this
      LOG.warn("Shard {} is no longer copied, because this node was forced to lead it", shard);
      finish(shard, false);
      return;
    }
    if (!isWanted) {
      LOG.info("Shard {} is no longer copied, because this node is not to hold it", shard);
      finish(shard, false);
      return;
    }
    SnapshotTransfer copy = transferOf(shard);
    int source = copy.nextSource(sources(quorum.current().shards().get(shard)));
    if (source != NodeMetadata.NONE && fetch(copy, source, Least.ANY) == Outcome.WHOLE) {
      finish(shard, true);
    } else {
      later(shard, RETRY_MILLIS, () -> attempt(shard));
    }
  }

  private void finish(int shard, boolean received) throws IOException {
    forget(shard);
    reopen(shard, received, true);
  }

  /**
   * Reopens the shard. Retries while the disk is full, until the node stops.
   *
   * @param warns true for the first try, so that a full disk is logged only once
   */
  private void reopen(int shard, boolean received, boolean warns) {
    try {
      replicas.reopen(shard, received);
    } catch (RuntimeException failed) {
      if (!diskFullPolicy.isOutOfSpace(shard, failed)) {
        throw failed;
      }
      if (warns) {
        LOG.warn("Shard {} is opened when its disk has free space: {}", shard, failed.getMessage());
      }
      later(shard, RETRY_MILLIS, () -> reopen(shard, received, false));
    }
  }

  /**
   * Fetches and verifies a copy that is to replace a damaged replica, for {@link RepairHost#copy}.
   * The copy must be of the shard's current epoch, and have all that the leader's log had when the
   * repair began. The damaged files stay, and the shard is not reopened.
   *
   * @param then receives DONE, DAMAGED if the leader's copy is damaged, or FAILED if a later try
   *     may succeed
   */
  public void fetchForRepair(ShardMetadata agreed, Consumer<RepairHost.Outcome> then) {
    later(agreed.shard(), 0, () -> beginRepair(agreed, then));
  }

  /**
   * Chooses the source of a repair. That is normally the leader, which applies its whole log before
   * it makes the copy, so the copy is sure to be recent enough.
   *
   * <p>If an earlier transfer has left files from a follower, that follower may continue them
   * instead. The leader is then asked only for the header of a copy. Its applied offset is the
   * least that the follower's copy must have, and the follower gets {@link #APPLY_MILLIS} to reach
   * it.
   */
  private void beginRepair(ShardMetadata agreed, Consumer<RepairHost.Outcome> then)
      throws IOException, InterruptedException {
    int shard = agreed.shard();
    SnapshotTransfer copy = transferOf(shard);
    copy.close(); // the replica may have run since the source made its last checkpoint
    List<Integer> sources = sources(agreed);
    sources.removeIf(node -> node != agreed.leader() && node != copy.origin());
    int source = copy.nextSource(sources);
    if (source == agreed.leader()) {
      then.accept(repair(copy, source, new Least(agreed.epoch(), 0)));
      return;
    }
    SnapshotHeader leaderHeader =
        source == NodeMetadata.NONE ? null : headerOrNull(shard, agreed.leader());
    if (leaderHeader == null) {
      then.accept(RepairHost.Outcome.FAILED);
      return;
    }
    Least least = new Least(agreed.epoch(), leaderHeader.getAppliedOffset());
    later(
        shard,
        APPLY_MILLIS,
        () -> {
          // A follower's damage is no reason to distrust the leader.
          boolean isDone = repair(transferOf(shard), source, least) == RepairHost.Outcome.DONE;
          then.accept(isDone ? RepairHost.Outcome.DONE : RepairHost.Outcome.FAILED);
        });
  }

  private RepairHost.Outcome repair(SnapshotTransfer copy, int source, Least least)
      throws IOException, InterruptedException {
    Outcome outcome;
    long bytes;
    do { // an interrupted copy continues at once, as long as it gets further
      bytes = copy.receivedBytes();
      outcome = fetch(copy, source, least);
    } while (outcome == Outcome.INTERRUPTED && copy.receivedBytes() > bytes);
    if (outcome == Outcome.WHOLE) {
      forget(copy.shard());
    }
    return switch (outcome) {
      case WHOLE -> RepairHost.Outcome.DONE;
      case DAMAGED -> RepairHost.Outcome.DAMAGED;
      case INTERRUPTED -> RepairHost.Outcome.FAILED;
    };
  }

  /**
   * Asks the leader for a shard's history: its epochs, and the offset at which each ends. A node
   * compares that with its own replica, to learn whether deleting the replica could lose writes.
   * Reports null if the leader does not answer now.
   *
   * <p>A shard that was merged into another has no leader, and the metadata keeps only its last
   * epoch. The other nodes are then asked, because those that held the shard may know its earlier
   * epochs.
   */
  public void fetchHistory(int shard, Consumer<@Nullable ReplicaHistory> then) {
    later(shard, 0, () -> then.accept(historyOrNull(shard, quorum.current())));
  }

  private @Nullable ReplicaHistory historyOrNull(int shard, ClusterMetadata metadata)
      throws InterruptedException {
    ShardMetadata agreed = metadata.shards().get(shard);
    if (agreed != null) {
      SnapshotHeader header = headerOrNull(shard, agreed.leader());
      return header == null ? null : SnapshotCopy.historyOf(header, agreed);
    }
    ReplicaHistory last = ReplicaHistory.of(metadata, shard);
    for (NodeMetadata node : metadata.nodes().values()) {
      boolean mayKnow = last.lastEpoch() > 0 && node.alive() && node.nodeId() != hello.getNodeId();
      SnapshotHeader header = mayKnow ? headerOrNull(shard, node.nodeId()) : null;
      if (header != null && header.getPreviousEpoch() == last.lastEpoch()) {
        return SnapshotCopy.historyOf(header, null).continuedBy(last);
      }
    }
    return last;
  }

  /** Asks a node for the header of a copy, without the files. Returns null if that fails. */
  private @Nullable SnapshotHeader headerOrNull(int shard, int node) throws InterruptedException {
    Channel channel = node == NodeMetadata.NONE ? null : channels.channelOrNull(node);
    if (channel == null) {
      return null;
    }
    FetchSnapshotRequest request =
        FetchSnapshotRequest.newBuilder()
            .setFrom(hello.toBuilder().setToNodeId(node))
            .setShard(shard)
            .setWholeLog(true)
            .setHeaderOnly(true)
            .build();
    Context before = context.attach();
    try (SnapshotCall call = new SnapshotCall(channel, request, limits.waitMillis)) {
      SnapshotPart first = call.nextOrNull();
      return first == null ? null : first.getHeader();
    } catch (StatusException | IOException failed) {
      channels.onFailed(node);
      LOG.debug(
          "Node {} does not tell what it has of shard {}: {}", node, shard, failed.toString());
      return null;
    } finally {
      context.detach(before);
      channels.onCallEnded();
    }
  }

  /**
   * True once the metadata names this process, and not an earlier run of the node. Until then this
   * node's view of the metadata may be outdated, so no copy is given up because of it.
   */
  private boolean isRegistered() {
    NodeMetadata self = quorum.current().nodes().get(hello.getNodeId());
    return self != null && self.incarnation() == hello.getIncarnation();
  }

  /**
   * True if the ISR has this node with its present disk, and not with a disk that it had before.
   */
  private boolean isInSync(int shard) {
    ClusterMetadata metadata = quorum.current();
    NodeMetadata self = metadata.nodes().get(hello.getNodeId());
    ShardMetadata agreed = metadata.shards().get(shard);
    return self != null && agreed != null && agreed.isr().stream().anyMatch(self::holds);
  }

  /** True if the metadata says that this node is to hold a replica of the shard. */
  private boolean isWanted(int shard) {
    ShardMetadata agreed = quorum.current().shards().get(shard);
    return agreed != null && agreed.involves(hello.getNodeId());
  }

  /** The nodes to copy from, the leader first. */
  private List<Integer> sources(@Nullable ShardMetadata agreed) {
    Set<Integer> sources = new LinkedHashSet<>();
    if (agreed != null) {
      if (agreed.hasLeader()) {
        sources.add(agreed.leader());
      }
      agreed.isr().forEach(member -> sources.add(member.nodeId()));
    }
    sources.remove(hello.getNodeId());
    return new ArrayList<>(sources);
  }

  private Outcome fetch(SnapshotTransfer copy, int source, Least least)
      throws InterruptedException {
    Context before = context.attach();
    try {
      Outcome outcome = copy.fetch(channels.channelOrNull(source), source, least);
      if (outcome != Outcome.WHOLE) {
        channels.onFailed(source);
      }
      return outcome;
    } finally {
      context.detach(before);
      channels.onCallEnded();
    }
  }

  @Override
  public void close() {
    context.cancel(null);
    NodeThread.end(thread, 5);
    channels.close();
    for (SnapshotTransfer copy : unfinished.values()) {
      try {
        copy.close();
      } catch (IOException failed) {
        LOG.debug("An unfinished copy cannot be closed: {}", failed.toString());
      }
    }
  }
}
