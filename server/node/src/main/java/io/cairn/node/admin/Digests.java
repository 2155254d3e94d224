package io.cairn.node.admin;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.DamagedShards;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.status.NodeView;
import io.cairn.node.thread.ByteRateLimiter;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.upkeep.FileCheck;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.DigestRequest;
import io.cairn.v1.DigestResponse;
import io.cairn.v1.DigestState;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@code Cluster/Digest}, which verifies this node's replica of a shard. It hashes all
 * entries at a given offset, so that the caller can compare the replicas, and then checks the
 * store's files. A request may instead ask for a check of the metadata files. Calls run one at a
 * time, on a thread of their own, and read at a limited rate.
 */
final class Digests implements AutoCloseable {
  private static final int MAX_WAITING = 8;
  private static final long POLL_MILLIS = 100;
  private static final int MAX_OFFSET_POLLS = 20;
  private static final long PROGRESS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long STEP_BYTES = 1 << 20;

  private final Shards shards;
  private final NodeView node;
  private final long bytesPerSecond;
  private final NodeThread thread;
  private volatile boolean closed;

  Digests(NodeView node) {
    shards = node.shards();
    this.node = node;
    bytesPerSecond = node.config().replication().snapshotBytesPerSecond();
    thread = new NodeThread("cairn-digest", shards.failStop());
  }

  void begin(DigestRequest request, ServerCallStreamObserver<DigestResponse> caller) {
    caller.setOnCancelHandler(() -> {});
    if (thread.getQueue().size() >= MAX_WAITING) {
      caller.onError(
          FailureStatus.ofRead(
                  Failure.OVERLOADED, "Other replicas are being verified: try again later.")
              .toException());
    } else {
      thread.execute(new Run(request, caller)::answer);
    }
  }

  /** The work for one call. */
  private final class Run {
    private final DigestRequest request;
    private final ServerCallStreamObserver<DigestResponse> caller;
    private final DigestResponse.Builder answer = DigestResponse.newBuilder();
    private final ByteRateLimiter pace = new ByteRateLimiter(bytesPerSecond, this::isOver);
    private long progressSentNanos = System.nanoTime() - PROGRESS_NANOS;

    Run(DigestRequest request, ServerCallStreamObserver<DigestResponse> caller) {
      this.request = request;
      this.caller = caller;
    }

    private boolean isOver() {
      return closed || caller.isCancelled();
    }

    void answer() {
      try {
        answer.setState(request.getMetadata() ? checkMetadata() : read());
      } catch (RuntimeException failed) {
        if (!DamagedShards.isCauseOf(failed)) {
          caller.onError(Answers.of(failed).toException());
          return;
        }
        answer
            .setState(DigestState.DIGEST_STATE_DAMAGED)
            .setDamage(String.valueOf(failed.getMessage()));
      }
      caller.onNext(answer.build());
      caller.onCompleted();
    }

    private DigestState checkMetadata() {
      try {
        answer.setDamage(String.join("; ", node.cluster().checkMetadata()));
      } catch (IOException notNow) {
        answer.setDamage(String.valueOf(notNow.getMessage()));
        return DigestState.DIGEST_STATE_MISSED;
      }
      return answer.getDamage().isEmpty()
          ? DigestState.DIGEST_STATE_DONE
          : DigestState.DIGEST_STATE_DAMAGED;
    }

    private DigestState read() {
      Shard shard = shards.openOrNull(request.getShard());
      String known = shards.damage().ofOrNull(request.getShard());
      if (shard == null || !shard.isHeld()) {
        if (known == null) {
          throw new StoreClosedException("this node does not hold the shard");
        }
        answer.setDamage(known);
        return DigestState.DIGEST_STATE_DAMAGED;
      }
      checkWanted();
      try (StoreCursor keys = cursorOrNull(shard)) {
        if (keys == null) {
          answer.setOffset(shard.store().appliedOffset());
          return DigestState.DIGEST_STATE_MISSED;
        }
        answer.setOffset(keys.appliedOffset());
        hash(keys);
      }
      FileCheck files = new FileCheck(shard, FileCheck.Place.START);
      while (!files.isDone()) {
        onRead(files.step());
      }
      shards.damage().onVerified(shard);
      return DigestState.DIGEST_STATE_DONE;
    }

    /**
     * Waits for a cursor on the store at the requested offset; null if that offset was missed.
     * Gives up early if the log ends before the offset and is not growing.
     */
    private @Nullable StoreCursor cursorOrNull(Shard shard) {
      CompletableFuture<@Nullable StoreCursor> cursor = shard.cursorAt(request.getOffset());
      for (int i = 0; i < MAX_OFFSET_POLLS && !cursor.isDone(); i++) {
        long end = shard.status().logEndOffset();
        cursor
            .handle((opened, failed) -> true)
            .completeOnTimeout(false, POLL_MILLIS, TimeUnit.MILLISECONDS)
            .join();
        if (end < request.getOffset() && end == shard.status().logEndOffset()) {
          break;
        }
      }
      cursor.complete(null);
      try {
        return cursor.join();
      } catch (CompletionException failed) {
        throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
      }
    }

    private void hash(StoreCursor keys) {
      Hasher hash = Hashing.sha256().newHasher();
      long bytes = 0;
      onRead(0);
      while (keys.next()) {
        StoredRecord record = keys.record();
        hash.putInt(keys.key().length).putBytes(keys.key());
        hash.putInt(record.value().length).putBytes(record.value());
        hash.putLong(record.version())
            .putLong(record.modifiedMillis())
            .putLong(record.expiryMillis());
        answer.setKeys(answer.getKeys() + 1);
        bytes += keys.key().length + record.value().length;
        if (bytes >= STEP_BYTES) {
          onRead(bytes);
          bytes = 0;
        }
      }
      onRead(bytes);
      answer.setDigest(ByteString.copyFrom(hash.hash().asBytes()));
    }

    private void onRead(long bytes) {
      checkWanted();
      answer.setReadBytes(answer.getReadBytes() + bytes);
      if (System.nanoTime() - progressSentNanos >= PROGRESS_NANOS && caller.isReady()) {
        progressSentNanos = System.nanoTime();
        caller.onNext(answer.setState(DigestState.DIGEST_STATE_READING).build());
      }
      pace.take(bytes);
    }

    private void checkWanted() {
      if (isOver()) {
        throw new StoreClosedException("the call has ended, or the node stops");
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    thread.close();
  }
}
