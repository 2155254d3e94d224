package io.cairn.compare.process;

import io.cairn.compare.servers.Installation;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;

/** Counts and delays the fsyncs of all servers, through the library {@code fsyncs.c}. */
public final class Fsyncs {
  private final LongBuffer shared;

  private Fsyncs(LongBuffer shared) {
    this.shared = shared;
  }

  /**
   * Builds the library in the directory, together with {@code disk.c}. Servers that start
   * afterwards load it.
   */
  public static Fsyncs preload(Children children, Path home, Path directory)
      throws IOException, InterruptedException {
    String library = directory.resolve("fsyncs.so").toString();
    Installation.run(
        "cc",
        "-O2",
        "-shared",
        "-fPIC",
        "-o",
        library,
        home.resolve("fsyncs.c").toString(),
        home.resolve("disk.c").toString(),
        "-ldl");
    String path = directory.resolve("fsyncs").toString();
    children.setForServers("LD_PRELOAD", library);
    children.setForServers("COMPARE_FSYNCS", path);
    try (RandomAccessFile file = new RandomAccessFile(path, "rw")) {
      return new Fsyncs(
          file.getChannel()
              .map(MapMode.READ_WRITE, 0, 2L * Long.BYTES)
              .order(ByteOrder.nativeOrder())
              .asLongBuffer());
    }
  }

  public long count() {
    return shared.get(0);
  }

  public void delayEach(long micros) {
    shared.put(1, micros);
  }
}
