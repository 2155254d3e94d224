package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a standalone node, kept in one file. The node is ready at once, and is always the
 * controller. One thread applies and persists the changes in order.
 *
 * <p>Each change writes a whole new file. If that fails, as on a full disk, the old file stays and
 * only this change fails. A failed fsync of the directory is final, because nobody knows then which
 * of the two files the disk has.
 */
public final class StandaloneMetadata implements MetadataQuorum {
  private final int nodeId;
  private final Path file;
  private final MetadataPublisher publisher;
  private final PendingProposals pending = new PendingProposals();
  private final ExecutorService thread;

  /** The failure that stopped all writing. Guarded by this. */
  private @Nullable Throwable failure;

  private StandaloneMetadata(
      int nodeId, Path file, ClusterMetadata metadata, ThreadFactory threads) {
    thread = Executors.newSingleThreadExecutor(threads);
    this.nodeId = nodeId;
    this.file = file;
    publisher = new MetadataPublisher(metadata);
  }

  /**
   * @param file in an existing directory; if it does not exist, the node starts without metadata
   * @throws IOException if it cannot be read or is damaged; the message is for people
   */
  public static StandaloneMetadata open(int nodeId, Path file) throws IOException {
    return open(nodeId, file, Executors.defaultThreadFactory());
  }

  /**
   * @param threads makes the thread that applies changes. A violated invariant ends that thread.
   */
  public static StandaloneMetadata open(int nodeId, Path file, ThreadFactory threads)
      throws IOException {
    ClusterMetadata metadata =
        Files.notExists(file) ? ClusterMetadata.empty() : MetadataFile.read(file);
    return new StandaloneMetadata(nodeId, file, metadata, threads);
  }

  @Override
  public CompletableFuture<ChangeResult> propose(MetadataChange change) {
    CompletableFuture<ChangeResult> result = pending.begin();
    if (!result.isDone()) {
      try {
        thread.execute(() -> carryOut(change, result));
      } catch (RejectedExecutionException e) {
        PendingProposals.fail(result, "not applied: this node is stopping", e);
      }
    }
    return result;
  }

  private synchronized void carryOut(
      MetadataChange change, CompletableFuture<ChangeResult> result) {
    try {
      if (failure != null) {
        throw new IOException("an earlier change could not be persisted", failure);
      }
      ChangeResult outcome = publisher.current().apply(change);
      if (outcome instanceof ChangeResult.Applied applied
          && applied.metadata().version() > publisher.current().version()) {
        MetadataFile.replace(file, applied.metadata());
        fsyncDirectory();
        publisher.announce(applied.metadata());
      }
      result.complete(outcome);
    } catch (IOException e) {
      PendingProposals.fail(
          result,
          "the cluster metadata cannot be written to %s (%s): check the disk and its free space"
              .formatted(file, e.getMessage()),
          e);
    } catch (Throwable e) {
      // A violated invariant or a failed fsync ends the thread. The proposer must know.
      failure = e;
      result.completeExceptionally(e);
      throw e;
    }
  }

  /**
   * Reads the file. If it is damaged, writes it anew from memory and returns a sentence. Blocks.
   */
  public synchronized List<String> check() throws IOException {
    ClusterMetadata known = current();
    if (known.version() == 0 || failure != null || thread.isShutdown()) {
      return List.of();
    }
    byte[] bytes = new DamageReport().readOrNull(file);
    if (bytes != null && MetadataFile.isIntact(bytes)) {
      return List.of();
    }
    MetadataFile.replace(file, known);
    MetadataFile.fsyncDirectory(file);
    return List.of(file + " is missing or damaged");
  }

  private void fsyncDirectory() {
    try {
      MetadataFile.fsyncDirectory(file);
    } catch (IOException e) {
      throw new UncheckedIOException("the directory of " + file + " cannot be fsynced: " + e, e);
    }
  }

  @Override
  public ClusterMetadata current() {
    return publisher.current();
  }

  @Override
  public void listen(Consumer<ClusterMetadata> listener) {
    publisher.listen(listener);
  }

  @Override
  public boolean isController() {
    return true;
  }

  @Override
  public int controllerOrNone() {
    return nodeId;
  }

  @Override
  public List<Integer> memberIds() {
    return List.of(nodeId);
  }

  /** Persists the changes already proposed, then closes. */
  @Override
  public void close() {
    thread.shutdown();
    boolean interrupted = false;
    while (true) {
      try {
        if (thread.awaitTermination(1, TimeUnit.DAYS)) {
          break;
        }
      } catch (InterruptedException e) {
        interrupted = true; // an fsync must not be interrupted; it ends by itself
      }
    }
    pending.close();
    publisher.close();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
