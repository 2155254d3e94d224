package io.cairn.backup.stopped;

import static io.cairn.replication.core.TestFolders.files;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.files.DurableFiles;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.data.DamagedReplica;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.StoreWriter;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.journal.SharedJournal;
import io.cairn.replication.metadata.StandaloneMetadata;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages the directory of a killed node. Shard 0 has the keys below "m", and a whole log. Shard 1
 * has a table from before its log, a later one, a sealed segment, and records in the journal.
 */
class SalvageDamageTest {
  private static final JournalOptions LOG =
      new JournalOptions(4 << 20, 1 << 20, 0, 4 << 20, 1 << 20, 0);
  private static final Map<String, String> CONFIRMED = new TreeMap<>();

  @TempDir static Path shared;
  @TempDir Path own;
  private Path data;
  private final Map<String, String> found = new TreeMap<>();

  @BeforeAll
  static void write() throws IOException {
    Path live = shared.resolve("live");
    TestNodes.start(live, Map.of("split-keys", "m")).close();
    DurableFiles.delete(live.resolve("shards/1/store")); // a fourth table would start a compaction
    try (SharedJournal journal = SharedJournal.open(live.resolve("journal"), List.of(), LOG);
        ChronicleLog low = ChronicleLog.open(live.resolve("shards/0/log"), LOG, journal)) {
      store(live, 0, append(low, put("a", "stored")));
      try (ChronicleLog high = ChronicleLog.open(live.resolve("shards/1/log"), LOG, null)) {
        List<byte[]> many = new ArrayList<>();
        for (int i = 1000; i < 3000; i++) {
          many.add(put("n" + i, "<" + i + ">" + "x".repeat(100)));
        }
        store(live, 1, append(high, many.toArray(byte[][]::new)));
        high.reset(high.endOffset(), high.lastRecordCrc(), high.lastEpoch());
        store(live, 1, append(high, put("n1001", "later"), delete("n1002"), clear("n28", "n29")));
        append(high, put("n1003", "first"), delete("n1004"));
        append(high, put("n1005", "second"), clear("n26", "n27"));
        high.fsync();
      }
      try (ChronicleLog high = ChronicleLog.open(live.resolve("shards/1/log"), LOG, journal)) {
        append(low, put("b", "journaled"));
        append(high, put("n1006", "journaled"), delete("n1007"));
        journal.write(List.of(low, high));
        copy(live, shared.resolve("killed"));
      }
    }
  }

  @BeforeEach
  void copyKilled() throws IOException {
    data = copy(shared.resolve("killed"), own.resolve("data"));
  }

  @Test
  void afterDamageToAnyFileEachKeyIsRightOrInAGap() throws IOException {
    for (Path file : files(data, "(?!shards/0|.*(LOG|OPTIONS|cq4t|tmp)).*")) {
      byte[] bytes = Files.readAllBytes(file);
      int used = bytes.length;
      while (used > 0 && bytes[used - 1] == 0) {
        used--;
      }
      if (used > 0) {
        byte[] flipped = bytes.clone();
        flipped[Math.max(used / 2, used - 100)] ^= 1;
        Files.write(file, flipped);
        salvage("flipped " + file, data);
        Files.write(file, Arrays.copyOf(bytes, used / 2));
        salvage("cut " + file, data);
        Files.delete(file);
        salvage("deleted " + file, data);
        Files.write(file, bytes);
      }
    }
  }

  @Test
  void onlyTheRangeOfABadBlockIsMissing() throws IOException {
    flip(data, ".*sst", "<1500>");
    Salvage.Result result = salvage("a bad block", data);
    assertThat(result.missing().ranges()).hasSize(1);
    assertThat(result.behind().ranges()).isEmpty();
    assertThat(CONFIRMED.keySet().stream().filter(key -> result.missing().contains(key(key))))
        .hasSizeBetween(1, 150);
  }

