package io.cairn.replication.metadata;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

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
    byte[] bytes = Files.readAllBytes(file);
    if (bytes.length < HEADER_BYTES
        || !Arrays.equals(MAGIC, 0, MAGIC.length, bytes, 0, MAGIC.length)) {
      throw unreadable(file, "this version of Cairn does not know its header");
    }
    byte[] content = Arrays.copyOfRange(bytes, HEADER_BYTES, bytes.length);
    if (ByteBuffer.wrap(bytes).getInt(MAGIC.length) != crc(content)) {
      throw unreadable(file, "it is damaged, its checksum does not match");
    }
    return content;
  }

  private static IOException unreadable(Path file, String why) {
    return new IOException(
        file
            + " cannot be read: "
            + why
            + "; keep the data directory, and start the node on another one");
  }

  /** Replaces the file. The new one is on disk when this returns. */
  static void write(Path file, ClusterMetadata metadata) throws IOException {
    replace(file, metadata);
    forceName(file);
  }

  /** Replaces the file, which stays as it was if this throws. Call {@link #forceName} next. */
  static void replace(Path file, ClusterMetadata metadata) throws IOException {
    byte[] content = MetadataCodec.encode(metadata);
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + content.length);
    bytes.put(MAGIC).putInt(crc(content)).put(content).flip();
    DurableFiles.writeWithUnforcedName(file, bytes);
  }

  static void forceName(Path file) throws IOException {
    DurableFiles.forceDirectory(file.resolveSibling(""));
  }

  /** Forces a file that Ratis has written, and the directories that lead to it. */
  static void force(Path file) throws IOException {
    DurableFiles.force(file);
    Path directory = file.toAbsolutePath().getParent();
    if (directory != null) {
      DurableFiles.forceDirectory(directory);
      DurableFiles.forceDirectory(directory.resolve(".."));
    }
  }

  private static int crc(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return (int) crc.getValue();
  }
}
