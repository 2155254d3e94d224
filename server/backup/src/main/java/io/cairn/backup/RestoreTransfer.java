package io.cairn.backup;

import com.google.common.primitives.Ints;
import io.cairn.backup.BackupListener.Meter;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.StoredChange;
import io.cairn.client.CairnClient;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Moves the data for a {@link Restore}. Counts the keys of a verified restore point (<i>cut</i>),
 * and writes them to the cluster, with their prefix replaced if the restore asks for that ({@code
 * request.moved}). Several threads (<i>lanes</i>) work at once, each on one shard of the backup at
 * a time.
 *
 * <p>A backup that was salvaged from damaged data directories may have <i>missing</i> ranges, which
 * could not be read in full. The rest of the restored range is <i>covered</i>. The keys that the
 * salvage did find in a missing range may be outdated, so they never replace a key that the cluster
 * has.
 */
final class RestoreTransfer {

  /** The keys that are to be written, and the number of those that have expired. */
  record Count(long keys, long expired, int longestKeyBytes, int longestValueBytes) {}

  private final CairnClient client;
  private final Restore.Request request;
  private final CutSelection selection;
  private final CutKeys cut;
  private final Destination destination;
  private final LongSupplier clockMillis;
  private final boolean fillsGaps;
  private final List<Span> shards;

  /** The keys that an interrupted restore had already written. */
  private final LongAdder keysInPlace = new LongAdder();

  /** The keys that were written or already in place. The threads update it under this lock. */
  private long restoredKeys;

  /**
   * @param clockMillis the time at which a key's time to live is judged
   * @param fillsGaps true to write the keys of missing ranges where the cluster lacks them; false
   *     to leave all of them out
   */
  RestoreTransfer(
      CairnClient client,
      Restore.Request request,
      CutSelection selection,
      CutKeys cut,
      Destination destination,
      LongSupplier clockMillis,
      boolean fillsGaps) {
    this.client = client;
    this.request = request;
    this.selection = selection;
    this.cut = cut;
    this.destination = destination;
    this.clockMillis = clockMillis;
    this.fillsGaps = fillsGaps;
    shards = selection.spans();
  }

  Count count() throws IOException, InterruptedException {
    LongAdder keys = new LongAdder();
    LongAdder expired = new LongAdder();
    LongAccumulator longestKey = new LongAccumulator(Math::max, 0);
    LongAccumulator longestValue = new LongAccumulator(Math::max, 0);
    RunReader.Sink counter =
        put -> {
          keys.increment();
          longestKey.accumulate(put.key().length);
          longestValue.accumulate(Ints.fromByteArray(put.value()));
        };
    cut.inLanes(left -> {
      for (Integer shard = left.poll(); shard != null; shard = left.poll()) {
        expired.add(read(shard, RestoreTransfer::withLengthAsValue, counter));
      }
    });
    return new Count(keys.sum(), expired.sum(), longestKey.intValue(), longestValue.intValue());
  }

  /**
   * Replaces a put's value with its length, so that counting does not have to sort whole values.
   */
  private static StoredChange withLengthAsValue(StoredChange change) {
    return change.kind() == StoredChange.Kind.PUT
        ? StoredChange.entry(
            change.key(), Ints.toByteArray(change.value().length), 0, change.expiresMillis())
        : change;
  }

  /**
   * Writes all shards, and returns the number of keys that they then have from the cut.
   *
   * @param continues true if the range has not been cleared, and has the keys of an interrupted
   *     restore
   */
  long write(boolean continues, Supplier<RestoreWriter> writers, Meter meter)
      throws IOException, InterruptedException {
    cut.inLanes(left -> {
      try (RestoreWriter restoreWriter = writers.get()) {
        for (Integer shard = left.poll(); shard != null; shard = left.poll()) {
          write(
              shard,
              restoreWriter,
              continues ? remainder(shards.get(shard), restoreWriter) : null,
              meter);
        }
        restoreWriter.finish();
      }
    });
    return restoredKeys;
  }

  /**
   * Returns what compares one shard of the cut with the keys that an interrupted restore has left.
   */
  private RemainingWrites remainder(Span shard, RestoreWriter restoreWriter) {
    KeySelection replaced =
        KeySelection.of(selection.covered().ranges().stream().map(request::moved).toList());
    // All versions that the shard has in the cut are below the offset of its bound.
    long leastVersion = request.comparesVersions() ? shard.bound().offset() : 0;
    return new RemainingWrites(
        client, restoreWriter, request.moved(shard.keys()), replaced, leastVersion);
  }

  private void write(
      int shard,
      RestoreWriter restoreWriter,
      @Nullable RemainingWrites remainingWrites,
      Meter meter)
      throws IOException, InterruptedException {
    read(
        shard,
        UnaryOperator.identity(),
        put -> {
          if (remainingWrites != null && remainingWrites.has(put)) {
            keysInPlace.increment();
          } else {
            restoreWriter.add(put);
          }
          synchronized (this) {
            meter.update(++restoredKeys);
          }
        });
    if (remainingWrites != null) {
      remainingWrites.finish();
    }
  }

  /** Returns the number of keys that did not have to be written again. */
  long keysInPlace() {
    return keysInPlace.sum();
  }

  /**
   * Passes on a shard's keys to write, under their new names. Leaves out the expired keys, and the
   * keys of missing ranges that are not to be written.
   *
   * @param view is applied to each change before the changes are sorted, and may replace a put's
   *     value
   * @return the number of keys that have expired
   */
  private long read(int shard, UnaryOperator<StoredChange> view, RunReader.Sink sink)
      throws IOException, InterruptedException {
    AtomicLong expired = new AtomicLong();
    Predicate<byte[]> isLeftAlone = fillsGaps ? destination.liveKeys() : key -> true;
    cut.read(
        shard,
        view,
        put -> {
          byte[] key = request.moved(put.key());
          boolean isCovered = selection.covered().contains(Key.of(put.key()));
          if (put.expiresMillis() != 0 && put.expiresMillis() <= clockMillis.getAsLong()) {
            expired.incrementAndGet();
          } else if (isCovered || !isLeftAlone.test(key)) {
            sink.accept(StoredChange.entry(key, put.value(), 0, put.expiresMillis()));
          }
        });
    return expired.get();
  }
}
