package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * A file with metadata: eight bytes that identify the format, the CRC32C of the rest, and the rest
 * ({@link MetadataCodec}). It is replaced as a whole, so a crash leaves the old or the new one.
 */
final class MetadataFile {
  private static final byte[] MAGIC = "CAIRNMD1".getBytes(StandardCharsets.US_ASCII);
  private static final int HEADER_BYTES = MAGIC.length + Integer.BYTES;

  private MetadataFile() {}

  static ClusterMetadata read(Path file) throws IOException {
    try {
      return MetadataCodec.decodeMetadata(content(file));
    } catch (MetadataFormatException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  /** Returns the encoded metadata, after checking it. */
  static byte[] content(Path file) throws IOException {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(file);
    } catch (IOException failed) {
      throw new IOException(file + " cannot be read: " + failed, failed);
    }
    if (!isIntact(bytes)) {
      throw new IOException(
          file + " cannot be read: it is damaged, its header or checksum does not match");
    }
    return Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
  }

  static boolean isIntact(byte[] bytes) {
    return bytes.length >= HEADER_BYTES
        && Arrays.equals(MAGIC, 0, MAGIC.length, bytes, 0, MAGIC.length)
        && ByteBuffer.wrap(bytes).getInt(MAGIC.length)
            == RaftHardState.crc(bytes, HEADER_BYTES, bytes.length);
  }

  /** Replaces the file, which stays as it was if this throws. Call {@link #fsyncDirectory} next. */
  static void replace(Path file, ClusterMetadata metadata) throws IOException {
    DurableFiles.writeWithoutDirectoryFsync(file, ByteBuffer.wrap(bytes(metadata)));
  }

  static byte[] bytes(ClusterMetadata metadata) {
    byte[] content = MetadataCodec.encode(metadata);
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + content.length);
    return bytes
        .put(MAGIC)
        .putInt(RaftHardState.crc(content, 0, content.length))
        .put(content)
        .array();
  }

  static void fsyncDirectory(Path file) throws IOException {
    DurableFiles.fsyncDirectory(file.resolveSibling(""));
  }

  /** Fsyncs a file that Ratis has written, and the directories that lead to it. */
  static void fsync(Path file) throws IOException {
    DurableFiles.fsync(file);
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null) {
      DurableFiles.fsyncDirectory(directory);
      DurableFiles.fsyncDirectory(directory.resolve(".."));
    }
  }
}
