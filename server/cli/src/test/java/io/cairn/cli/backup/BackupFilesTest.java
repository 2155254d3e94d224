package io.cairn.cli.backup;

import static io.cairn.cli.backup.TestRuns.cut;
import static io.cairn.cli.backup.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files of backups and {@code cairn backup list}, without a node. */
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

  private TestShell.Result list(String... options) {
    return new TestShell()
        .run(
            Stream.concat(Stream.of("backup", "list", folder.toString()), Stream.of(options))
                .toArray(String[]::new));
  }

  private void assertNamed(Path file, String fault) {
    TestShell.Result result = list("--verify");
    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err()).contains(file + " " + fault);
  }

  @Test
  void listShowsRunsAndCutsAndIgnoresOtherFiles() throws IOException {
    Files.writeString(folder.resolve("README"), "ours");
    Files.writeString(part(1).resolveSibling(".DS_Store"), "");
    Files.writeString(part(1).resolveSibling("123" + Run.UNFINISHED), "left by a kill");

    assertThat(list("--verify").exitCode()).isZero();
    assertThat(list().out()).contains(run.name(), "1970-01-01T00:00:03.000Z");
    assertThat(list("--all").out().lines())
        .hasSize(3)
        .startsWith("1970-01-01T00:00:01.000Z\t" + run.name());
    assertThat(Files.getPosixFilePermissions(part(1)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void anOldCutOrNoneIsAProblem() throws IOException {
    assertThat(list("--max-age", "2h").exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    cut(run, System.currentTimeMillis(), 9, 9);
    assertThat(list("--max-age", "2h").exitCode()).isZero();

    Run.list(target).get(0).delete(target);
    assertThat(folder).isEmptyDirectory();
    assertThat(list().exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(list().err()).contains("has no backup");
  }

  @Test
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
          assertThat(found.get(0))
              .hasMessageStartingWith(file + (bad == changed ? " is " : " is truncated"));
        }
      }
      Files.write(file, good);
    }
  }

  @Test
  void aMissingPartIsNamedWithoutReading() throws IOException {
    Files.delete(part(2));
    assertThat(list().err()).contains(part(2) + " is missing");
    assertNamed(part(2), "is missing");
  }

  @Test
  void foreignFilesAreNamed() throws IOException {
    Files.copy(part(1), part(2), StandardCopyOption.REPLACE_EXISTING);
    Files.writeString(part(3), "<html>Access denied</html>");

    assertNamed(part(2), "is foreign: it was written as " + Run.partName(run.name(), 1));
    assertNamed(part(3), "is foreign");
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
    assertThat(list("--verify").exitCode()).isZero();

    Files.delete(part(4));
    cut(RunWriter.after(target, listed, last), 4001, 9, 9, put("a", "second", 5));
    assertNamed(part(5), "does not follow");
  }

  @Test
  void aFullDiskLeavesTheEarlierBackupAndNothingElse() throws IOException {
    Map<String, Long> before = target.list();
    RunWriter next = RunWriter.begin(new SmallDisk(target, 1), 9000);
    byte[] value = new byte[1 << 20];
    new Random(1).nextBytes(value);

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100; i++) {
                next.add(StoredChange.entry(new byte[] {1}, value, i, 0));
                next.maybeEndPart(RunWriter.NO_CURSOR);
              }
            })
        .hasMessageContaining("No space");
    assertThat(target.list()).hasSize(before.size() + 1);
    next.discard();

    assertThat(target.list()).isEqualTo(before);
    assertThat(list("--verify").exitCode()).isZero();
  }

  /** Has space for a number of files. */
  private static final class SmallDisk implements Target {
    private final Target disk;
    private int files;

    SmallDisk(Target disk, int files) {
      this.disk = disk;
      this.files = files;
    }

    @Override
    public void create(String name, byte[] content) throws IOException {
      if (files-- <= 0) {
        throw new IOException("No space left on device");
      }
      disk.create(name, content);
    }

    @Override
    public byte[] read(String name) throws IOException {
      return disk.read(name);
    }

    @Override
    public Map<String, Long> list() throws IOException {
      return disk.list();
    }

    @Override
    public void delete(String name) throws IOException {
      disk.delete(name);
    }

    @Override
    public String place(String name) {
      return disk.place(name);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-24T17:30:00.000Z",
        "2026-12-24T17:30Z",
        "2026-12-24 17:30:00 UTC",
        "2026-12-24 18:30+01:00",
        "2026-12-24 18:30:00 +0100"
      })
  void timesAreReadAsToolsPrintThem(String text) {
    assertThat(new Times().convert(text)).isEqualTo(Instant.parse("2026-12-24T17:30:00Z"));
  }

  @Test
  void aTimeNeedsItsZone() {
    assertThatThrownBy(() -> new Times().convert("2026-12-24 17:30")).hasMessageContaining("zone");
  }

  @ParameterizedTest
  @CsvSource({
    "'', neither a directory",
    "gs://bucket/x, neither a directory",
    "s3://, s3://BUCKET/PREFIX",
    "s3://bucket/x?endpont=y, no option of a bucket",
    "s3://bucket/x?endpoint=host:9000, is not a URL"
  })
  void aWrongAddressIsRefused(String address, String sentence) {
    TestShell.Result result = new TestShell().run("backup", "list", address);
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains(sentence);
  }
}
