package io.cairn.storage.hint;

import static io.cairn.storage.hint.NoHintException.require;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A cursor over the entries of one block of a table file. An entry stores only the part of its key
 * that differs from the key before it. An entry with a whole key is a <i>restart point</i>, where
 * reading may begin. Damaged bytes lead to wrong entries or to a {@link RuntimeException}.
 */
final class BlockEntries {
  /** A block is followed by its type of compression, and by a checksum. */
  static final int TRAILER_BYTES = 5;

  /** Limits what a damaged length can allocate. The index of a table file has about 100 KiB. */
  static final int MAX_BLOCK_BYTES = 4 << 20;

  private static final byte UNCOMPRESSED = 0;
  private static final byte LZ4 = 4;

  /** The bits of a block's last word that count its restart points. */
  private static final int RESTARTS_MASK = (1 << 28) - 1;

  private byte[] bytes = new byte[0];
  private int position;
  private int end;

  private byte[] key = new byte[128];
  private int keyLength;
  private boolean isRestart;
  private int valuePosition;
  private long blockOffset;
  private long blockLength;

  /** Starts at a restart point. */
  BlockEntries ofEntries(byte[] entries, int from, int to) {
    bytes = entries;
    position = from;
    end = to;
    keyLength = 0;
    return this;
  }

  /** Starts at the first entry of a block as the file has it, with its trailer. */
  BlockEntries ofBlock(byte[] block, int length) {
    ofEntries(block, 0, length - TRAILER_BYTES);
    if (isCompressed(block, length)) {
      require(block[end] == LZ4, "a block has an unknown compression");
      byte[] plain = new byte[length(varint())];
      require(NativeCalls.decompress(block, position, end, plain), "a block is damaged");
      ofEntries(plain, 0, plain.length);
    }
    int restarts = littleEndian(bytes).getInt(end - Integer.BYTES) & RESTARTS_MASK;
    end -= (restarts + 1) * Integer.BYTES;
    require(end >= 0, "a block is damaged");
    return this;
  }

  static boolean isCompressed(byte[] block, int length) {
    return block[length - TRAILER_BYTES] != UNCOMPRESSED;
  }

  static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  static int length(long bytes) {
    require(bytes >= 0 && bytes <= MAX_BLOCK_BYTES, "a block is too large");
    return (int) bytes;
  }

  /**
   * Moves to the next entry of an index, whose value is a {@link #block}. Between restart points it
   * has only the change in size, because each block follows the one before.
   */
  boolean nextOfIndex() {
    if (position >= end) {
      return false;
    }
    readKey(length(varint()), length(varint()));
    if (isRestart) {
      blockOffset = varint();
      blockLength = varint() + TRAILER_BYTES;
    } else {
      long zigzag = varint();
      blockOffset += blockLength;
      blockLength += (zigzag >>> 1) ^ -(zigzag & 1);
    }
    return true;
  }

  /** Moves to the next entry of the metaindex or of the properties, which has a {@link #name}. */
  boolean nextNamed() {
    if (position >= end) {
      return false;
    }
    int shared = length(varint());
    int own = length(varint());
    int valueLength = length(varint());
    readKey(shared, own);
    valuePosition = position;
    position += valueLength;
    return true;
  }

  private void readKey(int shared, int own) {
    require(shared <= keyLength, "a block is damaged");
    keyLength = length(shared + own);
    if (keyLength > key.length) {
      key = Arrays.copyOf(key, keyLength);
    }
    System.arraycopy(bytes, position, key, shared, own);
    position += own;
    isRestart = shared == 0;
  }

  private long varint() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[position++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  /** Returns the uncompressed block, in which {@link #position} counts. */
  byte[] bytes() {
    return bytes;
  }

  /** Returns where the next entry begins. */
  int position() {
    return position;
  }

  /** Returns true if reading may begin at the next entry, or there is none. */
  boolean isBeforeRestart() {
    return position >= end || bytes[position] == 0;
  }

  boolean isAtEnd() {
    return position >= end;
  }

  /** Returns the key without its last {@code suffixBytes}. */
  byte[] key(int suffixBytes) {
    return Arrays.copyOf(key, keyLength - suffixBytes);
  }

  /** Returns true if the key, without its last {@code suffixBytes}, sorts before another one. */
  boolean isBefore(byte[] other, int suffixBytes) {
    return Arrays.compareUnsigned(key, 0, keyLength - suffixBytes, other, 0, other.length) < 0;
  }

  Extent block() {
    return new Extent(blockOffset, blockLength);
  }

  String name() {
    return new String(key, 0, keyLength, StandardCharsets.ISO_8859_1);
  }

  /** Returns the value of a named entry as a number. */
  long number() {
    return value().varint();
  }

  /** Returns the value of a named entry as the place of a block. */
  Extent namedBlock() {
    BlockEntries value = value();
    return new Extent(value.varint(), value.varint() + TRAILER_BYTES);
  }

  private BlockEntries value() {
    return new BlockEntries().ofEntries(bytes, valuePosition, position);
  }
}
