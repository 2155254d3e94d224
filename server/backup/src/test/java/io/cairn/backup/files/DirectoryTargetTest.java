package io.cairn.backup.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryTargetTest {

  @Test
  void aFailedReadIsTheFaultOfOneFile(@TempDir Path folder) throws IOException {
    Files.createDirectory(folder.resolve("opens-but-fails"));
    assertThatThrownBy(() -> new DirectoryTarget(folder).read("opens-but-fails"))
        .isInstanceOf(BadFileException.class)
        .hasMessageContaining("opens-but-fails");
  }

  @Test
  @Tag("system")
  void aBackupByRootBelongsToTheOwnerOfTheDirectory(@TempDir Path folder) throws IOException {
    Files.setAttribute(folder, "unix:uid", 4711);
    Files.setAttribute(folder, "unix:gid", 4712);
    String run = Run.newName(0);
    String part = Run.partName(run, 1);

    new DirectoryTarget(folder).create(part, new byte[1]);

    for (String name : List.of(run, part)) {
      assertThat(Files.readAttributes(folder.resolve(name), "unix:uid,gid"))
          .isEqualTo(Map.of("uid", 4711, "gid", 4712));
    }
  }
}
