package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.log.ReplicaLog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Linux reports a failed write to one fsync only. The next fsync succeeds, and proves nothing. */
@Timeout(60)
class FailedFsyncTest {
  @TempDir Path root;

  private final AtomicBoolean failsOnce = new AtomicBoolean();

  private final Disk disk =
      new WholeFileDisk() {
        @Override
        public void fsync(FileChannel channel, Path file, boolean metadata) throws IOException {
          boolean isSegment = file.endsWith(Segment.CYCLE_FILE);
          boolean isAhead =
              Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX);
          if (isSegment && !isAhead && failsOnce.getAndSet(false)) {
            throw new IOException("planted");
          }
        }
      };

  @ParameterizedTest
  @ValueSource(strings = {"log", "journal", "filling"})
  void theJournalKeepsItsRecordsWhoeverMetTheError(String who) throws IOException {
    List<Path> folders = List.of(root.resolve("a"), root.resolve("b"));
    SharedJournal journal =
        SharedJournal.open(root.resolve("journal"), folders, TestLogs.SMALL, disk);
    List<ChronicleLog> logs =
        folders.stream().map(log -> ChronicleLog.open(log, TestLogs.SMALL, journal, disk)).toList();
    logs.forEach(log -> log.append(TestLogs.next(log, 1, 100)));
    journal.write(logs);
    logs.forEach(ChronicleLog::fsync);
    ActiveSegment segment = logs.getFirst().active();

    failsOnce.set(true);
    switch (who) {
      case "log" -> assertThatThrownBy(segment::fsync).hasMessage("planted");
      case "filling" -> assertThatThrownBy(segment::fsyncPreallocated).hasMessage("planted");
      default -> assertThat(segment.settle()).isFalse();
    }

    assertThat(segment.settle()).isFalse();
    assertThatThrownBy(segment::fsync).hasMessageContaining("planted");
    assertThatThrownBy(logs.getFirst()::checkUsable)
        .isInstanceOf(ReplicaLog.LogFailedException.class);
    logs.forEach(ChronicleLog::close);
    journal.close();
    assertThat(root.resolve("journal")).isNotEmptyDirectory();
  }
}
