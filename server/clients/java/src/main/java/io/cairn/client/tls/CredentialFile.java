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
   * @param name the subject of a sentence about the file
   * @throws UncheckedIOException if the file cannot be read
   */
  CredentialFile(Path path, String name) {
    this.path = path;
    this.name = name;
    contents = read();
  }

  /** Returns true if the contents are new. A pipe, or a file that is gone, keeps its contents. */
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
      // Its message has the path, which may be a token that was given by mistake.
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
