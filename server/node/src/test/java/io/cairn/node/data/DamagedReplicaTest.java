package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.DurableFiles;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.engine.RocksDbStore;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The replica has the offsets [0, 5) of epoch 1 and [5, 10) of epoch 2. Its store has 8. */
class DamagedReplicaTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(4 << 20, 1 << 20, 0, 8 << 20, 1 << 20, 0);
  private static final ReplicaHistory WHOLE = endingEpoch2At(10);
  private static final ReplicaHistory OLDER = endingEpoch2At(7);

  @TempDir Path temporary;
  @AutoClose private DataDirectory directory;
  private Path folder;
  private DamagedReplica.@Nullable Saved saved;
  private List<LogRecord> leftovers = List.of();
  private boolean isEventual = true;

  /** The successor's offsets are far higher in any case. */
  private static ReplicaHistory endingEpoch2At(long offset) {
    return ReplicaHistory.of(
        List.of(new EpochStart(1, 0), new EpochStart(2, 5), new EpochStart(4, offset)), 4, 1000);
  }

  @BeforeEach
  void write() {
    directory = TestNodes.openDirectory(temporary.resolve("data"));
    directory.checkShard(0);
    folder = directory.shards().folder(0);
    fill();
  }

  private void fill() {
    append(1, LogRecord.Type.DATA, 5);
    append(2, LogRecord.Type.DATA, 5);
    StoreOptions options = StoreOptions.defaults();
    try (StoreResources resources = StoreResources.open(options);
        KeyValueStore store = RocksDbStore.open(directory.store(0), options, resources);
        StoreBatch batch = store.newBatch()) {
      store.apply(batch, 8);
    }
  }

  private void append(long epoch, LogRecord.Type type, int records) {
    try (ReplicaLog log = ChronicleLog.open(directory.log(0), OPTIONS, null)) {
      for (int i = 0; i < records; i++) {
        byte[] operation = Operation.noOp().clone();
        if (isEventual) {
          Operation.markOfferable(operation);
        }
        log.append(
            LogRecord.of(type, epoch, log.endOffset(), log.lastRecordCrc(), 0, List.of(operation)));
      }
      log.fsync();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nothing",
        "store",
        "store/MANIFEST.*",
        "log",
        "log|store/MANIFEST.*",
        "log/manifest.*",
        "log/manifest.*|log/durable|store",
        "log/.*cq4|store",
        "log/manifest.*|log/.*cq4|store"
      })
  void onlyASuccessorThatLacksWritesMakesTheFilesStay(String lost) throws IOException {
    for (Path file : TestFolders.all(folder)) {
      if (folder.relativize(file).toString().replace('\\', '/').matches(lost)) {
        DurableFiles.delete(file);
      }
    }
    assertThat(problemsAfter(WHOLE)).isEmpty();
    assertThat(problemsAfter(OLDER)).hasSize(1);
    assertThat(folder.resolve("log")).doesNotExist();
    assertThat(folder.resolve("store")).doesNotExist();
    assertThat(problemsAfter(OLDER)).as("after a crash before the copy is installed").hasSize(1);
  }

  @Test
  void withoutAHistoryOnlyTheSameEpochIsProof() throws IOException {
    assertThat(problemsAfter(ReplicaHistory.of(List.of(), 2, 10))).isEmpty();
    assertThat(problemsAfter(ReplicaHistory.of(List.of(), 3, 1000))).hasSize(1);
  }

  @Test
  void anEpochWithoutWritesIsNoLoss() throws IOException {
    append(3, LogRecord.Type.EPOCH_START, 1);
    assertThat(problemsAfter(WHOLE)).isEmpty();
    append(3, LogRecord.Type.DATA, 1);
    assertThat(problemsAfter(WHOLE)).hasSize(1);
  }

  /** Old disks of most members take the metadata back in time too. */
  @Test
  void anEpochWhoseNumberWasUsedAgainProvesNothing() throws IOException {
    append(4, LogRecord.Type.DATA, 1);
    assertThat(problemsAfter(WHOLE)).isEmpty();
    assertThat(problemsAfter(OLDER)).as("it began at another offset").hasSize(1);

    fill();
    append(4, LogRecord.Type.EPOCH_START, 1);
    int crc;
    try (ReplicaLog log = ChronicleLog.open(directory.log(0), OPTIONS, null)) {
      crc = log.lastRecordCrc();
    }
    append(4, LogRecord.Type.DATA, 1);
    assertThat(problemsAfter(WHOLE.with(Map.of(4L, crc), 0))).hasSize(1);
    assertThat(problemsAfter(WHOLE.with(Map.of(4L, ~crc), 0))).hasSize(2);
  }

  @Test
  void aReplicaThatHasDivergedStaysAlthoughTheNumbersOfItsEpochsMatch() throws IOException {
    directory.shards().noteDamage(0, DamagedReplica.DIVERGED);
    assertThat(problemsAfter(WHOLE)).hasSize(1);
  }

  @Test
  void whatAReplicaHasSavedAsCutOffIsNoLoss() throws IOException {
    saved = new DamagedReplica.Saved(9, 2, 10);
    assertThat(problemsAfter(endingEpoch2At(9))).isEmpty();
    assertThat(problemsAfter(endingEpoch2At(8))).hasSize(1);
  }

  @Test
  void strongWritesThatWereNotCommittedAreCutOffUnlessALeaderWasForced() throws IOException {
    isEventual = false;
    append(2, LogRecord.Type.DATA, 2);

    assertThat(problemsAfter(WHOLE)).isEmpty();
    assertThat(leftovers).extracting(LogRecord::baseOffset).containsExactly(10L, 11L);
    assertThat(problemsAfter(WHOLE.with(Map.of(), 4))).hasSize(1);
  }

  /** A source of release 0.6 knows only the epochs of its log. */
  @Test
  void aStoreThatHasMadeRoomIsNotComparedWithAShorterHistory() throws IOException {
    DurableFiles.delete(folder.resolve("store"));

    assertThat(problemsAfter(ReplicaHistory.of(List.of(), 5, 1000))).isEmpty();
  }

  @Test
  void aSecondRepairOverwritesNothing() throws IOException {
    problemsAfter(OLDER);
    fill();
    assertThat(problemsAfter(OLDER)).hasSize(2);
    assertThat(folder.resolveSibling("0.set-aside-1/shards/0/log/manifest")).exists();
    assertThat(folder.resolveSibling("0.set-aside-2/shards/0/log/manifest")).exists();
  }

  /** After a crash, the remaining files alone may not show that they had to be kept. */
  @Test
  void anInterruptedMoveContinues() throws IOException {
    Path draft = folder.resolveSibling("0.set-aside");
    Path obstacle = Files.createDirectories(draft.resolve("node.properties.tmp/obstacle"));
    assertThatThrownBy(() -> problemsAfter(OLDER)).isInstanceOf(IOException.class);
    DurableFiles.delete(obstacle.resolveSibling(""));
    Files.move(folder.resolve("store"), draft.resolve("shards/0/store"));

    assertThat(problemsAfter(WHOLE)).hasSize(1);
    assertThat(draft).doesNotExist();
    assertThat(folder.resolveSibling("0.set-aside-1/shards/0/log/manifest")).exists();
    assertThat(folder.resolveSibling("0.set-aside-1/shards/0/store/CURRENT")).exists();
  }

  private List<String> problemsAfter(ReplicaHistory successor) throws IOException {
    leftovers =
        new DamagedReplica(directory, 0, new CommitMark(2, 6), saved).maybeSetAside(successor);
    directory.setAside().refresh();
    return directory.setAside().problems();
  }
}
