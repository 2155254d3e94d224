package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.OffsetOutOfRangeException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Segments follow one another, and are read, trimmed and deleted. */
final class SegmentsTest {
  /** Segments that are large enough for background preallocation. */
  private static final JournalOptions LARGE =
      new JournalOptions(32 << 20, 1 << 20, 0, 512 << 10, 128 << 10, 64 << 10);

  @TempDir Path root;

  private ChronicleLog open(JournalOptions options) {
    return ChronicleLog.open(root.resolve("log"), options, null, TestLogs.UNSAFE);
  }

  private List<String> directories() throws IOException {
    List<String> names = new ArrayList<>();
    for (Path path : DurableFiles.list(root.resolve("log"))) {
      if (path.getFileName().toString().startsWith("seg-")) {
        names.add(path.getFileName().toString());
      }
    }
    return names;
  }

  @Test
  void aFullSegmentIsFollowedByTheNext() throws IOException {
    List<LogRecord> written = new ArrayList<>();
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      for (int i = 0; i < 200; i++) {
        written.add(TestLogs.append(log, 2, 5_000));
      }
      assertThat(log.segments()).hasSizeBetween(5, 12);
      assertThat(log.durableEndOffset()).as("sealed segments are fsynced").isBetween(1L, 199L);
      assertThat(log.epochHistory()).containsExactly(new ReplicaLog.EpochStart(2, 0));
      for (long from : new long[] {0, 57, 150, 199}) {
        assertThat(TestLogs.read(log, from).stream().map(LogRecord::crc))
            .containsExactlyElementsOf(
                written.subList((int) from, 200).stream().map(LogRecord::crc).toList());
      }
    }
    assertThat(directories()).hasSizeGreaterThan(4);
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      assertThat(TestLogs.read(log, 0)).hasSize(200);
    }
  }

  /** An open file would keep its space after a trim, for as long as a watch is stalled. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void aReaderThatPausesHasNoFileOpen() throws IOException {
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      for (int i = 0; i < 200; i++) {
        TestLogs.append(log, 5_000);
      }
    }
    try (ChronicleLog log = open(TestLogs.SMALL);
        ReplicaLog.Reader reader = log.readFiles(0)) {
      Path first = log.segments().get(0).directory().toRealPath();
      assertThat(reader.nextOrNull()).isNotNull();

      for (Path descriptor : DurableFiles.list(Path.of("/proc/self/fd"))) {
        assertThat(descriptor.toFile().getCanonicalPath()).doesNotStartWith(first.toString());
      }
    }
  }

  /** The leader may have larger limits than this log's options. */
  @Test
  void aRecordThatNoSegmentHoldsGetsALargerOne() {
    int[] valueBytes = {100, 5 << 20, 100, 17 << 20, 100_000, 100};
    List<Integer> crcs = new ArrayList<>();
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      for (int bytes : valueBytes) {
        crcs.add(TestLogs.append(log, bytes).crc());
      }
      log.fsync();
      log.abandon();
    }
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      assertThat(TestLogs.read(log, 0).stream().map(LogRecord::crc))
          .containsExactlyElementsOf(crcs);
      TestLogs.append(log, LogRecord.MAX_BYTES - 100);
      assertThat(TestLogs.read(log, valueBytes.length)).hasSize(1);
    }
  }

  /**
   * After a change of leader, writes wait until the leader and its followers have a new segment.
   */
  @Test
  void aSegmentIsReadyForANewEpochAtAnyTime() throws IOException {
    try (ChronicleLog log = open(LARGE)) {
      for (int epoch = 1; epoch <= 3; epoch++) {
        TestLogs.append(log, epoch, 100);
        Path prepared = root.resolve("log").resolve(ChronicleLog.PREPARED_PREFIX + (epoch + 1));
        await().until(() -> log.sizeBytes() >= 2 * (1 << 20));
        Object file = fileKey(Segment.cycleFile(prepared));
        TestLogs.append(log, epoch + 1, 100);
        List<Segment> segments = log.segments();
        assertThat(fileKey(segments.getLast().file())).isEqualTo(file);
      }
    }
  }

  @Test
  void atRestALogTakesNoSpaceForRecordsToCome() throws IOException {
    try (ChronicleLog log = open(LARGE)) {
      TestLogs.append(log, 100);
      await().until(() -> log.sizeBytes() >= 2 * (1 << 20));
      log.rest();
      assertThat(log.sizeBytes()).isLessThan(256 << 10);
      await()
          .untilAsserted(() ->
              assertThat(root.resolve("log"))
                  .isDirectoryNotContaining("glob:**/" + ChronicleLog.PREPARED_PREFIX + "*"));
      assertThat(log.durableEndOffset()).isOne();
      assertThat(log.space()).isEqualTo(LogSpace.AVAILABLE);
      log.rest();

      TestLogs.append(log, 100);
      await().until(() -> log.sizeBytes() >= 2 * (1 << 20));
      assertThat(TestLogs.read(log, 0)).hasSize(2);
    }
  }

  @Test
  void aLogThatRestsAfterEachRecordMakesFewSegments() {
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      for (int i = 0; i < 2 * ChronicleLog.MAX_SEGMENTS_AT_REST; i++) {
        TestLogs.append(log, 100);
        log.rest();
      }
      assertThat(log.segments()).hasSize(ChronicleLog.MAX_SEGMENTS_AT_REST);
    }
  }

  private static Object fileKey(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  @Test
  void recentRecordsComeFromMemory() {
    try (ChronicleLog log = open(TestLogs.SMALL);
        ReplicaLog.Reader reader = log.read(0)) {
      for (int i = 0; i < 10; i++) {
        assertThat(reader.nextOrNull()).isNull();
        LogRecord appended = TestLogs.append(log, 100);
        assertThat(reader.nextOrNull()).isSameAs(appended);
      }
    }
  }

  @Test
  void nothingBehindTheEndOfASealedSegmentStaysFilled() throws IOException {
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      TestLogs.append(log, 100);
      TestLogs.append(log, 2, 100);
      Path sealed = log.segments().get(0).file();
      await().until(() -> Files.size(sealed) < 40_000);
      assertThat(TestLogs.read(log, 0)).hasSize(2);
    }
  }

  @Test
  void trimDeletesWholeSegmentsAndNeverTheCurrentOne() throws IOException {
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      for (int i = 0; i < 200; i++) {
        TestLogs.append(log, 5_000);
      }
      log.fsync();
      long second = log.segments().get(1).baseOffset();
      ReplicaLog.Reader reader = log.read(0);
      assertThat(reader.nextOrNull()).isNotNull();
      log.trim(second - 1);
      assertThat(log.startOffset()).isZero();
      log.trim(second);
      assertThat(log.startOffset()).isEqualTo(second);
      log.trim(200);
      assertThat(log.segments()).hasSize(1);
      await().until(() -> directories().size() == 1);
      assertThatThrownBy(() -> log.read(0)).isInstanceOf(OffsetOutOfRangeException.class);
      assertThatThrownBy(
              () -> {
                while (reader.nextOrNull() != null) {}
              })
          .isInstanceOf(OffsetOutOfRangeException.class);
      assertThat(log.epochHistory())
          .containsExactly(new ReplicaLog.EpochStart(1, log.startOffset()));
    }
  }

  @Test
  void retentionKeepsSegmentsThatNobodyNeeds() {
    JournalOptions options =
        new JournalOptions(256 << 10, 64 << 10, 600_000, 512 << 10, 128 << 10, 64 << 10);
    try (ChronicleLog log = open(options)) {
      for (int i = 0; i < 400; i++) {
        TestLogs.append(log, 5_000);
      }
      log.trim(400);
      // 600,000 bytes are some 115 records, a segment holds 40 at most.
      assertThat(log.startOffset()).isBetween(400L - 115 - 50, 400L - 110);
    }
  }

  @Test
  void retentionEndsBeforeTheDiskIsFull() throws Exception {
    JournalOptions options =
        new JournalOptions(256 << 10, 64 << 10, 600_000, 512 << 10, 128 << 10, 64 << 10);
    FaultyDisk disk = new FaultyDisk();
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), options, null, disk)) {
      for (int i = 0; i < 400; i++) {
        TestLogs.append(log, 5_000);
      }
      log.trim(400);
      assertThat(log.startOffset()).isLessThan(300);

      disk.usableBytes(2 * options.reserveBytes() - 1);
      await()
          .untilAsserted(() -> {
            log.trim(400);
            assertThat(log.startOffset()).isGreaterThan(350);
          });
      assertThat(log.space()).isEqualTo(LogSpace.AVAILABLE);
    }
  }

  @Test
  void anEpochSurvivesTheTrimmingOfItsRecords() {
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      TestLogs.append(log, 5, 10);
      TestLogs.append(log, 8, 10);
      log.trim(2);
      assertThat(log.startOffset()).isEqualTo(1);
      log.truncate(1);
    }
    try (ChronicleLog log = open(TestLogs.SMALL)) {
      assertThat(log.lastEpoch()).isEqualTo(5);
      assertThat(log.startOffset()).isEqualTo(1);
      assertThat(log.endOffset()).isEqualTo(1);
      TestLogs.append(log, 9, 10);
      assertThat(TestLogs.read(log, 1)).hasSize(1);
    }
  }

  @Test
  void aReaderOnItsOwnThreadKeepsUpThroughFilesBeingWritten() {
    int records = 5_000;
    try (ChronicleLog log = open(TestLogs.FILES_ONLY)) {
      CompletableFuture<Integer> reading =
          CompletableFuture.supplyAsync(() -> {
            int seen = 0;
            try (ReplicaLog.Reader reader = log.read(0)) {
              while (seen < records) {
                LogRecord record = reader.nextOrNull();
                if (record == null) {
                  Thread.onSpinWait();
                } else if (record.baseOffset() != seen++) {
                  throw new IllegalStateException("out of order: " + record);
                }
              }
            }
            return seen;
          });
      for (int i = 0; i < records; i++) {
        TestLogs.append(log, i % 500);
      }
      log.fsync();
      assertThat(reading.join()).isEqualTo(records);
    }
  }

  @Test
  void anAppendAllocatesNothing() {
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    JournalOptions options = new JournalOptions(64 << 20, 32 << 20, 0, 64 << 20, 16 << 20, 1 << 20);
    int records = 20_000;
    try (ChronicleLog log = open(options)) {
      long allocated = Long.MAX_VALUE;
      // Repeats until the JIT compiler is done, because code that is not yet inlined allocates.
      for (int round = 0; round < 10 && allocated >= records; round++) {
        List<LogRecord> prepared = prepare(log, records);
        long before = threads.getCurrentThreadAllocatedBytes();
        prepared.forEach(log::append);
        allocated = threads.getCurrentThreadAllocatedBytes() - before;
      }
      assertThat((double) allocated / records).as("bytes an append").isLessThan(1);
    }
  }

  private static List<LogRecord> prepare(ReplicaLog log, int records) {
    List<LogRecord> prepared = new ArrayList<>();
    int crc = log.lastRecordCrc();
    for (int i = 0; i < records; i++) {
      LogRecord record =
          LogRecord.of(
              LogRecord.Type.DATA,
              1,
              log.endOffset() + i,
              crc,
              0,
              List.of(TestLogs.operation(i, 100)));
      crc = record.crc();
      prepared.add(record);
    }
    return prepared;
  }
}
