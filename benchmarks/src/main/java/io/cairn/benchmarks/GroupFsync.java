package io.cairn.benchmarks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Writes to a file that is pre-filled with zeros, with one fsync for all queued writes. This is the
 * minimum cost of a durable put in any store.
 */
final class GroupFsync implements AutoCloseable {
  private static final int FILE_BYTES = 64 << 20;
  private static final int GROUP_BYTES = 1 << 20;

  private record Write(byte[] bytes, Runnable onDisk) {}

  private static final Write END = new Write(new byte[0], () -> {});

  private final LinkedBlockingQueue<Write> gathered = new LinkedBlockingQueue<>();
  private final ByteBuffer group = ByteBuffer.allocateDirect(GROUP_BYTES);
  private final FileChannel file;
  private final Thread thread = new Thread(this::run, "group-fsync");
  private long position;

  GroupFsync(Path path) throws IOException {
    file =
        FileChannel.open(
            path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    JournalFsyncBenchmark.fill(file, 0, FILE_BYTES);
    thread.setDaemon(true);
    thread.start();
  }

  /** Writes these bytes. Runs {@code onDisk} on the file's thread once they are on disk. */
  void write(byte[] bytes, Runnable onDisk) {
    gathered.add(new Write(bytes, onDisk));
  }

  private void run() {
    List<Write> writes = new ArrayList<>();
    try {
      while (!writes.contains(END)) {
        writes.clear();
        writes.add(gathered.take());
        gathered.drainTo(writes);
        fsync(writes);
        writes.forEach(write -> write.onDisk().run());
      }
    } catch (IOException | InterruptedException e) {
      // No caller gets an answer from now on, and JMH ends the benchmark after its timeout.
      throw new IllegalStateException(e);
    }
  }

  private void fsync(List<Write> writes) throws IOException {
    group.clear();
    for (Write write : writes) {
      group.put(write.bytes());
    }
    group.flip();
    if (position + group.remaining() > FILE_BYTES) {
      position = 0;
    }
    while (group.hasRemaining()) {
      position += file.write(group, position);
    }
    file.force(false);
  }

  @Override
  public void close() throws IOException {
    gathered.add(END);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    file.close();
  }
}
