package io.cairn.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.files.DiskErrors.Room;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskErrorsTest {

  private static final String NO_SPACE = "Auf dem Gerät ist kein Speicherplatz mehr verfügbar";
  private static final String IO_ERROR = "Eingabe-/Ausgabefehler";

  private final DiskErrors errors =
      new DiskErrors(() -> Optional.of(NO_SPACE), () -> Optional.of(IO_ERROR));

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "ENOSPC, No space left on device",
    "ENOSPC, " + NO_SPACE,
    "EDQUOT, Disk quota exceeded",
    "EDQUOT, Der zugewiesene Plattenplatz (Quota) ist überschritten",
    "EIO, Input/output error",
    "EIO, " + IO_ERROR,
    "EROFS, Read-only file system",
    "EROFS, Das Dateisystem ist nur lesbar"
  })
  void theLanguageChangesNoVerdict(String errno, String text) {
    Exception failure =
        new IllegalStateException("wrapped", new FileSystemException("file", null, text));
    Room takesFiles = Room.of(directory, () -> false);

    assertThat(errors.isFull(failure, takesFiles, 1)).isEqualTo(errno.equals("ENOSPC"));
    assertThat(errors.isFull(failure, takesFiles, Long.MAX_VALUE)).isTrue();
    assertThat(errors.isFull(failure, Room.of(directory, () -> true), 1)).isTrue();
    assertThat(errors.isIoError(failure)).isEqualTo(errno.equals("EIO"));
    assertThat(DiskErrors.isFailedFsync(failure)).isFalse();
  }

  @Test
  void withoutAFailureTheDiskDecides() {
    Room room = Room.of(directory.resolve("not-yet-made"), () -> false);
    assertThat(errors.isFull(null, room, 1)).isFalse();
    assertThat(errors.isFull(null, room, Long.MAX_VALUE)).isTrue();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void learnsATextOnlyFromAFileThatOpens() {
    assertThat(DiskErrors.provoke("/dev/full", StandardOpenOption.WRITE)).isPresent();
    assertThat(DiskErrors.provoke(directory + "/absent", StandardOpenOption.WRITE)).isEmpty();
  }

  @Test
  void recognisesAFailedSync() throws IOException {
    FileChannel closed =
        FileChannel.open(Files.createFile(directory.resolve("file")), StandardOpenOption.WRITE);
    closed.close();
    IOException failure = assertThrows(IOException.class, () -> closed.force(false));
    assertThat(DiskErrors.isFailedFsync(new IllegalStateException(failure))).isTrue();
  }
}
