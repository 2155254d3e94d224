package io.cairn.backup.stopped;

import com.google.common.io.Closer;
import io.cairn.files.DurableFiles;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads all keys that the data directories of stopped nodes still have, for {@code cairn backup
 * salvage}. It needs no quorum. Each key is either correct, or lies in a gap that the {@link
 * Result} reports.
 *
 * <p>Splits and merges move keys between shards, so several shards may have the same key. {@link
 * SalvageSources} puts a key's latest owner first, and {@link ShardSalvage} reads from each shard
 * only the keys that are still unread. {@link PreparedParts} finally resolves the open cross-shard
 * transactions.
 */
public final class Salvage {

  /**
   * Receives the keys and the progress. The write of a transaction that commits comes after the
   * entry that it replaces.
   */
  public interface Sink {
    /**
     * @param expiresMillis since 1970; 0 for never
     */
    void put(byte[] key, byte[] value, long version, long expiresMillis) throws IOException;

    void delete(Range keys, long version) throws IOException;

    /**
     * Reports that the keys of a replica follow.
     *
     * @param shardsLeft the number of shards that are read after this one
     * @param keys an estimate of the replica's number of keys
     */
    void onReplica(int shard, int nodeId, int shardsLeft, long keys);

    /** Something cannot be read. The result says whether keys are missing because of it. */
    void onTrouble(String sentence);
  }

  /**
   * @param bounds above the version of each key that was found; they cover every key
   * @param missing the ranges that no replica has in full. Keys that were found there may be old.
   * @param inDoubt the keys whose transaction is left out, because its decision may be lost
   * @param behind the other ranges that may lack acknowledged writes
   * @param mayLackMajority true if the members of the metadata quorum whose directories were not
   *     given could have acknowledged writes on their own, to any key
   */
  public record Result(
      NodeIdentity identity,
      Frontier bounds,
      KeySelection missing,
      KeySelection inDoubt,
      KeySelection behind,
      boolean mayLackMajority) {

    /** Returns the keys that are not missing, but may lack acknowledged writes for any reason. */
    public KeySelection mayBeOutdated() {
      return mayLackMajority ? KeySelection.ALL.without(missing) : behind;
    }

    /** True unless the salvage is sure to have every acknowledged write. */
    public boolean hasGaps() {
      return !missing.isEmpty() || !inDoubt.isEmpty() || !mayBeOutdated().isEmpty();
    }
  }

  private final SalvageSources sources;
  private final Sink sink;
  private final PreparedParts parts = new PreparedParts();

  /** The key ranges read so far, each with a bound above its versions. */
  private final List<Span> spans = new ArrayList<>();

  /** The keys that no shard has supplied yet. Those that are left at the end count as missing. */
  private KeySelection unread = KeySelection.ALL;

  // The gaps found so far. Result explains them.
  private KeySelection missing = KeySelection.of(List.of());
  private KeySelection behind = KeySelection.of(List.of());

  /**
   * The highest end offset of a shard whose key range is unknown; -1 if there is none. Offsets keep
   * growing when keys move between shards. So such a shard may have taken over keys from any shard
   * whose log ends at or before this offset, and the keys of those shards count as behind.
   */
  private long unknownOwnerOffset = -1;

  private Salvage(SalvageSources sources, Sink sink) {
    this.sources = sources;
    this.sink = sink;
  }

  /**
   * @param scratch an existing directory for the copies of one shard at a time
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
      Path folder = Files.createTempDirectory(scratch, "cairn-salvage-");
      closer.register(() -> DurableFiles.delete(folder));
      Salvage salvage = new Salvage(new SalvageSources(nodes, folder, sink::onTrouble), sink);
      List<ShardHistory> shards = salvage.sources.shards();
      for (int i = 0; i < shards.size(); i++) {
        salvage.read(shards.get(i), folder, shards.size() - i - 1);
      }
      return salvage.finish(nodes.getFirst().identity());
    } catch (StoreException | LogFailedException failed) {
      throw new IOException("The salvage has failed: " + failed.getMessage(), failed);
    }
  }

  /**
   * Copies those keys of one shard that no later owner has supplied, and records their gaps.
   *
   * @param history the shard's log, pieced together from its replicas
   */
  private void read(ShardHistory history, Path scratch, int shardsLeft) throws IOException {
    KeySelection own = sources.keysOrNull(history);
    KeySelection keys = own == null ? unread : unread.and(own);
    if (keys.isEmpty()) {
      return; // other shards have taken all its keys
    }
    try (ShardSalvage shard = new ShardSalvage(history, scratch, sink)) {
      shard.open(keys);
      if (own == null) {
        sink.onTrouble(
            "The range of shard "
                + history.shard()
                + " is unknown, so its keys and those next to them are reported as gaps. The"
                + " directory of a node in cluster.members would know it.");
        // Assume that the shard owned the range from its first stored key to its last.
        keys = keys.and(shard.storedKeys());
        unknownOwnerOffset = Math.max(unknownOwnerOffset, history.endOffset());
      }
      if (shard.isLost()) {
        missing = missing.or(keys);
        return; // an earlier owner may have some of the keys
      }
      shard.copy(keys, parts, shardsLeft);
      // In sync means that nothing suggests acknowledged writes after the end of this log. If the
      // shard's open transactions are known too, none of its commit decisions can be missing.
      boolean isInSync = sources.isInSync(history) && history.endOffset() > unknownOwnerOffset;
      if (isInSync && shard.isCurrent()) {
        parts.onComplete(history.shard());
      }
      unread = unread.without(keys);
      missing = missing.or(shard.missing());
      // Keys may lack acknowledged writes if they came from an outdated store, or if the whole
      // shard is not in sync. Even in a shard that is in sync, they may if the metadata has since
      // given them to another shard.
      behind =
          behind.or(shard.behind()).or(isInSync ? keys.and(sources.keysOfOthers(history)) : keys);
      keys.ranges().forEach(range -> spans.add(new Span(range, shard.bound())));
    }
  }

  private Result finish(NodeIdentity identity) throws IOException {
    if (spans.isEmpty()) {
      throw new IOException("These directories have no replica that can be read");
    }
    KeySelection inDoubt = parts.end(sink, sources::isMerged);
    unread.ranges().forEach(keys -> spans.add(new Span(keys, new Bound(0, 0, 0))));
    return new Result(
        identity,
        Frontier.of(spans),
        missing.or(unread),
        inDoubt,
        behind.without(missing),
        sources.mayLackMajority());
  }
}
