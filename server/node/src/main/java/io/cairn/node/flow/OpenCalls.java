package io.cairn.node.flow;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap of the client port's calls and their parsed requests. It also covers those that
 * {@link Admission} never sees: a request whose client does not end it, a pipelined message that
 * waits for its answers to be read, and the calls of services without a budget. Thread-safe.
 */
public final class OpenCalls {
  /** The approximate heap of an open call in gRPC and Netty, with a small request. */
  public static final int CALL_BYTES = 2 << 10;

  /** Larger requests leave a reserve for those up to this size, such as pipelined batches. */
  private static final long SMALL_BYTES = 256 << 10;

  private final long limitBytes;
  private final long reserveBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  /**
   * @param leastBytes what must fit in any case: the admitted requests, and one more
   */
  public OpenCalls(long heapBytes, long leastBytes) {
    limitBytes = Math.max(heapBytes / 4, leastBytes);
    reserveBytes = heapBytes / 16;
  }

  /** Changes the bytes that one call holds. Returns false, and changes nothing, without room. */
  public boolean tryResize(long heldBytes, long newBytes) {
    long more = newBytes - heldBytes;
    long limit = newBytes <= SMALL_BYTES ? limitBytes + reserveBytes : limitBytes;
    if (more != 0 && usedBytes.addAndGet(more) > limit && more > 0) {
      usedBytes.addAndGet(-more);
      return false;
    }
    return true;
  }
}
