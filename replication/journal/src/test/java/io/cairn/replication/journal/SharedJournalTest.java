package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several logs that are written together. */
@Timeout(60)
class SharedJournalTest {
  private static final int LOGS = 5;

  @TempDir Path root;

  /** Passes everything on to another disk, and counts how often the journal is fsynced. */
  private static class Observed implements Disk {
    private final CrashDisk disk;
    final AtomicInteger groups = new AtomicInteger();

    Observed(CrashDisk disk) {
      this.disk = disk;
    }

    /** True for the file that takes the journal's groups, unless it is used in the background. */
    static boolean isJournal(Path file) {
      return file.endsWith(Segment.CYCLE_FILE)
          && file.toString().contains("/" + SharedJournal.QUEUE + "/" + SegmentInfo.NAME_PREFIX)
          && !Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX);
    }

    @Override
    public void fsync(FileChannel channel, Path file, boolean metadata) throws IOException {
      beforeFsync(file);
      disk.fsync(channel, file, metadata);
      groups.addAndGet(isJournal(file) ? 1 : 0);
    }

    @Override
    public void fsyncPages(
        FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end)
        throws IOException {
      beforeFsync(file);
      disk.fsyncPages(channel, file, mapping, start, end);
      groups.addAndGet(isJournal(file) ? 1 : 0);
    }

    @SuppressWarnings("UnusedVariable") // subclasses use the file
    void beforeFsync(Path file) throws IOException {}

    @Override
    public void fsyncDirectory(Path directory) throws IOException {
      disk.fsyncDirectory(directory);
    }

    @Override
    public void write(
        FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
        throws IOException {
      disk.write(channel, file, bytes, position, unitBytes);
    }
  }

  /** A log, the records appended to it, and the offset below which they must survive a crash. */
  private static final class Written {
    final ReplicaLog log;
    private final List<LogRecord> records = new ArrayList<>();
    private volatile long durable;

    Written(ReplicaLog log) {
      this.log = log;
    }

    void append(Random random) {
      int most = random.nextInt(20) == 0 ? 15_000 : 300;
      for (int j = random.nextInt(3); j >= 0; j--) {
        // A new epoch begins a new segment.
        long epoch = Math.max(1, log.lastEpoch()) + (random.nextInt(50) == 0 ? 1 : 0);
        LogRecord record = TestLogs.next(log, epoch, random.nextInt(most));
        records.add(record);
        log.append(record);
      }
    }

    void fsync() {
      log.fsync();
      durable = log.durableEndOffset();
    }

    void check(ReplicaLog after) {
      assertThat(after.endOffset()).isGreaterThanOrEqualTo(durable);
      List<LogRecord> found = TestLogs.read(after, 0);
      assertThat(found).hasSizeLessThanOrEqualTo(records.size());
      for (int i = 0; i < found.size(); i++) {
        assertThat(found.get(i).bytes()).isEqualTo(records.get(i).bytes());
      }
    }
  }

  /** In each round, appends to a random subset of the logs and fsyncs them through the journal. */
  private static final class Writer extends Thread {
    private final SharedJournal journal;
    private final List<Written> logs;
    private final Random random;
    private final int groups;

    Writer(SharedJournal journal, List<Written> logs, Random random, int groups) {
      this.journal = journal;
      this.logs = logs;
      this.random = random;
      this.groups = groups;
    }

    @Override
    public void run() {
      try {
        for (int i = 0; i < groups; i++) {
          List<Written> group = logs.stream().filter(log -> random.nextInt(3) > 0).toList();
          group.forEach(written -> written.append(random));
          journal.write(group.stream().map(written -> written.log).toList());
          group.forEach(Written::fsync);
        }
      } catch (ReplicaLog.LogFailedException powerCut) {
        // What is durable by now must stay.
      }
    }

    void check(int log, ReplicaLog after) {
      logs.get(log).check(after);
    }

    boolean hasFsyncedAll() {
      return logs.stream().allMatch(written -> written.durable == written.log.endOffset());
    }
  }

  private static List<Path> logs(Path directory) {
    return IntStream.range(0, LOGS).mapToObj(i -> directory.resolve("log-" + i)).toList();
  }

  private static SharedJournal open(Path directory, Disk disk) throws IOException {
    return SharedJournal.open(directory.resolve("journal"), logs(directory), TestLogs.SMALL, disk);
  }

  private static Writer start(
      Path directory, SharedJournal journal, Disk disk, Random random, int groups) {
    List<Written> written =
        logs(directory).stream()
            .map(log -> new Written(ChronicleLog.open(log, TestLogs.SMALL, journal, disk)))
            .toList();
    Writer writer = new Writer(journal, written, random, groups);
    writer.start();
    return writer;
  }

