package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The log sends little more than its records to the disk, and needs no more after a power cut. */
@EnabledOnOs(OS.LINUX)
final class WrittenBytesTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(64 << 20, 4 << 20, 0, 32 << 20, 8 << 20, 0);

  @TempDir Path root;

  private static final class CountingDisk implements Disk {
    final AtomicLong wholeFsyncs = new AtomicLong();
    final AtomicLong fsyncedBytes = new AtomicLong();
    final AtomicLong zerosAhead = new AtomicLong();
    final AtomicLong writeCalls = new AtomicLong();
    volatile boolean canAllocate = true;

    @Override
    public void fsync(FileChannel channel, Path file, boolean metadata) {
      wholeFsyncs.incrementAndGet();
    }

    @Override
    public void fsyncPages(
        FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end) {
      fsyncedBytes.addAndGet(end - start);
    }

    @Override
    public void write(
        FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
        throws IOException {
      if (Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX)) {
        zerosAhead.addAndGet(bytes.remaining());
      } else {
        writeCalls.addAndGet(1 + bytes.remaining() / unitBytes);
      }
      Disk.super.write(channel, file, bytes, position, unitBytes);
    }

    @Override
    public boolean allocate(Path file, long start, long end) {
      return canAllocate;
    }
  }

  private final CountingDisk disk = new CountingDisk();

  private static void write(ChronicleLog log, int records, int valueBytes) {
    for (int i = 0; i < records; i++) {
      TestLogs.append(log, valueBytes);
      log.fsync();
    }
  }

  @Test
  void anFsyncTakesOnlyTheNewEntries() {
    try (ChronicleLog log = ChronicleLog.open(root, OPTIONS, null, disk)) {
      write(log, 1_000, 100);
      assertThat(disk.wholeFsyncs).hasValueLessThan(30);
      assertThat(disk.fsyncedBytes).hasValueLessThanOrEqualTo(log.active().position());
    }
  }

  @Test
  void largeGroupsGetSpaceWithoutZerosUntilTheyAreSmallAgain() {
    try (ChronicleLog log = ChronicleLog.open(root, OPTIONS, null, disk)) {
      write(log, 100, 256 << 10);
      ActiveSegment segment = log.active();
      await().until(() -> segment.ownedEnd() >= segment.position() + OPTIONS.inFlightBytes());
      assertThat(disk.zerosAhead).hasValueLessThan(5 << 20);
      disk.writeCalls.set(0);
      write(log, 10, 256 << 10);
      assertThat(disk.writeCalls).hasValueLessThan(10 * 32);

      write(log, 50, 100);
      await().until(() -> segment.filledEnd() >= segment.position() + (1 << 20));
      assertThat(TestLogs.read(log, 0)).hasSize(160);
    }
  }

  @Test
  void zerosTakeTheSpaceIfNothingElseCan() {
    disk.canAllocate = false;
    try (ChronicleLog log = ChronicleLog.open(root, OPTIONS, null, disk)) {
      write(log, 20, 256 << 10);
      await().until(() -> log.active().filledEnd() >= 2 * log.active().position());
    }
  }

  /** Has enough records for the library to put a second index page between them. */
  @Test
  void allRecordsAreRecoveredUnderAStaleHeaderAndIndex() throws IOException {
    JournalOptions options = new JournalOptions(5 << 20, 1 << 20, 0, 32 << 20, 5 << 20, 0);
    Path before = Files.createDirectory(root.resolve("before"));
    Path after = root.resolve("after");
    int records = 35_000;
    try (CrashDisk crashing = CrashDisk.of(before)) {
      ChronicleLog log = ChronicleLog.open(before, options, null, crashing);
      TestLogs.append(log, 1);
      log.active().fillTo(Long.MAX_VALUE);
      log.fsync();
      while (log.endOffset() < records) {
        TestLogs.append(log, 1);
        if (log.endOffset() % 5_000 == 0) {
          log.fsync();
        }
      }
      Path file = log.segments().get(0).file();
      log.abandon();
      byte[] fsynced = crashing.fsyncedBytes(file);
      assertThat(Arrays.mismatch(fsynced, Files.readAllBytes(file))).isBetween(0, Disk.PAGE_BYTES);
      TestLogs.copy(before, after);
      Files.write(after.resolve(before.relativize(file)), fsynced);
    }
    assertThat(LogInspector.inspect(after, null, new LogInspector.Visitor() {}).corruptions())
        .isZero();
    try (ChronicleLog log = ChronicleLog.open(after, options, null, TestLogs.UNSAFE)) {
      assertThat(TestLogs.read(log, 0)).hasSize(records);
    }
  }
}
