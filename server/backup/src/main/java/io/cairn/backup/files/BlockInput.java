package io.cairn.backup.files;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Reads changes from the blocks of an LZ4 frame. The blocks are independent, so reading can begin
 * at any of them. A block is its length (4 bytes, little-endian) and its content. Only one thread
 * may use it.
 */
final class BlockInput extends InputStream {
  /** The bytes of a frame before its first block. */
  static final int FRAME_HEADER_BYTES = 7;

  /** The most that a block has after decompression. */
  static final int BLOCK_BYTES = 64 << 10;

  /** Is set in the length of a block that is not compressed. */
  static final int UNCOMPRESSED = 1 << 31;

  private final ByteBuffer blocks;
  private final DataInputStream fields = new DataInputStream(this);
  private final byte[] decompressed = new byte[BLOCK_BYTES];
  private final LZ4SafeDecompressor lz4 = LZ4Factory.safeInstance().safeDecompressor();

  // The current block's content lies in this array, from first to limit. A plain array, because a
  // restore reads much of a backup before the JIT compiler has made a ByteBuffer fast.
  private byte[] content = decompressed;
  private int first;
  private int next;
  private int limit;
  private int blockStart;

  BlockInput(byte[] bytes, int firstBlock) {
    blocks = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).position(firstBlock);
  }

  StoredChange readChange() throws IOException {
    return StoredChange.read(fields);
  }

  /** Returns the position of the block that has the next byte. */
  int blockStart() {
    return next < limit ? blockStart : blockEnd();
  }

  /** Returns the position of the next byte in its decompressed block. */
  int positionInBlock() {
    return next < limit ? next - first : 0;
  }

  /** Returns the end of the block that had the last byte. */
  int blockEnd() {
    return blocks.position();
  }

  @Override
  public int read() throws IOException {
    fill();
    return content[next++] & 0xff;
  }

  @Override
  public int read(byte[] into, int position, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    fill();
    int count = Math.min(length, limit - next);
    System.arraycopy(content, next, into, position, count);
    next += count;
    return count;
  }

  private void fill() throws IOException {
    while (next == limit) {
      nextBlock();
    }
  }

  private void nextBlock() throws IOException {
    blockStart = blocks.position();
    int header = blocks.remaining() < Integer.BYTES ? 0 : blocks.getInt();
    int length = header & ~UNCOMPRESSED;
    if (length == 0 || length > blocks.remaining()) {
      throw new EOFException("A part ends within a change");
    }
    int start = blocks.position();
    blocks.position(start + length);
    if (header != length) {
      setContent(blocks.array(), start, length);
      return;
    }
    try {
      setContent(decompressed, 0, lz4.decompress(blocks.array(), start, length, decompressed, 0));
    } catch (LZ4Exception malformed) {
      throw new IOException("A part cannot be decompressed", malformed);
    }
  }

  private void setContent(byte[] array, int position, int length) {
    content = array;
    first = position;
    next = position;
    limit = position + length;
  }
}
