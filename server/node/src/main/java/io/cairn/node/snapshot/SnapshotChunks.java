package io.cairn.node.snapshot;

import com.google.protobuf.UnsafeByteOperations;
import io.cairn.files.DurableFiles;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the files of a store's copy as checksummed chunks, which the {@code SnapshotSource} sends.
 * It goes through the files in order, from any position, and skips the bytes that the receiver
 * already has.
 */
final class SnapshotChunks implements AutoCloseable {
  static final int CHUNK_BYTES = 256 << 10;

  private final Path directory;
  private final List<String> files;
  private final Map<String, Long> reusedBytes;
  private int fileIndex;
  private long offset;
  private @Nullable FileChannel open;

  /**
   * @param files below the directory, in the order in which they are sent
   * @param reusedBytes by file, the bytes at its beginning that the receiver already has
   * @param from index of the file that is sent next
   */
  SnapshotChunks(Path directory, List<String> files, Map<String, Long> reusedBytes, int from) {
    this.directory = directory;
    this.files = files;
    this.reusedBytes = reusedBytes;
    moveTo(from);
  }

  private void moveTo(int index) {
    fileIndex = index;
    offset = index < files.size() ? reusedBytes.getOrDefault(files.get(index), 0L) : 0;
  }

  /**
   * The chunks after this offset of the file; null if there is no such offset.
   *
   * @param files as for the constructor
   */
  static @Nullable SnapshotChunks restOrNull(
      Path directory, List<String> files, Map<String, Long> reusedBytes, String file, long offset)
      throws IOException {
    int index = files.indexOf(file);
    if (index < 0) {
      return null;
    }
    long size = Files.size(directory.resolve(file));
    if (offset < 0 || offset > size) {
      return null;
    }
    if (offset == size) {
      return new SnapshotChunks(directory, files, reusedBytes, index + 1);
    }
    SnapshotChunks rest = new SnapshotChunks(directory, files, reusedBytes, index);
    rest.offset = offset;
    return rest;
  }

  /** Returns null after the last chunk. Each file has a chunk, if need be an empty one. */
  @Nullable SnapshotChunk nextOrNull() throws IOException {
    if (fileIndex == files.size()) {
      return null;
    }
    String name = files.get(fileIndex);
    FileChannel channel = open;
    if (channel == null) {
      channel = DurableFiles.open(directory.resolve(name), StandardOpenOption.READ);
      open = channel;
    }
    byte[] bytes = new byte[(int) Math.min(CHUNK_BYTES, channel.size() - offset)];
    fill(channel, name, ByteBuffer.wrap(bytes), offset);
    SnapshotChunk chunk = chunk(name, offset, bytes);
    offset += bytes.length;
    if (offset == channel.size()) {
      close();
      moveTo(fileIndex + 1);
    }
    return chunk;
  }

  static void fill(FileChannel channel, String name, ByteBuffer buffer, long position)
      throws IOException {
    while (buffer.hasRemaining()) {
      if (read(channel, name, buffer, position + buffer.position()) < 0) {
        throw new IOException(name + " has become shorter");
      }
    }
  }

  /** The copy shares its files with the store, so a bad sector is damage of the store. */
  private static int read(FileChannel channel, String name, ByteBuffer into, long position)
      throws ClosedChannelException {
    try {
      return channel.read(into, position);
    } catch (ClosedChannelException stopping) {
      throw stopping;
    } catch (IOException failed) {
      throw new StoreException(
          StoreException.Category.CORRUPTION, name + " cannot be read: " + failed, failed);
    }
  }

  private static SnapshotChunk chunk(String name, long offset, byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return SnapshotChunk.newBuilder()
        .setFile(name)
        .setFileOffset(offset)
        .setData(UnsafeByteOperations.unsafeWrap(bytes))
        .setCrc((int) crc.getValue())
        .build();
  }

  @Override
  public void close() throws IOException {
    FileChannel channel = open;
    open = null;
    if (channel != null) {
      channel.close();
    }
  }
}
