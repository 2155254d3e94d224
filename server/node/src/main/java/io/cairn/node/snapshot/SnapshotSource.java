package io.cairn.node.snapshot;

import io.cairn.node.shard.FailStop;
import io.cairn.node.shard.NodeThread;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotEnd;
import io.cairn.peer.v1.SnapshotPart;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends copies of this node's stores to nodes that cannot catch up from the log. Sends one at a
 * time with a limited rate, to leave disk and network to the clients' calls.
 *
 * <p>Keeps the log records that follow a copy until its receiver has had time to continue from
 * there.
 */
public final class SnapshotSource implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSource.class);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long STALLED_SECONDS = 30;

  /**
   * The time that a copy is kept after its call ended early, so that the receiver can fetch the
   * rest.
   */
  private static final long KEEP_SECONDS = 60;

  private final Shards shards;
  private final Path directory;
  private final long bytesPerSecond;
  private final NodeThread sender;

  /** Copies whose call ended early. Used only by the sender's thread. */
  private final Set<SnapshotCopy> kept = new HashSet<>();

  private volatile boolean closed;

  /**
   * @param directory for the copies while they are sent; the constructor empties it
   */
  public SnapshotSource(Shards shards, Path directory, long bytesPerSecond, FailStop failStop) {
    this.shards = shards;
    this.directory = directory;
    this.bytesPerSecond = bytesPerSecond;
    sender = new NodeThread("cairn-snapshot-send", failStop);
    delete(directory);
  }

  public void send(FetchSnapshotRequest request, ServerCallStreamObserver<SnapshotPart> receiver) {
    receiver.setOnCancelHandler(() -> {});
    if (closed) {
      receiver.onError(
          Status.UNAVAILABLE.withDescription("the node is stopping").asRuntimeException());
    } else {
      sender.execute(() -> sendNow(request, receiver));
    }
  }

  private void sendNow(
      FetchSnapshotRequest request, ServerCallStreamObserver<SnapshotPart> receiver) {
    if (receiver.isCancelled()) {
      return;
    }
    Shard shard = shards.openOrNull(request.getShard());
    if (shard == null || !shard.isHeld()) {
      receiver.onError(
          Status.FAILED_PRECONDITION
              .withDescription("this node has no shard " + request.getShard())
              .asRuntimeException());
      return;
    }
    int node = request.getFrom().getNodeId();
    SnapshotCopy copy = takeKeptOrNull(request.getShard(), node);
    try {
      SnapshotChunks rest = copy == null ? null : copy.restOrNull(request);
      if (copy == null || rest == null) {
        if (copy != null) {
          copy.close();
        }
        copy = SnapshotCopy.make(shard, directory, node);
      }
      LOG.info(
          "Shard {}: {} a copy of its store at offset {} to node {}",
          request.getShard(),
          rest == null ? "sends" : "continues to send",
          copy.header().getAppliedOffset(),
          node);
      await(receiver);
      receiver.onNext(SnapshotPart.newBuilder().setHeader(copy.header()).build());
      try (SnapshotChunks chunks = rest == null ? copy.all() : rest) {
        send(chunks, receiver);
      }
      await(receiver);
      receiver.onNext(
          SnapshotPart.newBuilder()
              .setEnd(SnapshotEnd.newBuilder().setFiles(copy.fileCount()))
              .build());
      receiver.onCompleted();
      copy.onSent();
      copy.close();
    } catch (IOException | RuntimeException failed) {
      LOG.warn("The copy of shard {} could not be sent: {}", request.getShard(), failed.toString());
      if (copy != null) {
        keepForAWhile(copy);
      }
      if (!receiver.isCancelled()) {
        receiver.onError(
            Status.UNAVAILABLE
                .withDescription("the copy could not be made or sent: " + failed.getMessage())
                .asRuntimeException());
      }
    }
  }

  private @Nullable SnapshotCopy takeKeptOrNull(int shard, int node) {
    for (SnapshotCopy copy : kept) {
      if (copy.isFor(shard, node)) {
        kept.remove(copy);
        return copy;
      }
    }
    return null;
  }

  private void keepForAWhile(SnapshotCopy copy) {
    kept.add(copy);
    sender.after(
        KEEP_SECONDS,
        TimeUnit.SECONDS,
        () -> {
          if (kept.remove(copy)) {
            copy.close();
          }
        });
  }

  private void send(SnapshotChunks chunks, ServerCallStreamObserver<SnapshotPart> receiver)
      throws IOException {
    Pace pace = new Pace(bytesPerSecond);
    SnapshotChunk chunk = chunks.nextOrNull();
    while (chunk != null) {
      pace.take(chunk.getData().size());
      await(receiver);
      receiver.onNext(SnapshotPart.newBuilder().setChunk(chunk).build());
      chunk = chunks.nextOrNull();
    }
  }

  /** Waits until the network can take more. */
  private void await(ServerCallStreamObserver<SnapshotPart> receiver) throws IOException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STALLED_SECONDS);
    while (!receiver.isReady()) {
      if (receiver.isCancelled() || closed) {
        throw new IOException("the receiver is gone");
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("the receiver took nothing for " + STALLED_SECONDS + " s");
      }
      LockSupport.parkNanos(this, CHECK_NANOS);
    }
  }

  /** Limits the rate at which bytes are sent. */
  private static final class Pace {
    private final long bytesPerSecond;
    private long nextNanos = System.nanoTime();

    Pace(long bytesPerSecond) {
      this.bytesPerSecond = bytesPerSecond;
    }

    void take(int bytes) {
      long now = System.nanoTime();
      while (nextNanos - now > 0) {
        LockSupport.parkNanos(this, nextNanos - now);
        now = System.nanoTime();
      }
      nextNanos = now + (long) (bytes * 1e9 / bytesPerSecond);
    }
  }

  static void delete(Path path) {
    try {
      ReceivedSnapshot.delete(path);
    } catch (IOException left) {
      LOG.warn("{} could not be deleted: {}", path, left.toString());
    }
  }

  @Override
  public void close() {
    closed = true;
    sender.execute(() -> kept.forEach(SnapshotCopy::close));
    NodeThread.end(sender, 5);
  }
}
