package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Fsyncs the file of an {@link ActiveSegment}, for the log thread and for others at the same time.
 * A failed fsync fails all of them permanently, because Linux reports the error to one caller only.
 */
final class SegmentSyncer {
  private final Disk disk;
  private final FileChannel channel;
  private final @Nullable MappedByteBuffer mapping;

  /** Held by the log thread while it fsyncs. */
  private final Object fsyncLock = new Object();

  /** The same for other threads. */
  private final Object backgroundFsyncLock = new Object();

  private volatile @Nullable IOException failure;

  /** All records before this position are on disk, and so are the header words between them. */
  private volatile long fsyncedEnd;

  /** True if zeros were preallocated since the whole file was last fsynced. */
  private volatile boolean hasNewZeros;

  /**
   * @param mapping valid until the channel is closed; null if only the whole file can be fsynced
   */
  SegmentSyncer(Disk disk, FileChannel channel, @Nullable MappedByteBuffer mapping) {
    this.disk = disk;
    this.channel = channel;
    this.mapping = mapping;
  }

  long fsyncedEnd() {
    return fsyncedEnd;
  }

  /**
   * Makes the next fsync cover the whole file. Otherwise the file system would allocate each page
   * of the zeros only when a record reaches it, and that fsync would wait for its metadata too.
   */
  void onFilledAhead() {
    hasNewZeros = true;
  }

  /**
   * Fsyncs the entries up to this position. It skips what the library has changed before them, in
   * its header and its index: no reader and no recovery uses that. Called on the log thread.
   */
  void fsync(Path file, long end) throws IOException {
    synchronized (fsyncLock) {
      fsyncOnce(file, hasNewZeros ? null : mapping, end);
    }
    synchronized (backgroundFsyncLock) { // a concurrent fsync may have got the error
      onFsynced(file, end);
    }
  }

  /**
   * Fsyncs the whole file, which has entries up to this position. May be called from any thread.
   */
  void fsyncInBackground(Path file, long end) throws IOException {
    synchronized (backgroundFsyncLock) {
      fsyncOnce(file, null, end);
      synchronized (fsyncLock) { // the log thread's fsync may have got the error
        onFsynced(file, end);
      }
    }
  }

  private void fsyncOnce(Path file, @Nullable MappedByteBuffer pages, long end) throws IOException {
    checkNoneFailed(file);
    try {
      if (pages == null) {
        hasNewZeros = false;
        disk.fsync(channel, file, false);
      } else {
        disk.fsyncPages(channel, file, pages, (int) fsyncedEnd, (int) end);
        if (!channel.isOpen()) { // the addresses may have belonged to another file
          throw new ClosedChannelException();
        }
      }
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  private void onFsynced(Path file, long end) throws IOException {
    checkNoneFailed(file);
    fsyncedEnd = Math.max(fsyncedEnd, end);
  }

  private void checkNoneFailed(Path file) throws IOException {
    IOException failed = failure;
    if (failed != null) {
      throw new IOException("an fsync of " + file + " has failed: " + failed.getMessage(), failed);
    }
  }
}
