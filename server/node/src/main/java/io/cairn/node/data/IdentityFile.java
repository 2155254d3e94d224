package io.cairn.node.data;

import io.cairn.files.CheckedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two files that store a directory's {@link NodeIdentity}. The identity cannot be recovered
 * from other nodes, so there is a copy. The copy is written first, and read only if the original is
 * damaged.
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

  /** Garbage has no checksum, like the file of an earlier release. But it has no store id. */
  private static String whole(Path file) throws IOException {
    String text = CheckedText.read(file);
    if (!text.contains("format-version=") && !text.contains("store-id=")) {
      throw new CheckedText.DamagedException(file, "it is not the identity of a node");
    }
    return text;
  }

  /** True if an earlier release, which keeps no copies of files, has written the original. */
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

  /** Makes both files sound. The text stays, because earlier releases may need further lines. */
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
