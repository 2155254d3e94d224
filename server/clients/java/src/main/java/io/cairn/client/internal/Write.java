package io.cairn.client.internal;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.Limits;
import io.cairn.v1.WriteId;
import org.jspecify.annotations.Nullable;

/**
 * The sizes of a write, and the id by which the node recognises it if it is sent again.
 *
 * <p>All attempts have the same client id and sequence number. The id also has an attempt number
 * and a <i>seen offset</i>: a high watermark of the shard that the client saw before the first
 * attempt, so that any attempt lies at or after it in the log. A leader remembers only the ids of
 * recent writes. If it does not know an id, the seen offset tells it whether the write is new, or
 * may have been applied and forgotten.
 *
 * <p>While every earlier attempt was certainly refused, the next one counts as the first again and
 * carries the newest offset that the client has seen. Once an attempt may have been applied, the
 * offset stays fixed and the attempt number grows.
 *
 * <p>A node that forwards a write keeps the id that its caller gave, if there is one.
 */
public final class Write {

  private final long clientId;
  private final long sequence;
  private final int keyBytes;
  private final int valueBytes;

  /** For a forwarded write that came with an id, the attempt number in that id; otherwise 0. */
  private final int givenAttempt;

  private long seenOffset;
  private int attempt;

  /**
   * A write with the client's next sequence number.
   *
   * @param keyBytes of the longest key; 0 if one is empty
   * @param valueBytes of the longest value; 0 if it has none
   */
  public Write(CallState client, int keyBytes, int valueBytes) {
    this.clientId = client.clientId();
    this.sequence = client.nextSequence();
    this.keyBytes = keyBytes;
    this.valueBytes = valueBytes;
    givenAttempt = 0;
  }

  /**
   * A write that a node has checked and passes on.
   *
   * @param given the caller's id, whose offset must not change; the default instance for none
   */
  public Write(CallState client, WriteId given) {
    givenAttempt = given.getAttempt();
    clientId = givenAttempt == 0 ? client.clientId() : given.getClientId();
    sequence = givenAttempt == 0 ? client.nextSequence() : given.getSequence();
    seenOffset = given.getSeenOffset();
    keyBytes = 1; // the node has checked the real sizes, and these pass refusalOrNull
    valueBytes = 0;
  }

  /**
   * False if a retry here cannot overcome this failure. That is so if the leader has refused the
   * seen offset of a caller's id as too old, because only the caller that made the id may change
   * it.
   */
  boolean mayOvercome(FailureStatus failure) {
    return givenAttempt == 0 || failure.failure() != Failure.SEEN_OFFSET_TOO_OLD;
  }

  /**
   * Returns why the write is invalid; null if it is valid. The node checks the sizes too, but a
   * request above the message limit would never reach that check.
   */
  @Nullable FailureStatus refusalOrNull(Limits limits) {
    if (keyBytes == 0) {
      return FailureStatus.ofRead(
          Failure.KEY_EMPTY, "The key is empty; it must have at least 1 byte.");
    }
    if (keyBytes > limits.getMaxKeyBytes()) {
      return Oversize.tooLarge(Failure.KEY_TOO_LARGE, "key", keyBytes, limits.getMaxKeyBytes());
    }
    if (valueBytes > limits.getMaxValueBytes()) {
      return Oversize.tooLarge(
          Failure.VALUE_TOO_LARGE, "value", valueBytes, limits.getMaxValueBytes());
    }
    return null;
  }

  /**
   * The id of the next attempt.
   *
   * @param maybeApplied true if an earlier attempt may have been applied, or may still be
   * @param newestOffset the newest offset of the shard that the client has seen
   */
  WriteId nextId(boolean maybeApplied, long newestOffset) {
    if (givenAttempt != 0) {
      // The caller's number is kept, except that a retry here must not look like a first attempt.
      attempt = maybeApplied && givenAttempt == 1 ? 2 : givenAttempt;
    } else if (maybeApplied) {
      attempt++;
    } else {
      attempt = 1;
      seenOffset = newestOffset;
    }
    return WriteId.newBuilder()
        .setClientId(clientId)
        .setSequence(sequence)
        .setSeenOffset(seenOffset)
        .setAttempt(attempt)
        .build();
  }

  /** True if the last attempt followed one that may have been applied. */
  public boolean isRepeated() {
    return attempt != 1;
  }

  /** The offset that the last attempt carried. */
  long seenOffset() {
    return seenOffset;
  }
}
