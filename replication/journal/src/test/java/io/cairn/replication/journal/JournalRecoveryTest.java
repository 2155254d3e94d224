package io.cairn.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The journal of a node that has crashed. Group 5 has no record of log c; the others have three.
 */
final class JournalRecoveryTest {
  private static final int GROUPS = 10;

  @TempDir Path root;
  private Path journal;
  private Path queue;
  private List<Path> logs;

  @BeforeEach
  void crash() throws IOException {
    journal = root.resolve("journal");
    queue = journal.resolve(SharedJournal.QUEUE);
    logs = Stream.of("a", "b", "c").map(root::resolve).toList();
    try (SharedJournal shared = open()) {
      List<ChronicleLog> opened = logs.stream().map(log -> open(log, shared)).toList();
      for (int i = 0; i < GROUPS; i++) {
        List<ChronicleLog> group = opened.subList(0, i == 5 ? 2 : 3);
        group.forEach(log -> TestLogs.append(log, 1_000));
        shared.write(group);
      }
      opened.forEach(ChronicleLog::abandon);
    }
  }

  private SharedJournal open() throws IOException {
    return SharedJournal.open(journal, logs, TestLogs.SMALL, TestLogs.UNSAFE);
  }

  private static ChronicleLog open(Path log, SharedJournal shared) {
    return ChronicleLog.open(log, TestLogs.SMALL, shared, TestLogs.UNSAFE);
  }

  /** Returns the number of records that each log has after a start; -1 if it is damaged. */
  private List<Integer> recover() throws IOException {
    List<Integer> records = new ArrayList<>();
    try (SharedJournal shared = open()) {
      for (Path path : logs) {
        try (ChronicleLog log = open(path, shared)) {
          records.add(TestLogs.read(log, 0).size());
        } catch (LogCorruptedException damaged) {
          records.add(-1);
        }
      }
    }
    return records;
  }

  /** Acts as a power cut before the logs' own files were written, and their marks. */
  private void loseOwnFiles() throws IOException {
    for (Path log : logs) {
      Files.write(fileOf(log), new byte[(int) Files.size(fileOf(log))]);
      Files.delete(log.resolve(DurableMark.NAME));
    }
  }

  private static Path fileOf(Path log) {
    return Segment.cycleFile(log.resolve("seg-1-1-0"));
  }

  private void damageGroup(int number) throws IOException {
    TestFolders.flipBit(fileOf(queue), TestLogs.found(queue).get(number).position() + 500);
  }

  @Test
  void recordsThatOnlyTheJournalHasAreInspectedAndRestored() throws IOException {
    loseOwnFiles();
    LogInspector.Visitor none = new LogInspector.Visitor() {};
    assertThat(LogInspector.inspect(logs.getFirst(), journal, none).records()).isEqualTo(GROUPS);
    assertThat(Files.readAllBytes(fileOf(logs.getFirst()))).as("unchanged").containsOnly(0);

    assertThat(recover()).containsExactly(GROUPS, GROUPS, GROUPS - 1);
  }

  @Test
  void damageToTheJournalAloneLosesNothing() throws IOException {
    damageGroup(5);
    assertThat(recover()).containsExactly(GROUPS, GROUPS, GROUPS - 1);
  }

  @Test
  void damageToBothCopiesIsFoundByTheLogsThatItConcerns() throws IOException {
    loseOwnFiles();
    damageGroup(5);
    assertThat(recover()).containsExactly(-1, -1, GROUPS - 1);
  }

  @Test
  void aTornLastGroupIsCutOff() throws IOException {
    Files.delete(queue.resolve(DurableMark.NAME)); // its fsync has never ended

    loseOwnFiles();
    damageGroup(GROUPS - 1);
    assertThat(recover()).containsExactly(GROUPS - 1, GROUPS - 1, GROUPS - 2);
  }

  @Test
  void aLastGroupThatWasAcknowledgedIsNoTornTail() throws IOException {
    byte[] mark = Files.readAllBytes(logs.getFirst().resolve(DurableMark.NAME));
    loseOwnFiles();
    Files.write(logs.getFirst().resolve(DurableMark.NAME), mark);
    damageGroup(GROUPS - 1);
    assertThat(recover()).startsWith(-1);
  }

