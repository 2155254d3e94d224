package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.record.LogRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Damage to the files of a log whose node was killed. Either every acknowledged record is still
 * there, or the log refuses to open and reports what is missing. No record is lost silently or
 * differs from what was written.
 */
final class DamageTest {
  private static final int RECORDS = 40;
  private static final int UNSYNCED = 1;

  @TempDir Path root;
  private Path killed;
  private final List<LogRecord> written = new ArrayList<>();
  private final List<Long> positions = new ArrayList<>();
  private long end;
  private int copies;

  /** Creates a log as a kill leaves it: all records but the last are fsynced. */
  @BeforeEach
  void makeLog() throws IOException {
    Path directory = root.resolve("log");
    killed = root.resolve("killed");
    try (ChronicleLog log = ChronicleLog.open(directory, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      for (int i = 0; i < RECORDS; i++) {
        written.add(TestLogs.append(log, 3, 100 + i));
        if (i < RECORDS - UNSYNCED) {
          log.fsync();
        }
      }
      TestLogs.copy(directory, killed);
    }
    for (Path path : DurableFiles.list(killed)) {
      if (path.getFileName().toString().startsWith(ChronicleLog.PREPARED_PREFIX)) {
        DurableFiles.delete(path);
      }
    }
    for (LogInspector.RecordFound record : TestLogs.found(killed)) {
      positions.add(record.position());
      end = Entry.end(record.position(), Entry.PREFIX_BYTES + record.record().lengthBytes());
    }
    assertThat(positions).hasSize(RECORDS);
  }

  private interface Damage {
    void to(byte[] file) throws IOException;
  }

  /** Recovers a damaged copy and returns its records. */
  private List<LogRecord> recover(Damage damage) throws IOException {
    return recover(copyWith(damage));
  }

  private Path copyWith(Damage damage) throws IOException {
    Path copy = root.resolve("copy-" + copies++);
    TestLogs.copy(killed, copy);
    Path file = fileIn(copy);
    byte[] bytes = Files.readAllBytes(file);
    damage.to(bytes);
    Files.write(file, bytes);
    return copy;
  }

  private static Path fileIn(Path copy) {
    return Segment.cycleFile(copy.resolve("seg-1-3-0"));
  }

  private List<LogRecord> recover(Path copy) throws IOException {
    List<LogRecord> found = new ArrayList<>();
    try {
      new LogRecovery(copy, TestLogs.UNSAFE).recover();
      LogInspector.Summary summary =
          LogInspector.inspect(
              copy,
              null,
              new LogInspector.Visitor() {
                @Override
                public void onRecord(LogInspector.RecordFound record) {
                  found.add(record.record());
                }
              });
      assertThat(summary.corruptions()).isZero();
    } finally {
      DurableFiles.delete(copy);
    }
    for (int i = 0; i < found.size(); i++) {
      assertThat(Arrays.equals(found.get(i).bytes(), written.get(i).bytes())).isTrue();
    }
    return found;
  }

  private static void zero(byte[] file, long from, long to) {
    Arrays.fill(file, (int) from, (int) to, (byte) 0);
  }

  @Test
  void undamagedAllIsThere() throws IOException {
    assertThat(recover(file -> {})).hasSize(RECORDS);
  }

  @Test
  void theLibrarysOwnPagesMayBeLost() throws IOException {
    assertThat(recover(file -> zero(file, 0, 4096))).hasSize(RECORDS);
    assertThat(recover(file -> zero(file, 4096, positions.getFirst()))).hasSize(RECORDS);
    assertThat(recover(file -> Arrays.fill(file, 200, 20_000, (byte) 0xff))).hasSize(RECORDS);
  }

  @Test
  void theLibrarysMetadataMayBeDamagedOrGone() throws IOException {
    Path copy = copyWith(file -> {});
    Files.delete(copy.resolve("seg-1-3-0").resolve(Segment.METADATA_FILE));
    assertThat(recover(copy)).hasSize(RECORDS);
    copy = copyWith(file -> {});
    Files.write(copy.resolve("seg-1-3-0").resolve(Segment.METADATA_FILE), new byte[] {1, 2, 3});
    assertThat(recover(copy)).hasSize(RECORDS);
  }

  @Test
  void flippedBitsInHeaderWordsLoseNothing() throws IOException {
    for (int record : new int[] {0, 20, RECORDS - 1}) {
      for (int bit = 0; bit < 32; bit++) {
        int at = (int) (positions.get(record) + bit / 8);
        int mask = 1 << (bit % 8);
        assertThat(recover(file -> file[at] ^= (byte) mask)).hasSize(RECORDS);
      }
    }
  }

  @Test
  void aZeroedRecordIsCorruptionThatNamesPlaceAndOffsets() throws IOException {
    for (boolean markFileKept : new boolean[] {true, false}) {
      Path copy = copyWith(file -> zero(file, positions.get(20), positions.get(21)));
      if (!markFileKept) {
        Files.delete(copy.resolve(DurableMark.NAME));
      }
      assertThatThrownBy(() -> recover(copy))
          .isInstanceOf(LogCorruptedException.class)
          .hasMessageContaining("seg-1-3-0")
          .hasMessageContaining("position " + positions.get(20))
          .hasMessageContaining("offsets [20, 39)");
    }
  }

  /** A long value of zeros looks like the unwritten end of the file. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLostStartOfALongValueOfZerosIsCorruption(boolean markFileKept) throws IOException {
    Path directory = root.resolve("zeros");
    JournalOptions options = new JournalOptions(32 << 20, 64 << 20, 0, 8 << 20, 1 << 20, 0);
    ChronicleLog log = ChronicleLog.open(directory, options, null, TestLogs.UNSAFE);
    TestLogs.append(log, 100);
    log.append(TestLogs.nextWith(log, new byte[12 << 20]));
    log.fsync();
    TestLogs.append(log, 100);
    log.abandon();
    if (!markFileKept) {
      Files.delete(directory.resolve(DurableMark.NAME));
    }
    Segment segment = log.segments().get(0);
    List<Long> starts = new ArrayList<>();
    TestLogs.found(directory).forEach(record -> starts.add(record.position()));
    try (FileChannel file = FileChannel.open(segment.file(), StandardOpenOption.WRITE)) {
      Disk.SYSTEM.write(file, segment.file(), ByteBuffer.allocate(4096), starts.get(1));
    }

    assertThatThrownBy(() -> new LogRecovery(directory, TestLogs.UNSAFE).recover())
        .isInstanceOf(LogCorruptedException.class)
        .hasMessageContaining("offsets [1, 2)");
  }

  /** A client may write a value that looks like the next record. */
  @Test
  void aRecordInsideAValueIsNeverTakenForTheDamagedOneAroundIt() throws IOException {
    for (int shift = 0; shift < Integer.BYTES; shift++) {
      Path directory = root.resolve("forged-" + shift);
      Path copy = root.resolve("forged-copy-" + shift);
      long host;
      try (ChronicleLog log = ChronicleLog.open(directory, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
        TestLogs.append(log, 3, 100);
        byte[] forged = TestLogs.next(log, 50).bytes();
        byte[] value = new byte[shift + forged.length];
        System.arraycopy(forged, 0, value, shift, forged.length);
        host = log.endOffset();
        log.append(TestLogs.nextWith(log, value));
        log.fsync();
        TestLogs.append(log, 100);
        TestLogs.copy(directory, copy);
      }
      byte[] file = Files.readAllBytes(fileIn(copy));
      file[(int) positionOf(copy, host) + Entry.OVERHEAD_BYTES + LogRecord.HEADER_BYTES] ^= 1;
      Files.write(fileIn(copy), file);
      assertThatThrownBy(() -> recover(copy))
          .isInstanceOf(LogCorruptedException.class)
          .hasMessageContaining("offsets [1, 2)");
    }
  }

  private static long positionOf(Path log, long offset) {
    return TestLogs.found(log).stream()
        .filter(found -> found.record().baseOffset() == offset)
        .findFirst()
        .orElseThrow()
        .position();
  }

  @Test
  void aLostEndOfAcknowledgedRecordsIsCorruption() throws IOException {
    assertThatThrownBy(() -> recover(file -> zero(file, positions.get(38), end)))
        .isInstanceOf(LogCorruptedException.class)
        .hasMessageContaining("offsets [38, 39)");
    Path cut = copyWith(file -> {});
    Files.write(fileIn(cut), Arrays.copyOf(Files.readAllBytes(fileIn(cut)), 35_000));
    assertThatThrownBy(() -> recover(cut)).isInstanceOf(LogCorruptedException.class);
    Path empty = copyWith(file -> {});
    Files.write(fileIn(empty), new byte[0]);
    assertThatThrownBy(() -> recover(empty)).isInstanceOf(LogCorruptedException.class);
    Path gone = copyWith(file -> {});
    Files.delete(fileIn(gone));
    assertThatThrownBy(() -> recover(gone)).isInstanceOf(LogCorruptedException.class);
  }

  @Test
  void aTailTornAtAnyByteIsCutAndNoMore() throws IOException {
    long last = positions.get(RECORDS - 1);
    long lastByte = last + Entry.OVERHEAD_BYTES + written.get(RECORDS - 1).lengthBytes();
    for (long at = last; at < lastByte; at++) {
      long from = at;
      int expected = isZeroFrom(from, lastByte) ? RECORDS : RECORDS - UNSYNCED;
      assertThat(recover(file -> zero(file, from, end))).hasSize(expected);
    }
  }

  private boolean isZeroFrom(long from, long to) throws IOException {
    byte[] file = Files.readAllBytes(fileIn(killed));
    for (long at = from; at < to; at++) {
      if (file[(int) at] != 0) {
        return false;
      }
    }
    return true;
  }

  @Test
  void theInspectorTellsOfATornLastRecord() throws IOException {
    long last = positions.get(RECORDS - 1);
    assertThat(problems(file -> {})).isEmpty();
    for (Damage torn :
        List.<Damage>of(
            file -> file[(int) last + 100] ^= 1,
            file -> zero(file, last + 60, end),
            file -> zero(file, last, last + Entry.HEADER_WORD_BYTES + Entry.PREFIX_BYTES))) {
      assertThat(problems(torn))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.corruption()).isFalse();
            assertThat(problem.text()).contains("torn tail");
            assertThat(problem.position()).isEqualTo(last);
          });
    }
  }

  private List<LogInspector.Problem> problems(Damage damage) throws IOException {
    List<LogInspector.Problem> problems = new ArrayList<>();
    LogInspector.inspect(
        copyWith(damage),
        null,
        new LogInspector.Visitor() {
          @Override
          public void onProblem(LogInspector.Problem problem) {
            problems.add(problem);
          }
        });
    return problems;
  }

  @Test
  void aHoleInWhatWasNeverFsyncedIsATornTail() throws IOException {
    Path directory = root.resolve("unsynced");
    Path copy = root.resolve("unsynced-copy");
    try (ChronicleLog log = ChronicleLog.open(directory, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      for (int i = 0; i < RECORDS; i++) {
        TestLogs.append(log, 3, 100 + i);
        if (i == 9) {
          log.fsync();
        }
      }
      TestLogs.copy(directory, copy);
    }
    byte[] bytes = Files.readAllBytes(fileIn(copy));
    zero(bytes, positions.get(15), positions.get(16));
    Files.write(fileIn(copy), bytes);
    assertThat(recover(copy)).hasSize(15);
  }

  @Test
  void aFlippedBitAnywhereLosesNothingInSilence() throws IOException {
    Random random = new Random(7);
    for (int i = 0; i < 400; i++) {
      boolean inRecords = i % 4 != 0;
      long from = inRecords ? positions.getFirst() : 0;
      int at = (int) (from + random.nextInt((int) (end - from)));
      int mask = 1 << random.nextInt(8);
      try {
        int least = at >= positions.get(RECORDS - 1) ? RECORDS - UNSYNCED : RECORDS;
        assertThat(recover(file -> file[at] ^= (byte) mask)).hasSizeGreaterThanOrEqualTo(least);
      } catch (LogCorruptedException e) {
        assertThat(at).isLessThan(positions.get(RECORDS - 1).intValue());
      }
    }
  }

  @Test
  void damageInASealedSegmentIsFoundWhereItIsRead() throws IOException {
    Path copy = copyWith(file -> {});
    new LogRecovery(copy, TestLogs.UNSAFE).recover();
    byte[] bytes = Files.readAllBytes(fileIn(copy));
    bytes[(int) (positions.get(25) + 60)] ^= 1;
    Files.write(fileIn(copy), bytes);
    try (ChronicleLog log = ChronicleLog.open(copy, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      assertThat(log.endOffset()).isEqualTo(RECORDS);
      assertThatThrownBy(() -> TestLogs.read(log, 0))
          .isInstanceOf(LogCorruptedException.class)
          .hasMessageContaining("seg-1-3-0")
          .hasMessageContaining("position " + positions.get(25))
          .hasMessageContaining("offset 25");
      assertThat(LogInspector.inspect(copy, null, new LogInspector.Visitor() {}).corruptions())
          .isEqualTo(1);
    }
  }

  @Test
  void aSegmentIsNeverAppendedToByALaterProcess() throws IOException {
    Path copy = copyWith(file -> {});
    byte[] before = Files.readAllBytes(fileIn(copy));
    try (ChronicleLog log = ChronicleLog.open(copy, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      TestLogs.append(log, 4, 100);
      log.fsync();
      assertThat(TestLogs.read(log, 0)).hasSize(RECORDS + 1);
    }
    byte[] after = Files.readAllBytes(fileIn(copy));
    assertThat(after).isEqualTo(Arrays.copyOf(before, after.length));
    assertThat((long) after.length).isGreaterThanOrEqualTo(end);
  }

  @Test
  void aManifestIsRestoredFromItsCopyUnlessThatIsStale() throws IOException {
    String sound = Files.readString(killed.resolve(ManifestFile.NAME));
    for (String text :
        List.of(
            "", "cairn-log 2", sound.replace("log 2", "log 3"), sound.replace("open", "opem"))) {
      Path copy = copyWith(file -> {});
      Files.writeString(copy.resolve(ManifestFile.NAME), text);
      assertThat(recover(copy)).hasSize(RECORDS);
    }
    Files.delete(killed.resolve(ManifestFile.NAME));
    assertThat(recover(file -> {})).hasSize(RECORDS);
    Files.createDirectory(killed.resolve("seg-2-4-40"));
    assertThatThrownBy(() -> recover(file -> {})).isInstanceOf(LogCorruptedException.class);
  }

  /** Any record may be damaged, in an open segment or a sealed one. The store ends at 30. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRepairDropsOnlyWhatTheStoreHas(boolean isSealed) throws IOException {
    if (isSealed) {
      new LogRecovery(killed, TestLogs.UNSAFE).recover();
      assertThat(new LogRepair(killed, null, TestLogs.UNSAFE).repairOrNull(30, false))
          .as("sound")
          .isNull();
    }
    for (int bad : new int[] {0, 12, 29, 30, 38}) {
      Path copy = copyWith(file -> file[(int) (positions.get(bad) + 90)] ^= 1);
      LogRepair repair = new LogRepair(copy, null, TestLogs.UNSAFE);
      if (bad < 30) {
        assertThat(repair.repairOrNull(30, false))
            .isEqualTo(new LogRepair.Result(0, bad + 1, RECORDS));
        assertHolds(copy, bad + 1, RECORDS);
      } else {
        assertThat(repair.repairOrNull(30, false)).isNull();
        assertThat(copy.resolve(ManifestFile.NAME))
            .hasSameBinaryContentAs(killed.resolve(ManifestFile.NAME));
        repair.repairOrNull(30, true);
        assertHolds(copy, 0, bad);
      }
    }
    Files.delete(fileIn(killed));
    assertThat(new LogRepair(killed, null, TestLogs.UNSAFE).repairOrNull(RECORDS, false))
        .as("only a seal proves where the log ended")
        .isEqualTo(isSealed ? new LogRepair.Result(0, RECORDS, RECORDS) : null);
  }

  @Test
  void aRepairSurvivesAPowerCutAtAnyStep() throws IOException {
    for (int uses = 0; uses < 20; uses++) {
      Path copy = copyWith(file -> file[(int) (positions.get(29) + 90)] ^= 1);
      Path after = root.resolve("after-" + uses);
      try (CrashDisk disk = CrashDisk.of(copy)) {
        disk.dieAfter(uses);
        try {
          new LogRepair(copy, null, disk).repairOrNull(30, false);
        } catch (IOException powerCut) {
          assertThat(disk.isDead()).isTrue();
        }
        disk.cutPower(copy, after, new Random(uses));
      }
      new LogRepair(after, null, TestLogs.UNSAFE).repairOrNull(30, false);
      assertHolds(after, 30, RECORDS);
    }
  }

  private void assertHolds(Path directory, int from, int to) {
    try (ChronicleLog log = ChronicleLog.open(directory, TestLogs.SMALL, null, TestLogs.UNSAFE)) {
      assertThat(TestLogs.read(log, log.startOffset()).stream().map(LogRecord::crc))
          .isEqualTo(written.subList(from, to).stream().map(LogRecord::crc).toList());
    }
  }

  @Test
  void aManifestThatIsGoneDamagedOrNewerIsRefused() throws IOException {
    Files.delete(killed.resolve(ManifestFile.COPY));
    Path gone = copyWith(file -> {});
    Files.delete(gone.resolve(ManifestFile.NAME));
    assertThatThrownBy(() -> recover(gone))
        .isInstanceOf(LogCorruptedException.class)
        .hasMessageContaining("is missing");
    Path damaged = copyWith(file -> {});
    Path manifest = damaged.resolve(ManifestFile.NAME);
    Files.writeString(manifest, Files.readString(manifest).replace("segment 1 3", "segment 1 4"));
    assertThatThrownBy(() -> recover(damaged))
        .isInstanceOf(LogCorruptedException.class)
        .hasMessageContaining("checksum");
    Path newer = copyWith(file -> {});
    manifest = newer.resolve(ManifestFile.NAME);
    Files.writeString(manifest, "cairn-log 3\nanything\n");
    assertThatThrownBy(() -> recover(newer))
        .isNotInstanceOf(LogCorruptedException.class)
        .hasMessageContaining("format is '3' and this version of Cairn reads format 2");
  }
}
