package io.cairn.reliability;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Random;

/**
 * Computes the value of a key's n-th write from the key and n alone. A value that is read therefore
 * shows which write made it, and whether a byte of it is wrong.
 */
final class Content {
  private static final int HEADER_BYTES = 4 + 8;
  private static final int LARGE_BYTES = 60_000;

  private Content() {}

  static ByteString key(int index) {
    return ByteString.copyFrom(
        String.format(Locale.ROOT, "key-%06d", index), StandardCharsets.US_ASCII);
  }

  /**
   * @return the index of a key, or -1 if the experiment did not write it
   */
  static int index(ByteString key) {
    String text = key.toString(StandardCharsets.US_ASCII);
    return text.matches("key-\\d{6}") ? Integer.parseInt(text.substring(4)) : -1;
  }

  /** True if the write is a delete. Sequence number 0 means "never written". */
  static boolean isDelete(int index, long sequence) {
    return sequence == 0 || mix(index, sequence) % 16 == 0;
  }

  static ByteString value(int index, long sequence) {
    Random random = new Random(mix(index, sequence));
    int length = HEADER_BYTES + (random.nextInt(200) == 0 ? LARGE_BYTES : random.nextInt(400));
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    ByteBuffer.wrap(bytes).putInt(index).putLong(sequence);
    return ByteString.copyFrom(bytes);
  }

  /**
   * Returns the sequence number of the write that made this value; -1 if the value cannot belong to
   * this key.
   */
  static long sequence(int index, ByteString value) {
    if (value.size() < HEADER_BYTES) {
      return -1;
    }
    ByteBuffer bytes = value.asReadOnlyByteBuffer();
    return bytes.getInt() == index ? bytes.getLong() : -1;
  }

  private static long mix(int index, long sequence) {
    long hash = (index * 0x9E3779B97F4A7C15L) ^ (sequence * 0xC2B2AE3D27D4EB4FL);
    hash ^= hash >>> 29;
    return (hash * 0xBF58476D1CE4E5B9L) >>> 8;
  }
}