  @Test
  void rotInTheLastGroupOfALogIsDamageAlsoWhenTheJournalIsGone() throws IOException {
    loseOwnFiles();
    damageGroup(GROUPS - 1);
    assertThat(
            LogInspector.inspect(logs.getFirst(), journal, new LogInspector.Visitor() {})
                .corruptions())
        .isOne();
    assertThat(recover()).containsOnly(-1);
    try (SharedJournal shared = open();
        ChronicleLog other = open(root.resolve("d"), shared)) {
      TestLogs.append(other, 100);
    }
    assertThat(journal).isEmptyDirectory();
    assertThat(recover()).containsOnly(-1);

    LogRepair repair = new LogRepair(logs.getFirst(), null, TestLogs.UNSAFE);
    assertThat(repair.repairOrNull(GROUPS - 1, false)).isNull();
    repair.repairOrNull(0, true);
    assertThat(recover()).containsExactly(GROUPS - 1, -1, -1);
    assertThat(logs.getFirst().resolve(IncompleteLogs.NOTE)).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 40_960, 50_001})
  void aJournalThatIsCutShortIsNoTornOne(int bytes) throws IOException {
    loseOwnFiles();
    Files.delete(queue.resolve(DurableMark.NAME));
    Files.write(fileOf(queue), Arrays.copyOf(Files.readAllBytes(fileOf(queue)), bytes));
    assertThat(recover()).containsOnly(-1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "queue", "queue/seg-1-1-0"})
  void theLogsAreDamagedWhileAPartOfTheJournalIsMissing(String part) throws IOException {
    loseOwnFiles();
    Files.move(journal.resolve(part), root.resolve("away"));
    assertThat(recover()).containsOnly(-1);
    Files.move(root.resolve("away"), journal.resolve(part));
    assertThat(recover()).containsExactly(GROUPS, GROUPS, GROUPS - 1);
  }

  /** A start may be refused because a shard's folder is missing, and succeed once it is back. */
  @Test
  void theJournalStaysUntilALogIsWritten() throws IOException {
    loseOwnFiles();
    SharedJournal.open(journal, logs.subList(0, 1), TestLogs.SMALL, TestLogs.UNSAFE).close();
    assertThat(recover()).containsExactly(GROUPS, GROUPS, GROUPS - 1);

    try (SharedJournal shared = open();
        ChronicleLog log = open(logs.getFirst(), shared)) {
      TestLogs.append(log, 100);
      log.fsync();
      assertThat(journal).isEmptyDirectory();
    }
  }

  @Test
  void aPlainFileThatWasUsedAgainHasOnlyWhatIsNew() throws IOException {
    Path plain = Files.createDirectory(root.resolve("plain"));
    ByteBuffer file = ByteBuffer.allocate(3 * Disk.PAGE_BYTES);
    file.put(plainGroup(2, 0, 'a')).put(plainGroup(2, 1, 'b')).put(plainGroup(0, 2, 'x'));
    Files.write(plain.resolve("journal-0"), file.array());
    Files.write(plain.resolve("journal-1"), plainGroup(1, 0, 'c'));

    StringBuilder found = new StringBuilder();
    JournalReader.visit(
        plain, (salt, position, bytes) -> found.append(StandardCharsets.US_ASCII.decode(bytes)));
    assertThat(found).hasToString("cab");
  }

  private static byte[] plainGroup(long generation, int number, char content) {
    ByteBuffer group = ByteBuffer.allocate(41).order(ByteOrder.LITTLE_ENDIAN);
    group.putLong(generation).putInt(number).putInt(21).putInt(0);
    group.putLong(7).putLong(100).putInt(1).put((byte) content);
    CRC32C crc = new CRC32C();
    crc.update(group.array(), 0, 16);
    crc.update(group.array(), 20, 21);
    return Arrays.copyOf(group.putInt(16, (int) crc.getValue()).array(), Disk.PAGE_BYTES);
  }
}