  @Test
  void whatARepairHasSetAsideIsReadWhileTheNodeRuns() throws IOException {
    flip(data, "shards/1.*cq4", "first");
    try (DataDirectory running =
        DataDirectory.open(
            NodeConfigLoader.load(Map.of("data-dir", data.toString()), Map.of(), null).config())) {
      new DamagedReplica(running, 1, CommitMark.NONE, null).maybeSetAside(ReplicaHistory.NONE);
      salvage("set aside", data.resolve("shards/1.set-aside-1"));
    }
    assertThat(found).containsEntry("n1001", "later").containsEntry("n1005", "second");
  }

  @Test
  void logAndJournalMakeUpForWhatTheyHave() throws IOException {
    flip(data, ".*sst", "stored");
    flip(data, ".*sst", "later");
    flip(data, "shards/1.*cq4", "journaled");
    Salvage.Result result = salvage("bad blocks", data);
    assertThat(result.missing().ranges()).isEmpty();
    assertThat(result.behind().ranges()).isEmpty();
    DurableFiles.delete(data.resolve("shards/0/store"));
    assertThat(salvage("no store", data).hasGaps()).isFalse();
  }

  @Test
  void withoutManifestsOrALogTheKeysAreReadButDoubted() throws IOException {
    for (Path file : files(data, "shards/1.*(MANIFEST|manifest).*")) {
      Files.delete(file);
    }
    assertThat(salvage("no manifests", data).behind().ranges())
        .containsExactly(new Range(key("m"), Key.EMPTY));
    assertThat(found).isEqualTo(CONFIRMED);
    DurableFiles.delete(data.resolve("shards/1/log"));
    salvage("no log", data);
    assertThat(found)
        .hasSize(1901)
        .containsEntry("n1001", "later")
        .doesNotContainKeys("n1002", "n2800");
  }

  @Test
  void damagedReplicasFillEachOthersGaps() throws IOException {
    Path other = copy(data, own.resolve("other"));
    flip(data, ".*sst", "<1500>");
    flip(data, "shards/1.*cq4", "first");
    flip(other, ".*sst", "<2200>");
    flip(other, "shards/1.*cq4", "second");
    assertThat(salvage("one", data).hasGaps()).isTrue();
    assertThat(found).containsEntry("n1005", "second");
    assertThat(salvage("both", data, other).hasGaps()).isFalse();
  }

  @Test
  void amidASplitTheParentIsSoundUntilTheNewShardHasExisted() throws IOException {
    try (StandaloneMetadata metadata =
            StandaloneMetadata.open(1, data.resolve(DataDirectory.SOLE_METADATA));
        ChronicleLog log = ChronicleLog.open(data.resolve("shards/1/log"), LOG, null)) {
      ShardMetadata was = agree(metadata, new SplitChange.PlanSplit(1, key("n2")), 1);
      agree(
          metadata,
          new SplitChange.Split(
              1,
              1,
              was.epoch(),
              was.version(),
              log.lastEpoch(),
              log.endOffset(),
              log.lastRecordCrc()),
          1);
    }
    assertThat(salvage("a split", data).hasGaps()).isFalse();
    Files.createDirectory(data.resolve("shards/2"));
    assertThat(salvage("an emptied shard", data).hasGaps()).isTrue();
    assertThat(found).isEqualTo(CONFIRMED);
  }

  @Test
  void amidAMergeTheCopiedKeysCountOnceItIsAgreed() throws IOException {
    try (ChronicleLog log = ChronicleLog.open(data.resolve("shards/1/log"), LOG, null)) {
      append(log, imported("a", "stored"), imported("b", "journaled"));
      log.fsync();
    }
    DurableFiles.delete(data.resolve("shards/0"));
    assertThat(salvage("a copy", data).missing().contains(key("a"))).isTrue();
    try (StandaloneMetadata metadata =
        StandaloneMetadata.open(1, data.resolve(DataDirectory.SOLE_METADATA))) {
      List<ShardMetadata> shards = metadata.current().shardsByKey();
      MergePlan plan = new MergePlan(shards.get(0).epoch(), 1, shards.get(1).epoch(), 2000);
      ShardMetadata was = agree(metadata, new MergeChange.PlanMerge(0, plan), 0);
      agree(metadata, new MergeChange.Merge(0, 1, was.epoch(), was.version(), was.epoch(), 4), 1);
    }
    assertThat(salvage("a merge", data).hasGaps()).isFalse();
  }

