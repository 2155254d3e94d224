package io.cairn.backup.files;

import io.cairn.backup.files.Run.CutFile;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Reads and checks the files of one run. Their bodies in the {@link Envelope}:
 *
 * <pre>
 *   part   checksum of the part before (4)  cursor  number of changes (8)  an LZ4 frame of {@link StoredChange}s
 *   cut    checksum of its last part (4)  {@link StoredCut}
 * </pre>
 *
 * The chain of checksums reveals files from two copies of a run that were continued separately.
 */
public final class RunReader {

  /**
   * @param cursor the feed's place after the part; empty if the run is not to be continued
   * @param rest the compressed changes
   */
  public record Part(int crc, int previousCrc, byte[] cursor, long changes, DataInputStream rest) {}

  /** Receives the changes of a run. */
  public interface Sink {
    void accept(StoredChange change) throws IOException, InterruptedException;
  }

  private final Target target;
  private final Run run;

  public RunReader(Target target, Run run) {
    this.target = target;
    this.run = run;
  }

  public Part part(int number) throws IOException {
    Envelope file = open(Run.partName(run.name(), number));
    DataInputStream in = file.body();
    return new Part(file.crc(), in.readInt(), Envelope.readBytes(in), in.readLong(), in);
  }

  public StoredCut cut(CutFile cut) throws IOException {
    DataInputStream in = open(cut.name()).body();
    in.skipNBytes(Integer.BYTES);
    return StoredCut.read(in);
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
    checkPresent(cut.lastPart());
    int crc = 0;
    for (int number = 1; number <= cut.lastPart(); number++) {
      Part part = part(number);
      checkFollows(Run.partName(run.name(), number), part.previousCrc(), number - 1, crc);
      read(part, sink);
      crc = part.crc();
      onPart.accept(bytesOf(number));
    }
    checkFollows(cut.name(), open(cut.name()).body().readInt(), cut.lastPart(), crc);
  }

  /** Passes on all changes of one part, in order. */
  public static void read(Part part, Sink sink) throws IOException, InterruptedException {
    try (DataInputStream in =
        new DataInputStream(
            new BufferedInputStream(
                new LZ4FrameInputStream(
                    part.rest(),
                    LZ4Factory.safeInstance().safeDecompressor(),
                    XXHashFactory.safeInstance().hash32())))) {
      for (long i = 0; i < part.changes(); i++) {
        sink.accept(StoredChange.read(in));
      }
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
