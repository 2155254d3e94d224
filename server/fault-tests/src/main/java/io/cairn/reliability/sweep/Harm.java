package io.cairn.reliability.sweep;

import io.cairn.files.DurableFiles;
import io.cairn.reliability.FaultyDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.IntStream;

/** The ways to damage a file. They aim at the bytes in use: much of a log is zeros. */
enum Harm {
  FLIP_FIRST_BYTE,
  /** Within the first 32 bytes, zero or not. */
  FLIP_HEADER,
  /** A zero after a byte in use, such as the high byte of a length. */
  FLIP_LENGTH,
  FLIP_ANY_BYTE,
  FLIP_LAST_BYTE,
  BAD_SECTOR,
  CUT_SHORT,
  EMPTY,
  DELETE;

  boolean suits(Path path) {
    return this == DELETE || (Files.isDirectory(path) ? this == EMPTY : path.toFile().length() > 0);
  }

  /** Does the harm, and returns the position of the byte concerned. */
  long apply(Path path, FaultyDisk disk, Random random) throws IOException {
    if (this == DELETE || Files.isDirectory(path)) {
      DurableFiles.delete(path);
      if (this == EMPTY) {
        Files.createDirectory(path);
      }
      return 0;
    }
    byte[] bytes = Files.readAllBytes(path);
    int[] used = IntStream.range(0, bytes.length).filter(i -> i == 0 || bytes[i] != 0).toArray();
    int any = used[random.nextInt(used.length)];
    int at =
        switch (this) {
          case FLIP_FIRST_BYTE, EMPTY, DELETE -> 0;
          case FLIP_HEADER -> random.nextInt(Math.min(32, bytes.length));
          case FLIP_LENGTH ->
              IntStream.range(any, bytes.length).filter(i -> bytes[i] == 0).findFirst().orElse(any);
          case FLIP_ANY_BYTE, BAD_SECTOR, CUT_SHORT -> any;
          case FLIP_LAST_BYTE -> used[used.length - 1];
        };
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      switch (this) {
        case BAD_SECTOR -> disk.spoilSector(path, at);
        case CUT_SHORT, EMPTY -> file.setLength(at);
        default -> {
          file.seek(at);
          file.write(bytes[at] ^ (1 << random.nextInt(8)));
        }
      }
    }
    return at;
  }
}
