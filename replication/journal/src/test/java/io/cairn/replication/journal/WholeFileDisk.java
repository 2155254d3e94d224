package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A disk on which all forces of a file go through {@link #force}, to be counted or to fail. */
interface WholeFileDisk extends Disk {
  @Override
  default void forcePages(
      FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end)
      throws IOException {
    force(channel, file, false);
  }
}