  private static byte[] imported(String key, String value) {
    return Operation.imported(key.getBytes(ISO_8859_1), value.getBytes(ISO_8859_1), 2, 1, 0);
  }

  private static ShardMetadata agree(
      StandaloneMetadata metadata, MetadataChange change, int shard) {
    assertThat(metadata.propose(change).join()).isInstanceOf(ChangeResult.Applied.class);
    return Objects.requireNonNull(metadata.current().shards().get(shard));
  }

  /** Checks that each key outside the gaps is right. */
  private Salvage.Result salvage(String damage, Path... from) throws IOException {
    found.clear();
    Salvage.Result result = Salvage.run(List.of(from), own, new Collector());
    KeySelection gaps = result.missing().or(result.behind()).or(result.inDoubt());
    assertThat(
            Stream.concat(CONFIRMED.keySet().stream(), found.keySet().stream())
                .filter(key -> !Objects.equals(found.get(key), CONFIRMED.get(key)))
                .filter(key -> !gaps.contains(key(key))))
        .as(damage)
        .isEmpty();
    return result;
  }

  private final class Collector implements Salvage.Sink {
    @Override
    public void put(byte[] key, byte[] value, long version, long expiresMillis) {
      if (found.put(new String(key, ISO_8859_1), new String(value, ISO_8859_1)) != null) {
        throw new AssertionError(Key.of(key) + " came twice");
      }
    }

    @Override
    public void delete(Range keys, long version) {
      throw new AssertionError("no transaction is open");
    }

    @Override
    public void onReplica(int shard, int nodeId, int shardsLeft, long keys) {}

    @Override
    public void onTrouble(String sentence) {}
  }

  private static void flip(Path directory, String pattern, String text) throws IOException {
    for (Path file : files(directory, pattern)) {
      byte[] bytes = Files.readAllBytes(file);
      int at = new String(bytes, ISO_8859_1).lastIndexOf(text);
      if (at >= 0) {
        bytes[at] ^= 1;
        Files.write(file, bytes);
        return;
      }
    }
    throw new AssertionError("no file has " + text);
  }

  /** Leaves out the segments that an open log prepares in the background. */
  private static Path copy(Path from, Path to) throws IOException {
    Files.copy(from, to);
    for (Path path : Files.isDirectory(from) ? DurableFiles.list(from) : List.<Path>of()) {
      if (!path.toFile().getName().startsWith("next-")) {
        copy(path, to.resolve(path.getFileName()));
      }
    }
    return to;
  }

  private static LogRecord append(ChronicleLog log, byte[]... operations) {
    LogRecord record =
        LogRecord.of(
            LogRecord.Type.DATA,
            log.lastEpoch(),
            log.endOffset(),
            log.lastRecordCrc(),
            1,
            List.of(operations));
    log.append(record);
    return record;
  }

  private static void store(Path node, int shard, LogRecord record) {
    var plain = List.of(StoreOptions.Compression.NONE); // so that flip finds the values
    StoreOptions options =
        new StoreOptions(256 << 20, 256 << 20, 32 << 20, 6, 8192, plain, 10, 1000, 3);
    try (StoreResources resources = StoreResources.open(options);
        RocksDbStore store =
            RocksDbStore.open(node.resolve("shards/" + shard + "/store"), options, resources);
        StoreBatch nothing = store.newBatch()) {
      store.apply(nothing, record.baseOffset());
      try (StoreWriter writer = new StoreWriter(shard, store)) {
        writer.add(record);
        writer.apply(() -> false);
      }
    }
  }

  private static byte[] put(String key, String value) {
    CONFIRMED.put(key, value);
    return Operation.put(key(key), key(value), 0, 0);
  }

  private static byte[] delete(String key) {
    CONFIRMED.remove(key);
    return Operation.delete(key(key), 0, 0);
  }

  private static byte[] clear(String start, String end) {
    CONFIRMED.keySet().removeIf(key -> new Range(key(start), key(end)).contains(key(key)));
    return Operation.deleteRange(key(start), key(end), 0, 0);
  }

  private static Key key(String text) {
    return Key.of(text.getBytes(ISO_8859_1));
  }
}
