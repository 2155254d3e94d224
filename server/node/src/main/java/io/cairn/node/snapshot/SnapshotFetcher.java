package io.cairn.node.snapshot;

import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DiskRoom;
import io.cairn.node.shard.FailStop;
import io.cairn.node.shard.NodeThread;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies shards from other nodes, one at a time. Asks the leader first, because it keeps the log
 * records that follow the copy, then the other in-sync replicas. If this node is forced to lead the
 * shard meanwhile, it keeps its own data.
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

  /**
   * Longest wait for the next part of a copy. A source sends only one copy at a time, so another
   * source may answer sooner.
   */
  private static final long SILENCE_MILLIS = 60_000;

  private final DataDirectory directory;
  private final DiskRoom room;
  private final IntFunction<@Nullable Channel> channels;
  private final MetadataQuorum quorum;
  private final Reopener reopener;
  private final FailStop failStop;
  private final Hello hello;
  private final long silenceMillis;
  private final Context.CancellableContext context = Context.ROOT.withCancellation();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final NodeThread receiver;

  /**
   * @param channels the channel to a node, or null if there is none
   */
  public SnapshotFetcher(
      DataDirectory directory,
      IntFunction<@Nullable Channel> channels,
      MetadataQuorum quorum,
      Reopener reopener,
      FailStop failStop,
      Hello hello) {
    this(directory, channels, quorum, reopener, failStop, hello, SILENCE_MILLIS);
  }

  SnapshotFetcher(
      DataDirectory directory,
      IntFunction<@Nullable Channel> channels,
      MetadataQuorum quorum,
      Reopener reopener,
      FailStop failStop,
      Hello hello,
      long silenceMillis) {
    this.directory = directory;
    room = new DiskRoom(directory.path());
    this.channels = channels;
    this.quorum = quorum;
    this.reopener = reopener;
    this.failStop = failStop;
    this.hello = hello;
    this.silenceMillis = silenceMillis;
    receiver = new NodeThread("cairn-snapshot-fetch", failStop);
  }

  public void fetch(int shard) {
    receiver.execute(() -> fetchUntilDone(shard));
  }

  private void fetchUntilDone(int shard) {
    try (ReceivedSnapshot snapshot = new ReceivedSnapshot(directory.snapshot(shard))) {
      int attempt = 0;
      while (closed.getCount() > 0) {
        if (isInSync(shard)) { // only an operator can force this
          LOG.warn("Shard {} is no longer copied, because this node was forced to lead it", shard);
          reopen(shard, false);
          return;
        }
        if (!isWanted(shard)) {
          LOG.info("Shard {} is no longer copied, because this node is not to hold it", shard);
          reopen(shard, false);
          return;
        }
        List<Integer> sources = sources(shard);
        if (!sources.isEmpty()) {
          int source = sources.get(attempt % sources.size());
          Outcome outcome = fetch(shard, source, snapshot);
          if (outcome == Outcome.WHOLE) {
            reopen(shard, true);
            LOG.info("Shard {} was copied from node {}", shard, source);
            return;
          }
          // The same source can continue its copy. Another one must start over.
          attempt += outcome == Outcome.NOTHING ? 1 : 0;
        }
        if (closed.await(AGAIN_MILLIS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (Throwable failed) {
      failStop.fail("Shard " + shard + " could not be copied from another node", failed);
    }
  }

  /** Reopens the shard. Retries while the disk is full, until the node stops. */
  private void reopen(int shard, boolean received) throws InterruptedException {
    boolean hasWarned = false;
    do {
      try {
        reopener.reopen(shard, received);
        return;
      } catch (RuntimeException failed) {
        if (!room.isWantOfSpace(shard, failed)) {
          throw failed;
        }
        if (!hasWarned) {
          LOG.warn(
              "Shard {} is opened when its disk has free space: {}", shard, failed.getMessage());
        }
        hasWarned = true;
      }
    } while (!closed.await(AGAIN_MILLIS, TimeUnit.MILLISECONDS));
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

  private Outcome fetch(int shard, int source, ReceivedSnapshot snapshot)
      throws InterruptedException {
    Channel channel = channels.apply(source);
    if (channel == null) {
      return Outcome.NOTHING;
    }
    SnapshotWriter writer = new SnapshotWriter(snapshot);
    Context before = context.attach();
    try {
      receive(
          PeerGrpc.newBlockingV2Stub(channel).fetchSnapshot(request(shard, source, snapshot)),
          writer);
      return Outcome.WHOLE;
    } catch (StatusException | IOException failed) {
      LOG.warn(
          "The copy of shard {} from node {} was interrupted: {}",
          shard,
          source,
          failed.getMessage());
      return writer.hasWrittenAny() ? Outcome.A_PART : Outcome.NOTHING;
    } finally {
      context.detach(before);
    }
  }

  private void receive(BlockingClientCall<?, SnapshotPart> call, SnapshotWriter writer)
      throws InterruptedException, StatusException, IOException {
    try {
      SnapshotPart part = call.read(silenceMillis, TimeUnit.MILLISECONDS);
      while (part != null) {
        writer.write(part);
        part = call.read(silenceMillis, TimeUnit.MILLISECONDS);
      }
      writer.finish();
    } catch (TimeoutException silent) {
      throw new IOException("nothing has arrived for " + silenceMillis + " ms", silent);
    } finally {
      call.cancel("the copy is no longer received", null); // else the source would wait
    }
  }

  private FetchSnapshotRequest request(int shard, int source, ReceivedSnapshot snapshot)
      throws IOException {
    FetchSnapshotRequest.Builder request =
        FetchSnapshotRequest.newBuilder()
            .setFrom(hello.toBuilder().setToNodeId(source))
            .setShard(shard);
    String id = snapshot.idOrNull();
    String file = snapshot.fileOrNull();
    if (id != null && file != null) {
      request.setSnapshotId(id).setFile(file).setFileOffset(snapshot.fileOffset());
    }
    return request.build();
  }

  private enum Outcome {
    WHOLE,
    A_PART,
    NOTHING
  }

  @Override
  public void close() {
    closed.countDown();
    context.cancel(null);
    NodeThread.end(receiver, 5);
  }
}
