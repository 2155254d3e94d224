package io.cairn.cli.backup;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Writes the files of one run; {@link RunReader} has their fields. It keeps one part in memory.
 * After a failure it must not be used again.
 */
final class RunWriter {

  /** The cursor of a run that nobody is to continue. */
  static final byte[] NO_CURSOR = new byte[0];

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

  private RunWriter(Target target, String name, int lastPart, int lastCrc) throws IOException {
    this.target = target;
    this.name = name;
    this.lastPart = lastPart;
    this.lastCrc = lastCrc;
    changes = compressTo(compressed);
  }

  /** Begins a new run. It has no file until a part ends. */
  static RunWriter begin(Target target, long nowMillis) throws IOException {
    return new RunWriter(target, Run.newName(nowMillis), 0, 0);
  }

  /** Continues a run after its last part. */
  static RunWriter after(Target target, Run run, RunReader.Part last) throws IOException {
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

  String name() {
    return name;
  }

  /** Returns the size of the parts that this writer has stored. */
  long storedBytes() {
    return storedBytes;
  }

  void add(StoredChange change) throws IOException {
    change.write(changes);
    changesInPart++;
  }

  /**
   * Stores the part if it is full.
   *
   * @param cursor the feed's place after all changes that were added
   */
  void maybeEndPart(byte[] cursor) throws IOException {
    if (compressed.size() >= PART_BYTES) {
      endPart(cursor);
    }
  }

  /**
   * Stores a cut. All changes that are in it must have been added.
   *
   * @param cursor the feed's place after all changes that were added
   */
  void cut(StoredCut cut, byte[] cursor) throws IOException {
    endPart(cursor); // also an empty one: a second writer stops at its name
    Envelope.write(
        target,
        Run.cutName(name, lastPart, cut.timeMillis()),
        out -> {
          out.writeInt(lastCrc);
          cut.write(out);
        },
        ByteBuffer.allocate(0));
  }

  private void endPart(byte[] cursor) throws IOException {
    changes.close();
    String file = Run.partName(name, lastPart + 1);
    Envelope.Fields fields =
        out -> {
          out.writeInt(lastCrc);
          Envelope.writeBytes(out, cursor);
          out.writeLong(changesInPart);
        };
    try {
      lastCrc = Envelope.write(target, file, fields, compressed.bytes());
    } catch (FileAlreadyExistsException taken) {
      throw new IOException(
          target.place(file) + " exists: another `cairn backup follow` continues this run", taken);
    }
    lastPart++;
    storedBytes += compressed.size();
    changesInPart = 0;
    changes = compressTo(compressed);
  }

  /** Frees the space of a run that will get no cut. Does nothing if it has one after all. */
  void discard() {
    try {
      for (Run run : Run.list(target)) {
        if (run.name().equals(name) && run.cuts().isEmpty()) {
          run.delete(target);
        }
      }
    } catch (IOException failed) {
      // A run without a cut harms nothing, and --keep deletes it later.
    }
  }
}
