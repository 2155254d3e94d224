package io.cairn.backup.files;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Writes the files of one run; {@link RunReader} has their fields. It fills one part in memory
 * while another thread stores the one before. After a failure it must not be used again.
 */
public final class RunWriter {

  /** The cursor of a run that nobody is to continue. */
  public static final byte[] NO_CURSOR = new byte[0];

  /** A little less than 8 MiB, so that the buffer rarely doubles beyond that. */
  private static final int PART_BYTES = 15 << 19;

  /** Lends its bytes without a copy. */
  private static final class Buffer extends ByteArrayOutputStream {
    ByteBuffer bytes() {
      return ByteBuffer.wrap(buf, 0, count);
    }
  }

  private final Target target;
  private final String name;
  private final Buffer compressed = new Buffer();
  private DataOutputStream changes;
  private long changesInPart;
  private int lastPart;
  private int lastCrc;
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
    return new RunWriter(target, run.name(), run.lastPart(), last.crc());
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
    endPart(cursor).run(); // also an empty one: a second writer stops at its name
    awaitStored();
    String file = Run.cutName(name, lastPart, cut.timeMillis());
    Envelope.Fields fields =
        out -> {
          out.writeInt(lastCrc);
          cut.write(out);
        };
    target.create(file, Envelope.seal(file, fields, ByteBuffer.allocate(0)));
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
