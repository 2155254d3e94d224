package io.cairn.backup;

import static io.cairn.backup.files.TestRuns.cut;
import static io.cairn.backup.files.TestRuns.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.StoredChange;
import io.cairn.backup.files.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules of a directory, by a clock that the test sets. It begins with one backup at time 0. */
class BackupDirectoryTest {

  private static final Duration DAY = Duration.ofDays(1);

  private Instant now = Instant.EPOCH;
  private Target target;
  private BackupDirectory directory;
  private String first;

  @BeforeEach
  void makeABackup(@TempDir Path folder) throws IOException {
    target = new DirectoryTarget(folder);
    directory = new BackupDirectory(target, () -> now, sentence -> {});
    first = backUp();
  }

  private String backUp() throws IOException {
    RunWriter run = directory.beginRun();
    cut(run, now.toEpochMilli(), 9, 9, put("a", "1", 1));
    return run.name();
  }

  @Test
  void oldRunsAreDeletedButNeverTheNewest() throws IOException {
    now = now.plus(DAY);
    String second = backUp();
    directory.deleteOldRuns(DAY);
    assertThat(directory.ageAbove(DAY, directory.runs())).isEmpty();

    now = now.plus(DAY.multipliedBy(365));
    directory.deleteOldRuns(null);
    assertThat(directory.runs()).extracting(Run::name).containsExactly(first, second);
    directory.deleteOldRuns(DAY);
    assertThat(directory.runs()).extracting(Run::name).containsExactly(second);
    assertThat(directory.ageAbove(DAY, directory.runs())).contains(DAY.multipliedBy(365));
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
    directory.discard(next);

    assertThat(target.list()).isEqualTo(before);
    assertThat(directory.problems(directory.runs(), true)).isEmpty();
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
}
