package io.cairn.node.disk;

import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.CutOffFile;
import io.cairn.node.data.DamagedReplica;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.DiskFullPolicy;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.flow.HeapBudget;
import io.cairn.node.process.MemoryPlan;
import io.cairn.node.shard.CommitMarks;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.Shard;
import io.cairn.node.snapshot.ReceivedSnapshot;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.journal.SharedJournal;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RowCacheStatistics;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The production {@link Engines}: opens each shard's Chronicle Queue log and RocksDB store in the
 * node's data directory. It owns what all shards share: the journal, the stores' resources and the
 * commit marks. It also gives the shards access to their other files, such as received snapshots
 * and the records that a truncation has cut off.
 */
public final class DiskEngines implements Engines {
  /** Chosen so that a record of the default {@code log.max-record} fits in a quarter block. */
  private static final int BLOCK_BYTES = 32 << 20;

  /**
   * Caps the size and the free space that the node reports for its disk. Tests set this, so that a
   * large disk which other files have nearly filled counts as a small one with room. Placement
   * would otherwise refuse to move shards there.
   */
  private static final long MAX_DISK_BYTES =
      (long) Integer.getInteger("cairn.disk.gib", 1 << 30) << 30;

  private static final Logger LOG = LoggerFactory.getLogger(DiskEngines.class);

  private final DataDirectory directory;
  private final StoreOptions storeOptions;
  private final NodeConfig config;
  private final StoreResources storeResources;
  private final SharedJournal journal;
  private final DiskFullPolicy diskFullPolicy;
  private final CommitMarks marks;
  private final FileBudget files = FileBudget.ofThisProcess();

  /** By shard, the records that this process has last saved as cut off. */
  private final Map<Integer, DamagedReplica.Saved> saved = new ConcurrentHashMap<>();

  public DiskEngines(DataDirectory directory, NodeConfig config) {
    this.directory = directory;
    diskFullPolicy = new DiskFullPolicy(directory.path());
    marks =
        new CommitMarks(
            directory.path(),
            directory.shardNumbers(),
            HeapBudget.ofThisProcess(config).unmarkedBytes());
    journal = openJournal(directory, config);
    storeOptions = storeOptions(config);
    this.config = config;
    storeResources =
        StoreResources.open(storeOptions, HeapBudget.ofThisProcess(config).gapsBytes());
  }

  private static SharedJournal openJournal(DataDirectory directory, NodeConfig config) {
    List<Path> logs = directory.shardNumbers().stream().map(directory.shards()::log).toList();
    try {
      return SharedJournal.open(directory.journal(), logs, journalOptions(config));
    } catch (IOException failed) {
      throw new NodeStartException(
          "The journal in " + directory.journal() + " cannot be used: " + failed + ".", failed);
    }
  }

  private int shardCount() {
    return Math.max(1, directory.shardNumbers().size());
  }

  private static StoreOptions storeOptions(NodeConfig config) {
    MemoryPlan memory = MemoryPlan.ofThisProcess(config);
    StoreOptions defaults = StoreOptions.defaults();
    return new StoreOptions(
        memory.blockCache(),
        memory.writeBuffers(),
        config.storage().writeBufferBytes(),
        defaults.writeBufferNumber(),
        defaults.blockBytes(),
        defaults.compressionByLevel(),
        defaults.bloomBitsPerKey(),
        defaults.maxOpenFiles(),
        defaults.backgroundJobs());
  }

  private static JournalOptions journalOptions(NodeConfig config) {
    return new JournalOptions(
        config.log().segmentBytes(),
        // Block size, at most the segment size: each file is two blocks longer than its segment,
        // and recovery scans those blocks too.
        (int) Math.min(BLOCK_BYTES, Long.highestOneBit(config.log().segmentBytes())),
        config.log().retentionBytes(),
        config.log().diskReserveBytes(),
        config.limits().maxUnappliedBytes(),
        HeapBudget.ofThisProcess(config).recentBytes());
  }

  @Override
  public void checkFolder(int shard) {
    directory.checkShard(shard);
  }

  @Override
  public void checkLog(int shard, long logEndOffset) {
    directory.shards().checkLog(shard, logEndOffset);
  }

  @Override
  public void noteCommitted(int shard, long endOffset) throws IOException {
    directory.shards().note(shard, endOffset);
  }

  @Override
  public void delete(int shard) throws IOException {
    directory.shards().delete(shard);
    marks.forget(shard);
    saved.remove(shard);
    directory.histories().forget(shard);
  }

  @Override
  public void onApplied(int shard, CommitMark mark, long memoryBytes) {
    if (config.cluster() != null) { // a standalone node knows that its whole log is committed
      marks.onApplied(shard, mark, memoryBytes);
    }
  }

  @Override
  public CommitMark commitMark(int shard) {
    return marks.of(shard);
  }

  @Override
  public @Nullable String damageOrNull(int shard) throws IOException {
    return directory.shards().damageOrNull(shard);
  }

  @Override
  public void noteDamage(int shard, @Nullable String damage) throws IOException {
    directory.shards().noteDamage(shard, damage);
  }

  @Override
  public boolean deleteMore() {
    return directory.shards().deleteMore();
  }

  @Override
  public void saveMarks(Collection<Shard> shards) {
    if (config.cluster() != null) {
      marks.noteAll(shards);
      marks.save(false);
    }
  }

  @Override
  public ReplicaHistory history(int shard, ReplicaLog log) {
    return directory.histories().of(shard, log);
  }

