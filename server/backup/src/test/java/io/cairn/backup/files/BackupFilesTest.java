package io.cairn.backup.files;

import static io.cairn.backup.files.TestRuns.cut;
import static io.cairn.backup.files.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.backup.BackupClock;
import io.cairn.backup.BackupDirectory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files of backups, without a node. */
class BackupFilesTest {

  @TempDir Path folder;
  private Target target;
  private RunWriter run;

  @BeforeEach
  void writeARunOfThreeParts() throws IOException {
    target = new DirectoryTarget(folder);
    run = RunWriter.begin(target, 0);
    for (int i = 1; i <= 3; i++) {
      cut(run, 1000L * i, i + 1, 1, put("a", "value " + i, i));
    }
  }

  private Path part(int number) {
    return folder.resolve(Run.partName(run.name(), number));
  }

  private List<String> problems() throws IOException {
    BackupDirectory directory = new BackupDirectory(target, BackupClock.SYSTEM, sentence -> {});
    return directory.problems(directory.runs(), true);
  }

  private void assertNamed(Path file, String fault) throws IOException {
    assertThat(problems()).anyMatch(problem -> problem.startsWith(file + " " + fault));
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // identity is meant
  void everyChangedByteAndEveryTruncationIsFound() throws IOException {
    Run listed = Run.list(target).get(0);
    for (Path file : List.of(part(2), folder.resolve(listed.cuts().get(1).name()))) {
      byte[] good = Files.readAllBytes(file);
      for (int at = 0; at < good.length; at++) {
        byte[] changed = good.clone();
        changed[at] ^= 0x40;
        for (byte[] bad : List.of(changed, Arrays.copyOf(good, at))) {
          Files.write(file, bad);
          List<BadFileException> found = new ArrayList<>();
          new RunReader(target, listed).verify(found::add, bytes -> {});
          assertThat(found).hasSize(1);
          assertThat(found.getFirst())
              .hasMessageStartingWith(file + (bad == changed ? " is " : " is truncated"));
        }
      }
      Files.write(file, good);
    }
  }

  @Test
  void foreignFilesAreNamed() throws IOException {
    Files.copy(part(1), part(2), StandardCopyOption.REPLACE_EXISTING);
    Files.writeString(part(3), "<html>Access denied</html>");

    assertNamed(part(2), "is foreign: it was written as " + Run.partName(run.name(), 1));
    assertNamed(part(3), "is foreign");
  }

  @Test
  void aHugeFileIsRefusedUnread() throws IOException {
    try (RandomAccessFile sparse = new RandomAccessFile(part(2).toFile(), "rw")) {
      sparse.setLength(250 << 20);
    }

    assertNamed(part(2), "is foreign: it is above the limit of 128 MiB");
  }

  @ParameterizedTest
  @CsvSource({
    "2000000000, 0, above the limit",
    "1, 250000000, above the limit",
    "1, 9, ends early"
  })
  void aCutThatClaimsTooMuchIsNamed(int spans, int keyBytes, String why) throws IOException {
    Run.CutFile cut = Run.list(target).get(0).cuts().get(0);
    Envelope.Fields fields =
        out -> {
          out.write(new byte[Integer.BYTES + Long.BYTES + 2 * Short.BYTES]);
          out.writeInt(spans);
          out.writeInt(keyBytes);
        };
    Files.write(
        folder.resolve(cut.name()), Envelope.seal(cut.name(), fields, ByteBuffer.allocate(0)));

    assertThatThrownBy(() -> new RunReader(target, cut.run()).cut(cut))
        .isInstanceOf(BadFileException.class)
        .hasMessageContainingAll(cut.name(), why);
  }

  @Test
  void aNewerFormatIsNamed() throws IOException {
    ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(part(1))).putInt(8, Envelope.FORMAT + 1);
    CRC32C crc = new CRC32C();
    crc.update(file.array(), 0, file.limit() - 4);
    Files.write(part(1), file.putInt(file.limit() - 4, (int) crc.getValue()).array());

    assertNamed(part(1), "has format " + (Envelope.FORMAT + 1));
  }

  @Test
  void aSecondWriterStopsAndItsFilesDoNotMixWithThoseOfTheFirst() throws IOException {
    Run listed = Run.list(target).get(0);
    RunReader.Part last = new RunReader(target, listed).part(3);
    cut(run, 4000, 9, 9, put("a", "first", 5));
    cut(run, 5000, 9, 9);

    assertThatThrownBy(() -> cut(RunWriter.after(target, listed, last), 4001, 9, 9))
        .hasMessageContaining("another `cairn backup follow`");
    assertThat(problems()).isEmpty();

    Files.delete(part(4));
    cut(RunWriter.after(target, listed, last), 4001, 9, 9, put("a", "second", 5));
    assertNamed(part(5), "does not follow");
  }
}
