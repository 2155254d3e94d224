package io.cairn.node.snapshot;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.files.DurableFiles;
import io.cairn.node.shard.DamagedShards;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.ByteRateLimiter;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotEnd;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends copies of this node's stores to nodes that cannot catch up from the log. Sends one at a
 * time with a limited rate, to leave disk and network to the clients' calls.
 *
 * <p>Keeps the log records that follow a copy until its receiver has had time to continue from
 * there. When the disk is short of space, the copy is abandoned instead. Its receiver then asks for
 * a new copy, and gets only the files that have changed. The same happens when the shard is split
 * ({@link SplitLeftovers}).
 *
 * <p>A <i>copy</i> is a checkpoint of one shard's store ({@link SnapshotCopy}). The receiver makes
 * one streaming call, and gets a header that describes the copy, the files in chunks, and an end
 * marker. A request can vary this in three ways:
 *
 * <ul>
 *   <li>It names the file and offset at which an earlier call broke off. If that call's copy is
 *       still kept, the source continues there.
 *   <li>With {@code whole_log}, the copy must have all that the log has now. Only the leader
 *       answers such a request, which serves the repair of a damaged replica.
 *   <li>With {@code header_only}, no files are sent. The receiver only wants the applied offset and
 *       the <i>history</i>: the shard's epochs, and the offset at which each ends.
 * </ul>
 */
