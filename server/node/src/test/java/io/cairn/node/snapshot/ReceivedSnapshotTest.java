package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.node.TestNodes;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.shard.Shard.Copy;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A complete snapshot replaces the log and the store of shard 0. */
class ReceivedSnapshotTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(4 << 20, 1 << 20, 0, 8 << 20, 1 << 20, 0);
  private static final Copy AT = new Copy(40, 7, 3);

  @TempDir Path temporary;

  /** The snapshot itself may have filled the disk, and then nothing else would ever free it. */
  @Test
  void theOldStoreMakesSpaceForTheNewLog() throws IOException {
    try (DataDirectory directory = directory()) {
      Path old = Files.createFile(directory.store(0).resolve("old"));
      receive(directory, AT);

      assertThatThrownBy(
              () -> ReceivedSnapshot.install(directory, 0, ReceivedSnapshotTest::fullLog))
          .isInstanceOf(IOException.class)
          .hasCauseInstanceOf(ReplicaLog.LogFullException.class);
      assertThat(old).doesNotExist();

      install(directory);
      assertInstalled(directory);
    }
  }

  /** After a forced leader, the snapshot may end before the offset that was noted as committed. */
  @Test
  void theCommittedOffsetIsNotedByTheAttemptThatSucceeds() throws IOException {
    try (DataDirectory directory = directory()) {
      directory.shards().note(0, AT.appliedOffset() + 10);
      receive(directory, AT);
      Path obstacle = Files.createDirectory(directory.path().resolve("shards.properties.tmp"));
      assertThatThrownBy(() -> install(directory)).isInstanceOf(IOException.class);

      Files.delete(obstacle);
      install(directory);
    }
    try (DataDirectory restarted = directory()) {
      restarted.shards().checkLog(0, AT.appliedOffset());
      assertInstalled(restarted);
    }
  }

  @Test
  void anEmptyLogAtTheSameOffsetOfAnotherHistoryIsReplaced() throws IOException {
    try (DataDirectory directory = directory()) {
      receive(directory, new Copy(AT.appliedOffset(), 99, 2));
      install(directory);
      receive(directory, AT);
      install(directory);
      assertInstalled(directory);
    }
  }

  /** An error may be reported after the copy was marked as complete. */
  @Test
  void aCopyThatIsChangedAgainIsNotInstalled() throws IOException {
    try (DataDirectory directory = directory();
        ReceivedSnapshot snapshot =
            new ReceivedSnapshot(directory.snapshot(0), store -> AT.appliedOffset())) {
      snapshot.begin("id", AT, List.of());
      snapshot.write("new", 0, ByteBuffer.allocate(0), 0);
      snapshot.complete(1);
      snapshot.begin("next", AT, List.of("new"));
      assertThat(ReceivedSnapshot.completeOrNull(directory.snapshot(0))).isNull();
    }
  }

  private DataDirectory directory() {
    DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
    directory.checkShard(0);
    return directory;
  }

  private static void receive(DataDirectory directory, Copy position) throws IOException {
    try (ReceivedSnapshot snapshot =
        new ReceivedSnapshot(directory.snapshot(0), store -> position.appliedOffset())) {
      snapshot.begin("id", position, List.of());
      snapshot.write("new", 0, ByteBuffer.allocate(0), 0);
      snapshot.complete(1);
    }
  }

  private static void install(DataDirectory directory) throws IOException {
    ReceivedSnapshot.install(directory, 0, () -> log(directory));
  }

  private static ReplicaLog log(DataDirectory directory) {
    return ChronicleLog.open(directory.log(0), OPTIONS, null);
  }

  private static ReplicaLog fullLog() {
    throw new ReplicaLog.LogFullException("full", new IOException("Disk quota exceeded"));
  }

  private static void assertInstalled(DataDirectory directory) {
    assertThat(directory.store(0).resolve("new")).exists();
    assertThat(directory.snapshot(0)).doesNotExist();
    try (ReplicaLog log = log(directory)) {
      assertThat(new Copy(log.endOffset(), log.lastRecordCrc(), log.lastEpoch())).isEqualTo(AT);
    }
  }
}
