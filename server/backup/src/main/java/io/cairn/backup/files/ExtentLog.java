package io.cairn.backup.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a restore where each shard's changes are in a backup. It is the storage of a {@code
 * RunIndex}. A backup's files consist of compressed blocks, in which the changes of all shards are
 * mixed. An {@link Extent} names consecutive blocks of one file that have changes of one shard.
 *
 * <p>The extents of all shards are appended to one temporary (<i>scratch</i>) file. Each record
 * there points to its shard's previous record, so memory holds only one position per shard. If an
 * extent has only a few changes, this log can hold a <i>copy</i> of them instead, which saves a
 * read from the backup.
 *
 * <p>The log's tail is buffered in memory, and grows there if the file cannot be written. A
 * position counts the bytes of the file, and then those of the tail. One thread appends; afterwards
 * any may read.
 */
final class ExtentLog implements AutoCloseable {
  private static final int TAIL_BYTES = 1 << 20;

  /** No more copies of changes are taken once the scratch file has this size. */
  private static final long COPY_BYTES = 256 << 20;

  /**
   * A record is the position of the shard's previous record, the extent, and a CRC of those two.
   */
  private static final int CHECKED_BYTES = Long.BYTES + Extent.BYTES;

  private static final int RECORD_BYTES = CHECKED_BYTES + Integer.BYTES;
  private static final long NONE = -1;

  private final Path scratch;

  /** By shard, the position of its newest record, or {@link #NONE}. */
  private final long[] lastPositions;

  private ByteBuffer tail = ByteBuffer.allocate(TAIL_BYTES);
  private @Nullable FileChannel file;
  private long fileBytes;
  private boolean isUnwritable;

  ExtentLog(Path scratch, int shards) {
    this.scratch = scratch;
    lastPositions = new long[shards];
    Arrays.fill(lastPositions, NONE);
  }

  void add(int shard, Extent extent) {
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES).putLong(lastPositions[shard]);
    extent.write(record);
    record.putInt(Extent.crcOf(record.array(), 0, CHECKED_BYTES));
    lastPositions[shard] = append(record.array());
  }

  boolean takesCopies() {
    return !isUnwritable && fileBytes < COPY_BYTES;
  }

  /**
   * Stores a copy of a shard's changes as one uncompressed block, and adds an extent that points to
   * that block instead of into the backup.
   *
   * @param encoded the changes, which must fit into one block
   * @param changes their number
   * @param isOrdered true if each is a put whose key is above those of all earlier changes of the
   *     shard
   */
  void addCopy(int shard, byte[] encoded, int changes, boolean isOrdered) {
    int length = Integer.BYTES + encoded.length;
    ByteBuffer block = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    block.putInt(encoded.length | BlockInput.UNCOMPRESSED).put(encoded);
    int crc = Extent.crcOf(block.array(), 0, length);
    add(
        shard,
        new Extent(Extent.IN_LOG, append(block.array()), length, crc, 0, changes, isOrdered));
  }

  private long append(byte[] bytes) {
    if (bytes.length > tail.remaining()) {
      makeRoom();
    }
    long position = fileBytes + tail.position();
    tail.put(bytes);
    return position;
  }

  private void makeRoom() {
    tail.flip();
    try {
      if (file == null) {
        file = ScratchFile.open(scratch);
      }
      while (tail.hasRemaining()) {
        file.write(tail, fileBytes + tail.position());
      }
      fileBytes += tail.limit();
      tail.clear();
    } catch (IOException failed) {
      isUnwritable = true;
      tail = ByteBuffer.allocate(2 * tail.capacity()).put(tail.rewind());
    }
  }

  /** Returns a shard's extents in the order in which they were added. */
  List<Extent> extents(int shard) throws IOException {
    List<Extent> extents = new ArrayList<>();
    for (long position = lastPositions[shard]; position != NONE; ) {
      ByteBuffer record = ByteBuffer.wrap(read(position, RECORD_BYTES));
      check(record.array(), CHECKED_BYTES, record.getInt(CHECKED_BYTES));
      position = record.getLong();
      extents.add(Extent.read(record));
    }
    return extents.reversed();
  }

  /** Returns the changes that {@link #addCopy} has stored, encoded as one block. */
  byte[] blocks(Extent copy) throws IOException {
    byte[] blocks = read(copy.position(), copy.length());
    check(blocks, blocks.length, copy.crc());
    return blocks;
  }

  private byte[] read(long position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    if (file == null || position >= fileBytes) {
      tail.get((int) (position - fileBytes), bytes.array());
    } else {
      while (bytes.hasRemaining() && file.read(bytes, position + bytes.position()) >= 0) {}
    }
    return bytes.array();
  }

  private void check(byte[] bytes, int length, int crc) throws IOException {
    if (Extent.crcOf(bytes, 0, length) != crc) {
      throw new IOException("A scratch file in " + scratch + " is damaged");
    }
  }

  @Override
  public void close() {
    if (file != null) {
      ScratchFile.close(file);
    }
  }
}
