package io.cairn.client.internal;

import io.cairn.v1.WatchResponse;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The flow control of one watch stream: decides when the next message is requested from gRPC. A
 * message is <i>held</i> from its arrival until the watch's reader <i>takes</i> it. Thread-safe.
 *
 * <p>The client of a program has no budget, and simply reads two messages ahead. A node that
 * forwards thousands of watches cannot afford that, so its streams share a {@link Budget} of
 * memory. Such a stream requests one message after another until it holds 64 KiB, and then pauses
 * until its reader has caught up. If the budget is short, the stream is cancelled instead.
 */
public final class ReadAhead {
  /** Without a budget, the number of messages that are requested or held at a time. */
  private static final int MESSAGES = 2;

  /** With a budget, a stream requests messages until it holds this many bytes. */
  private static final int BYTES = 64 << 10;

  /**
   * A stream may hold this many bytes even if the budget is used up, so that watches with slow
   * readers do not starve a watch that has few changes.
   */
  private static final int OWN_BYTES = 2 << 10;

  /** The approximate memory of a parsed message or change, besides its bytes. */
  private static final int OBJECT_BYTES = 200;

  /**
   * The memory that all streams of a node share for the messages that they hold.
   *
   * @param mostBytes returns the present limit
   * @param usedBytes the bytes of all held messages, plus a window for each paused stream
   */
  public record Budget(LongSupplier mostBytes, AtomicLong usedBytes) {}

  /**
   * Whether to buffer a message, and whether to cancel its stream. After a cancellation, the watch
   * opens a new stream at its cursor, so no change is lost.
   */
  public enum Verdict {
    /** Hold the message. The next is requested when {@link ReadAhead#onTaken} says so. */
    KEEP,

    /** Hold the message, and request the next one now. */
    KEEP_AND_REQUEST,

    /** Hold the message, and cancel the stream. */
    KEEP_AND_END,

    /** Discard the message, and cancel the stream. */
    DROP_AND_END
  }

  private final @Nullable Budget budget;
  private long heldBytes;
  private int heldMessages;

  /**
   * True while the stream holds so much that it requests no message. The sender can still fill the
   * HTTP/2 flow-control window, which gRPC buffers, so a whole window is charged to the budget for
   * as long as the pause lasts.
   */
  private boolean isPaused;

  private boolean hasEnded;

  public ReadAhead(@Nullable Budget budget) {
    this.budget = budget;
  }

  public synchronized Verdict onArrived(WatchResponse message) {
    if (budget == null) {
      // Asking now, on the event loop, spares the reader a task for that loop.
      return ++heldMessages < MESSAGES ? Verdict.KEEP_AND_REQUEST : Verdict.KEEP;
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
    // A pause costs a whole window. It is allowed only while less than half of the budget is used,
    // so that the windows of paused streams leave room for the messages of the others.
    if (usedBytes >= budget.mostBytes.getAsLong() / 2) {
      return Verdict.KEEP_AND_END;
    }
    isPaused = true;
    budget.usedBytes.addAndGet(Network.RELAY_WINDOW_BYTES);
    return Verdict.KEEP;
  }

  /** Returns true if another message is to be requested. */
  public synchronized boolean onTaken(WatchResponse message) {
    if (budget == null || hasEnded) {
      return !hasEnded && heldMessages-- == MESSAGES;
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
