package io.cairn.backup.files;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes one backup run: its changes into numbered files (<i>parts</i>) of a few MiB, and its
 * restore points into <i>cut</i> files. {@link RunReader} describes their format. During a
 * continuous backup it also checks that the stored parts are still intact.
 *
 * <p>Writing is a pipeline of three stages: the caller fills a buffer, while other threads compress
 * the previous buffer and store the previous part. After a failure the writer must not be used
 * again.
 */
public final class RunWriter {

  /** The cursor of a run that nobody is to continue. */
  public static final byte[] NO_CURSOR = new byte[0];

  /** A part that has this size ends with the next buffer, so it stays below about 8 MiB. */
  private static final int NEARLY_FULL_BYTES = 7 << 19;

  /** The approximate number of bytes of the run that each check reads again. */
  private static final long CHECK_BYTES = 8 << 20;

  /** A small file counts as this size, which limits the number of requests. */
  private static final long MIN_FILE_BYTES = 64 << 10;

  /**
   * The number of files that each check lists: a whole run of the default schedule, in four
   * requests.
   */
  private static final int CHECK_FILES = 4000;

  private final Target target;
  private final String name;
  private final BlockOutput compressed = new BlockOutput();
  private final NavigableMap<String, Long> partSizes = new TreeMap<>();
  private SortBuffer filling = new SortBuffer();
  private SortBuffer draining = new SortBuffer();
  private long changesInPart;
  private int lastPart;

  /** The checksum of the last part, which the next part or cut repeats. */
  private int lastCrc;

  /** The part that a check has read last. Successive checks cycle through all parts. */
  private int lastCheckedPart;

  /** The file after which {@link #checkInTurn} continues its listing; empty to start over. */
  private String lastListed = "";

  private long storedBytes;

  /**
   * The latest compression task. Until it is done, only it may use {@link #draining}, {@link
   * #compressed}, {@link #lastCrc}, {@link #partSizes} and {@link #storedBytes}.
   */
  private Future<?> compressing = CompletableFuture.completedFuture(true);

  /** The task that stores the latest part in the target. */
  private Future<?> storing = CompletableFuture.completedFuture(true);

  private RunWriter(Target target, String name, int lastPart, int lastCrc) {
    this.target = target;
    this.name = name;
    this.lastPart = lastPart;
    this.lastCrc = lastCrc;
  }

  /** Begins a new run. It has no file until a part ends. */
  public static RunWriter begin(Target target, long nowMillis) throws IOException {
    return new RunWriter(target, Run.newName(nowMillis), 0, 0);
  }

  /** Continues a run after its last part. */
  public static RunWriter after(Target target, Run run, RunReader.Part last) throws IOException {
    RunWriter writer = new RunWriter(target, run.name(), run.lastPart(), last.crc());
    for (int part : run.parts()) {
      String file = Run.partName(run.name(), part);
      writer.partSizes.put(file, run.bytesOf(file));
    }
    return writer;
  }

  public String name() {
    return name;
  }

  public int lastPart() {
    return lastPart;
  }

  /** Returns the size of the parts that this writer has stored. Call it after a flush. */
  public long storedBytes() {
    return storedBytes;
  }

  public void add(StoredChange change) throws IOException {
    filling.add(change);
    changesInPart++;
  }

  /**
   * Begins to store the part if it is full. A later call reports a failure of that.
   *
   * @param cursor where the change feed resumes after all changes that were added
   */
  public void maybeEndPart(byte[] cursor) throws IOException {
    if (filling.isFull()) {
      await(compressing);
      Runnable task = compressed.size() >= NEARLY_FULL_BYTES ? endPart(cursor) : endBuffer();
      Thread thread = new Thread(task, "cairn-backup-store");
      thread.setDaemon(true);
      thread.start();
    }
  }

  /**
   * Stores all changes that were added, and waits for that.
   *
   * @param cursor where the change feed resumes after all changes that were added
   */
  public void flush(byte[] cursor) throws IOException {
    // Even an empty part is stored, so that a second writer of this run fails on its name.
    endPart(cursor).run();
    await(storing);
  }

  /**
   * Checks that all parts still have their size, and reads the next few of them in turn.
   *
   * @param listed this run as listed after {@link #flush}; null if it has no file
   */
  public void check(@Nullable Run listed) throws IOException {
    if (listed == null) {
      throw new BadFileException(target.place(name), "is missing");
    }
    new RunReader(target, listed).checkPresent(lastPart);
    checkSizes(partSizes, listed::bytesOf);
    readNextParts();
  }

