package io.cairn.node.flow;

import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the requests that are still in network buffers. {@link Admission} sees a request when its
 * client has ended it, but HTTP/2 interleaves the calls of a connection, so hundreds of large ones
 * could take all buffers before that. Thread-safe.
 */
public final class PartialRequests {
  private final BufferPoolMXBean buffers =
      ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
          .filter(pool -> pool.getName().equals("direct"))
          .findAny()
          .orElseThrow();
  private final long networkBytes;
  private final AtomicLong allBytes = new AtomicLong();

  /**
   * @param networkBytes the limit of all network buffers
   */
  public PartialRequests(long networkBytes) {
    this.networkBytes = networkBytes;
  }

  /**
   * Counts more bytes of a request, and returns false if the request must be refused.
   *
   * @param countedBytes those that were counted for this request before
   * @param isLarge large requests are refused first
   */
  public boolean add(long bytes, long countedBytes, boolean isLarge) {
    long otherBytes = allBytes.getAndAdd(bytes) - countedBytes;
    if (!isLarge) {
      return otherBytes <= networkBytes / 3;
    }
    // A frame keeps the whole buffer in which it arrived, which may be ten times its size.
    return otherBytes <= networkBytes / 128
        || (otherBytes <= networkBytes / 4 && buffers.getMemoryUsed() <= networkBytes / 2);
  }

  public void remove(long countedBytes) {
    allBytes.addAndGet(-countedBytes);
  }
}
