package io.cairn.backup.stopped;

import com.google.common.io.Closer;
import io.cairn.files.DurableFiles;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.position.Place;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.storage.ClockMark;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RocksDbStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreResources;
import io.cairn.storage.StoredRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;

/**
 * Reads all keys that the directories of stopped nodes still have, without a quorum. Each range
 * comes from its newest replica, with its whole log. Where that is damaged, the next one continues.
 */
public final class Salvage {

  /** Receives the keys and the progress. A change comes after the entry that it replaces. */
  public interface Sink {
    /**
     * @param expiresMillis since 1970; 0 for never
     */
    void put(byte[] key, byte[] value, long version, long expiresMillis) throws IOException;

    void delete(Range keys, long version) throws IOException;

    /**
     * The keys of a replica follow.
     *
     * @param keys an estimate of their number
     */
    void onReplica(int shard, int nodeId, int shardsLeft, long keys);

    /** Something cannot be read. The result says whether keys are missing because of it. */
    void onTrouble(String sentence);
  }

  /**
   * @param bounds above the version of each key that was found; they cover every key
   * @param missing the keys that no readable replica has
   * @param inDoubt the keys whose transaction is left out, because its deciding shard is missing
   * @param behind the shards whose replica is known to have been out of sync
   * @param hasAllNodes true if no node of the cluster was left out
   */
  public record Result(
      NodeIdentity identity,
      Frontier bounds,
      KeySelection missing,
      KeySelection inDoubt,
      Set<Integer> behind,
      boolean hasAllNodes) {

    /** True if keys or writes are known to be lacking. */
    public boolean hasGaps() {
      return !missing.isEmpty() || !inDoubt.isEmpty() || !behind.isEmpty();
    }
  }

  private final SalvageSources sources;
  private final Sink sink;
  private final PreparedParts parts = new PreparedParts();
  private final List<Span> spans = new ArrayList<>();
  private final Set<Integer> behind = new TreeSet<>();
  private KeySelection missing = KeySelection.ALL;

  private Salvage(SalvageSources sources, Sink sink) {
    this.sources = sources;
    this.sink = sink;
  }

  /**
   * @param scratch an existing directory for the copy of one store at a time
   * @throws IOException with a message for people
   */
  public static Result run(List<Path> from, Path scratch, Sink sink) throws IOException {
    try (Closer closer = Closer.create()) {
      List<StoppedNode> nodes = new ArrayList<>();
      Set<Path> seen = new HashSet<>();
      for (Path path : from) {
        if (Files.exists(path) && !seen.add(path.toRealPath())) {
          throw new IOException(path + " is named twice");
        }
        nodes.add(closer.register(StoppedNode.open(path)));
      }
      Salvage salvage = new Salvage(new SalvageSources(nodes, sink::onTrouble), sink);
      salvage.readAll(scratch);
      return salvage.finish(nodes.get(0).identity());
    } catch (StoreException failed) {
      throw new IOException("The salvage has failed: " + failed.getMessage(), failed);
    }
  }

  private void readAll(Path scratch) throws IOException {
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options)) {
      for (StoppedReplica next = sources.nextOrNull(); next != null; next = sources.nextOrNull()) {
        Range keys = sources.keysOrNull(next);
        if (keys != null && !missing.overlaps(KeySelection.of(List.of(keys)))) {
          sources.onRead(next.shard()); // other shards have taken all its keys
          continue;
        }
        Path folder = Files.createTempDirectory(scratch, "cairn-salvage-");
        try (KeyValueStore store =
            next.openCopy(
                folder.resolve("store"), path -> RocksDbStore.open(path, options, resources))) {
          read(next, store, keys == null ? storedKeys(next, store) : keys);
          sources.onRead(next.shard());
        } catch (StoppedReplica.DamagedException | StoreException failed) {
          if (failed instanceof StoreException store
              && store.category() != StoreException.Category.CORRUPTION) {
            throw failed;
          }
          sink.onTrouble(SalvageSources.unreadable(next.shard(), next.nodeId(), failed));
        } finally {
          DurableFiles.delete(folder);
        }
      }
    }
  }

  /** Returns the range from the store's first key to its last. */
  private Range storedKeys(StoppedReplica replica, KeyValueStore store) {
    sink.onTrouble(
        "The range of shard "
            + replica.shard()
            + " is unknown, so the keys next to it are reported as missing. The directory of a"
            + " node in cluster.members would know it.");
    try (StoreCursor first = store.scan(ScanRange.all().withKeysOnly());
        StoreCursor last = store.scan(ScanRange.all().withKeysOnly().inReverse())) {
      return first.next() && last.next()
          ? new Range(Key.of(first.key()), Range.only(Key.of(last.key())).end())
          : Place.UNNAMED;
    }
  }

  private void read(StoppedReplica replica, KeyValueStore store, Range keys) throws IOException {
    ClockMark mark = store.clockMarkOrNull();
    long clockBehindMillis = mark == null ? 0 : mark.wallMillis() - mark.millis();
    LongUnaryOperator wallMillis = expiry -> expiry == 0 ? 0 : expiry + clockBehindMillis;
    sink.onReplica(
        replica.shard(), replica.nodeId(), sources.shardsLeft() - 1, store.estimateKeys());
    KeySelection before = missing;
    try {
      for (Range range : missing.and(KeySelection.of(List.of(keys))).ranges()) {
        copy(replica, store, range, wallMillis);
      }
    } finally {
      parts.add(replica, store, before.without(missing), wallMillis);
    }
  }

  /** Takes the range, or after a failure the part of it that was read. */
  private void copy(
      StoppedReplica replica, KeyValueStore store, Range range, LongUnaryOperator wallMillis)
      throws IOException {
    byte[] last = null;
    try (StoreCursor cursor =
        store.scanUncached(
            new ScanRange(range.start().toByteArray(), range.end().toByteArray(), false, false))) {
      while (cursor.next()) {
        StoredRecord record = cursor.record();
        last = cursor.key();
        sink.put(
            last, record.value(), record.version(), wallMillis.applyAsLong(record.expiryMillis()));
      }
    } catch (StoreException failed) {
      if (last != null) {
        take(replica, new Range(range.start(), Range.only(Key.of(last)).end()));
      }
      throw failed;
    }
    take(replica, range);
  }

  /** The bound leaves room for one more version: that of the parts that commit. */
  private void take(StoppedReplica replica, Range keys) {
    missing = missing.without(KeySelection.of(List.of(keys)));
    spans.add(
        new Span(
            keys, new Bound(replica.shard(), replica.lastEpoch(), replica.logEndOffset() + 1)));
    if (sources.wasBehind(replica)) {
      behind.add(replica.shard());
    }
  }

  private Result finish(NodeIdentity identity) throws IOException {
    if (spans.isEmpty()) {
      throw new IOException("These directories have no replica that can be read");
    }
    KeySelection inDoubt = parts.end(sink, sources::isMerged);
    missing.ranges().forEach(keys -> spans.add(new Span(keys, new Bound(0, 0, 0))));
    return new Result(
        identity, Frontier.of(spans), missing, inDoubt, behind, sources.hasAllNodes());
  }
}
