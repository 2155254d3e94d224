package io.cairn.client.tls;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;

/** A client's file with certificates, a key or a token, as it was last read. Not thread-safe. */
final class CredentialFile {
  private static final int MAX_BYTES = 3 << 20;

  interface Parser<T> {
    T parse(byte[] contents) throws GeneralSecurityException;
  }

  private final Path path;
  private final String name;
  private byte[] contents;

  /**
   * @param name how error messages refer to the file, such as "The token file"
   * @throws UncheckedIOException if the file cannot be read
   */
  CredentialFile(Path path, String name) {
    this.path = path;
    this.name = name;
    contents = read();
  }

  /**
   * Reads the file again, and returns true if it has changed. If the path is a pipe or no longer
   * exists, the previous contents are kept.
   */
  boolean readAgain() {
    byte[] before = contents;
    if (Files.isRegularFile(path)) {
      contents = read();
    }
    return !Arrays.equals(before, contents);
  }

  private byte[] read() {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IllegalArgumentException(name + " is larger than 3 MiB.");
      }
      return bytes;
    } catch (IOException unreadable) {
      // Drop the cause's message. It contains the path, and a user may have passed the secret token
      // itself as the path by mistake.
      throw new UncheckedIOException(
          name + " does not exist or cannot be read.",
          new IOException(unreadable.getClass().getSimpleName()));
    }
  }

  <T> T parse(Parser<T> parser) {
    try {
      return parser.parse(contents);
    } catch (GeneralSecurityException unusable) {
      throw new IllegalArgumentException(name + " " + unusable.getMessage() + ".", unusable);
    }
  }
}