  @Override
  public boolean saveHistory(int shard, ReplicaLog log) {
    return config.cluster() == null || directory.histories().save(shard, history(shard, log));
  }

  @Override
  public void saveMergedHistory(int shard, ReplicaLog log, FormerShards former) {
    if (config.cluster() != null) {
      directory.histories().saveMerged(shard, history(shard, log), former);
    }
  }

  @Override
  public ReplicaHistory mergedHistory(int shard) {
    return directory.histories().ofMerged(shard);
  }

  @Override
  public void maybeSetAside(int shard, ReplicaHistory successor) throws IOException {
    List<LogRecord> leftovers = damaged(shard).maybeSetAside(successor);
    if (leftovers.stream().anyMatch(record -> record.type() == LogRecord.Type.DATA)) {
      LOG.warn(
          "Shard {}: its operations from offset {} on are not known to be committed, and the leader"
              + " lacks them. They are cut off and kept in {}.",
          shard,
          leftovers.getFirst().baseOffset(),
          keepCutOff(shard, leftovers));
    }
  }

  @Override
  public boolean isPartOf(int shard, ReplicaHistory successor) {
    return damaged(shard).leftoversOrNull(successor) != null;
  }

  private DamagedReplica damaged(int shard) {
    return new DamagedReplica(directory, shard, marks.of(shard), saved.get(shard));
  }

  @Override
  public void deleteStore(int shard) throws IOException {
    DurableFiles.delete(directory.store(shard));
  }

  @Override
  public void installSnapshot(int shard) {
    try {
      ReplicaHistory successor =
          ReceivedSnapshot.successorOrNull(directory, shard, marks.of(shard));
      if (successor != null) {
        maybeSetAside(shard, successor);
      }
      Shard.Copy at = ReceivedSnapshot.install(directory, shard, () -> openLog(shard));
      if (at != null) {
        saved.remove(shard);
        marks.forget(shard); // the copy may have other records under the same epoch
        onApplied(shard, new CommitMark(at.previousEpoch(), at.appliedOffset()), 0);
      }
    } catch (IOException failed) {
      throw new NodeStartException(
          "Shard " + shard + " cannot be replaced by its snapshot: " + failed + ".", failed);
    }
  }

  @Override
  public void prepareSnapshot(int shard, ReplicaHistory history, Function<Path, Shard.Copy> copy)
      throws IOException {
    ReceivedSnapshot.prepare(directory, shard, history, copy);
  }

  @Override
  public String keepCutOff(int shard, List<LogRecord> records) throws IOException {
    CutOffFile file = directory.cutOff(shard);
    saved.remove(shard);
    file.append(records);
    if (!records.isEmpty()) {
      LogRecord last = records.getLast();
      long first = records.getFirst().baseOffset();
      saved.put(shard, new DamagedReplica.Saved(first, last.epoch(), last.endOffset()));
    }
    return file.path().toString();
  }

  @Override
  public void settleCutOff(int shard, Effect.OfferSettled settled) throws IOException {
    directory.cutOff(shard).settle(settled);
  }

  @Override
  public void reportInDoubt(int shard, Effect.InDoubt doubt) throws IOException {
    directory.doubts().report(shard, doubt, directory.cutOff(shard));
  }

  @Override
  public Placement.Disk disk() throws IOException {
    FileStore fileStore = Files.getFileStore(directory.path());
    return new Placement.Disk(
        Math.min(fileStore.getTotalSpace(), MAX_DISK_BYTES),
        Math.min(fileStore.getUsableSpace(), MAX_DISK_BYTES));
  }

  @Override
  public boolean isOutOfSpace(int shard, Throwable failed) {
    return diskFullPolicy.isOutOfSpace(shard, failed);
  }

  @Override
  public boolean lacksInodes(boolean isSuspected) {
    return diskFullPolicy.lacksInodes(isSuspected);
  }

  @Override
  public String repairLog(int shard, NodeStartException refused) {
    return new ShardFiles(directory, config, journal, shard).repairLog(refused);
  }

  @Override
  public KeyValueStore openStore(int shard) {
    new ShardFiles(directory, config, journal, shard).check();
    return RocksDbStore.open(
        directory.store(shard), storeOptions, storeResources, files.tableFiles(shardCount()));
  }

  @Override
  public KeyValueStore reopenStore(int shard, long logStartOffset, Consumer<KeyValueStore> replay) {
    new ShardFiles(directory, config, journal, shard).checkStore(logStartOffset);
    return RocksDbStore.reopen(
        directory.store(shard),
        storeOptions,
        storeResources,
        files.tableFiles(shardCount()),
        replay);
  }

  @Override
  public void holdCompactions(boolean holds) {
    storeResources.holdCompactions(holds);
  }

  @Override
  public RowCacheStatistics rowCacheStatistics() {
    return storeResources.rowCacheStatistics();
  }

  @Override
  public ReplicaLog openLog(int shard) {
    return ChronicleLog.open(directory.log(shard), journalOptions(config), journal);
  }

  @Override
  public void fsync(List<ReplicaLog> logs) {
    if (directory.identity().level() >= FeatureLevel.JOURNAL_QUEUE) {
      journal.write(logs);
    }
  }

  @Override
  public void close() {
    marks.save(true);
    storeResources.close();
    try {
      journal.close();
    } catch (IOException failed) {
      LOG.warn("The journal in {} cannot be closed: {}", directory.journal(), failed.toString());
    }
  }
}
