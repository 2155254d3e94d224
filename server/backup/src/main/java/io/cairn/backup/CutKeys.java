package io.cairn.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.BackupListener.Stage;
import io.cairn.backup.files.RunIndex;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.ShardKeyReducer;
import io.cairn.backup.files.StoredChange;
import io.cairn.replication.core.record.Key;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Reads from a backup the keys that a {@code Restore} writes: those that the chosen restore point
 * (<i>cut</i>) has in the chosen key range, each with its last value. The {@code CutSelection}
 * names both.
 *
 * <p>A backup stores the changes of all shards mixed, in the order of their arrival. {@link
 * #verify} reads it once, and builds an index of where each shard's changes are. Several threads
 * (<i>lanes</i>) then read the keys, each one shard at a time. The shards are those that the
 * cluster had at the cut, numbered from 0 in the order of {@link CutSelection#spans}.
 */
final class CutKeys implements AutoCloseable {

  /** The work of one thread. */
  interface Lane {
    /**
     * @param shards the indexes in {@link CutSelection#spans} that no thread has taken yet
     */
    void run(Queue<Integer> shards) throws IOException, InterruptedException;
  }

  private static final int MAX_LANES = 4;

  /**
   * There is at most one lane for this many bytes of the backup, because less is not worth a
   * thread.
   */
  private static final long LANE_BYTES = 1 << 20;

  /** A lane needs this multiple of the largest change as heap, because it holds several copies. */
  private static final int HEAP_PER_CHANGE = 16;

  private final CutSelection selection;
  private final int shards;
  private final long fileBytes;

  /** The directory for temporary files, which save reading the backup in several passes. */
  private final Path scratch;

  private final BackupListener listener;
  private final RunIndex index;
  private final AtomicBoolean lacksScratch = new AtomicBoolean();
  private long largestChangeBytes = 1;
  private boolean hasPuts;
  private long putsInGaps;

  CutKeys(CutSelection selection, Path scratch, BackupListener listener) {
    this.selection = selection;
    this.scratch = scratch;
    this.listener = listener;
    shards = selection.spans().size();
    fileBytes = selection.fileBytes();
    index = selection.newIndex(scratch);
  }

  /** Checks all files, and notes where each shard's changes are. */
  void verify() throws IOException, InterruptedException {
    try (Meter meter = listener.begin(Stage.VERIFY, fileBytes)) {
      AtomicLong done = new AtomicLong();
      selection.read(part -> {
        index.add(part, this::countChange);
        meter.update(done.addAndGet(part.file().length));
      });
    }
  }

  private void countChange(StoredChange change) {
    largestChangeBytes = Math.max(largestChangeBytes, change.bytes());
    if (change.kind() == StoredChange.Kind.PUT) {
      hasPuts = true;
      putsInGaps += selection.covered().contains(Key.of(change.key())) ? 0 : 1;
    }
  }

  boolean hasPuts() {
    return hasPuts;
  }

  /**
   * Returns the number of puts that {@link #verify} found in the cut's {@code MISSING} ranges. A
   * backup that was salvaged from damaged data directories has such ranges where it could not read
   * all keys.
   */
  long putsInGaps() {
    return putsInGaps;
  }

  /** Returns the number of shards that are read at once. */
  int lanes() {
    long affordable = Runtime.getRuntime().maxMemory() / HEAP_PER_CHANGE / largestChangeBytes;
    long useful = Math.min(shards, fileBytes / LANE_BYTES);
    return Math.clamp(Math.min(affordable, useful), 1, MAX_LANES);
  }

  /** Runs all lanes, and returns when they have ended. The first failure interrupts the others. */
  void inLanes(Lane lane) throws IOException, InterruptedException {
    Queue<Integer> left = new ConcurrentLinkedQueue<>(IntStream.range(0, shards).boxed().toList());
    int lanes = lanes();
    ExecutorService threads =
        Executors.newCachedThreadPool(work -> new Thread(work, "cairn-restore"));
    try {
      CompletionService<Boolean> ends = new ExecutorCompletionService<>(threads);
      for (int i = 0; i < lanes; i++) {
        var _ =
            ends.submit(() -> {
              lane.run(left);
              return true;
            });
      }
      for (int i = 0; i < lanes; i++) {
        Tasks.result(ends.take());
      }
    } finally {
      left.clear();
      threads.shutdownNow();
      Uninterruptibles.awaitTerminationUninterruptibly(threads);
    }
  }

  /**
   * Passes on the last put of each of the shard's keys that was not deleted afterwards, in key
   * order.
   *
   * @param view is applied to each change before the changes are sorted, and may replace a put's
   *     value with something smaller
   */
  void read(int shard, UnaryOperator<StoredChange> view, RunReader.Sink sink)
      throws IOException, InterruptedException {
    new ShardKeyReducer(index, scratch, lanes(), this::onNoScratch).read(shard, view, sink);
  }

  private void onNoScratch(IOException failed) {
    if (!lacksScratch.getAndSet(true)) {
      listener.say(
          "The cut cannot be copied to "
              + scratch
              + " ("
              + (failed instanceof AccessDeniedException
                  ? "permission denied"
                  : failed.getMessage())
              + "), so the backup is read in several passes. A large restore is faster if"
              + " --scratch names a writable directory with space for the changes of four shards.");
    }
  }

  /** Frees the scratch files. */
  @Override
  public void close() {
    index.close();
  }
}
