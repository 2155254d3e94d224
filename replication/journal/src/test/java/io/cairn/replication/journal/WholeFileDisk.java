package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A disk on which all fsyncs of a file go through {@link #fsync}, to be counted or to fail. */
interface WholeFileDisk extends Disk {
  @Override
  default void fsyncPages(
      FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end)
      throws IOException {
    fsync(channel, file, false);
  }
}
