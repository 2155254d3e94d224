package io.cairn.node.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskFullPolicyTest {
  @TempDir Path directory;

  @Test
  void anUnexplainedErrorIsForgivenOnce() {
    DiskFullPolicy room = new DiskFullPolicy(directory);
    Exception failed = new NodeStartException("no", new IOException("Input/output error"));

    assertThat(room.isOutOfSpace(0, failed)).as("space may have been freed since").isTrue();
    assertThat(room.isOutOfSpace(0, failed)).as("the same failure").isTrue();
    assertThat(room.isOutOfSpace(0, new IOException("Input/output error")))
        .as("again, with free space")
        .isFalse();
    assertThat(room.isOutOfSpace(0, new IOException("No space left on device"))).isTrue();
    assertThat(room.isOutOfSpace(0, new StoreException(StoreException.Category.NO_SPACE, "voll")))
        .isTrue();
    assertThat(room.isOutOfSpace(1, new IllegalStateException("No space left on device")))
        .isFalse();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aDiskThatTakesOnlyAFewFilesIsFull() throws IOException {
    DiskFullPolicy room = new DiskFullPolicy(directory);
    Path inTheWay = Files.createFile(directory.resolve("next-probe5"));
    assertThat(room.lacksInodes(false)).isFalse();

    for (int i = 0; i < 3; i++) {
      assertThat(room.isOutOfSpace(0, new IOException("kein Speicherplatz"))).isTrue();
    }
    assertThat(room.lacksInodes(false)).isTrue();

    Files.delete(inTheWay);
    assertThat(room.lacksInodes(false)).isFalse();
  }
}
