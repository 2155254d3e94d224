package io.cairn.backup.files;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;

/**
 * Writes LZ4 frames of independent blocks into one buffer. Values that are compressed or encrypted
 * already do not shrink, so after each failed attempt more blocks are stored as they are. Not
 * thread-safe.
 */
final class BlockOutput {
  /** The magic number, the flags for independent blocks of 64 KiB, and their checksum. */
  private static final byte[] FRAME_HEADER = HexFormat.of().parseHex("04224d18604082");

  private static final int MAX_SKIPPED_BLOCKS = 15;

  /**
   * Native code, unless it cannot be unpacked into the temporary folder. Reading stays with the
   * library's Java code, because a file may come from anywhere.
   */
  private final LZ4Compressor lz4 = LZ4Factory.fastestInstance().fastCompressor();

  private final ByteBuffer block = ByteBuffer.allocate(BlockInput.BLOCK_BYTES);
  private final byte[] compressed = new byte[lz4.maxCompressedLength(BlockInput.BLOCK_BYTES)];
  private ByteBuffer frame =
      ByteBuffer.allocate(BlockInput.BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN).put(FRAME_HEADER);
  private int failures;
  private int blocksToSkip;

  /** Begins the next frame in the place of the one that has ended. */
  void reset() {
    frame.clear().put(FRAME_HEADER);
  }

  int size() {
    return frame.position();
  }

  void write(byte[] bytes, int position, int length) {
    for (int done = 0; done < length; ) {
      int count = Math.min(length - done, block.remaining());
      block.put(bytes, position + done, count);
      done += count;
      if (!block.hasRemaining()) {
        endBlock();
      }
    }
  }

  /** Ends the frame, and lends its bytes. */
  ByteBuffer end() {
    if (block.position() > 0) {
      endBlock();
    }
    return frame.putInt(0).flip();
  }

  private void endBlock() {
    int length = block.position();
    int needed = frame.position() + length + 2 * Integer.BYTES;
    if (needed > frame.capacity()) {
      frame = ByteBuffer.allocate(needed + needed / 4).order(frame.order()).put(frame.flip());
    }
    if (!tryToCompress(length)) {
      frame.putInt(length | BlockInput.UNCOMPRESSED).put(block.array(), 0, length);
    }
    block.clear();
  }

  /** Writes the block only if that saves a sixteenth. */
  private boolean tryToCompress(int length) {
    if (blocksToSkip > 0) {
      blocksToSkip--;
      return false;
    }
    int shrunk = lz4.compress(block.array(), 0, length, compressed, 0);
    if (shrunk >= length - length / 16) {
      blocksToSkip = failures;
      failures = Math.min(failures + 1, MAX_SKIPPED_BLOCKS);
      return false;
    }
    failures = 0;
    frame.putInt(shrunk).put(compressed, 0, shrunk);
    return true;
  }
}
