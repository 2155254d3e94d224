package io.cairn.replication.journal;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class CachedPagesTest {
  private static final int PAGE = Disk.PAGE_BYTES;
  private static final int WRITTEN_BYTES = 1 << 20;
  private static final long SECOND = 1_000_000_000;

  @TempDir Path directory;

  @Test
  void onlyABusyLogLearnsOfCachedPagesAndOnlyForAMoment() throws IOException {
    Path file = directory.resolve("segment");
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, READ, WRITE)) {
      Disk.SYSTEM.write(channel, file, ByteBuffer.allocate(WRITTEN_BYTES), 0);
      Disk.SYSTEM.write(channel, file, ByteBuffer.allocate(1), 8L * WRITTEN_BYTES);
      CachedPages cached =
          new CachedPages(
              Disk.SYSTEM, channel.map(FileChannel.MapMode.READ_WRITE, 0, channel.size()), 0);

      assertThat(cached.has(0, 0)).as("the first page").isFalse();
      assertThat(cached.has(PAGE, 1)).isTrue();
      assertThat(cached.has(2L * PAGE, SECOND)).as("after a pause").isFalse();
      assertThat(cached.has(3L * PAGE, SECOND + 1)).isTrue();
      assertThat(cached.has(4L * WRITTEN_BYTES, SECOND + 2)).as("a hole").isFalse();
    }
  }
}
