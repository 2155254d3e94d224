package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A small file system that really fills up. Mounting it needs root. */
@Tag("system")
final class FullDiskTest {
  private static final JournalOptions OPTIONS =
      new JournalOptions(4 << 20, 1 << 20, 0, 8 << 20, 1 << 20, 0);

  @TempDir Path root;
  private Path disk;

  @BeforeEach
  void mount() throws Exception {
    disk = Files.createDirectory(root.resolve("disk"));
    assertThat(run("mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", disk.toString()))
        .as("only root can mount a file system")
        .isTrue();
  }

  @AfterEach
  void unmount() throws Exception {
    // Chronicle Queue releases its mappings a little after it is closed.
    await().until(() -> run("umount", disk.toString()) || !isMounted());
  }

  private boolean isMounted() throws IOException {
    return Files.readString(Path.of("/proc/mounts")).contains(disk.toString());
  }

  private static boolean run(String... command) throws InterruptedException {
    try {
      return new ProcessBuilder(command)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start()
              .waitFor()
          == 0;
    } catch (IOException e) {
      return false;
    }
  }

  private void fillUntilFree(long freeBytes) throws IOException {
    try (OutputStream ballast =
        Files.newOutputStream(
            disk.resolve("ballast"), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      while (Files.getFileStore(disk).getUsableSpace() > freeBytes) {
        ballast.write(new byte[64 << 10]);
      }
    } catch (IOException e) {
      assertThat(Files.getFileStore(disk).getUsableSpace()).as(e.toString()).isLessThan(64 << 10);
    }
  }

  /**
   * Chronicle Queue writes through memory mappings. Writing to a mapped page that has no disk space
   * crashes the process.
   */
  @Test
  void aSegmentIsMadeWholeOrNotAtAll() throws Exception {
    ChronicleSetup.ensure();
    SegmentTemplate template = SegmentTemplate.of(disk, OPTIONS, Disk.SYSTEM);
    Path directory = disk.resolve("segment");
    fillUntilFree(0);
    for (long pages = 0; pages < 100; pages++) {
      freePages(1);
      long free = Files.getFileStore(disk).getUsableSpace();
      try {
        ActiveSegment.create(disk, directory, template, OPTIONS, Disk.SYSTEM).close();
        assertThat(pages).as("too few for one").isGreaterThan(20);
        return;
      } catch (IOException e) {
        assertThat(directory).as("after %s", e).doesNotExist();
        // Chronicle Queue may have released what it had mapped before.
        assertThat(Files.getFileStore(disk).getUsableSpace()).isGreaterThanOrEqualTo(free);
      }
    }
    throw new AssertionError("no segment in 100 pages");
  }

  @Test
  void theFirstAppendToALogHasItsRoomOrFails() throws Exception {
    Path directory = disk.resolve("log");
    fillUntilFree(0);
    for (long pages = 0; pages < 100; pages++) {
      freePages(1);
      try (ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null)) {
        TestLogs.append(log, 100);
        assertThat(pages).as("too few for one").isGreaterThan(20);
        return;
      } catch (LogFailedException | LogFullException e) {
        assertThat(e).hasMessageContaining("No space left");
      }
    }
    throw new AssertionError("no log in 100 pages");
  }

  private void freePages(long pages) throws IOException {
    try (FileChannel ballast =
        FileChannel.open(disk.resolve("ballast"), StandardOpenOption.WRITE)) {
      ballast.truncate(ballast.size() - pages * 4096);
    }
  }

  /** Leaders also change on a full disk, where other programs take any space that the log frees. */
  @Test
  void twoNewEpochsFitOnADiskThatIsFull() throws Exception {
    try (ChronicleLog log = ChronicleLog.open(disk.resolve("log"), OPTIONS, null)) {
      TestLogs.append(log, 100);
      log.fsync();
      await().until(() -> log.sizeBytes() >= 2 << 20);
      for (int epoch = 2; epoch <= 3; epoch++) {
        fillUntilFree(0);
        TestLogs.append(log, epoch, 100);
        log.fsync();
      }
      assertThat(TestLogs.read(log, 0)).hasSize(3);
    }
  }

