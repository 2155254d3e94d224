package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.files.DurableFiles;
import io.cairn.files.WindowsRules;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Logs and nodes go through their lives under {@link WindowsRules}. */
@EnabledOnOs(OS.LINUX)
@Isolated("the rules hold for the whole process")
@Timeout(180)
class WindowsRulesTest {
  private static final JournalOptions SMALL =
      new JournalOptions(256 << 10, 64 << 10, 0, 512 << 10, 128 << 10, 0);

  private Path directory;
  private WindowsRules rules;

  @BeforeEach
  void enforce(@TempDir Path temporary) throws IOException {
    directory = Files.createDirectory(temporary.toRealPath().resolve("data"));
    rules = WindowsRules.enforce();
  }

  @AfterEach
  void nothingIsLeftRefusedOrInUse() throws IOException {
    try {
      assertThat(rules.refusals()).isEmpty();
      assertThat(WindowsRules.inUse(directory)).isEmpty();
      DurableFiles.delete(directory);
    } finally {
      rules.close();
    }
  }

  @Test
  void aFileIsReplacedOnceItsReaderHasClosedIt() throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "old");
    FileChannel reader = FileChannel.open(file);
    rules.closeAtRefusal(reader);
    DurableFiles.write(file, "new");
    assertThat(reader.isOpen()).isFalse();
    assertThat(file).hasContent("new");
  }

  @Test
  void aLogRollsIsCutRestsAndRecovers() {
    try (ChronicleLog log = ChronicleLog.open(directory, SMALL, null)) {
      append(log, 50);
      log.truncate(25);
      append(log, 5);
      log.rest();
      append(log, 5);
      log.trim(25);
      assertThat(log.startOffset()).isPositive();
      log.abandon();
    }
    try (ChronicleLog log = ChronicleLog.open(directory, SMALL, null)) {
      assertThat(log.endOffset()).isEqualTo(35);
      log.reset(100, 0, 1);
      append(log, 1);
    }
  }

  @Test
  void aSegmentThatAnotherProgramHoldsIsDeletedAtTheNextStart() throws IOException {
    try (ChronicleLog log = ChronicleLog.open(directory, SMALL, null)) {
      append(log, 50);
      try (FileChannel held = FileChannel.open(firstSegmentFile())) {
        assertThat(held.size()).isPositive();
        log.trim(50);
        // The held segment is the first in line, so the others go only after it was given up.
        await().until(() -> segments() == 2);
        assertThat(rules.refusals()).hasSize(1);
        append(log, 1);
      }
    }
    ChronicleLog.open(directory, SMALL, null).close();
  }

  private Path firstSegmentFile() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".cq4")).sorted().findFirst().get();
    }
  }

  private long segments() throws IOException {
    return DurableFiles.list(directory).stream().filter(Files::isDirectory).count();
  }

  private static void append(ChronicleLog log, int records) {
    Operation.ByteSource key = Operation.ByteSource.of(new byte[1]);
    byte[] put =
        Operation.put(key, Operation.ByteSource.of(new byte[10_000]), Operation.NO_CLIENT, 0);
    for (int i = 0; i < records; i++) {
      log.append(
          LogRecord.of(
              LogRecord.Type.DATA, 1, log.endOffset(), log.lastRecordCrc(), 0, List.of(put)));
    }
    log.fsync();
  }

  @Test
  void anEmbeddedStoreOpensAgain() throws IOException {
    Files.createFile(directory.resolve("desktop.ini"));
    Files.createFile(directory.resolve(".DS_Store"));
    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      store.put("key", "value");
    }
    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      assertThat(store.get("key")).isEqualTo("value");
    }
  }

  @Test
  @Tag("cluster")
  void shardsAreSplitCopiedAndMerged() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      TestCalls.put(cluster, "x", "kept");
      cluster.split(0, "m");
      cluster.awaitInSync(3);

      // The new shard's log begins after its key, so only a snapshot brings that back.
      cluster.stop(3);
      Path shard = cluster.dataDirectory(3).resolve("shards/1");
      DurableFiles.delete(shard);
      cluster.awaitInSync(2);
      cluster.start(3);
      cluster.awaitInSync(3);

      for (int i = 0; i < 20; i++) { // a shard is merged only into one with a longer log
        TestCalls.put(cluster, "a", "longer");
      }
      cluster.propose(new ChangeSetting(ClusterSetting.MERGE_AFTER, 1_000));
      for (int id = 1; id <= 3; id++) {
        Path shards = cluster.dataDirectory(id).resolve("shards");
        await().until(() -> DurableFiles.list(shards).size() == 1);
      }
      try (DistributedKVStore store = cluster.store(3)) {
        assertThat(store.get("x")).isEqualTo("kept");
      }
    }
  }
}
