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
  private ByteBuffer block = ByteBuffer.allocate(0);
  private int blockStart;

  BlockInput(byte[] bytes, int firstBlock) {
    blocks = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).position(firstBlock);
  }

  StoredChange readChange() throws IOException {
    return StoredChange.read(fields);
  }

  /** Returns the position of the block that has the next byte. */
  int blockStart() {
    return block.hasRemaining() ? blockStart : blockEnd();
  }

  /** Returns the position of the next byte in its decompressed block. */
  int positionInBlock() {
    return block.hasRemaining() ? block.position() : 0;
  }

  /** Returns the end of the block that had the last byte. */
  int blockEnd() {
    return blocks.position();
  }

  @Override
  public int read() throws IOException {
    return block().get() & 0xff;
  }

  @Override
  public int read(byte[] into, int position, int length) throws IOException {
    int count = length == 0 ? 0 : Math.min(length, block().remaining());
    block.get(into, position, count);
    return count;
  }

  private ByteBuffer block() throws IOException {
    while (!block.hasRemaining()) {
      nextBlock();
    }
    return block;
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
      block = blocks.slice(start, length);
      return;
    }
    try {
      LZ4SafeDecompressor lz4 = LZ4Factory.safeInstance().safeDecompressor();
      block =
          ByteBuffer.wrap(
              decompressed, 0, lz4.decompress(blocks.array(), start, length, decompressed, 0));
    } catch (LZ4Exception malformed) {
      throw new IOException("A part cannot be decompressed", malformed);
    }
  }
}