  private static void close(Writer writer, SharedJournal journal) throws Exception {
    writer.join();
    for (Written written : writer.logs) {
      try {
        written.log.close();
      } catch (ReplicaLog.LogFailedException powerCut) {
        // The disk is dead.
      }
    }
    try {
      journal.close();
    } catch (IOException powerCut) {
      assertThat(powerCut).hasMessage("the power is off");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void allLogsKeepWhatTheyFsyncedThroughAPowerCut(long seed) throws Exception {
    Random random = new Random(seed);
    Path before = Files.createDirectory(root.resolve("before"));
    Path after = root.resolve("after");
    Writer writer;
    try (CrashDisk crashing = CrashDisk.of(before)) {
      Observed disk = new Observed(crashing);
      SharedJournal journal = open(before, disk);
      writer = start(before, journal, disk, random, Integer.MAX_VALUE);
      int groups = 1 + random.nextInt(seed % 2 == 0 ? 60 : 300);
      while (disk.groups.get() < groups && writer.isAlive()) {
        Thread.onSpinWait();
      }
      assertThat(disk.groups).hasValueGreaterThanOrEqualTo(groups);
      crashing.cutPower(before, after, random);
      close(writer, journal);
    }
    inspect(after);
    try (SharedJournal journal = open(after, TestLogs.UNSAFE)) {
      for (int i = 0; i < LOGS; i++) {
        Path log = logs(after).get(i);
        try (ReplicaLog opened = ChronicleLog.open(log, TestLogs.SMALL, journal, TestLogs.UNSAFE)) {
          writer.check(i, opened);
        }
      }
    }
  }

  /** Checks that each log, read together with the journal before recovery, shows no corruption. */
  private static void inspect(Path directory) {
    for (Path log : logs(directory)) {
      LogInspector.Summary summary =
          LogInspector.inspect(log, directory.resolve("journal"), new LogInspector.Visitor() {});
      assertThat(summary.corruptions()).isZero();
    }
  }

  @Test
  void nothingIsLeftAfterTheLogsWereClosed() throws Exception {
    try (CrashDisk crashing = CrashDisk.of(root)) {
      Observed disk = new Observed(crashing);
      SharedJournal journal = open(root, disk);
      close(start(root, journal, disk, new Random(1), 100), journal);
      assertThat(disk.groups).hasPositiveValue();
    }
    assertThat(root.resolve("journal")).isEmptyDirectory();
  }

  /** If the journal fails, each log fsyncs its own file, as if there were no journal. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aJournalThatFailsCostsNothing(boolean whenFsynced) throws Exception {
    Path before = Files.createDirectory(root.resolve("before"));
    Path after = root.resolve("after");
    Writer writer;
    try (CrashDisk crashing = CrashDisk.of(before)) {
      AtomicInteger failures = new AtomicInteger();
      Disk disk =
          new Observed(crashing) {
            @Override
            void beforeFsync(Path file) throws IOException {
              fail(isJournal(file) && whenFsynced);
            }

            @Override
            public void write(
                FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
                throws IOException {
              fail(isJournal(file) && !whenFsynced);
              super.write(channel, file, bytes, position, unitBytes);
            }

            private void fail(boolean fails) throws IOException {
              if (fails) {
                failures.incrementAndGet();
                throw new IOException("planted");
              }
            }
          };
      SharedJournal journal = open(before, disk);
      writer = start(before, journal, disk, new Random(1), 60);
      writer.join();
      assertThat(failures).hasPositiveValue();
      assertThat(writer.hasFsyncedAll()).isTrue();
      crashing.cutPower(before, after, new Random(2));
      close(writer, journal);
    }
    open(after, TestLogs.UNSAFE).close(); // a write may fail only after some groups
    for (int i = 0; i < LOGS; i++) {
      try (ReplicaLog log =
          ChronicleLog.open(logs(after).get(i), TestLogs.SMALL, null, TestLogs.UNSAFE)) {
        writer.check(i, log);
      }
    }
  }

  /**
   * After a failed fsync, a file's contents are unknown. Nothing more may be appended to it,
   * because recovery stops reading at the first gap.
   */
  @Test
  void nothingIsWrittenBehindAnFsyncThatFailed() throws Exception {
    AtomicInteger fsyncs = new AtomicInteger();
    try (CrashDisk crashing = CrashDisk.of(root)) {
      Disk disk =
          new Observed(crashing) {
            @Override
            void beforeFsync(Path file) throws IOException {
              if (isJournal(file) && fsyncs.incrementAndGet() == 10) {
                throw new IOException("planted");
              }
            }
          };
      SharedJournal journal = open(root, disk);
      Writer writer = start(root, journal, disk, new Random(1), 100);
      writer.join();
      assertThat(fsyncs).hasValue(10);
      assertThat(writer.hasFsyncedAll()).isTrue();
      close(writer, journal);
    }
  }
}
