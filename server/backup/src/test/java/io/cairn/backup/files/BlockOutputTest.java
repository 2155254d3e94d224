package io.cairn.backup.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BlockOutputTest {

  /** Earlier releases read parts with the library's stream. */
  @ParameterizedTest
  @CsvSource({"0, 0", "1, 0", "65536, 0", "0, 65537", "2000000, 3000000"})
  void theLibraryReadsAFrameAndCompressionResumesAfterNoise(int noise, int zeros)
      throws IOException {
    byte[] bytes = new byte[noise];
    new Random(1).nextBytes(bytes);
    bytes = Arrays.copyOf(bytes, noise + zeros);
    BlockOutput out = new BlockOutput();

    out.write(bytes, 0, bytes.length);
    ByteBuffer frame = out.end();

    try (InputStream in =
        new LZ4FrameInputStream(
            new ByteArrayInputStream(frame.array(), frame.arrayOffset(), frame.limit()))) {
      assertThat(in.readAllBytes()).isEqualTo(bytes);
    }
    assertThat(frame.limit()).isLessThan(noise + zeros / 2 + 20);
  }
}
