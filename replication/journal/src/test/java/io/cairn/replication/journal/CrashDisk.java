package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A disk that remembers what was fsynced, and can create the directory that a power cut would
 * leave. Each sector and each directory then has, at random, its last fsynced or its current
 * contents. After a failed fsync, later fsyncs skip the pages that it should have written.
 */
final class CrashDisk implements Disk, AutoCloseable {
  private static final int PAGE_BYTES = 4096;
  private static final int SECTOR_BYTES = 512;

  private final Map<Object, byte[]> fsyncedFiles = new HashMap<>();
  private final Map<Object, Map<String, Object>> fsyncedDirectories = new HashMap<>();

  /**
   * All known directories, including those that were deleted before anything in them was fsynced.
   */
  private final Set<Object> directories = new HashSet<>();

  /** Open files, so that no file number is reused and deleted files can still be read. */
  private final Map<Object, FileChannel> seen = new HashMap<>();

  /** Contents of a file when an fsync of it failed, and the pages written since. */
  private final Map<Object, Forgotten> forgotten = new HashMap<>();

  private record Forgotten(byte[] bytes, BitSet writtenSince) {}

  private boolean fsyncFails;
  private boolean dead;

  /**
   * Disk operations left until the disk dies. Those of the log's background thread do not count.
   */
  private int usesLeft = Integer.MAX_VALUE;

  /** Creates a disk on which everything in the directory is already fsynced. */
  static CrashDisk of(Path directory) throws IOException {
    CrashDisk disk = new CrashDisk();
    disk.fsyncAll(directory);
    return disk;
  }

  private void fsyncAll(Path directory) throws IOException {
    for (Path path : DurableFiles.list(directory)) {
      if (Files.isDirectory(path)) {
        fsyncAll(path);
      } else {
        fsyncedFiles.put(key(path), read(path));
      }
    }
    fsyncedDirectories.put(key(directory), namesIn(directory));
  }

  @Override
  public synchronized void fsync(FileChannel channel, Path file, boolean metadata)
      throws IOException {
    checkAlive();
    Object key = key(file);
    fsyncedFiles.put(key, readForFsync(key, file));
  }

  /** Keeps exactly the bytes that are named, which is less than a kernel does. */
  @Override
  public synchronized void fsyncPages(
      FileChannel channel, Path file, MappedByteBuffer mapping, int start, int end)
      throws IOException {
    checkAlive();
    Object key = key(file);
    byte[] now = readForFsync(key, file);
    byte[] fsynced = Arrays.copyOf(fsyncedFiles.getOrDefault(key, new byte[0]), now.length);
    System.arraycopy(now, start, fsynced, start, end - start);
    fsyncedFiles.put(key, fsynced);
  }

  private byte[] readForFsync(Object key, Path file) throws IOException {
    byte[] now = read(file);
    if (fsyncFails) {
      fsyncFails = false;
      forgotten.put(key, new Forgotten(now, new BitSet()));
      throw new IOException("Input/output error");
    }
    return withoutForgotten(key, now);
  }

  /** Returns what a file contains after a power cut that keeps nothing unsynced. */
  synchronized byte[] fsyncedBytes(Path file) throws IOException {
    return fsyncedFiles.getOrDefault(key(file), new byte[0]);
  }

  /**
   * Makes the next fsync fail as it does on Linux: the pages count as written, and later fsyncs
   * skip them until they are written again.
   */
  synchronized void failNextFsync(boolean fails) {
    fsyncFails = fails;
  }

  private byte[] withoutForgotten(Object key, byte[] now) {
    Forgotten lost = forgotten.get(key);
    if (lost == null) {
      return now;
    }
    byte[] fsynced = Arrays.copyOf(fsyncedFiles.getOrDefault(key, new byte[0]), now.length);
    byte[] before = Arrays.copyOf(lost.bytes, now.length);
    for (int at = 0; at < now.length; at += PAGE_BYTES) {
      int end = Math.min(now.length, at + PAGE_BYTES);
      boolean dirty = lost.writtenSince.get(at / PAGE_BYTES);
      if (dirty || !Arrays.equals(now, at, end, before, at, end)) {
        System.arraycopy(now, at, fsynced, at, end - at);
      }
    }
    return fsynced;
  }

  @Override
  public synchronized void fsyncDirectory(Path directory) throws IOException {
    checkAlive();
    fsyncedDirectories.put(key(directory), namesIn(directory));
  }

