package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Forces the file of an {@link ActiveSegment}, for the log thread and for others at the same time.
 * A failed fsync fails all of them permanently, because Linux reports the error to one caller only.
 */
final class SegmentSyncer {
  private final Disk disk;
  private final FileChannel channel;
  private final @Nullable MappedByteBuffer mapping;

  /** Held by the log thread while it forces. */
  private final Object forcing = new Object();

  /** The same for other threads. */
  private final Object forcingAside = new Object();

  private volatile @Nullable IOException failure;

  /** All records before this position are on disk, and so are the header words between them. */
  private volatile long forcedEnd;

  private volatile boolean hasNewZeros;

  /**
   * @param mapping valid until the channel is closed; null if only the whole file can be forced
   */
  SegmentSyncer(Disk disk, FileChannel channel, @Nullable MappedByteBuffer mapping) {
    this.disk = disk;
    this.channel = channel;
    this.mapping = mapping;
  }

  long forcedEnd() {
    return forcedEnd;
  }

  /**
   * Lets the next force take the whole file. Otherwise the file system would place each page of the
   * zeros only when a record reaches it, and that force would wait for its metadata too.
   */
  void onFilledAhead() {
    hasNewZeros = true;
  }

  /**
   * Forces the entries up to this position. It skips what the library has changed before them, in
   * its header and its index: no reader and no recovery uses that. Log thread.
   */
  void force(Path file, long end) throws IOException {
    synchronized (forcing) {
      forceOnce(file, hasNewZeros ? null : mapping, end);
    }
    synchronized (forcingAside) { // a concurrent force may have got the error
      onForced(file, end);
    }
  }

  /** Forces the whole file, which has entries up to this position. Any thread. */
  void forceAside(Path file, long end) throws IOException {
    synchronized (forcingAside) {
      forceOnce(file, null, end);
      synchronized (forcing) { // the log thread's force may have got the error
        onForced(file, end);
      }
    }
  }

  private void forceOnce(Path file, @Nullable MappedByteBuffer pages, long end) throws IOException {
    checkNoneFailed(file);
    try {
      if (pages == null) {
        hasNewZeros = false;
        disk.force(channel, file, false);
      } else {
        disk.forcePages(channel, file, pages, (int) forcedEnd, (int) end);
        if (!channel.isOpen()) { // the addresses may have belonged to another file
          throw new ClosedChannelException();
        }
      }
    } catch (IOException e) {
      failure = e;
      throw e;
    }
  }

  private void onForced(Path file, long end) throws IOException {
    checkNoneFailed(file);
    forcedEnd = Math.max(forcedEnd, end);
  }

  private void checkNoneFailed(Path file) throws IOException {
    IOException failed = failure;
    if (failed != null) {
      throw new IOException("a force of " + file + " has failed: " + failed.getMessage(), failed);
    }
  }
}
