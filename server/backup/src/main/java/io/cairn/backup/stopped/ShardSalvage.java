package io.cairn.backup.stopped;

import com.google.common.io.Closer;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.SalvageReader;
import io.cairn.storage.engine.StoreResources;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads one shard for a {@link Salvage}. Each key comes from the first of these sources that has
 * it, with the shard's <i>history</i> (the log, pieced together from all replicas) replayed on top:
 *
 * <ol>
 *   <li>A <i>current</i> source: a replica's store from which the history leads to its end without
 *       a gap, or an empty store if the history has every operation from offset 0.
 *   <li>The newest other store. The key may then lack acknowledged writes, and is reported as
 *       {@link #behind}.
 *   <li>If every source has lost writes of the key, whatever the best source can still read, such
 *       as an older value in an undamaged table file. The key is reported as {@link #missing}.
 * </ol>
 */
final class ShardSalvage implements Closeable {
  private static final KeySelection NONE = KeySelection.of(List.of());

  /**
   * A starting point on which the history is replayed.
   *
   * @param store null to replay the history alone
   * @param lost the keys for which the store has lost writes through damage. For the history alone,
   *     all keys unless it has every operation.
   * @param isCurrent true if the history leads from the store to its end without a gap
   */
  private record Source(
      int nodeId, @Nullable SalvageReader store, KeySelection lost, boolean isCurrent) {
    long appliedOffset() {
      return store == null ? -1 : store.appliedOffset();
    }
  }

  private interface Reader {
    void read(ReplayedStore store) throws IOException;
  }

  private final ShardHistory history;
  private final Path scratch;
  private final Salvage.Sink sink;
  private final Closer stores = Closer.create();

  /**
   * The best first: current sources before the others, and then by falling applied offset. It
   * always includes the source without a store.
   */
  private final List<Source> sources = new ArrayList<>();

  private KeySelection missing = NONE;
  private KeySelection behind = NONE;

  /** Above the version of every key that was copied, and at least the history's end offset. */
  private long endVersion;

  /** The smallest range around the keys that {@link #storedKeys} has seen. */
  private @Nullable Range stored;

  ShardSalvage(ShardHistory history, Path scratch, Salvage.Sink sink) {
    this.history = history;
    this.scratch = scratch;
    this.sink = sink;
    endVersion = history.endOffset();
  }

  /**
   * Opens the replicas' stores, the newest first, until each of these keys is intact in a current
   * one, or none is left. Call it first.
   */
  void open(KeySelection keys) throws IOException {
    // The history is readable from logStart to its end. It is whole if that is from offset 0, and
    // no store turns out to be ahead of it.
    long logStart = history.unbrokenStartOffset(history.endOffset());
    boolean isLogWhole = logStart == 0 && history.endOffset() > 0;
    KeySelection needed = keys;
    for (SalvagedReplica replica : history.replicas()) {
      if (needed.isEmpty()) {
        break;
      }
      SalvageReader store =
          SalvageReader.openOrNull(
              replica.store(), scratch, logStart, found -> sink.onTrouble(replica.sentence(found)));
      if (store == null) {
        sink.onTrouble(replica.sentence("its store is missing"));
        continue;
      }
      stores.register(store);
      // A scan of the whole damaged store, which ignores the records, finds the lost ranges.
      KeySelection lost =
          store.isIntact()
              ? NONE
              : ReplayedStore.selection(store.scan(new byte[0], new byte[0], (key, record) -> {}));
      boolean isCurrent = store.reachesLog() && history.includes(replica, store.appliedOffset());
      sources.add(new Source(replica.nodeId(), store, lost, isCurrent));
      needed = isCurrent ? needed.and(lost) : needed;
      isLogWhole &= store.appliedOffset() <= history.endOffset();
    }
    int newest = history.replicas().get(0).nodeId();
    sources.add(new Source(newest, null, isLogWhole ? NONE : KeySelection.ALL, isLogWhole));
    sources.sort(
        Comparator.comparing(Source::isCurrent)
            .thenComparingLong(Source::appliedOffset)
            .reversed());
  }

  /** True if neither a store nor a log is left. */
  boolean isLost() {
    return sources.size() == 1 && history.lastEpoch() == 0;
  }

  /** Returns the range from the shard's first key to its last. */
  KeySelection storedKeys() throws IOException {
    replay(
        sources.getFirst(), store -> store.scan(KeySelection.ALL, (key, record) -> enclose(key)));
    return stored == null ? NONE : KeySelection.of(List.of(stored));
  }

  private void enclose(byte[] key) {
    Range only = Range.only(Key.of(key));
    stored = stored == null ? only : stored.hull(only);
  }

  /** Passes the keys to the sink, and the open transactions to {@code parts}. */
  void copy(KeySelection keys, PreparedParts parts, int shardsLeft) throws IOException {
    KeySelection unreadable = keys;
    for (Source source : sources) {
      unreadable = unreadable.and(source.lost);
    }
    missing = unreadable;
    KeySelection left = keys;
    for (Source source : sources) {
      // A source supplies the remaining keys that it has intact. The unreadable keys, which no
      // source has intact, all go to the first source.
      KeySelection taken = left.without(source.lost.without(unreadable));
      if (!taken.isEmpty()) {
        replay(
            source,
            store -> {
              sink.onReplica(history.shard(), source.nodeId, shardsLeft, store.estimateKeys());
              copyRecords(store, taken);
              parts.add(store.transactions(), taken, endVersion, store.wallMillis());
            });
        behind = source.isCurrent ? behind : behind.or(taken);
        left = left.without(taken);
      }
    }
  }

  private void copyRecords(ReplayedStore store, KeySelection keys) throws IOException {
    LongUnaryOperator wallMillis = store.wallMillis();
    SalvageReader.Visitor copier =
        (key, record) -> {
          endVersion = Math.max(endVersion, record.version() + 1);
          long expiresMillis = wallMillis.applyAsLong(record.expiryMillis());
          sink.put(key, record.value(), record.version(), expiresMillis);
        };
    missing = missing.or(store.scan(keys, copier));
  }

  /**
   * Replays the history over a source, in a temporary store, and lets the reader read the result.
   */
  private void replay(Source source, Reader reader) throws IOException {
    Path folder = Files.createTempDirectory(scratch, "changes-");
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options);
        KeyValueStore changes = RocksDbStore.open(folder, options, resources)) {
      reader.read(new ReplayedStore(source.store, history, changes));
    } finally {
      DurableFiles.delete(folder);
    }
  }

  /**
   * True if the best source is current, so that the open transactions at the end of the history are
   * known.
   */
  boolean isCurrent() {
    return sources.getFirst().isCurrent;
  }

  /** Returns the keys that no source has in full. Records that were found there may be old. */
  KeySelection missing() {
    return missing;
  }

  /** Returns the keys that came from a store that may lack acknowledged writes. */
  KeySelection behind() {
    return behind;
  }

  /**
   * Returns a bound above all versions of this shard. It leaves room for one more version, which
   * the writes of prepared transactions get if they commit.
   */
  Bound bound() {
    return new Bound(history.shard(), history.lastEpoch(), endVersion + 1);
  }

  @Override
  public void close() throws IOException {
    stores.close();
  }
}
