package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The logs of a node share threads, the measurement of free space, and the retention. */
final class LogMaintenanceTest {
  private static final int LOGS = 12;
  private static final long RETENTION_BYTES = 2 << 20;
  private static final JournalOptions OPTIONS =
      new JournalOptions(256 << 10, 64 << 10, RETENTION_BYTES, 512 << 10, 128 << 10, 0);

  @TempDir Path root;
  private final FaultyDisk disk = new FaultyDisk();
  private final List<ChronicleLog> logs = new ArrayList<>();
  private final Set<Thread> threadsBefore = Thread.getAllStackTraces().keySet();
  private SharedJournal journal;

  @BeforeEach
  void open() throws IOException {
    journal = SharedJournal.open(root.resolve("journal"), List.of(), OPTIONS, disk);
    for (int i = 0; i < LOGS; i++) {
      logs.add(ChronicleLog.open(root.resolve("log-" + i), OPTIONS, journal, disk));
    }
  }

  @AfterEach
  void close() throws IOException {
    logs.forEach(ChronicleLog::close);
    journal.close();
  }

  @Test
  void theOldestRecordsGoFirstWhicheverLogHasThem() {
    ChronicleLog first = logs.get(0);
    fill(first);
    first.trim(first.endOffset());
    assertThat(first.sizeBytes()).isGreaterThanOrEqualTo(RETENTION_BYTES);
    assertThat(first.startOffset()).isPositive();
    assertThat(first.canTrim(first.endOffset())).isFalse();

    journal.maintenance().tick();
    ChronicleLog second = logs.get(1);
    for (int i = 0; i < 150; i++) {
      TestLogs.append(second, 10_000);
    }
    journal.maintenance().tick();

    assertThat(second.canTrim(second.endOffset())).isFalse();
    first.trim(first.endOffset());
    assertThat(first.endOffset() - first.startOffset()).as("records of 10 kB").isBetween(10L, 85L);
  }

  @Test
  void aBusyLogTakesTheRetentionFromLogsOfAnEarlierStart() {
    LogRetention<Integer> retention = new LogRetention<>(6_400);
    IntStream.range(0, 64).forEach(log -> retention.onOpened(log, 100));
    for (int written = 100; written <= 20_000; written += 100) {
      retention.onWritten(0, 100);
      retention.age();
      assertThat(retention.bytesOf(0)).isGreaterThanOrEqualTo(Math.min(written, 6_400));
      assertThat(IntStream.range(0, 64).mapToLong(retention::bytesOf).sum())
          .isBetween(6_300L, 8_000L);
    }
    assertThat(retention.bytesOf(1)).isEqualTo(25);
  }

  @Test
  void logsFillAheadWithinOneLimit() {
    JournalOptions large = new JournalOptions(32 << 20, 4 << 20, 0, 32 << 20, 8 << 20, 0);
    List<ChronicleLog> busy = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      ChronicleLog log = ChronicleLog.open(root.resolve("busy-" + i), large, journal, disk);
      logs.add(log);
      busy.add(log);
      for (int records = 0; records < 16; records++) {
        TestLogs.append(log, 512 << 10);
      }
      await().until(() -> log.sizeBytes() > 10 << 20);
    }

    long ahead = busy.stream().mapToLong(log -> log.sizeBytes() - (8 << 20)).sum();
    assertThat(ahead).isLessThan(large.inFlightBytes() + busy.size() * (2L << 20));
  }

  @Test
  void anIdleLogGivesUpItsRecentRecordsWhenItsShareFalls() {
    RecentRecords recent = new RecentRecords(1 << 20);
    for (int offset = 0; offset < 200; offset++) {
      recent.add(
          LogRecord.of(LogRecord.Type.DATA, 1, offset, 0, 0, List.of(TestLogs.operation(0, 10))));
    }
    assertThat(recent.findOrNull(0)).isNotNull();

    recent.limit(100);

    assertThat(recent.findOrNull(0)).isNull();
  }

  private void fill(ChronicleLog log) {
    for (int i = 0; i < 300; i++) {
      TestLogs.append(log, 10_000);
      journal.maintenance().tick();
    }
  }

  @Test
  void onlyALogWithWritesPreparesASegmentAndFewThreadsServeAll() {
    for (ChronicleLog log : logs) {
      log.append(
          LogRecord.of(LogRecord.Type.EPOCH_START, 1, 0, 0, 0, List.of(TestLogs.operation(0, 10))));
    }
    TestLogs.append(logs.get(0), 100);
    await().until(() -> logs.get(0).sizeBytes() == 2 * OPTIONS.segmentBytes());

    for (int i = 1; i < LOGS; i++) {
      assertThat(root.resolve("log-" + i))
          .isDirectoryNotContaining("glob:**/" + ChronicleLog.PREPARED_PREFIX + "*");
    }
    assertThat(Thread.getAllStackTraces().keySet())
        .filteredOn(thread -> thread.getName().startsWith(LogMaintenance.THREAD_PREFIX))
        .filteredOn(thread -> !threadsBefore.contains(thread))
        .hasSizeBetween(1, 3);
  }
}
