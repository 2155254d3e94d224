package io.cairn.files;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * A small text file whose first line is the checksum of the rest: {@code # crc32c 1a2b3c4d}. In a
 * properties file that line is a comment, so earlier releases read the file, and write it without.
 */
public final class CheckedText {
  private static final String MARK = "# crc32c ";
  private static final int LINE_BYTES = MARK.length() + 9;

  /** The file does not have the bytes that were written. */
  public static final class DamagedException extends IOException {
    public DamagedException(Path file, String finding) {
      super(file + " is damaged: " + finding);
    }
  }

  private CheckedText() {}

  /** Replaces the file atomically. When this returns, it is on disk. */
  public static void write(Path file, String text) throws IOException {
    DurableFiles.write(file, lineFor(text) + text);
  }

  /** Returns the text after the checksum, or all of a file that has none. */
  public static String read(Path file) throws IOException {
    String all = new String(DurableFiles.readSmall(file), StandardCharsets.UTF_8);
    if (MARK.startsWith(all)) {
      throw new DamagedException(file, "it is cut short");
    }
    String text = all.substring(Math.min(all.length(), LINE_BYTES));
    if (all.startsWith(lineFor(text).substring(MARK.length()), MARK.length())) {
      return text; // also if the mark itself is damaged
    }
    if (all.startsWith(MARK) || all.indexOf('\0') >= 0) {
      throw new DamagedException(file, "its checksum is wrong");
    }
    return all;
  }

  /** True if the file can be read, and is exactly as {@link #write} leaves it with this text. */
  public static boolean holds(Path file, String text) {
    try {
      return Arrays.equals(
          DurableFiles.readSmall(file), (lineFor(text) + text).getBytes(StandardCharsets.UTF_8));
    } catch (IOException unreadable) {
      return false;
    }
  }

  private static String lineFor(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return MARK + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }
}