  /** A new replica may have accepted the records of many epochs when its disk becomes full. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRecordWithoutSpaceIsRefusedUntilThereIsSome(boolean newEpochs) throws Exception {
    Path directory = disk.resolve("log");
    long end;
    try (ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null)) {
      TestLogs.append(log, 100);
      appendUntilRefused(log, newEpochs);
      assertThat(log.space()).isEqualTo(LogSpace.EXHAUSTED);

      Files.delete(disk.resolve("ballast"));
      TestLogs.append(log, 50_000);
      appendUntilRefused(log, newEpochs);
      end = log.endOffset();
    }
    Files.delete(disk.resolve("ballast"));
    try (ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null)) {
      assertThat(TestLogs.read(log, 0)).hasSize((int) end);
    }
  }

  private void appendUntilRefused(ChronicleLog log, boolean newEpochs) {
    assertThatThrownBy(
            () -> {
              while (true) {
                fillUntilFree(0);
                TestLogs.append(log, log.lastEpoch() + (newEpochs ? 1 : 0), 50_000);
              }
            })
        .isInstanceOf(LogFullException.class);
    log.fsync();
    assertThat(log.durableEndOffset()).isEqualTo(log.endOffset());
    assertThat(TestLogs.read(log, 0)).hasSize((int) log.endOffset());
  }

  @Test
  void logsGoOnWhenTheDiskFillsUnderTheirJournal() throws Exception {
    List<Path> paths = List.of(disk.resolve("a"), disk.resolve("b"));
    try (SharedJournal journal = SharedJournal.open(disk.resolve("journal"), paths, OPTIONS)) {
      List<ChronicleLog> logs =
          paths.stream().map(path -> ChronicleLog.open(path, OPTIONS, journal)).toList();
      for (int i = 0; i < 20; i++) {
        logs.forEach(log -> TestLogs.append(log, 40_000));
        journal.write(logs);
        logs.forEach(ChronicleLog::fsync);
        if (i == 0) {
          await().until(() -> logs.stream().allMatch(log -> log.sizeBytes() >= 2 << 20));
        }
        fillUntilFree(0);
      }
      assertThat(logs).allMatch(log -> log.durableEndOffset() == 20);
      logs.forEach(ChronicleLog::abandon);
    }
    Files.delete(disk.resolve("ballast"));
    try (SharedJournal journal = SharedJournal.open(disk.resolve("journal"), paths, OPTIONS);
        ChronicleLog log = ChronicleLog.open(paths.get(1), OPTIONS, journal)) {
      assertThat(TestLogs.read(log, 0)).hasSize(20);
    }
  }

  @Test
  void spaceThatWasTakenWithoutZerosServesRecordsOfAnySize() throws Exception {
    try (ChronicleLog log = ChronicleLog.open(disk.resolve("log"), OPTIONS, null)) {
      while (log.segments().size() < 2 || log.active().position() < 1 << 20) {
        TestLogs.append(log, 200_000);
        log.fsync();
      }
      ActiveSegment segment = log.active();
      long wantedEnd = segment.position() + OPTIONS.inFlightBytes();
      await().until(() -> segment.ownedEnd() >= wantedEnd + (64 << 10));
      assertThat(segment.filledEnd()).isLessThan(wantedEnd);
      fillUntilFree(0);
      TestLogs.append(log, 200_000);
      while (segment.position() < wantedEnd - 2_000) {
        TestLogs.append(log, 1_000);
      }
      appendUntilRefused(log, false);
    }
  }

  private static void appendInFlight(ChronicleLog log) {
    int recordBytes = TestLogs.append(log, 50_000).lengthBytes();
    for (long i = OPTIONS.inFlightBytes() / recordBytes; i > 1; i--) {
      TestLogs.append(log, 50_000);
    }
    log.fsync();
  }

  @Test
  void whatWasAcceptedFitsOnADiskThatIsFullByThen() throws Exception {
    Path directory = disk.resolve("log");
    long end;
    try (ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null)) {
      appendInFlight(log); // a log that is in use fills far enough ahead
      long recordsEnd = log.segments().get(0).endPosition();
      await().until(() -> log.sizeBytes() >= recordsEnd + 2 * OPTIONS.inFlightBytes());
      assertThat(log.space()).isEqualTo(LogSpace.AVAILABLE);
      fillUntilFree(OPTIONS.reserveBytes() / 2);
      await().until(() -> log.space() == LogSpace.DELETES_ONLY);
      fillUntilFree(0);
      await().until(() -> log.space() == LogSpace.EXHAUSTED);
      assertThat(Files.getFileStore(disk).getUsableSpace()).isZero();
      appendInFlight(log);
      TestLogs.append(log, 2, 50_000);
      log.fsync();
      end = log.endOffset();
      assertThat(log.durableEndOffset()).isEqualTo(end);
      assertThat(TestLogs.read(log, 0)).hasSize((int) end);
      Files.delete(disk.resolve("ballast"));
      await().until(() -> log.space() == LogSpace.AVAILABLE);
      TestLogs.append(log, 50_000);
      log.fsync();
      fillUntilFree(0);
    }
    try (ChronicleLog log = ChronicleLog.open(directory, OPTIONS, null)) {
      assertThat(log.endOffset()).isEqualTo(end + 1);
      assertThat(TestLogs.read(log, 0)).hasSize((int) end + 1);
    }
  }
}
