package io.cairn.node.data;

import io.cairn.files.CheckedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two files that store a data directory's {@link NodeIdentity}: {@code node.properties} (the
 * original) and {@code node.properties.copy}. The identity cannot be recovered from other nodes, so
 * there is a copy. The copy is written first, and read only if the original is missing or damaged.
 *
 * <p>Both files begin with a checksum. Earlier releases of Cairn wrote only the original, and
 * without a checksum.
 */
final class IdentityFile {
  private static final Logger LOG = LoggerFactory.getLogger(IdentityFile.class);
  private static final String COPY = DirectoryFormat.IDENTITY + ".copy";

  private IdentityFile() {}

  static boolean exists(Path directory) {
    return Files.exists(directory.resolve(DirectoryFormat.IDENTITY))
        || Files.exists(directory.resolve(COPY));
  }

  static String read(Path directory) throws IOException {
    try {
      return whole(directory.resolve(DirectoryFormat.IDENTITY));
    } catch (IOException damaged) {
      try {
        return whole(directory.resolve(COPY));
      } catch (IOException alsoDamaged) {
        damaged.addSuppressed(alsoDamaged);
        throw damaged;
      }
    }
  }

  /**
   * Returns the text of a file, and throws if it is damaged. A file without a checksum must be
   * accepted, because an earlier release may have written it. But garbage has no checksum either,
   * so the text must also contain a property that an identity has.
   */
  private static String whole(Path file) throws IOException {
    String text = CheckedText.read(file);
    if (!text.contains("format-version=") && !text.contains("store-id=")) {
      throw new CheckedText.DamagedException(file, "it is not the identity of a node");
    }
    return text;
  }

  /**
   * True if the original is intact and has no checksum, which shows that an earlier release wrote
   * it. Such a release does not maintain the copy of this file, or of any other.
   */
  static boolean isOfEarlierRelease(Path directory) {
    Path file = directory.resolve(DirectoryFormat.IDENTITY);
    try {
      return whole(file).equals(Files.readString(file));
    } catch (IOException damaged) {
      return false;
    }
  }

  static void write(Path directory, String text) throws IOException {
    CheckedText.write(directory.resolve(COPY), text);
    CheckedText.write(directory.resolve(DirectoryFormat.IDENTITY), text);
  }

  /**
   * Rewrites each of the two files if it is missing, damaged or out of date, or has no checksum.
   * The text is kept as it was read, because it may have lines that only earlier releases need.
   */
  static void mend(Path directory) throws IOException {
    String text = read(directory);
    for (Path file :
        List.of(directory.resolve(COPY), directory.resolve(DirectoryFormat.IDENTITY))) {
      if (!CheckedText.holds(file, text)) {
        if (!isOfEarlierRelease(directory)) {
          LOG.warn("{} was damaged or missing, and is written anew", file);
        }
        CheckedText.write(file, text);
      }
    }
  }
}
