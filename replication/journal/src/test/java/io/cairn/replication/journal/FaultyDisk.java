package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A disk that can be made to fail, and that records how it was used. */
final class FaultyDisk implements WholeFileDisk {
  /**
   * The names of the fsynced files and directories, in order, without background fsyncs. A plus
   * marks a file that was fsynced with its metadata, and a slash marks a directory.
   */
  final List<String> fsyncs = new ArrayList<>();

  /** Writes in order. */
  final List<Written> writes = new ArrayList<>();

  /**
   * @param fsyncsBefore number of {@link #fsyncs} before this write
   */
  record Written(String file, long position, long end, int fsyncsBefore) {
    boolean covers(String name, long from, long to) {
      return file.equals(name) && position <= from && to <= end;
    }
  }

  private volatile @Nullable Throwable failure;
  private volatile @Nullable String backgroundFailure;
  private volatile @Nullable String backgroundFsyncFailure;
  private volatile boolean once;
  private volatile boolean full;
  private volatile boolean noSpace;
  private volatile boolean noInodes;
  private volatile boolean spaceUnknown;
  private volatile boolean spareFails;
  private final AtomicInteger spaceAsked = new AtomicInteger();
  private final AtomicInteger backgroundFailures = new AtomicInteger();
  private volatile long usableBytes = Long.MAX_VALUE;

  /** Makes every fsync and write throw this from now on; null for none. */
  void failWith(@Nullable Throwable newFailure) {
    failure = newFailure;
  }

  /** Makes every write in the background fail with this message from now on; null for none. */
  void failBackground(@Nullable String message) {
    backgroundFailure = message;
  }

  /** Makes every background fsync of data without metadata fail with this message from now on. */
  void failBackgroundFsyncs(String message) {
    backgroundFsyncFailure = message;
  }

  /** Makes the next write in the background fail with this message. */
  void failBackgroundOnce(String message) {
    backgroundFailure = message;
    once = true;
  }

  int backgroundFailures() {
    return backgroundFailures.get();
  }

  boolean failsBackground() {
    return backgroundFailure != null;
  }

  /** Makes the disk report that it is full after a write in the background has failed. */
  void fullOnceFailed() {
    full = true;
  }

  /** Makes writes fail that need new space, or lets them succeed again. */
  void noSpace(boolean none) {
    noSpace = none;
  }

  /** Makes queries for the free space fail. */
  void spaceUnknown(boolean unknown) {
    spaceUnknown = unknown;
  }

  void usableBytes(long bytes) {
    usableBytes = bytes;
  }

  private void note(String name) {
    if (!isBackground()) {
      fsyncs.add(name);
    }
  }

  @Override
  public boolean lacksInodes(Path directory) {
    return noSpace || noInodes;
  }

  void noInodes() {
    noInodes = true;
  }

  int spaceAsked() {
    return spaceAsked.get();
  }

  /** Makes the write fail that reserves space for the next manifest. */
  void failSpare() {
    spareFails = true;
  }

  private static boolean isBackground() {
    return Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX);
  }

  private void maybeFail() throws IOException {
    Throwable thrown = failure;
    if (thrown instanceof Error error) {
      throw error;
    }
    if (thrown != null) {
      throw new IOException(thrown.getMessage(), thrown);
    }
  }

  @Override
  public synchronized void fsync(FileChannel channel, Path file, boolean metadata)
      throws IOException {
    note(file.getFileName() + (metadata ? "+" : ""));
    maybeFail();
    String message = backgroundFsyncFailure;
    if (message != null && isBackground() && !metadata) {
      throw new IOException(message);
    }
  }

  @Override
  public synchronized void fsyncDirectory(Path directory) throws IOException {
    note(directory.getFileName() + "/");
    maybeFail();
  }

  @Override
  public void write(FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
      throws IOException {
    maybeFail();
    if (noSpace && position + bytes.remaining() > channel.size()) {
      throw new IOException("Auf dem Gerät ist kein Speicherplatz mehr verfügbar");
    }
    if (spareFails && file.endsWith(ManifestFile.TEMPORARY) && bytes.get(0) == 0) {
      throw new IOException("Input/output error");
    }
    String message = backgroundFailure;
    if (message != null && isBackground()) {
      usableBytes = full ? 0 : usableBytes;
      backgroundFailure = once ? null : message;
      backgroundFailures.incrementAndGet();
      throw new IOException(message);
    }
    synchronized (this) {
      String name = file.getFileName().toString();
      writes.add(new Written(name, position, position + bytes.remaining(), fsyncs.size()));
    }
    WholeFileDisk.super.write(channel, file, bytes, position, unitBytes);
  }

  /** Makes the number of writes independent of the time. */
  @Override
  public boolean isCached(MappedByteBuffer mapping, int start, int end) {
    return false;
  }

  @Override
  public FreeSpace freeSpace(Path directory) {
    return () -> {
      spaceAsked.incrementAndGet();
      if (spaceUnknown) {
        throw new IOException("Too many open files");
      }
      return usableBytes;
    };
  }
}