public final class SnapshotSource implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSource.class);

  /** How often the sender checks whether the network can take more. */
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** How often the copies are checked for a reason to abandon them, such as a full disk. */
  private static final long SPACE_CHECK_MILLIS = 200;

  /** How often a waiting receiver gets a sign of life while its copy is prepared. */
  private static final long HEADER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A call fails if its receiver takes no data for this long. */
  private static final long STALLED_SECONDS = 30;

  /** The longest wait for the store to apply the whole log. */
  private static final long APPLIED_SECONDS = 10;

  /**
   * The time that a copy is kept after its call ended early, so that the receiver can fetch the
   * rest.
   */
  private static final long KEEP_SECONDS = 60;

  private final IntFunction<@Nullable Shard> shards;
  private final IntFunction<ReplicaHistory> mergedHistories;
  private final Path directory;
  private final long bytesPerSecond;
  private final NodeThread sender;

  /** Runs the compactions of {@link #dropLeftovers}, so that the sender can show signs of life. */
  private final NodeThread compactor;

  /** Copies whose call ended early, and when it did. Used only by the sender's thread. */
  private final Map<SnapshotCopy, Long> resumable = new HashMap<>();

  private final SplitLeftovers leftovers;
  private final FileMatcher matcher = new FileMatcher();

  /** When {@link #reuse} began, or last sent a preliminary header. */
  private long headerNanos;

  /** When {@link #checkSpace} last checked. */
  private long checkedNanos = System.nanoTime();

  /** Each node's newest call. A node makes one at a time, so it has given up its earlier calls. */
  private final Map<Integer, ServerCallStreamObserver<SnapshotPart>> newestCalls =
      new ConcurrentHashMap<>();

  private volatile boolean closed;

  /**
   * @param directory for the copies while they are sent; the constructor empties it
   */
  public SnapshotSource(Shards shards, Path directory, long bytesPerSecond, FailStop failStop) {
    this(
        shards::openOrNull,
        shards.engines()::mergedHistory,
        () -> shards.table().metadata(),
        directory,
        bytesPerSecond,
        failStop);
  }

  /**
   * @param shards finds an open shard by its number
   * @param mergedHistories returns the history of a shard that was merged
   */
  public SnapshotSource(
      IntFunction<@Nullable Shard> shards,
      IntFunction<ReplicaHistory> mergedHistories,
      Supplier<ClusterMetadata> metadata,
      Path directory,
      long bytesPerSecond,
      FailStop failStop) {
    this.shards = shards;
    this.mergedHistories = mergedHistories;
    this.directory = directory;
    this.bytesPerSecond = bytesPerSecond;
    leftovers = new SplitLeftovers(metadata, directory.resolveSibling("").toFile()::getUsableSpace);
    sender = new NodeThread("cairn-snapshot-send", failStop);
    compactor = new NodeThread("cairn-snapshot-compact", failStop);
    delete(directory);
  }

  public void send(FetchSnapshotRequest request, ServerCallStreamObserver<SnapshotPart> receiver) {
    receiver.setOnCancelHandler(() -> {});
    if (closed) {
      receiver.onError(
          Status.UNAVAILABLE.withDescription("the node is stopping").asRuntimeException());
    } else {
      newestCalls.put(request.getFrom().getNodeId(), receiver);
      sender.execute(() -> sendNow(request, receiver));
    }
  }

  private void sendNow(
      FetchSnapshotRequest request, ServerCallStreamObserver<SnapshotPart> receiver) {
    if (receiver.isCancelled()) {
      return;
    }
    // A shard that was merged into another has no store any more, but this node may have saved its
    // history. That is enough for a request that wants only the header.
    ReplicaHistory former =
        request.getHeaderOnly() ? mergedHistories.apply(request.getShard()) : ReplicaHistory.NONE;
    if (former.lastEpoch() > 0) {
      SnapshotHeader.Builder header =
          SnapshotCopy.headerWith(former)
              .setPreviousEpoch(former.lastEpoch())
              .setAppliedOffset(former.epochEnds().getOrDefault(former.lastEpoch(), 0L));
      receiver.onNext(SnapshotPart.newBuilder().setHeader(header).build());
      receiver.onCompleted();
      return;
    }
    Shard shard = shards.apply(request.getShard());
    KeyValueStore store = shard == null ? null : shard.storeOrNull();
    if (shard == null || store == null) {
      receiver.onError(
          Status.FAILED_PRECONDITION
              .withDescription("this node has no shard " + request.getShard())
              .asRuntimeException());
      return;
    }
    int node = request.getFrom().getNodeId();
    SnapshotCopy copy = takeResumableOrNull(request.getShard(), node);
    try {
      StoreException known = store.damageOrNull();
      if (known != null) {
        throw known;
      }
      SnapshotChunks rest = copy == null ? null : copy.restOrNull(request);
      if (copy == null || rest == null) {
        if (copy != null) {
          copy.close();
        }
        if (request.getWholeLog()) {
          awaitApplied(shard);
        }
        long begunOffset = store.appliedOffset();
        if (!request.getHeaderOnly()) {
          dropLeftovers(shard.number(), store, receiver);
        }
        copy = SnapshotCopy.make(shard, directory, node, begunOffset);
        reuse(copy, request, receiver);
      }
      LOG.info(
          "Shard {}: {} a copy of its store at offset {} to node {}",
          request.getShard(),
          rest == null ? "sends" : "continues to send",
          copy.header().getAppliedOffset(),
          node);
      await(copy, receiver);
      receiver.onNext(SnapshotPart.newBuilder().setHeader(copy.header()).build());
      if (request.getHeaderOnly()) {
        receiver.onCompleted();
        copy.close();
        return;
      }
      try (SnapshotChunks chunks = rest == null ? copy.all() : rest) {
        send(copy, chunks, receiver);
      }
      await(copy, receiver);
      receiver.onNext(
          SnapshotPart.newBuilder()
              .setEnd(SnapshotEnd.newBuilder().setFiles(copy.fileCount()))
              .build());
      receiver.onCompleted();
      copy.onSent();
      copy.close();
    } catch (IOException | RuntimeException failed) {
      LOG.warn("The copy of shard {} could not be sent: {}", request.getShard(), failed.toString());
      Status status = Status.UNAVAILABLE;
      if (failed instanceof RuntimeException damage && DamagedShards.isCauseOf(damage)) {
        shard.onDamage(store, damage);
        status = Status.DATA_LOSS;
        if (copy != null) {
          copy.close();
        }
      } else if (copy != null) {
        resumable.put(copy, System.nanoTime());
        watchResumable(copy);
      }
      if (!receiver.isCancelled()) {
        receiver.onError(
            status
                .withDescription("the copy could not be made or sent: " + failed.getMessage())
                .asRuntimeException());
      }
    }
  }

  /**
   * Compacts away the keys that a split has given to another shard, which can take minutes. The
   * receiver gets empty parts meanwhile, or it would ask the next replica, which would begin the
   * same compaction.
   */
  private void dropLeftovers(
      int shard, KeyValueStore store, ServerCallStreamObserver<SnapshotPart> receiver)
      throws IOException {
    Future<?> dropped =
        CompletableFuture.runAsync(() -> leftovers.maybeDrop(shard, store), compactor);
    while (!closed) {
      try {
        Uninterruptibles.getUninterruptibly(dropped, HEADER_NANOS, TimeUnit.NANOSECONDS);
        return;
      } catch (TimeoutException stillBusy) {
        if (receiver.isReady()) {
          receiver.onNext(SnapshotPart.getDefaultInstance());
        }
      } catch (ExecutionException failed) {
        Throwable cause = Objects.requireNonNull(failed.getCause());
        Throwables.throwIfUnchecked(cause);
        throw new IOException(cause);
      }
    }
    throw new IOException("the node is stopping");
  }

  /**
   * Compares a new copy with the files that the receiver has of an earlier one, so that equal bytes
   * are not sent again. The comparison can take long, and a receiver gives up if nothing arrives,
   * so it gets a preliminary header about once a second. Each header lists the files that may still
   * be equal, and the receiver can delete the others.
   */
  private void reuse(
      SnapshotCopy copy,
      FetchSnapshotRequest request,
      ServerCallStreamObserver<SnapshotPart> receiver)
      throws IOException {
    headerNanos = System.nanoTime();
    copy.reuse(
        request.getReceivedList(),
        matcher,
        possible -> {
          if (System.nanoTime() - headerNanos > HEADER_NANOS) {
            headerNanos = System.nanoTime();
            await(copy, receiver);
            receiver.onNext(SnapshotPart.newBuilder().setHeader(copy.header(possible)).build());
          }
        });
  }

  /** Waits until the store has all that the log has now. Throws unless this replica leads. */
  private static void awaitApplied(Shard shard) throws IOException {
    CompletableFuture<Boolean> applied = new CompletableFuture<>();
    shard.whenApplied(
        PendingRead.of(
            new ReplyLane(Runnable::run),
            () -> applied.complete(true),
            refused -> applied.complete(false)));
    if (!applied.completeOnTimeout(false, APPLIED_SECONDS, TimeUnit.SECONDS).join()) {
      throw new IOException("this node does not lead, or its store is behind");
    }
  }

  private @Nullable SnapshotCopy takeResumableOrNull(int shard, int node) {
    for (SnapshotCopy copy : resumable.keySet()) {
      if (copy.isFor(shard, node)) {
        resumable.remove(copy);
        return copy;
      }
    }
    return null;
  }

  /** Polls {@link #expireResumable} until this copy has been resumed or deleted. */
  private void watchResumable(SnapshotCopy copy) {
    expireResumable();
    if (resumable.containsKey(copy) && !closed) {
      sender.after(SPACE_CHECK_MILLIS, () -> watchResumable(copy));
    }
  }

  /**
   * Deletes the copies of interrupted calls that have waited too long for their receiver, that the
   * disk has no room for, that the log no longer continues, or that predate a split.
   */
  private void expireResumable() {
    long now = System.nanoTime();
    for (SnapshotCopy copy : List.copyOf(resumable.keySet())) {
      long ageNanos = now - resumable.getOrDefault(copy, now);
      if (ageNanos > TimeUnit.SECONDS.toNanos(KEEP_SECONDS)
          || copy.isShortOfSpace()
          || copy.mustGiveWay()
          || copy.predatesSplit(leftovers)) {
        resumable.remove(copy);
        copy.close();
      }
    }
  }

  private void send(
      SnapshotCopy copy, SnapshotChunks chunks, ServerCallStreamObserver<SnapshotPart> receiver)
      throws IOException {
    ByteRateLimiter pace = new ByteRateLimiter(bytesPerSecond, () -> closed);
    SnapshotChunk chunk = chunks.nextOrNull();
    while (chunk != null) {
      if (chunk.getFileOffset() == 0) {
        copy.verify(chunk.getFile()); // so that this node learns of its damage
      }
      pace.take(chunk.getData().size());
      await(copy, receiver);
      receiver.onNext(SnapshotPart.newBuilder().setChunk(chunk).build());
      chunk = chunks.nextOrNull();
    }
  }

  /**
   * Waits until the network can take more. Throws if the receiver is gone or stalled, or if the
   * copy must be abandoned ({@link #checkSpace}).
   */
  private void await(SnapshotCopy copy, ServerCallStreamObserver<SnapshotPart> receiver)
      throws IOException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STALLED_SECONDS);
    for (checkSpace(copy); !receiver.isReady(); checkSpace(copy)) {
      if (receiver.isCancelled() || closed || !newestCalls.containsValue(receiver)) {
        throw new IOException("the receiver is gone");
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IOException("the receiver took nothing for " + STALLED_SECONDS + " s");
      }
      LockSupport.parkNanos(this, CHECK_NANOS);
    }
  }

  /**
   * Throws if the copy that is being sent must be abandoned: the shard was split, the log has
   * dropped the records that follow the copy, or the disk needs the space of the copy's files.
   */
  private void checkSpace(SnapshotCopy copy) throws IOException {
    if (System.nanoTime() - checkedNanos > TimeUnit.MILLISECONDS.toNanos(SPACE_CHECK_MILLIS)) {
      checkedNanos = System.nanoTime();
      expireResumable();
      if (copy.predatesSplit(leftovers)) {
        throw new IOException("the shard was split. The next copy has only its own keys");
      }
      if (copy.mustGiveWay()) {
        throw new IOException(
            "the sender's disk is too full to keep the writes since the copy began. The next copy"
                + " reuses what has arrived. If this repeats, free space there, or raise"
                + " replication.snapshot-rate");
      }
    }
  }

  static void delete(Path path) {
    try {
      DurableFiles.delete(path);
    } catch (IOException left) {
      LOG.warn("{} could not be deleted: {}", path, left.toString());
    }
  }

  @Override
  public void close() {
    closed = true;
    sender.execute(() -> resumable.keySet().forEach(SnapshotCopy::close));
    NodeThread.end(sender, 5);
    compactor.shutdown(); // closing its store cancels a compaction
  }
}
