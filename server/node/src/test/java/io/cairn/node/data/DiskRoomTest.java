package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskRoomTest {
  @TempDir Path directory;

  @Test
  void anUnexplainedErrorIsForgivenOnce() {
    DiskRoom room = new DiskRoom(directory);
    Exception failed = new NodeStartException("no", new IOException("Input/output error"));

    assertThat(room.isWantOfSpace(0, failed)).as("space may have been freed since").isTrue();
    assertThat(room.isWantOfSpace(0, failed)).as("the same failure").isTrue();
    assertThat(room.isWantOfSpace(0, new IOException("Input/output error")))
        .as("again, with free space")
        .isFalse();
    assertThat(room.isWantOfSpace(0, new IOException("No space left on device"))).isTrue();
    assertThat(room.isWantOfSpace(0, new StoreException(StoreException.Category.NO_SPACE, "voll")))
        .isTrue();
    assertThat(room.isWantOfSpace(1, new IllegalStateException("No space left on device")))
        .isFalse();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aDiskThatTakesOnlyAFewFilesIsFull() throws IOException {
    DiskRoom room = new DiskRoom(directory);
    Path inTheWay = Files.createFile(directory.resolve("next-probe5"));
    assertThat(room.lacksInodes(false)).isFalse();

    for (int i = 0; i < 3; i++) {
      assertThat(room.isWantOfSpace(0, new IOException("kein Speicherplatz"))).isTrue();
    }
    assertThat(room.lacksInodes(false)).isTrue();

    Files.delete(inTheWay);
    assertThat(room.lacksInodes(false)).isFalse();
  }
}
