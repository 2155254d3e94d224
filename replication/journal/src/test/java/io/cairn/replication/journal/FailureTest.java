package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.log.ReplicaLog.LogFullException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import net.openhft.chronicle.core.Jvm;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every failure is final and reported, and what failed is never acknowledged. */
final class FailureTest {
  @TempDir Path root;
  private final FaultyDisk disk = new FaultyDisk();

  private ChronicleLog openWithOneDurableRecord() {
    ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk);
    TestLogs.append(log, 100);
    log.fsync();
    TestLogs.append(log, 100);
    return log;
  }

  /** A log does background work only once it has a record. The work may fail at any moment. */
  private ChronicleLog openWithWorkInTheBackground() {
    ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk);
    try {
      TestLogs.append(log, 100);
    } catch (LogFailedException alreadyFailed) {
      // The next call throws it again.
    }
    return log;
  }

  private void assertFailedForGood(ChronicleLog log, long durableEndOffset) {
    disk.failWith(null);
    synchronized (disk) {
      disk.fsyncs.clear();
    }
    LogRecord next = TestLogs.next(log, 10);
    for (Runnable call :
        List.<Runnable>of(
            log::checkUsable,
            log::fsync,
            () -> log.append(next),
            () -> log.reset(9, 0, 1),
            () -> log.truncate(log.startOffset()),
            () -> log.trim(1),
            () -> log.read(0))) {
      assertThatThrownBy(call::run)
          .isInstanceOf(LogFailedException.class)
          .hasMessageContaining("has failed before");
    }
    assertThat(log.durableEndOffset()).isEqualTo(durableEndOffset);
    assertThat(log.space()).as("a failure is not a full disk").isEqualTo(LogSpace.AVAILABLE);
    log.close();
    assertThat(disk.fsyncs).as("no fsync is tried again").isEmpty();
  }

  @Test
  void aLogAtRestSurvivesAFullDisk() {
    try (ChronicleLog log = openWithOneDurableRecord()) {
      log.rest();
      disk.noSpace(true);
      assertThatThrownBy(() -> TestLogs.append(log, 100)).isInstanceOf(LogFullException.class);

      disk.noSpace(false);
      TestLogs.append(log, 100);
      assertThat(TestLogs.read(log, 0)).hasSize(3);
    }
  }

  @Test
  void nothingChangesWithoutSpaceForTheManifest() throws IOException {
    try (ChronicleLog log = openWithOneDurableRecord()) {
      TestLogs.append(log, 2, 100);
      disk.noSpace(true);
      Files.delete(root.resolve("log").resolve(ManifestFile.TEMPORARY));

      log.trim(2);
      log.rest();
      assertThatThrownBy(() -> log.truncate(1)).isInstanceOf(LogFullException.class);
      assertThatThrownBy(() -> log.reset(9, 0, 1)).isInstanceOf(LogFullException.class);
      assertThatThrownBy(() -> TestLogs.append(log, 3, 100)).isInstanceOf(LogFullException.class);
      assertThat(TestLogs.read(log, 0)).hasSize(3);
    }
    disk.noSpace(false);
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk)) {
      assertThat(TestLogs.read(log, 0)).hasSize(3);
    }
  }

  @Test
  void aFailedFsyncIsFinal() {
    ChronicleLog log = openWithOneDurableRecord();
    disk.failWith(new IOException("Input/output error"));
    assertThatThrownBy(log::fsync)
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("Input/output error");
    assertFailedForGood(log, 1);
  }

  @Test
  void anInternalErrorIsFinal() {
    ChronicleLog log = openWithOneDurableRecord();
    disk.failWith(new InternalError("a fault occurred in an unsafe memory access operation"));
    assertThatThrownBy(log::fsync).isInstanceOf(LogFailedException.class);
    assertFailedForGood(log, 1);
  }

  @Test
  void anInterruptIsFinalAndTouchesNoFile() {
    ChronicleLog log = openWithOneDurableRecord();
    disk.fsyncs.clear();
    Thread.currentThread().interrupt();
    try {
      assertThatThrownBy(log::fsync)
          .isInstanceOf(LogFailedException.class)
          .hasMessageContaining("interrupted");
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    assertThat(disk.fsyncs).isEmpty();
    assertFailedForGood(log, 1);
  }

  @Test
  void anErrorThatTheLibraryOnlyLogsIsFinal() {
    ChronicleLog log = openWithOneDurableRecord();
    Jvm.error().on(getClass(), "could not unmap something else");
    log.fsync();
    Jvm.error().on(getClass(), "could not unmap " + root.resolve("log") + "/seg-1-1-0/x.cq4");
    assertThatThrownBy(() -> TestLogs.append(log, 10))
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("could not unmap");
    assertFailedForGood(log, 2);
  }

  @Test
  void aFailureInTheBackgroundIsFinalAndFoundWithoutAnAppend() {
    disk.failBackground("Input/output error");
    ChronicleLog log = openWithWorkInTheBackground();
    await()
        .untilAsserted(() ->
            assertThatThrownBy(log::checkUsable)
                .isInstanceOf(LogFailedException.class)
                .hasMessageContaining("Input/output error"));
    assertFailedForGood(log, 0);
  }

  /** A background write that fails once is retried, but a failed fsync is not. */
  @Test
  void anFsyncInTheBackgroundThatFailedIsFinal() {
    disk.failBackgroundFsyncs("Input/output error");
    ChronicleLog log = openWithWorkInTheBackground();
    await()
        .untilAsserted(() ->
            assertThatThrownBy(log::checkUsable)
                .isInstanceOf(LogFailedException.class)
                .hasMessageContaining("ahead of its use")
                .hasMessageContaining("Input/output error"));
    assertFailedForGood(log, 0);
  }

  @Test
  void anAbandonedLogFsyncsAndWritesNothingMore() throws IOException {
    ChronicleLog log = openWithOneDurableRecord();
    Path manifest = root.resolve("log").resolve(ManifestFile.NAME);
    String before = Files.readString(manifest);
    disk.fsyncs.clear();
    log.abandon();
    log.close();
    assertThat(disk.fsyncs).isEmpty();
    assertThat(Files.readString(manifest)).isEqualTo(before).contains(" open");
    assertThatThrownBy(log::fsync).isInstanceOf(LogFailedException.class);
  }

  @Test
  void aClosedLogTakesNothing() {
    ChronicleLog log = openWithOneDurableRecord();
    LogRecord next = TestLogs.next(log, 10);
    log.close();
    for (Runnable call :
        List.<Runnable>of(
            log::fsync,
            () -> log.append(next),
            () -> log.truncate(0),
            () -> log.reset(9, 0, 1),
            () -> log.trim(1))) {
      assertThatThrownBy(call::run)
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("is closed");
    }
  }

  @Test
  void aFailureInsideAnAppendIsFinal() {
    disk.usableBytes(0); // so that nothing is filled before the append
    ChronicleLog log = openWithOneDurableRecord();
    disk.failWith(new IOException("Input/output error"));
    assertThatThrownBy(
            () -> {
              while (log.endOffset() < 1_000) {
                TestLogs.append(log, 10_000);
              }
            })
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("append of")
        .hasMessageContaining("Input/output error");
    disk.failWith(null);
    disk.usableBytes(Long.MAX_VALUE);
    await().until(() -> log.space() == LogSpace.AVAILABLE);
    assertFailedForGood(log, 1);
  }

  @Test
  void aFailureWhileASegmentIsSealedIsFinal() {
    ChronicleLog log = openWithOneDurableRecord();
    disk.failWith(new IOException("Input/output error"));
    assertThatThrownBy(() -> TestLogs.append(log, 2, 10)).isInstanceOf(LogFailedException.class);
    assertFailedForGood(log, 1);
  }

  @Test
  void beforeTheFirstAcknowledgementEverythingThatMakesItFindableIsFsynced() {
    disk.usableBytes(0); // this thread must create the segment, or its fsyncs are not listed
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk)) {
      TestLogs.append(log, 100);
      assertThat(disk.fsyncs)
          .containsSubsequence(
              Segment.CYCLE_FILE + "+",
              Segment.METADATA_FILE + "+",
              ChronicleLog.PREPARED_PREFIX + "1/",
              "log/",
              "log/"); // the name of the segment, then that of the manifest
      disk.fsyncs.clear();
      log.fsync();
      assertThat(disk.fsyncs).containsExactly(Segment.CYCLE_FILE);
      disk.fsyncs.clear();
      TestLogs.append(log, 100);
      TestLogs.append(log, 100);
      log.fsync();
      log.fsync();
      assertThat(disk.fsyncs).as("one fsync for a group").containsExactly(Segment.CYCLE_FILE);
    }
  }

  @Test
  void spaceFallsByLevelsAndReturns() {
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk)) {
      long reserve = TestLogs.SMALL.reserveBytes();
      disk.usableBytes(reserve - 1);
      await().until(() -> log.space() == LogSpace.DELETES_ONLY);
      disk.usableBytes(reserve / 4 - 1);
      await().until(() -> log.space() == LogSpace.EXHAUSTED);
      disk.usableBytes(reserve);
      await().until(() -> log.space() == LogSpace.AVAILABLE);
    }
  }

  @Test
  void littleIsFilledAheadWhilePutsAreRefused() {
    JournalOptions options = new JournalOptions(32 << 20, 1 << 20, 0, 64 << 20, 16 << 20, 0);
    disk.usableBytes(options.reserveBytes() - 1);
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), options, null, disk)) {
      for (int i = 0; i < 60; i++) {
        TestLogs.append(log, 100_000);
      }
      int asked = disk.spaceAsked();
      await().until(() -> disk.spaceAsked() >= asked + 6);

      assertThat(log.sizeBytes()).isLessThan(10 << 20);
    }
  }

  @Test
  void aNewEpochBeginsWithLittleAhead() {
    JournalOptions options = new JournalOptions(32 << 20, 1 << 20, 0, 64 << 20, 16 << 20, 0);
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), options, null, disk)) {
      for (int i = 0; i < 100; i++) {
        TestLogs.append(log, 100_000);
      }
      TestLogs.append(log, log.lastEpoch() + 1, 100);
      int asked = disk.spaceAsked();
      await().until(() -> disk.spaceAsked() >= asked + 10);

      assertThat(log.sizeBytes()).isLessThan(16 << 20);
    }
  }

  @Test
  void whenNobodyCanTellTheSpaceTheLastAnswerStays() {
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk)) {
      disk.usableBytes(TestLogs.SMALL.reserveBytes() - 1);
      await().until(() -> log.space() == LogSpace.DELETES_ONLY);
      disk.spaceUnknown(true);
      disk.usableBytes(Long.MAX_VALUE);
      int asked = disk.spaceAsked();
      await().until(() -> disk.spaceAsked() >= asked + 2);
      log.checkUsable();
      assertThat(log.space()).isEqualTo(LogSpace.DELETES_ONLY);
      disk.spaceUnknown(false);
      await().until(() -> log.space() == LogSpace.AVAILABLE);
    }
  }

  @Test
  void aManifestNeedsNoRoomForTheNextOne() {
    try (ChronicleLog log = ChronicleLog.open(root.resolve("log"), TestLogs.SMALL, null, disk)) {
      disk.failSpare();
      TestLogs.append(log, 100);
      log.fsync();
      assertThat(log.durableEndOffset()).isEqualTo(1);
    }
  }

  /** By the time the log checks the space after the error, the disk may no longer be full. */
  @Test
  void aDiskThatWasFullForAMomentPasses() {
    disk.failBackgroundOnce("No space left on device");
    try (ChronicleLog log = openWithWorkInTheBackground()) {
      await().until(() -> !disk.failsBackground());
      int asked = disk.spaceAsked();
      await().until(() -> disk.spaceAsked() >= asked + 4);
      TestLogs.append(log, 100);
      log.fsync();
      assertThat(log.durableEndOffset()).isEqualTo(2);
    }
  }

  @Test
  void aDiskThatIsFullWhileFillingAheadPassesInAnyLanguage() {
    disk.failBackground("Auf dem Gerät ist kein Speicherplatz mehr verfügbar");
    disk.fullOnceFailed();
    try (ChronicleLog log = openWithWorkInTheBackground()) {
      await().until(() -> log.space() == LogSpace.EXHAUSTED);
      disk.failBackground(null);
      disk.usableBytes(Long.MAX_VALUE);
      await().until(() -> log.space() == LogSpace.AVAILABLE);
      for (int i = 0; i < 100; i++) {
        TestLogs.append(log, 10_000);
      }
      log.fsync();
      assertThat(log.durableEndOffset()).isEqualTo(101);
    }
  }

  /** A disk without free inodes still reports free bytes. */
  @Test
  void aDiskThatTakesNoFilesIsFullWhateverItReports() {
    disk.failBackground("Auf dem Gerät ist kein Speicherplatz mehr verfügbar");
    disk.noInodes();
    try (ChronicleLog log = openWithWorkInTheBackground()) {
      await().until(() -> disk.backgroundFailures() > 2);
      disk.failBackground(null);

      TestLogs.append(log, 100);
      log.fsync();
      assertThat(log.durableEndOffset()).isEqualTo(2);
    }
  }
}
