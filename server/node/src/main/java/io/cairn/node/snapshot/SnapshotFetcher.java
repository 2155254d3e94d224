package io.cairn.node.snapshot;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DiskRoom;
import io.cairn.node.data.History;
import io.cairn.node.shard.Damage;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.storage.StoreCopies;
import io.cairn.storage.StoreException;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies shards from other nodes, one at a time. Asks the leader first, because it keeps the log
 * records that follow the copy, then the other in-sync replicas. If this node is forced to lead the
 * shard meanwhile, it keeps its own data. A copy is used only when all its blocks are verified.
 */
public final class SnapshotFetcher implements AutoCloseable {

  /** Reopens a shard that was stopped to be copied. */
  public interface Reopener {

    /**
     * @param received true if the received copy replaces the shard's log and store
     */
    void reopen(int shard, boolean received);
  }

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFetcher.class);
  private static final long AGAIN_MILLIS = 500;
  private static final long WAIT_MILLIS = 1_000;

  /** The calls to a source that has sent a part. It can continue, while another must start over. */
  private static final int RESUME_CALLS = 2;

  private final DataDirectory directory;
  private final DiskRoom room;
  private final SourceChannels channels;
  private final MetadataQuorum quorum;
  private final Reopener reopener;
  private final FailStop failStop;
  private final Hello hello;
  private final long waitMillis;
  private final Context.CancellableContext context = Context.ROOT.withCancellation();
  private final Set<ReceivedSnapshot> unfinished = ConcurrentHashMap.newKeySet();
  private final NodeThread receiver;

  /**
   * @param newChannel opens a channel to a node; returns null if its address is unknown
   */
  public SnapshotFetcher(
      DataDirectory directory,
      IntFunction<@Nullable ManagedChannel> newChannel,
      MetadataQuorum quorum,
      Reopener reopener,
      FailStop failStop,
      Hello hello) {
    this(directory, newChannel, quorum, reopener, failStop, hello, WAIT_MILLIS);
  }

  SnapshotFetcher(
      DataDirectory directory,
      IntFunction<@Nullable ManagedChannel> newChannel,
      MetadataQuorum quorum,
      Reopener reopener,
      FailStop failStop,
      Hello hello,
      long waitMillis) {
    this.directory = directory;
    room = new DiskRoom(directory.path());
    var unused = BlockingClientCall.class; // a gRPC before 1.70 fails now, not at the first copy
    this.quorum = quorum;
    this.reopener = reopener;
    this.failStop = failStop;
    this.hello = hello;
    this.waitMillis = waitMillis;
    receiver = new NodeThread("cairn-snapshot-fetch", failStop);
    channels = new SourceChannels(newChannel, receiver);
  }

  /** Replaces a shard whose replica cannot catch up from the leader's log, and reopens it. */
  public void fetch(int shard) {
    later(
        shard,
        0,
        () -> {
          ReceivedSnapshot snapshot = newSnapshot(shard);
          unfinished.add(snapshot);
          attempt(shard, snapshot, NodeMetadata.NONE, 0);
        });
  }

  private ReceivedSnapshot newSnapshot(int shard) throws IOException {
    return new ReceivedSnapshot(directory.snapshot(shard), StoreCopies::verify);
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** Queues a step. A shard that has to wait lets the others go first. */
  private void later(int shard, long delayMillis, Step step) {
    receiver.after(
        delayMillis,
        TimeUnit.MILLISECONDS,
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
   * @param last the source of the previous attempt
   * @param resumes how often that source is still called before the next one
   */
  private void attempt(int shard, ReceivedSnapshot snapshot, int last, int resumes)
      throws IOException, InterruptedException {
    if (isInSync(shard)) { // only an operator can force this
      LOG.warn("Shard {} is no longer copied, because this node was forced to lead it", shard);
      finish(shard, snapshot, false);
      return;
    }
    if (!isWanted(shard)) {
      LOG.info("Shard {} is no longer copied, because this node is not to hold it", shard);
      finish(shard, snapshot, false);
      return;
    }
    List<Integer> sources = sources(shard);
    if (sources.isEmpty()) {
      later(shard, AGAIN_MILLIS, () -> attempt(shard, snapshot, last, resumes));
      return;
    }
    boolean stays = resumes > 0 && sources.contains(last);
    int source = stays ? last : sources.get((sources.indexOf(last) + 1) % sources.size());
    Outcome outcome = fetch(shard, source, snapshot, 0);
    if (outcome == Outcome.WHOLE) {
      finish(shard, snapshot, true);
    } else {
      int left =
          switch (outcome) {
            case A_PART -> RESUME_CALLS;
            case NOTHING -> stays ? resumes - 1 : 0;
            case WHOLE, DAMAGED -> 0;
          };
      later(shard, AGAIN_MILLIS, () -> attempt(shard, snapshot, source, left));
    }
  }

  private void finish(int shard, ReceivedSnapshot snapshot, boolean received) throws IOException {
    unfinished.remove(snapshot);
    snapshot.close();
    reopen(shard, received, true);
  }

  /** Reopens the shard. Retries while the disk is full, until the node stops. */
  private void reopen(int shard, boolean received, boolean warns) {
    try {
      reopener.reopen(shard, received);
    } catch (RuntimeException failed) {
      if (!room.isWantOfSpace(shard, failed)) {
        throw failed;
      }
      if (warns) {
        LOG.warn("Shard {} is opened when its disk has free space: {}", shard, failed.getMessage());
      }
      later(shard, AGAIN_MILLIS, () -> reopen(shard, received, false));
    }
  }

  /** Does the job of {@link RepairHost#copy}. */
  public void fetchForRepair(ShardMetadata agreed, Consumer<RepairHost.Outcome> then) {
    int shard = agreed.shard();
    later(
        shard,
        0,
        () -> {
          Outcome outcome;
          try (ReceivedSnapshot snapshot = newSnapshot(shard)) {
            long bytes;
            do { // an interrupted copy continues, as long as it gets further
              bytes = snapshot.receivedBytes();
              outcome = fetch(shard, agreed.leader(), snapshot, agreed.epoch());
            } while (outcome == Outcome.A_PART && snapshot.receivedBytes() > bytes);
          }
          then.accept(
              switch (outcome) {
                case WHOLE -> RepairHost.Outcome.DONE;
                case DAMAGED -> RepairHost.Outcome.DAMAGED;
                case A_PART, NOTHING -> RepairHost.Outcome.FAILED;
              });
        });
  }

  /** Asks the leader what it has of a shard. Reports null if it does not tell now. */
  public void fetchHistory(ShardMetadata agreed, Consumer<@Nullable History> then) {
    later(agreed.shard(), 0, () -> then.accept(historyOrNull(agreed)));
  }

  private @Nullable History historyOrNull(ShardMetadata agreed) throws InterruptedException {
    Channel channel = agreed.hasLeader() ? channels.channelOrNull(agreed.leader()) : null;
    if (channel == null) {
      return null;
    }
    FetchSnapshotRequest request =
        FetchSnapshotRequest.newBuilder()
            .setFrom(hello.toBuilder().setToNodeId(agreed.leader()))
            .setShard(agreed.shard())
            .setWholeLog(true)
            .setHeaderOnly(true)
            .build();
    Context before = context.attach();
    try (SnapshotCall call = new SnapshotCall(channel, request, waitMillis)) {
      SnapshotPart first = call.nextOrNull();
      return first == null ? null : SnapshotWriter.historyOf(first.getHeader());
    } catch (StatusException | IOException failed) {
      channels.onFailed(agreed.leader());
      LOG.debug("The leader of shard {} does not answer: {}", agreed.shard(), failed.toString());
      return null;
    } finally {
      context.detach(before);
      channels.onCallEnded();
    }
  }

  private boolean isInSync(int shard) {
    ShardMetadata agreed = quorum.current().shards().get(shard);
    return agreed != null
        && agreed.isr().stream().anyMatch(member -> member.nodeId() == hello.getNodeId());
  }

  private boolean isWanted(int shard) {
    ShardMetadata agreed = quorum.current().shards().get(shard);
    return agreed != null && agreed.involves(hello.getNodeId());
  }

  /** The nodes to copy from, the leader first. */
  private List<Integer> sources(int shard) {
    ShardMetadata agreed = quorum.current().shards().get(shard);
    List<Integer> sources = new ArrayList<>();
    if (agreed != null) {
      if (agreed.hasLeader()) {
        sources.add(agreed.leader());
      }
      for (IsrMember member : agreed.isr()) {
        if (!sources.contains(member.nodeId())) {
          sources.add(member.nodeId());
        }
      }
    }
    sources.removeIf(nodeId -> nodeId == hello.getNodeId());
    return sources;
  }

  /**
   * @param leaderEpoch for a repair, the epoch in which the source leads; else 0
   */
  private Outcome fetch(int shard, int source, ReceivedSnapshot snapshot, long leaderEpoch)
      throws InterruptedException {
    Channel channel = channels.channelOrNull(source);
    if (channel == null) {
      return Outcome.NOTHING;
    }
    SnapshotWriter writer = new SnapshotWriter(snapshot, leaderEpoch);
    Context before = context.attach();
    try {
      FetchSnapshotRequest request =
          request(shard, source, snapshot).setWholeLog(leaderEpoch > 0).build();
      receive(channel, request, writer);
      LOG.info("Shard {} was copied from node {}", shard, source);
      return Outcome.WHOLE;
    } catch (StatusException | IOException | StoreException failed) {
      channels.onFailed(source);
      boolean isOwnDisk = failed instanceof StoreException unread && unread.isReadError();
      if ((Damage.isCauseOf(failed) && !isOwnDisk)
          || Status.fromThrowable(failed).getCode() == Status.Code.DATA_LOSS) {
        LOG.warn(
            "The copy of shard {} from node {} is damaged, and is not used: {}",
            shard,
            source,
            failed.getMessage());
        return Outcome.DAMAGED;
      }
      LOG.warn(
          "The copy of shard {} from node {} was interrupted: {}",
          shard,
          source,
          failed.getMessage());
      return writer.hasWrittenAny() ? Outcome.A_PART : Outcome.NOTHING;
    } finally {
      context.detach(before);
      channels.onCallEnded();
    }
  }

  private void receive(Channel channel, FetchSnapshotRequest request, SnapshotWriter writer)
      throws InterruptedException, StatusException, IOException {
    try (SnapshotCall call = new SnapshotCall(channel, request, waitMillis)) {
      for (SnapshotPart part = call.nextOrNull(); part != null; part = call.nextOrNull()) {
        writer.write(part);
      }
      writer.finish();
    }
  }

  private FetchSnapshotRequest.Builder request(int shard, int source, ReceivedSnapshot snapshot)
      throws IOException {
    FetchSnapshotRequest.Builder request =
        FetchSnapshotRequest.newBuilder()
            .setFrom(hello.toBuilder().setToNodeId(source))
            .setShard(shard)
            .addAllReceived(snapshot.receivedFiles());
    String id = snapshot.idOrNull();
    String file = snapshot.fileOrNull();
    if (id != null && file != null) {
      request.setSnapshotId(id).setFile(file).setFileOffset(snapshot.fileOffset());
    }
    return request;
  }

  private enum Outcome {
    WHOLE,
    A_PART,
    NOTHING,
    DAMAGED
  }

  @Override
  public void close() {

    context.cancel(null);
    NodeThread.end(receiver, 5);
    channels.close();
    for (ReceivedSnapshot snapshot : unfinished) {
      try {
        snapshot.close();
      } catch (IOException failed) {
        LOG.debug("An unfinished copy cannot be closed: {}", failed.toString());
      }
    }
  }
}
