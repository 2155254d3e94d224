package io.cairn.backup.files;

import io.cairn.backup.files.Run.CutFile;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Reads and checks the files of one {@link Run}: the parts, which contain its changes, and the
 * cuts, which define its restore points. Inside the {@link Envelope}, their bodies are:
 *
 * <pre>
 *   part   checksum of the part before (4)  cursor  number of changes (8)  an LZ4 frame of {@link StoredChange}s
 *   cut    checksum of its last part (4)  {@link StoredCut}
 * </pre>
 *
 * The chain of checksums reveals files from two copies of a run that were continued separately.
 */
public record RunReader(Target target, Run run) {

  /**
   * @param cursor where the change feed resumes after the part; empty if the run is not to be
   *     continued
   * @param frameStart the position of the compressed changes in the file
   */
  public record Part(
      int number,
      int crc,
      int previousCrc,
      byte[] cursor,
      long changes,
      byte[] file,
      int frameStart) {
    BlockInput input() {
      return new BlockInput(file, frameStart + BlockInput.FRAME_HEADER_BYTES);
    }
  }

  /** Receives the checked parts of a run. */
  public interface PartSink {
    void accept(Part part) throws IOException, InterruptedException;
  }

  /** Receives the changes of a run. */
  public interface Sink {
    void accept(StoredChange change) throws IOException, InterruptedException;
  }

  public Part part(int number) throws IOException {
    String name = Run.partName(run.name(), number);
    Envelope file = open(name);
    DataInputStream in = file.body();
    try {
      return new Part(
          number,
          file.crc(),
          in.readInt(),
          Envelope.readBytes(in),
          in.readLong(),
          file.file(),
          file.position());
    } catch (IOException cause) {
      throw malformed(name, cause);
    }
  }

  /** Reads a piece of a part again, and checks that it has not changed. */
  byte[] blocks(Extent extent) throws IOException {
    String file = Run.partName(run.name(), extent.part());
    byte[] blocks;
    try {
      blocks = target.read(file, (int) extent.position(), extent.length());
    } catch (NoSuchFileException missing) {
      throw new BadFileException(target.place(file), "is missing");
    }
    if (blocks.length != extent.length()
        || Extent.crcOf(blocks, 0, blocks.length) != extent.crc()) {
      throw new BadFileException(target.place(file), "has changed since it was checked");
    }
    return blocks;
  }

  public StoredCut cut(CutFile cut) throws IOException {
    DataInputStream in = open(cut.name()).body();
    try {
      in.skipNBytes(Integer.BYTES);
      return StoredCut.read(in);
    } catch (IOException cause) {
      throw malformed(cut.name(), cause);
    }
  }

  /** Names a file that has the right checksum, but fields that Cairn does not write. */
  private BadFileException malformed(String file, IOException cause) {
    String why = cause instanceof EOFException ? "it ends early" : cause.getMessage();
    return new BadFileException(target.place(file), "is malformed: " + why);
  }

  private Envelope open(String file) throws IOException {
    return Envelope.read(target, file, run.bytesOf(file));
  }

  /** Checks by the names alone that the parts up to this one exist. */
  public void checkPresent(int lastPart) throws BadFileException {
    int missing = run.firstMissingPart();
    if (missing <= lastPart) {
      throw new BadFileException(target.place(Run.partName(run.name(), missing)), "is missing");
    }
  }

  /** Returns the size of the parts up to this one. */
  public long bytesUpTo(int lastPart) {
    return run.parts().stream().filter(part -> part <= lastPart).mapToLong(this::bytesOf).sum();
  }

  private long bytesOf(int part) {
    return run.bytesOf(Run.partName(run.name(), part));
  }

  /**
   * Passes on all changes of a cut's parts, in order. Some may be later than the cut.
   *
   * @param onPart receives the size of each part that was read
   */
  public void read(CutFile cut, Sink sink, LongConsumer onPart)
      throws IOException, InterruptedException {
    readParts(
        cut,
        part -> {
          read(part, sink);
          onPart.accept(bytesOf(part.number()));
        });
  }

  /** Passes on a cut's parts, in order. */
  public void readParts(CutFile cut, PartSink sink) throws IOException, InterruptedException {
    checkPresent(cut.lastPart());
    int crc = 0;
    for (int number = 1; number <= cut.lastPart(); number++) {
      Part part = part(number);
      checkFollows(Run.partName(run.name(), number), part.previousCrc(), number - 1, crc);
      sink.accept(part);
      crc = part.crc();
    }
    checkFollows(cut.name(), open(cut.name()).body().readInt(), cut.lastPart(), crc);
  }

  /** Passes on all changes of one part, in order. */
  public static void read(Part part, Sink sink) throws IOException, InterruptedException {
    BlockInput in = part.input();
    for (long i = 0; i < part.changes(); i++) {
      sink.accept(in.readChange());
    }
  }

  /**
   * Reads every file that exists, and reports each bad one.
   *
   * @param onPart receives the size of each part that was read
   */
  public void verify(Consumer<BadFileException> onBad, LongConsumer onPart) throws IOException {
    Map<Integer, Integer> crcs = new HashMap<>();
    for (int number : run.parts()) {
      try {
        Part part = part(number);
        crcs.put(number, part.crc());
        int crc = crcs.getOrDefault(number - 1, part.previousCrc());
        checkFollows(Run.partName(run.name(), number), part.previousCrc(), number - 1, crc);
      } catch (BadFileException bad) {
        onBad.accept(bad);
      }
      onPart.accept(bytesOf(number));
    }
    for (CutFile cut : run.cuts()) {
      try {
        int named = open(cut.name()).body().readInt();
        checkFollows(cut.name(), named, cut.lastPart(), crcs.getOrDefault(cut.lastPart(), named));
      } catch (BadFileException bad) {
        onBad.accept(bad);
      }
    }
  }

  private void checkFollows(String file, int namedCrc, int part, int crc) throws BadFileException {
    if (namedCrc != crc) {
      throw new BadFileException(
          target.place(file),
          "does not follow "
              + Run.partName(run.name(), part)
              + ": one of them is from another copy of the run");
    }
  }
}
