package io.cairn.node.upkeep;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.DiskHealth;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times small fsyncs and reads, so that the node notices a slow disk even while it is idle. Errors
 * are ignored here, and left to the code that uses the disk for data. One thread probes; any thread
 * may read the results.
 */
final class DiskProbe {
  private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);
  private static final int BLOCK_BYTES = 4096;

  private interface Step {
    void run() throws IOException;
  }

  private final Path file;
  private final Supplier<List<Path>> folders;
  private final ByteBuffer block =
      ByteBuffer.allocateDirect(2 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES).slice(0, BLOCK_BYTES);
  private @Nullable FileChannel channel;

  /** The folder whose last fsync was slow. It is probed again until it is quick. */
  private @Nullable Path slowFolder;

  private int nextFolder;

  /** When the step under way began; 0 if there is none. */
  private volatile long beganNanos;

  private volatile long lastMillis;

  /**
   * @param folders are synced in turn, because each may be a mount of its own
   */
  DiskProbe(Path directory, Supplier<List<Path>> folders) {
    file = directory.resolve("probe.tmp");
    this.folders = folders;
  }

  /** Returns the age of the step under way, or the longest step of the last probe if more. */
  long waitMillis() {
    long began = beganNanos;
    return Math.max(lastMillis, began == 0 ? 0 : (System.nanoTime() - began) / 1_000_000);
  }

  /** Probes once. Waits for the disk. */
  void run() {
    List<Path> all = folders.get();
    Path folder =
        slowFolder == null ? all.get(Math.floorMod(nextFolder++, all.size())) : slowFolder;
    long ofFile = Math.max(timed(this::write), timed(() -> open().read(block.clear(), 0)));
    long ofFolder = timed(() -> DurableFiles.fsyncDirectory(folder));
    slowFolder = ofFolder >= DiskHealth.SLOW_MILLIS ? folder : null;
    lastMillis = Math.max(ofFile, ofFolder);
  }

  private long timed(Step step) {
    long began = System.nanoTime();
    beganNanos = began | 1;
    try {
      step.run();
    } catch (IOException failed) {
      LOG.trace("The disk was not probed: {}", failed.toString());
    }
    lastMillis = waitMillis();
    beganNanos = 0;
    return (System.nanoTime() - began) / 1_000_000;
  }

  private void write() throws IOException {
    open().write(block.clear(), 0);
    open().force(false);
  }

  /**
   * Returns the probe file, which has no name once it is open. Its reads bypass the page cache
   * where that is possible.
   */
  private FileChannel open() throws IOException {
    if (channel == null && DurableFiles.hasWindowsRules()) {
      channel = open(READ); // if Java refuses direct access, the file stays open under its name
    } else if (channel == null) {
      try {
        FileChannel direct =
            open(
                (OpenOption)
                    Class.forName("com.sun.nio.file.ExtendedOpenOption")
                        .getField("DIRECT")
                        .get(null));
        channel = direct;
        direct.read(block.clear(), 0); // fails if the file system has larger blocks
      } catch (IOException | ReflectiveOperationException | UnsupportedOperationException refused) {
        close();
        channel = open(READ);
      }
    }
    return channel;
  }

  private FileChannel open(OpenOption reading) throws IOException {
    return DurableFiles.open(file, CREATE, READ, WRITE, DELETE_ON_CLOSE, reading);
  }

  void close() {
    FileChannel opened = channel;
    channel = null;
    try {
      if (opened != null) {
        opened.close();
      }
    } catch (IOException failed) {
      LOG.debug("{} cannot be closed: {}", file, failed.toString());
    }
  }
}
