package io.cairn.reliability;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The faults must reach the call with which the log fsyncs its records. */
@Tag("system")
class FaultyDiskTest {
  @Test
  @Timeout(120)
  void anFsyncOfMappedPagesFailsUnderTheFilesPresentName(@TempDir Path directory) throws Exception {
    Path data = Files.createDirectory(directory.toRealPath().resolve("data"));
    Path output = directory.resolve("output");
    ProcessBuilder child =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            FaultyDiskTest.class.getName(),
            data.toString());
    child.environment().putAll(FaultyDisk.create(directory.resolve("disk"), data).environment());
    Process process = child.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor()).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] arguments) throws IOException {
    Path file = Path.of(arguments[0], "prepared");
    FaultyDisk disk = FaultyDisk.ofThisProcess();
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, READ, WRITE)) {
      MappedByteBuffer mapping = channel.map(FileChannel.MapMode.READ_WRITE, 0, 1 << 20);
      Files.move(file, file.resolveSibling("active"));
      disk.failAt(1, FaultyDisk.Fault.IO_ERROR_ONCE);
      assertThatThrownBy(() -> mapping.force(70_000, 10)).isInstanceOf(UncheckedIOException.class);
      assertThat(disk.victimOrNull()).isEqualTo("msync /active");
      mapping.force(70_000, 10);
    }
  }
}
