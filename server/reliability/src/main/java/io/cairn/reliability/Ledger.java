package io.cairn.reliability;

import com.google.protobuf.ByteString;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The last acknowledged and the last sent write of each key. A key has only one write under way at
 * a time. A read may therefore return the acknowledged write or one that was sent after it.
 */
final class Ledger {
  private final AtomicLongArray acknowledged;
  private final AtomicLongArray attempted;

  /**
   * For each key, the sequence number of the last write sent before a crash. Of the writes up to
   * it, only the acknowledged one may ever be read again.
   */
  private final AtomicLongArray dead;

  Ledger(int keys) {
    acknowledged = new AtomicLongArray(keys);
    attempted = new AtomicLongArray(keys);
    dead = new AtomicLongArray(keys);
  }

  int keys() {
    return acknowledged.length();
  }

  /** Records that a write of the key is sent. Returns its sequence number, from 1. */
  long begin(int index) {
    return attempted.incrementAndGet(index);
  }

  void acknowledge(int index, long sequence) {
    acknowledged.set(index, sequence);
  }

  /**
   * Returns the number of each key's last acknowledged write. To be called before the power is cut.
   */
  long[] acknowledgedNow() {
    return copy(acknowledged);
  }

  /** Returns the number of each key's last sent write. To be called after the power is cut. */
  long[] attemptedNow() {
    return copy(attempted);
  }

  private static long[] copy(AtomicLongArray source) {
    long[] copy = new long[source.length()];
    for (int i = 0; i < copy.length; i++) {
      copy[i] = source.get(i);
    }
    return copy;
  }

  /**
   * Returns what is wrong with a value that was read; null if it is right.
   *
   * @param value null if the key is absent
   */
  @Nullable String judge(
      int index, @Nullable ByteString value, long acknowledgedSequence, long attemptedSequence) {
    String range =
        String.format(
            Locale.ROOT,
            "key-%06d: write %d acknowledged, %d sent: ",
            index,
            acknowledgedSequence,
            attemptedSequence);
    if (value == null) {
      return lastDelete(index, acknowledgedSequence, attemptedSequence) < 0
          ? range + "the key is absent"
          : null;
    }
    long sequence = Content.sequence(index, value);
    if (!mayShow(index, sequence, acknowledgedSequence, attemptedSequence)) {
      return range + "shows write " + sequence + ", " + value.size() + " bytes";
    }
    if (!value.equals(Content.value(index, sequence))) {
      return range + "write " + sequence + " shows a wrong value of " + value.size() + " bytes";
    }
    return null;
  }

  /**
   * Accepts what was read after a crash as the truth. A write that was under way and is missing now
   * must never appear.
   */
  void settle(int index, @Nullable ByteString value) {
    long sent = attempted.get(index);
    long sequence =
        value == null
            ? lastDelete(index, acknowledged.get(index), sent)
            : Content.sequence(index, value);
    acknowledged.set(index, sequence);
    dead.set(index, sent);
  }

  private boolean mayShow(int index, long sequence, long acknowledgedSequence, long sent) {
    return sequence == acknowledgedSequence
        || (sequence > Math.max(acknowledgedSequence, dead.get(index)) && sequence <= sent);
  }

  /** Returns the last delete that a read may reflect, or -1. */
  private long lastDelete(int index, long acknowledgedSequence, long sent) {
    for (long sequence = sent; sequence >= acknowledgedSequence; sequence--) {
      if (Content.isDelete(index, sequence)
          && mayShow(index, sequence, acknowledgedSequence, sent)) {
        return sequence;
      }
    }
    return -1;
  }
}
