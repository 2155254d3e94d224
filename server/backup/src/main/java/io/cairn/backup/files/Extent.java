package io.cairn.backup.files;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Consecutive blocks of a backup part that contain changes of one shard, possibly mixed with those
 * of other shards.
 *
 * @param part the number of the part, or {@link #IN_LOG}
 * @param position of the first block in its file
 * @param crc the checksum that the blocks had when the whole part was checked
 * @param skippedBytes of the first decompressed block, before the first change
 * @param changes the number of the shard's changes
 * @param isOrdered true if each change is a put whose key is above all that the shard's earlier
 *     changes concern
 */
record Extent(
    int part,
    long position,
    int length,
    int crc,
    int skippedBytes,
    int changes,
    boolean isOrdered) {
  /** Stands for the part if the changes were copied to the {@link ExtentLog}. */
  static final int IN_LOG = 0;

  static final int BYTES = 5 * Integer.BYTES + Long.BYTES + 1;

  void write(ByteBuffer out) {
    out.putInt(part).putLong(position).putInt(length).putInt(crc);
    out.putInt(skippedBytes).putInt(changes).put((byte) (isOrdered ? 1 : 0));
  }

  static Extent read(ByteBuffer in) {
    return new Extent(
        in.getInt(),
        in.getLong(),
        in.getInt(),
        in.getInt(),
        in.getInt(),
        in.getInt(),
        in.get() != 0);
  }

  static int crcOf(byte[] bytes, int position, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, position, length);
    return (int) crc.getValue();
  }
}
