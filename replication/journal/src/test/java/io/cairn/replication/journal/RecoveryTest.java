package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what recovery does to the log files that a killed process left behind. */
final class RecoveryTest {
  private static final int DURABLE = 5;
  private static final int RECORDS = 9;

  @TempDir Path root;
  private final FaultyDisk disk = new FaultyDisk();
  private final List<LogInspector.RecordFound> records = new ArrayList<>();
  private Path killed;

  @BeforeEach
  void makeLog() throws IOException {
    Path directory = root.resolve("log");
    killed = root.resolve("killed");
    try (ChronicleLog log = ChronicleLog.open(directory, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      for (int i = 0; i < RECORDS; i++) {
        TestLogs.append(log, 3_000);
        if (i < DURABLE) {
          log.fsync();
        }
      }
      TestLogs.copy(directory, killed);
    }
    records.addAll(TestLogs.found(killed));
    assertThat(records).hasSize(RECORDS);
  }

  @Test
  void theRecoveredFileIsFsyncedBeforeItIsSealed() throws IOException {
    new LogRecovery(killed, disk).recover();
    assertThat(disk.fsyncs)
        .containsExactly(
            Segment.CYCLE_FILE + "+",
            "seg-1-1-0/",
            "killed/",
            ManifestFile.TEMPORARY + "+",
            "killed/");
  }

  /**
   * A failed fsync marks its pages as clean, so a later fsync skips them unless they are rewritten.
   */
  @Test
  void whatIsNotKnownToBeOnDiskIsWrittenAgainBeforeTheFsync() throws IOException {
    Path file = Segment.cycleFile(killed.resolve("seg-1-1-0"));
    byte[] before = Files.readAllBytes(file);
    new LogRecovery(killed, disk).recover();
    for (int i = 0; i < RECORDS; i++) {
      assertThat(isWrittenBeforeAnyFsync(records.get(i))).as("record " + i).isEqualTo(i >= DURABLE);
    }
    assertThat(Files.readAllBytes(file)).isEqualTo(Arrays.copyOf(before, (int) Files.size(file)));
  }

  @Test
  void withoutAMarkEverythingIsWrittenAgain() throws IOException {
    Files.delete(killed.resolve(DurableMark.NAME));
    new LogRecovery(killed, disk).recover();
    assertThat(records).allMatch(this::isWrittenBeforeAnyFsync);
  }

  @Test
  void theUnwrittenRestOfALargeSegmentIsNotRead() throws IOException {
    Path ownIo = Path.of("/proc/thread-self/io");
    assumeTrue(Files.isReadable(ownIo), "only Linux tells");
    Path directory = root.resolve("large");
    JournalOptions options = new JournalOptions(64 << 20, 32 << 20, 0, 8 << 20, 1 << 20, 0);
    ChronicleLog log = ChronicleLog.open(directory, options, null, TestLogs.UNSAFE);
    TestLogs.append(log, 100);
    log.fsync();
    log.abandon();

    long before = bytesRead(ownIo);
    new LogRecovery(directory, disk).recover();
    assertThat(bytesRead(ownIo) - before).isLessThan(4 << 20);
  }

  private static long bytesRead(Path ownIo) throws IOException {
    return Long.parseLong(Files.readAllLines(ownIo).get(0).substring("rchar: ".length()));
  }

  @Test
  void aLogThatIsRefusedStaysAsItIs() throws IOException {
    Path leftover = Files.createDirectory(killed.resolve("seg-2-1-7"));
    Files.delete(Segment.cycleFile(killed.resolve("seg-1-1-0")));
    assertThatThrownBy(() -> new LogRecovery(killed, disk).recover())
        .isInstanceOf(LogCorruptedException.class);
    assertThat(leftover).exists();
  }

  private boolean isWrittenBeforeAnyFsync(LogInspector.RecordFound found) {
    LogRecord record = found.record();
    long end = found.position() + Entry.OVERHEAD_BYTES + record.lengthBytes();
    return disk.writes.stream()
        .anyMatch(
            w -> w.fsyncsBefore() == 0 && w.covers(Segment.CYCLE_FILE, found.position(), end));
  }
}
