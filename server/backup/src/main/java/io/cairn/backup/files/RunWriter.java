package io.cairn.backup.files;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;
import org.jspecify.annotations.Nullable;

/**
 * Writes the files of one run; {@link RunReader} has their fields. It fills one part in memory
 * while another thread stores the one before. After a failure it must not be used again.
 */
public final class RunWriter {

  /** The cursor of a run that nobody is to continue. */
  public static final byte[] NO_CURSOR = new byte[0];

  /** A little less than 8 MiB, so that the buffer rarely doubles beyond that. */
  private static final int PART_BYTES = 15 << 19;

  /** Each check reads about so much of the run again. */
  private static final long CHECK_BYTES = 8 << 20;

  /** A small file counts as this size, which limits the number of requests. */
  private static final long LEAST_FILE_BYTES = 64 << 10;

  /** Lends its bytes without a copy. */
  private static final class Buffer extends ByteArrayOutputStream {
    ByteBuffer bytes() {
      return ByteBuffer.wrap(buf, 0, count);
    }
  }

  private final Target target;
  private final String name;
  private final Buffer compressed = new Buffer();
  private final Map<String, Long> partSizes = new HashMap<>();
  private DataOutputStream changes;
  private long changesInPart;
  private int lastPart;
  private int lastCrc;
  private int lastCheckedPart;
  private long storedBytes;
  private Future<?> storing = CompletableFuture.completedFuture(true);

  private RunWriter(Target target, String name, int lastPart, int lastCrc) throws IOException {
    this.target = target;
    this.name = name;
    this.lastPart = lastPart;
    this.lastCrc = lastCrc;
    changes = compressTo(compressed);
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

  /** Uses the library's pure Java code, which needs no file in the temporary folder. */
  private static DataOutputStream compressTo(Buffer buffer) throws IOException {
    buffer.reset();
    return new DataOutputStream(
        new BufferedOutputStream(
            new LZ4FrameOutputStream(
                buffer,
                LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                -1,
                LZ4Factory.safeInstance().fastCompressor(),
                XXHashFactory.safeInstance().hash32(),
                LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE)));
  }

  public String name() {
    return name;
  }

  public int lastPart() {
    return lastPart;
  }

  /** Returns the size of the parts that this writer has stored. */
  public long storedBytes() {
    return storedBytes;
  }

  public void add(StoredChange change) throws IOException {
    change.write(changes);
    changesInPart++;
  }

  /**
   * Begins to store the part if it is full. A later call reports a failure of that.
   *
   * @param cursor the feed's place after all changes that were added
   */
  public void maybeEndPart(byte[] cursor) throws IOException {
    if (compressed.size() >= PART_BYTES) {
      FutureTask<String> task = endPart(cursor);
      Thread thread = new Thread(task, "cairn-backup-store");
      thread.setDaemon(true);
      thread.start();
    }
  }

  /**
   * Stores a cut, after all parts. All changes that are in it must have been added.
   *
   * @param cursor the feed's place after all changes that were added
   */
  public void cut(StoredCut cut, byte[] cursor) throws IOException {
    flush(cursor);
    cutAfterFlush(cut);
  }

  /** Stores all changes that were added, and waits for that. */
  public void flush(byte[] cursor) throws IOException {
    endPart(cursor).run(); // also an empty one: a second writer stops at its name
    awaitStored();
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
    RunReader reader = new RunReader(target, listed);
    reader.checkPresent(lastPart);
    for (Map.Entry<String, Long> part : partSizes.entrySet()) {
      if (listed.bytesOf(part.getKey()) != part.getValue()) {
        throw new BadFileException(target.place(part.getKey()), "has changed its size");
      }
    }
    long readBytes = 0;
    for (int i = 0; i < lastPart && readBytes < CHECK_BYTES; i++) {
      lastCheckedPart = lastCheckedPart % lastPart + 1;
      reader.part(lastCheckedPart);
      readBytes += Math.max(LEAST_FILE_BYTES, listed.bytesOf(Run.partName(name, lastCheckedPart)));
    }
  }

  /** Stores a cut within the parts so far, and reads it back. */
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

  /** Begins the next part. Returns the task that stores this one, which the caller must run. */
  private FutureTask<String> endPart(byte[] cursor) throws IOException {
    awaitStored();
    changes.close();
    String file = Run.partName(name, ++lastPart);
    Envelope.Fields fields =
        out -> {
          out.writeInt(lastCrc);
          Envelope.writeBytes(out, cursor);
          out.writeLong(changesInPart);
        };
    byte[] content = Envelope.seal(file, fields, compressed.bytes());
    lastCrc = Envelope.sealOf(content);
    storedBytes += content.length;
    partSizes.put(file, (long) content.length);
    changesInPart = 0;
    changes = compressTo(compressed);
    FutureTask<String> task =
        new FutureTask<>(
            () -> {
              target.create(file, content);
              return file;
            });
    storing = task;
    return task;
  }

  private void awaitStored() throws IOException {
    try {
      storing.get();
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
      awaitStored();
    } catch (IOException failed) {
      // The part is not wanted.
    }
  }
}