  /**
   * Like {@link #check}, but lists only the next stretch of the run, so that the cost does not grow
   * with the run. Call it after {@link #flush}.
   */
  public void checkInTurn() throws IOException {
    NavigableMap<String, Long> listed = target.list(name, lastListed, CHECK_FILES);
    boolean hasMore = listed.size() == CHECK_FILES;
    NavigableMap<String, Long> expected = partSizes.tailMap(lastListed, false);
    lastListed = hasMore ? listed.lastKey() : "";
    checkSizes(
        hasMore ? expected.headMap(lastListed, true) : expected,
        file -> listed.getOrDefault(file, -1L));
    readNextParts();
  }

  /**
   * @param listedBytes negative for a file that is missing
   */
  private void checkSizes(Map<String, Long> expected, ToLongFunction<String> listedBytes)
      throws BadFileException {
    for (Map.Entry<String, Long> part : expected.entrySet()) {
      long bytes = listedBytes.applyAsLong(part.getKey());
      if (bytes != part.getValue()) {
        throw new BadFileException(
            target.place(part.getKey()), bytes < 0 ? "is missing" : "has changed its size");
      }
    }
  }

  private void readNextParts() throws IOException {
    RunReader reader = new RunReader(target, new Run(name));
    long readBytes = 0;
    for (int i = 0; i < lastPart && readBytes < CHECK_BYTES; i++) {
      lastCheckedPart = lastCheckedPart % lastPart + 1;
      readBytes += Math.max(MIN_FILE_BYTES, reader.part(lastCheckedPart).file().length);
    }
  }

  /** Stores a cut and reads it back. All changes that are in it must have been flushed. */
  public void cutAfterFlush(StoredCut cut) throws IOException {
    String file = Run.cutName(name, lastPart, cut.timeMillis());
    Envelope.Fields fields =
        out -> {
          out.writeInt(lastCrc);
          cut.write(out);
        };
    target.create(file, Envelope.seal(file, fields, ByteBuffer.allocate(0)));
    Envelope.read(target, file, 0);
  }

  /**
   * Begins the next buffer. Returns the task that compresses this one, which the caller must run.
   */
  private Runnable endBuffer() throws IOException {
    swapBuffers();
    FutureTask<Boolean> task = new FutureTask<>(() -> draining.drainTo(compressed), true);
    compressing = task;
    return task;
  }

  private void swapBuffers() throws IOException {
    await(compressing);
    SortBuffer full = filling;
    filling = draining;
    draining = full;
  }

  /** Begins the next part. Returns the task that stores this one, which the caller must run. */
  private Runnable endPart(byte[] cursor) throws IOException {
    swapBuffers();
    long changes = changesInPart;
    changesInPart = 0;
    String file = Run.partName(name, ++lastPart);
    Future<?> previous = storing;
    FutureTask<byte[]> seal = new FutureTask<>(() -> seal(file, changes, cursor, previous));
    FutureTask<String> store =
        new FutureTask<>(() -> {
          seal.run();
          target.create(file, await(seal));
          return file;
        });
    compressing = seal;
    storing = store;
    return store;
  }

  /** Returns a part's file once the previous part is stored, so that a run never has a hole. */
  private byte[] seal(String file, long changes, byte[] cursor, Future<?> previous)
      throws IOException {
    draining.drainTo(compressed);
    await(previous);
    Envelope.Fields fields =
        out -> {
          out.writeInt(lastCrc);
          Envelope.writeBytes(out, cursor);
          out.writeLong(changes);
        };
    byte[] content = Envelope.seal(file, fields, compressed.end());
    compressed.reset();
    lastCrc = Envelope.sealOf(content);
    storedBytes += content.length;
    partSizes.put(file, (long) content.length);
    return content;
  }

  private static <T> T await(Future<T> task) throws IOException {
    try {
      return task.get();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The backup was interrupted");
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof FileAlreadyExistsException taken) {
        throw new IOException(
            taken.getFile() + " exists: another `cairn backup follow` continues this run", taken);
      }
      if (failed.getCause() instanceof IOException unwritten) {
        throw unwritten;
      }
      throw new IllegalStateException(failed);
    }
  }

  /** Waits until this writer stores nothing more, so that its files can be deleted. */
  public void abandon() {
    try {
      await(storing);
    } catch (IOException failed) {
      // The part is not wanted.
    }
  }
}
