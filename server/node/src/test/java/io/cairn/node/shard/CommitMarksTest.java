package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.TestMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitMarksTest {
  @RegisterExtension final TestStores stores = new TestStores();
  @TempDir Path directory;

  @Test
  void theMarksOfAllShardsAreSavedOnceEnoughWasApplied() {
    CommitMarks marks = open();
    marks.onApplied(0, new CommitMark(1, 5), 60);
    assertThat(open().of(0)).isEqualTo(CommitMark.NONE);

    marks.onApplied(1, new CommitMark(2, 7), 60);

    assertThat(open().of(0)).isEqualTo(new CommitMark(1, 5));
    assertThat(open().of(1)).isEqualTo(new CommitMark(2, 7));
  }

  @Test
  void aDamagedOrTornFileLeavesTheMarkBefore() throws IOException {
    CommitMarks marks = open();
    marks.onApplied(0, new CommitMark(1, 5), 100);
    marks.onApplied(0, new CommitMark(1, 9), 100);
    assertThat(open().of(0)).isEqualTo(new CommitMark(1, 9));
    Path file = directory.resolve("committed.1");
    byte[] sound = Files.readAllBytes(file);

    for (int i = 0; i < sound.length; i++) {
      byte[] flipped = sound.clone();
      flipped[i] ^= 2;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(sound, i))) {
        Files.write(file, damaged);
        assertThat(open().of(0)).isEqualTo(new CommitMark(1, 5));
      }
    }
  }

  /** The log has five records of epoch 1. */
  @ParameterizedTest
  @CsvSource({"1, 3, 3", "1, 5, 5", "2, 3, 0", "1, 6, 0"})
  void aMemberReplaysAsFarAsAMarkOfItsOwnLog(long epoch, long endOffset, long applied) {
    Engines engines =
        new TestEngines(directory, stores.open()) {
          @Override
          public CommitMark commitMark(int shard) {
            return new CommitMark(epoch, endOffset);
          }
        };
    try (ReplicaLog log = engines.openLog(0)) {
      for (int offset = 0; offset < 5; offset++) {
        log.append(
            LogRecord.of(
                LogRecord.Type.DATA, 1, offset, log.lastRecordCrc(), 0, List.of(Operation.noOp())));
      }
    }
    Map<String, String> member =
        Map.of(
            "data-dir",
            directory.toString(),
            "node-id",
            "1",
            "cluster.name",
            "marks",
            "cluster.members",
            "1=127.0.0.1:1/2,2=127.0.0.1:3/4,3=127.0.0.1:5/6");

    Shards shards =
        Shards.open(
            List.of(0),
            HeapAccount.ofThisProcess(NodeConfigLoader.load(member, Map.of(), null).config()),
            engines,
            new FailStop(failure -> {}),
            new NodeMetrics(Integer.MAX_VALUE),
            new NoLinks(),
            TestMetadata.process(1));
    shards.stop(0);

    assertThat(shards.all().get(0).status().appliedOffset()).isEqualTo(applied);
  }

  private CommitMarks open() {
    return new CommitMarks(directory, List.of(0, 1), 100);
  }
}
