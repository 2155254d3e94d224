package io.cairn.backup.files;

import io.cairn.backup.files.StoredChange.Kind;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import net.jpountz.lz4.LZ4BlockInputStream;
import net.jpountz.lz4.LZ4BlockOutputStream;
import net.jpountz.lz4.LZ4Factory;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file of changes, in compressed blocks with checksums. On Unix it loses its name when
 * it is opened. So no cleaner of the directory can take it, and a kill leaves no data behind.
 */
final class ScratchFile implements AutoCloseable {

  /** Passes the file's changes to a sink. */
  interface Content {
    void passTo(RunReader.Sink sink) throws IOException, InterruptedException;
  }

  private static final int BLOCK_BYTES = 32 << 10;

  private final FileChannel file;
  private long changes;

  ScratchFile(Path directory) throws IOException {
    file = open(directory);
  }

  static FileChannel open(Path directory) throws IOException {
    return FileChannel.open(
        Files.createTempFile(directory, "cairn-restore-", ""),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }

  /** Writes the file, once. Versions are not kept. */
  void fill(Content content) throws IOException, InterruptedException {
    LZ4BlockOutputStream blocks =
        new LZ4BlockOutputStream(
            Channels.newOutputStream(file),
            BLOCK_BYTES,
            LZ4Factory.safeInstance().fastCompressor(),
            new CRC32C(),
            false);
    DataOutputStream out = new DataOutputStream(blocks);
    content.passTo(change -> {
      Envelope.writeBytes(out, change.key());
      out.writeByte(change.kind().code);
      Envelope.writeBytes(out, change.value());
      out.writeLong(change.expiresMillis());
      changes++;
    });
    blocks.finish();
  }

  /** Reads from the beginning. An earlier cursor must no longer be used. */
  SortedChanges.Cursor cursor() throws IOException {
    DataInputStream in =
        new DataInputStream(
            LZ4BlockInputStream.newBuilder()
                .withDecompressor(LZ4Factory.safeInstance().safeDecompressor())
                .withChecksum(new CRC32C())
                .build(Channels.newInputStream(file.position(0))));
    return new SortedChanges.Cursor() {
      private long left = changes;
      private byte[] key = {};

      @Override
      public byte @Nullable [] nextKeyOrNull() throws IOException {
        if (left == 0) {
          return null;
        }
        left--;
        key = Envelope.readBytes(in);
        return key;
      }

      @Override
      public StoredChange change() throws IOException {
        return new StoredChange(
            Kind.of(in.readByte()), key, Envelope.readBytes(in), 0, in.readLong());
      }
    };
  }

  @Override
  public void close() {
    close(file);
  }

  static void close(FileChannel file) {
    try {
      file.close();
    } catch (IOException failed) {
      // Its content is no longer needed.
    }
  }
}