  @Override
  public synchronized void write(
      FileChannel channel, Path file, ByteBuffer bytes, long position, int unitBytes)
      throws IOException {
    checkAlive();
    // The log may rename a segment's directory while the background thread fills it. The path
    // matters only after a failed fsync, when no new segment is started.
    Forgotten lost = forgotten.isEmpty() ? null : forgotten.get(key(file));
    if (lost != null && bytes.hasRemaining()) {
      long last = position + bytes.remaining() - 1;
      lost.writtenSince.set((int) (position / PAGE_BYTES), (int) (last / PAGE_BYTES) + 1);
    }
    Disk.super.write(channel, file, bytes, position, unitBytes);
  }

  /** Makes the number of writes independent of the time. */
  @Override
  public boolean isCached(MappedByteBuffer mapping, int start, int end) {
    return false;
  }

  /** Makes everything fail after the log has used the disk this many more times. */
  synchronized void dieAfter(int uses) {
    usesLeft = uses;
  }

  synchronized boolean isDead() {
    return dead;
  }

  private void checkAlive() throws IOException {
    if (!Thread.currentThread().getName().startsWith(LogMaintenance.THREAD_PREFIX)) {
      dead |= usesLeft-- == 0;
    }
    if (dead) {
      throw new IOException("the power is off");
    }
  }

  private Object key(Path path) throws IOException {
    BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
    Object key = attributes.fileKey();
    if (attributes.isDirectory()) {
      directories.add(key);
    }
    if (!seen.containsKey(key)) {
      seen.put(key, FileChannel.open(path, StandardOpenOption.READ));
    }
    return key;
  }

  private Map<String, Object> namesIn(Path directory) throws IOException {
    Map<String, Object> names = new HashMap<>();
    for (Path path : listOrNone(directory)) {
      try {
        names.put(path.getFileName().toString(), key(path));
      } catch (NoSuchFileException e) {
        // The log deleted it meanwhile.
      }
    }
    return names;
  }

  private static List<Path> listOrNone(Path directory) throws IOException {
    try {
      return DurableFiles.list(directory);
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private byte[] read(Path file) throws IOException {
    return Files.readAllBytes(file);
  }

  /** Cuts the power. Everything fails afterwards. */
  synchronized void cutPower(Path directory, Path copy, Random random) throws IOException {
    dead = true;
    Files.createDirectories(copy);
    Map<String, Object> now = namesIn(directory);
    Map<String, Object> fsynced = fsyncedDirectories.getOrDefault(key(directory), Map.of());
    Map<Object, Map<String, Object>> insides = new HashMap<>(fsyncedDirectories);
    for (Map.Entry<String, Object> name : now.entrySet()) {
      Path path = directory.resolve(name.getKey());
      if (Files.isDirectory(path)) {
        insides.merge(
            name.getValue(), namesIn(path), (old, current) -> random.nextBoolean() ? old : current);
      }
    }
    leave(random.nextBoolean() ? fsynced : now, insides, copy, random);
  }

  private void leave(
      Map<String, Object> names, Map<Object, Map<String, Object>> insides, Path copy, Random random)
      throws IOException {
    for (Map.Entry<String, Object> name : names.entrySet()) {
      Path target = copy.resolve(name.getKey());
      Map<String, Object> inside = insides.get(name.getValue());
      if (directories.contains(name.getValue())) {
        Files.createDirectories(target);
        leave(inside == null ? Map.of() : inside, insides, target, random);
      } else {
        byte[] left = mix(fsyncedFiles.get(name.getValue()), now(name.getValue()), random);
        Files.write(target, left);
      }
    }
  }

  private byte[] now(Object key) throws IOException {
    FileChannel channel = seen.get(key);
    if (channel == null) {
      throw new IOException("never seen " + key);
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) channel.size());
    while (bytes.hasRemaining() && channel.read(bytes, bytes.position()) > 0) {}
    return bytes.array();
  }

  private static byte[] mix(byte @Nullable [] fsynced, byte[] now, Random random) {
    byte[] old = fsynced == null ? new byte[0] : fsynced;
    byte[] mixed = new byte[random.nextBoolean() ? old.length : now.length];
    int newPerMille = random.nextInt(4) * 333;
    boolean torn = random.nextBoolean();
    int step = torn ? SECTOR_BYTES : PAGE_BYTES;
    for (int at = 0; at < mixed.length; at += step) {
      byte[] from = random.nextInt(1000) < newPerMille ? now : old;
      int length = Math.min(step, mixed.length - at);
      if (at < from.length) {
        System.arraycopy(from, at, mixed, at, Math.min(length, from.length - at));
      }
    }
    return mixed;
  }

  @Override
  public synchronized void close() throws IOException {
    for (FileChannel channel : seen.values()) {
      channel.close();
    }
  }
}
