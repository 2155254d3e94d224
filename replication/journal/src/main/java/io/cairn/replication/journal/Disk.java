package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.files.Inodes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/** The log's disk operations that can fail, so that tests can make them fail. */
interface Disk {

  /** Fsyncs a file's bytes, with all metadata or only what is needed to read them. */
  default void fsync(FileChannel channel, Path file, boolean metadata) throws IOException {
    channel.force(metadata);
  }

  /**
   * Fsyncs a part of a file, however it was written, with the metadata needed to read it. Only
   * Linux promises that: elsewhere the bytes may stay in the drive's cache.
   *
   * @param mapping made from the channel, at position 0
   */
  default void fsyncPages(
      FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end)
      throws IOException {
    try {
      mapping.force(start, end - start);
    } catch (UncheckedIOException failed) {
      throw failed.getCause();
    }
  }

  /** Fsyncs the names in a directory. */
  default void fsyncDirectory(Path directory) throws IOException {
    DurableFiles.fsyncDirectory(directory);
  }

  /**
   * Writes all bytes, one page per call. The kernel caches the bytes of a call in units as large as
   * the call (large folios: XFS since Linux 5.18, ext4 since 6.16). A write through a memory
   * mapping makes its whole unit dirty, so an fsync after one small record would write up to 2 MB.
   */
  default void write(FileChannel channel, Path file, ByteBuffer bytes, long position)
      throws IOException {
    write(channel, file, bytes, position, PAGE_BYTES);
  }

  /** Writes all bytes, in calls that end at multiples of the unit. */
  default void write(FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
      throws IOException {
    int end = bytes.limit();
    long at = position;
    while (bytes.position() < end) {
      int toUnitEnd = unitBytes - (int) (at % unitBytes);
      bytes.limit(Math.min(end, bytes.position() + toUnitEnd));
      while (bytes.hasRemaining()) {
        at += channel.write(bytes, at);
      }
      bytes.limit(end);
    }
  }

  /** Takes the disk space for a part of a file without writing it. Returns false if it cannot. */
  default boolean allocate(Path file, long start, long end) {
    return Linux.allocate(file, start, end);
  }

  /** True if the kernel has all these bytes of the mapped file in its cache now. */
  default boolean isCached(MappedByteBuffer mapping, int start, int end) {
    return mapping.slice(start, end - start).isLoaded();
  }

  /**
   * Finds the file system of a directory. This call needs a file descriptor; later queries on the
   * result do not.
   */
  default FreeSpace freeSpace(Path directory) throws IOException {
    FileStore store = Files.getFileStore(directory);
    return store::getUsableSpace;
  }

  /** True if too few files can be made, whatever the free space is. */
  default boolean lacksInodes(Path directory) {
    return Inodes.areFewerThan(Inodes.FOR_A_SHARD, directory);
  }

  /** The free space of a file system. */
  interface FreeSpace {
    /** Bytes that this process may still write. */
    long usableBytes() throws IOException;
  }

  /** The smallest page size in use. */
  int PAGE_BYTES = 4096;

  Disk SYSTEM = new Disk() {};
}
