package io.cairn.client.internal;

import io.cairn.v1.WatchResponse;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The flow control of one watch stream: decides when the next message is requested. A program
 * simply reads two messages ahead. A node that forwards thousands of watches cannot afford that, so
 * its streams share a {@link Budget}. Thread-safe.
 */
public final class ReadAhead {
  private static final int MESSAGES = 2;

  /** With a budget, messages are requested until so many bytes wait. */
  private static final int BYTES = 64 << 10;

  /** Each stream may hold this much in any case, so that slow watches starve no quiet one. */
  private static final int OWN_BYTES = 2 << 10;

  /** The approximate memory of a parsed message or change, besides its bytes. */
  private static final int OBJECT_BYTES = 200;

  /** The memory for all messages that have arrived and were not taken. */
  public record Budget(LongSupplier mostBytes, AtomicLong usedBytes) {}

  /**
   * Whether to buffer a message, and whether to cancel its stream. After a cancellation, the watch
   * opens a new stream at its cursor, so no change is lost.
   */
  public enum Verdict {
    KEEP,
    KEEP_AND_REQUEST,
    KEEP_AND_END,
    DROP_AND_END
  }

  private final @Nullable Budget budget;
  private long heldBytes;

  /** While no message is requested, the connection buffers up to a window, which is charged. */
  private boolean isPaused;

  private boolean hasEnded;

  public ReadAhead(@Nullable Budget budget) {
    this.budget = budget;
  }

  public int firstRequest() {
    return budget == null ? MESSAGES : 1;
  }

  public synchronized Verdict onArrived(WatchResponse message) {
    if (budget == null) {
      return Verdict.KEEP;
    }
    long bytes = bytes(message);
    if (hasEnded
        || (heldBytes + bytes > OWN_BYTES
            && budget.usedBytes.get() >= budget.mostBytes.getAsLong())) {
      return Verdict.DROP_AND_END;
    }
    heldBytes += bytes;
    long usedBytes = budget.usedBytes.addAndGet(bytes);
    if (heldBytes < BYTES) {
      return Verdict.KEEP_AND_REQUEST;
    }
    if (usedBytes >= budget.mostBytes.getAsLong() / 2) { // windows must leave room for messages
      return Verdict.KEEP_AND_END;
    }
    isPaused = true;
    budget.usedBytes.addAndGet(Network.RELAY_WINDOW_BYTES);
    return Verdict.KEEP;
  }

  /** Returns true if another message is to be requested. */
  public synchronized boolean onTaken(WatchResponse message) {
    if (budget == null || hasEnded) {
      return !hasEnded;
    }
    heldBytes -= bytes(message);
    boolean resumes = isPaused && heldBytes < BYTES;
    isPaused &= !resumes;
    budget.usedBytes.addAndGet(-bytes(message) - (resumes ? Network.RELAY_WINDOW_BYTES : 0));
    return resumes;
  }

  /** Gives the memory back, because no further message will be taken. */
  public synchronized void end() {
    if (budget != null && !hasEnded) {
      budget.usedBytes.addAndGet(-heldBytes - (isPaused ? Network.RELAY_WINDOW_BYTES : 0));
    }
    hasEnded = true;
  }

  private static long bytes(WatchResponse message) {
    return message.getSerializedSize() + (1L + message.getChangesCount()) * OBJECT_BYTES;
  }
}
