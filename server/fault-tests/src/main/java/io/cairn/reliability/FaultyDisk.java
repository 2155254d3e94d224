package io.cairn.reliability;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A disk that fails, crawls or hangs, for a process that starts with its {@link #environment}. That
 * preloads {@code faulty-disk.c}. It needs Linux and a C compiler, but no root. Thread-safe.
 */
public final class FaultyDisk {
  /** The delay of a disk that hangs. A new delay also applies to operations that already wait. */
  public static final long HANG = Long.MAX_VALUE;

  /** With this environment, a compaction waits once for each range that it has read ahead. */
  public static final Map<String, String> READS_AHEAD = Map.of("FAULTY_DISK_READS_AHEAD", "1");

  /** The ways in which an operation fails. */
  public enum Fault {
    NO_SPACE_ONCE(1, false),
    NO_SPACE(1, true),
    IO_ERROR_ONCE(2, false),
    IO_ERROR(2, true),
    /** The folder is copied to FOLDER.crash just before the operation. Then all writes fail. */
    CRASH(3, true);

    private final int code;
    private final boolean lasts;

    Fault(int code, boolean lasts) {
      this.code = code;
      this.lasts = lasts;
    }
  }

  private static final String VARIABLE = "CAIRN_FAULTY_DISK";
  private static final VarHandle LONGS =
      MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

  // The positions in the library's struct.
  private static final int FAULT = 0;
  private static final int AT = 8;
  private static final int LASTS = 16;
  private static final int COUNT = 24;
  private static final int STRUCK = 32;
  private static final int SYNC_MILLIS = 40;
  private static final int READ_MILLIS = 48;
  private static final int BAD_INODE = 56;
  private static final int BAD_POSITION = 64;
  private static final int ONLY_KINDS = 72;
  private static final int ROOT = 80;
  private static final int TEXT_BYTES = 1024;
  private static final int VICTIM = ROOT + TEXT_BYTES;
  private static final int THREADS = VICTIM + TEXT_BYTES;
  private static final int THREAD_NAME_BYTES = 16;

  // The library's kinds of operation.
  private static final int READS = 1;
  private static final int SYNCS = 2;

  private final Path control;
  private final ByteBuffer shared;

  private FaultyDisk(Path control) throws IOException {
    this.control = control;
    try (FileChannel channel =
        FileChannel.open(
            control,
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      shared = channel.map(FileChannel.MapMode.READ_WRITE, 0, THREADS + THREAD_NAME_BYTES);
    }
  }

  /**
   * Makes a sound disk, and builds the library beside the control file unless it is there.
   *
   * @param control a new file outside the folder
   * @param folder the real path of the folder that is on this disk; it need not exist
   */
  public static FaultyDisk create(Path control, Path folder)
      throws IOException, InterruptedException {
    FaultyDisk disk = new FaultyDisk(control.toAbsolutePath());
    disk.moveTo(folder);
    if (Files.notExists(disk.library())) {
      disk.build();
    }
    return disk;
  }

  /** Returns the disk with whose environment this process was started. */
  public static FaultyDisk ofThisProcess() throws IOException {
    return new FaultyDisk(Path.of(System.getenv(VARIABLE)));
  }

  private void build() throws IOException, InterruptedException {
    Process compiler =
        new ProcessBuilder(
                "cc",
                "-shared",
                "-fPIC",
                "-w",
                "-o",
                library().toString(),
                "-xc",
                "-",
                "-ldl",
                "-pthread")
            .redirectErrorStream(true)
            .start();
    try (InputStream source = FaultyDisk.class.getResourceAsStream("faulty-disk.c");
        OutputStream input = compiler.getOutputStream()) {
      source.transferTo(input);
    }
    String said = new String(compiler.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (compiler.waitFor() != 0) {
      throw new IOException("faulty-disk.c cannot be compiled: " + said);
    }
  }

  private Path library() {
    return control.resolveSibling("faulty-disk.so");
  }

  public Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library().toString(), VARIABLE, control.toString());
  }

  /** Puts another folder on this disk, in place of the one before. The disk must be sound. */
  public void moveTo(Path folder) {
    shared.put(ROOT, (folder.toAbsolutePath() + "\0").getBytes(StandardCharsets.UTF_8));
  }

  public void delaySyncs(long millis) {
    set(SYNC_MILLIS, millis);
  }

  public void delayReads(long millis) {
    set(READ_MILLIS, millis);
  }

  /** Lets each read fail that touches this byte, until the disk is mended. */
  public void spoilSector(Path file, long position) throws IOException {
    // The link keeps the inode from being given to a new file.
    Files.createLink(control.resolveSibling("spoilt-" + UUID.randomUUID()), file);
    set(BAD_POSITION, position);
    set(BAD_INODE, (Long) Files.getAttribute(file, "unix:ino"));
  }

  /**
   * Counts the operations that can fail in this way, from 1, and lets the one with the number fail.
   */
  public void failAt(long number, Fault fault) {
    set(COUNT, 0);
    set(STRUCK, 0);
    set(AT, number);
    set(LASTS, fault.lasts ? 1 : 0);
    set(FAULT, fault.code);
  }

  /**
   * Limits the next {@link #failAt} to some threads, until the disk is mended.
   *
   * @param threads the beginning of their names, of at most 15 characters
   */
  public void restrictTo(String threads, boolean onlyReads) {
    shared.put(THREADS, (threads + "\0").getBytes(StandardCharsets.UTF_8));
    set(ONLY_KINDS, onlyReads ? READS : 0);
  }

  /** Lets every sync fail, until the disk is mended. */
  public void failSyncs() {
    set(ONLY_KINDS, SYNCS);
    failAt(0, Fault.IO_ERROR);
    set(STRUCK, 1);
  }

  /** The number of operations that were counted since {@link #failAt}. */
  public long operations() {
    return (long) LONGS.getVolatile(shared, COUNT);
  }

  /** The operation that has failed first, such as "rename /shards/1"; null if none has. */
  public @Nullable String victimOrNull() {
    if ((long) LONGS.getVolatile(shared, STRUCK) == 0) {
      return null;
    }
    byte[] bytes = new byte[TEXT_BYTES];
    shared.get(VICTIM, bytes);
    String text = new String(bytes, StandardCharsets.UTF_8);
    return text.substring(0, text.indexOf('\0'));
  }

  /** Ends all faults and delays. */
  public void mend() {
    for (int field : new int[] {FAULT, SYNC_MILLIS, READ_MILLIS, BAD_INODE}) {
      set(field, 0);
    }
    restrictTo("", false);
  }

  private void set(int field, long value) {
    LONGS.setVolatile(shared, field, value);
  }
}
