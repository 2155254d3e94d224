package io.cairn.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CheckedTextTest {
  private static final String TEXT = "# A comment.\nname=Zürich\n";

  @TempDir Path folder;

  @Test
  void aFileOfAnEarlierReleaseIsRead() throws IOException {
    assertThat(CheckedText.read(Files.writeString(folder.resolve("f"), TEXT))).isEqualTo(TEXT);
  }

  @Test
  void noFlippedBitAndNoCutGivesAnotherText() throws IOException {
    Path file = folder.resolve("f");
    CheckedText.write(file, TEXT);
    byte[] sound = Files.readAllBytes(file);
    for (int bit = 0; bit < sound.length * 8; bit++) {
      byte[] flipped = sound.clone();
      flipped[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(file, flipped);
      if (bit / 8 < "# crc32c ".length()) {
        assertThat(CheckedText.read(file)).isEqualTo(TEXT);
      } else {
        assertDamaged(file);
      }
    }
    for (int length = 0; length < sound.length; length++) {
      assertDamaged(Files.write(file, Arrays.copyOf(sound, length)));
    }
    assertDamaged(Files.write(file, new byte[sound.length]));
  }

  private static void assertDamaged(Path file) {
    assertThatThrownBy(() -> CheckedText.read(file))
        .isInstanceOf(CheckedText.DamagedException.class);
  }
}
