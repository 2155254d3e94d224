package io.cairn.replication.simulator.check;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.simulator.history.History;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Knows what the cluster has agreed and committed, and what is on each disk. */
public final class ClusterTruth {
  public final World world;
  public final History history = new History();

  /** For each transaction, the ids of its operations in the history. */
  public final List<List<Integer>> transactions = new ArrayList<>();

  public final Ledger ledger;
  public final ExpiryTruth expiries;
  public final CutTruth cuts = new CutTruth(this);
  final CutOffTruth cutOff = new CutOffTruth();

  /** Also has the shards that were merged. */
  private final Map<Integer, ShardTruth> shards = new TreeMap<>();

  /** The folders of each disk that the cluster may count on, by store id and shard. */
  private final Map<UUID, Map<Integer, FolderTruth>> disks = new LinkedHashMap<>();

  private final List<Records> setAside = new ArrayList<>();

  private ClusterMetadata metadata = ClusterMetadata.empty();
  private boolean checked = true;

  public ClusterTruth(World world) {
    this.world = world;
    ledger = new Ledger(world);
    expiries = new ExpiryTruth(world, history);
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  public ShardTruth shard(int shard) {
    return Invariant.checkPresent(shards.get(shard), "a shard that has existed");
  }

  public void onMetadata(ClusterMetadata newer) {
    ClusterMetadata older = metadata;
    metadata = newer;
    for (ShardMetadata agreed : newer.shards().values()) {
      if (!shards.containsKey(agreed.shard())) {
        ShardKeys.Origin origin = agreed.keys().origin();
        shards.put(
            agreed.shard(),
            origin == null
                ? new ShardTruth(this, agreed.shard())
                : shard(origin.shard()).split(agreed.shard(), origin));
        disks.keySet().forEach(shard(agreed.shard())::inherit);
        world.countIf(origin != null, Event.SPLITS);
      }
    }
    newer.former().merged().stream()
        .filter(merged -> !older.isMerged(merged.shard()))
        .forEach(this::onMerged);
    shards.values().forEach(ShardTruth::onMetadata);
  }

  /** Fails unless the neighbour has committed a true copy of the keys. */
  private void onMerged(MergedShard merged) {
    world.count(Event.MERGES);
    NavigableMap<String, Versioned> copied = new TreeMap<>();
    shard(merged.into())
        .committed()
        .all()
        .forEach(record -> SimulatedStore.applyTo(copied, record));
    for (String key : Keys.within(Keys.select(merged.keys()))) {
      Versioned copy = copied.get(key);
      Versioned newest = ledger.newest(key);
      if (!Versioned.isSame(copy, newest)) {
        throw new Failure("a merge has copied " + key + "=" + copy + " instead of " + newest);
      }
    }
  }

  /**
   * Records the disk that has this store id from now on: a new one, or a copy of the old one.
   *
   * @param folders the caller keeps it up to date
   */
  public void onDisk(UUID storeId, Map<Integer, FolderTruth> folders) {
    disks.put(storeId, folders);
    shards.values().forEach(shard -> shard.inherit(storeId));
    shards.values().forEach(ShardTruth::onDiskChange);
  }

  /** Begins the ledger again, because a forced leader has given up records. */
  void rewriteLedger() {
    ledger.clear();
    for (ShardMetadata agreed : metadata.shards().values()) {
      KeySelection keys = metadata.keysOf(agreed);
      shard(agreed.shard()).committed().all().forEach(record -> ledger.apply(record, keys));
    }
  }

  /**
   * A repair deletes a folder without a report, and saves these records as cut off. Fails if the
   * folder has an EVENTUAL write that the shard lacks, unless its replica has saved that before.
   *
   * @param endOffset the end of the log. A crash has taken any later records, which were not
   *     forced.
   */
  public void onRepaired(FolderTruth folder, long endOffset, List<LogRecord> records) {
    Failure.require(
        folder.told.all().stream()
            .filter(record -> record.baseOffset() < endOffset)
            .filter(folder.shard::lacksEventualWrite)
            .allMatch(cutOff::wasCutOff),
        "a repair deletes the last copy of an EVENTUAL write");
    cutOff.onLost(records);
  }

  /**
   * A repair keeps the files of a damaged replica, and the status reports lost writes. Fails unless
   * the folder has an EVENTUAL write that the shard lacks. Runs with bit rot lose no other writes.
   */
  public void onSetAside(FolderTruth folder, boolean hasStore) {
    Failure.require(
        folder.told.all().stream().anyMatch(folder.shard::lacksEventualWrite),
        hasStore
            ? "a repair reports lost writes, but none is lost"
            : "a repair that has deleted the store reports lost writes, but none is lost");
    onDiverged(folder);
  }

  /** The files of a replica are set aside, and the status reports lost writes. */
  public void onDiverged(FolderTruth folder) {
    Records kept = new Records();
    kept.setTo(folder.told);
    setAside.add(kept);
  }

  /** The disk is lost for good. */
  public void onWiped(UUID storeId) {
    disks.remove(storeId);
  }

  @Nullable FolderTruth folderOrNull(UUID storeId, int shard) {
    return disks.getOrDefault(storeId, Map.of()).get(shard);
  }

  List<FolderTruth> foldersOf(int shard) {
    return disks.values().stream().map(disk -> disk.get(shard)).filter(Objects::nonNull).toList();
  }

  /** True if the key was split from this shard, and the new shard has committed a record. */
  public boolean isTakenOver(Key key, int shard) {
    ShardMetadata owner = Keys.ownerOf(metadata, key);
    ShardKeys.Origin origin = owner.keys().origin();
    return origin != null
        && origin.shard() == shard
        && shard(owner.shard()).committed().endOffset() > origin.endOffset();
  }

  /**
   * A client has heard that the condition of its write was not met. A leader that still runs after
   * another was forced promises nothing: its log was given up.
   */
  public void onNotMet(long client, long sequence, long epoch) {
    if (shards.values().stream().allMatch(shard -> epoch >= shard.forcedEpoch())) {
      ledger.onNotMet(client, sequence);
    }
  }

  /** See {@link CutOffTruth#requireNothingIsLost}. */
  public void requireNothingIsLost() {
    List<Records> logs = new ArrayList<>(setAside);
    shards.values().forEach(shard -> logs.add(shard.committed()));
    if (world.shape.has(Trait.PLANNED_MOVES)) {
      cutOff.requireAllIsCommitted(history.operations(), logs);
    }
    disks.values().forEach(disk -> disk.values().forEach(folder -> logs.add(folder.told)));
    cutOff.requireNothingIsLost(history.operations(), logs);
  }

  void onChange() {
    checked = false;
  }

  /** Called after each event. */
  public void checkAlways() {
    if (!checked) {
      checked = true;
      shards.values().forEach(ShardTruth::checkAlways);
    }
  }
}
