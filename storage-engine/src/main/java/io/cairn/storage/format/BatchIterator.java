package io.cairn.storage.format;

/** A cursor over a {@link RocksDbBatch}'s puts and deletes of single keys, in their order. */
public final class BatchIterator {
  private static final byte[] NONE = new byte[0];

  public byte[] bytes = NONE;

  /** The key, without {@link StoreFormat#KEY_SPACE} before it. */
  public int keyPosition;

  public int keyLength;

  /** The {@link StoredValue}, which is empty for a delete. */
  public int valuePosition;

  public int valueLength;

  private int position;
  private int end;

  /** Moves before the first write. */
  public BatchIterator start(RocksDbBatch batch) {
    bytes = batch.buffer();
    position = RocksDbBatch.HEADER_BYTES;
    end = (int) batch.sizeBytes();
    return this;
  }

  public boolean next() {
    while (position < end) {
      byte tag = bytes[position++];
      boolean isWrite = tag == RocksDbBatch.TAG_PUT || tag == RocksDbBatch.TAG_DELETE;
      if (!isWrite && tag != RocksDbBatch.TAG_DELETE_RANGE) {
        position++; // the column family
      }
      keyLength = readVarint() - 1;
      keyPosition = position + 1;
      position = keyPosition + keyLength;
      boolean isDelete = tag == RocksDbBatch.TAG_DELETE || tag == RocksDbBatch.TAG_DELETE_IN_FAMILY;
      valueLength = isDelete ? 0 : readVarint();
      valuePosition = position;
      position += valueLength;
      if (isWrite) {
        return true;
      }
    }
    return false;
  }

  private int readVarint() {
    int value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[position++];
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
