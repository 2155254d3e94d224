package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.core.OS;
import net.openhft.chronicle.queue.ExcerptTailer;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueue;
import net.openhft.chronicle.wire.DocumentContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How records are written to a segment's file. */
final class ActiveSegmentTest {
  private static final Path OWN_IO = Path.of("/proc/thread-self/io");

  @TempDir Path root;
  private final FaultyDisk disk = new FaultyDisk();
  private Path directory;

  @BeforeEach
  void prepareLibrary() {
    ChronicleSetup.ensure();
    directory = root.resolve("segment");
  }

  private ActiveSegment create() throws IOException {
    SegmentTemplate template = SegmentTemplate.of(root, TestLogs.SMALL, disk);
    return ActiveSegment.create(root, directory, template, TestLogs.SMALL, disk);
  }

  private static LogRecord record(int valueBytes) {
    return LogRecord.of(
        LogRecord.Type.DATA, 1, 0, 0, 0, List.of(TestLogs.operation(0, valueBytes)));
  }

  @Test
  void aHalfWrittenEntryIsRolledBack() throws IOException {
    LogRecord small = record(100);
    try (ActiveSegment segment = create()) {
      assertThatThrownBy(() -> segment.append(record(100_000), 0)).isInstanceOf(Exception.class);
      segment.append(small, 0);
    }
    List<Integer> lengths = new ArrayList<>();
    ByteBuffer file =
        ByteBuffer.wrap(Files.readAllBytes(Segment.cycleFile(directory)))
            .order(ByteOrder.LITTLE_ENDIAN);
    int at = 0;
    for (int word = file.getInt(at); word != 0; word = file.getInt(at)) {
      assertThat(Entry.isComplete(word)).as("entry at %d", at).isTrue();
      int length = word & Entry.LENGTH_MASK;
      if (!Entry.isMetadata(word)) {
        lengths.add(length);
      }
      at = (int) Entry.end(at, length);
    }
    assertThat(lengths).containsExactly(Entry.PREFIX_BYTES + small.lengthBytes());
  }

  /** A memory-mapped write to a page without allocated disk space is lost if the disk is full. */
  @Test
  void aRecordLiesInZerosThatWereWrittenBefore() throws IOException {
    LogRecord record = record(2_000);
    try (ActiveSegment segment = create()) {
      while (segment.fits(record.lengthBytes())) {
        long start = segment.append(record, 0);
        assertIsWritten(start, segment.position());
      }
    }
  }

  @Test
  void largeRecordsAreWrittenAroundTheMappingAndTheLibraryReadsThem() throws IOException {
    List<LogRecord> records =
        List.of(record(100), record(20_000), record(100), record(4_096), record(9_000));
    List<Integer> around = new ArrayList<>();
    try (ActiveSegment segment = create()) {
      for (LogRecord record : records) {
        disk.writes.clear();
        segment.append(record, 0);
        around.add(
            (int) disk.writes.stream().mapToLong(w -> w.end() - w.position()).max().orElse(0));
      }
      assertThat(around)
          .containsExactly(
              0,
              records.get(1).lengthBytes(),
              0,
              records.get(3).lengthBytes(),
              records.get(4).lengthBytes());
      assertThat(readByLibrary())
          .containsExactlyElementsOf(records.stream().map(LogRecord::bytes).toList());
    }
  }

  private List<byte[]> readByLibrary() throws IOException {
    List<byte[]> read = new ArrayList<>();
    try (SingleChronicleQueue queue = ChronicleSetup.queue(directory, TestLogs.SMALL);
        ExcerptTailer tailer = queue.createTailer()) {
      while (true) {
        try (DocumentContext entry = tailer.readingDocument()) {
          if (!entry.isPresent()) {
            return read;
          }
          Bytes<?> bytes = entry.wire().bytes();
          bytes.readSkip(Entry.PREFIX_BYTES);
          read.add(bytes.toByteArray());
        }
      }
    }
  }

  @Test
  void aLargeRecordThatCannotBeWrittenIsRolledBack() throws IOException {
    LogRecord small = record(100);
    try (ActiveSegment segment = create()) {
      long before = segment.append(small, 0);
      disk.failWith(new IOException("planted"));
      assertThatThrownBy(() -> segment.append(record(9_000), 0)).isInstanceOf(IOException.class);
      int end = (int) Entry.end(before, Entry.PREFIX_BYTES + small.lengthBytes());
      byte[] file = Files.readAllBytes(Segment.cycleFile(directory));
      assertThat(Arrays.copyOfRange(file, end, end + 10_000)).containsOnly(0);
    }
  }

  /**
   * An fsync writes every page that the kernel considers dirty, perhaps far more than the record.
   */
  @Test
  void aSmallRecordMakesFewPagesDirty() throws IOException {
    assumeTrue(Files.isReadable(OWN_IO), "only Linux tells");
    LogRecord record = record(100);
    int records = 200;
    try (ActiveSegment segment = createOnDisk(TestLogs.SMALL)) {
      long before = dirtiedBytes();
      for (int i = 0; i < records; i++) {
        segment.append(record, 0);
        segment.fsync();
      }
      assertThat((dirtiedBytes() - before) / records).isLessThan(2L * OS.pageSize());
    }
  }

  /**
   * The kernel may evict preallocated pages from its cache. It reads them again when a record is
   * stored there, and must not read them in large units.
   */
  @Test
  void aSmallRecordMakesFewPagesDirtyAfterTheCacheWasNeededForOthers()
      throws IOException, InterruptedException {
    assumeTrue(Files.isReadable(OWN_IO), "only Linux tells");
    LogRecord record = record(1_000);
    int records = 2_000;
    JournalOptions options = new JournalOptions(16 << 20, 4 << 20, 0, 1 << 20, 128 << 10, 0);
    try (ActiveSegment segment = createOnDisk(options)) {
      segment.fillTo(Long.MAX_VALUE);
      segment.fsyncPreallocated();
      dropFromCache(Segment.cycleFile(directory));
      long before = dirtiedBytes();
      for (int i = 0; i < records; i++) {
        segment.append(record, 0);
        segment.fsync();
      }
      assertThat((dirtiedBytes() - before) / records).isLessThan(2L * OS.pageSize());
    }
  }

  private static void dropFromCache(Path file) throws IOException, InterruptedException {
    Process dd =
        new ProcessBuilder("dd", "of=" + file, "oflag=nocache", "conv=notrunc", "count=0")
            .redirectErrorStream(true)
            .start();
    String said = new String(dd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assumeTrue(dd.waitFor() == 0, "only GNU dd drops a file from the cache: " + said);
  }

  /** Uses the real disk, because the disk of the other tests fsyncs nothing. */
  private ActiveSegment createOnDisk(JournalOptions options) throws IOException {
    SegmentTemplate template = SegmentTemplate.of(root, options, Disk.SYSTEM);
    return ActiveSegment.create(root, directory, template, options, Disk.SYSTEM);
  }

  private static long dirtiedBytes() throws IOException {
    return Files.readAllLines(OWN_IO).stream()
        .filter(line -> line.startsWith("write_bytes: "))
        .mapToLong(line -> Long.parseLong(line.substring("write_bytes: ".length())))
        .findFirst()
        .orElseThrow();
  }

  private void assertIsWritten(long from, long to) {
    long covered = from;
    for (FaultyDisk.Written written : disk.writes) {
      if (written.file().equals(Segment.CYCLE_FILE) && written.position() <= covered) {
        covered = Math.max(covered, written.end());
      }
    }
    assertThat(covered).as("written from %d on", from).isGreaterThanOrEqualTo(to);
  }
}
