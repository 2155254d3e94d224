package io.cairn.compare;

import io.cairn.compare.servers.Installation;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Locale;

/**
 * The folder of one side whose data stays between runs. Its file {@code progress} says how many
 * keys have been loaded and overwritten, so that a later run continues where this one has ended.
 */
final class KeptData implements AutoCloseable {
  private static final int LOAD_STEP_KEYS = 100_000;

  /** The writes to a running store. */
  interface Writes {
    /** Puts the keys from one index up to another, which is excluded. */
    void load(int from, int to) throws IOException, InterruptedException;

    /** Overwrites random keys for some seconds, and returns how many. */
    long overwrite() throws IOException, InterruptedException;
  }

  private final Path folder;
  private final int keyCount;
  private final FileChannel lock;
  private int loaded;
  private long overwritten;

  /** Opens or creates the folder, which only one run can use at a time. */
  KeptData(Path folder, int keyCount) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.keyCount = keyCount;
    this.lock =
        FileChannel.open(
            folder.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (lock.tryLock() == null) {
      lock.close();
      throw new IOException("another run uses " + folder);
    }
    if (Files.exists(folder.resolve("progress"))) {
      String[] words = Files.readString(folder.resolve("progress")).split("\\s", -1);
      loaded = Integer.parseInt(words[1]);
      overwritten = Long.parseLong(words[3]);
    }
  }

  Path folder() {
    return folder;
  }

  /**
   * Drops the files from the file cache. Pages that an earlier process has read would not count
   * against the memory limits of the new nodes.
   */
  void dropFromCache() throws IOException, InterruptedException {
    Installation.run(
        "find",
        folder.toString(),
        "-type",
        "f",
        "-size",
        "+64k",
        "-exec",
        "sync",
        "{}",
        ";",
        "-exec",
        "dd",
        "if={}",
        "iflag=nocache",
        "count=0",
        "status=none",
        ";");
  }

  /**
   * Loads the missing keys, and then overwrites random ones, because a store that was loaded in key
   * order has nothing to compact.
   *
   * @param age how many overwrites there must have been for each key, on average
   */
  void prepare(Writes writes, double age) throws IOException, InterruptedException {
    while (loaded < keyCount || overwritten < age * keyCount) {
      if (loaded < keyCount) {
        int end = Math.min(keyCount, loaded + LOAD_STEP_KEYS);
        writes.load(loaded, end);
        loaded = end;
        save();
      } else {
        onOverwrites(writes.overwrite());
      }
      System.err.println(folder.getFileName() + ": " + describe());
    }
  }

  void onOverwrites(long count) throws IOException {
    overwritten += count;
    save();
  }

  private void save() throws IOException {
    Path next = folder.resolve("progress.new");
    Files.writeString(next, "loaded " + loaded + "\noverwritten " + overwritten + "\n");
    Files.move(next, folder.resolve("progress"), StandardCopyOption.ATOMIC_MOVE);
  }

  String describe() {
    return String.format(
        Locale.ROOT,
        "%,d of %,d keys loaded, overwritten %.2f times",
        loaded,
        keyCount,
        (double) overwritten / keyCount);
  }

  /** Returns the space that all nodes take on the disk. */
  long diskBytes() throws IOException, InterruptedException {
    // du fails if a file is deleted while it counts, but its sum is still right.
    String sum =
        Installation.run("sh", "-c", "du -sB1 \"$0\" 2>/dev/null | cut -f1", folder.toString());
    return Long.parseLong(sum.strip());
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
