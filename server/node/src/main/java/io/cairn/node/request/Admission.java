package io.cairn.node.request;

import io.cairn.api.Failure;
import io.cairn.node.shard.HeapAccount;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The node's budget of bytes in flight, which bounds all queues that requests pass through. A write
 * holds its bytes until it is answered, a read holds its {@link Share} until the answer has been
 * sent. Any thread.
 */
public final class Admission {
  /**
   * Approximate bytes that a request needs besides its key and value: for objects, buffers and
   * queues.
   */
  public static final int CALL_BYTES = 512;

  private final HeapAccount.Part heap;
  private final AtomicLong inFlightBytes;
  private final CountDownLatch empty = new CountDownLatch(1);
  private final IdleHolders idleHolders = new IdleHolders(this);
  private volatile long unreadBytes;
  private volatile boolean closed;

  public Admission(HeapAccount.Part heap) {
    this.heap = heap;
    inFlightBytes = heap.usedBytes();
  }

  /** Admits a call. Returns null, or the reason why it is refused. */
  public @Nullable Failure enterOrRefuse(long bytes) {
    if (fits(inFlightBytes.addAndGet(bytes)) && !closed) {
      return null;
    }
    leave(bytes);
    return closed ? Failure.SHUTTING_DOWN : Failure.OVERLOADED;
  }

  /**
   * Takes more bytes for a call that was admitted, even if the node refuses new calls by now.
   * Returns false if the budget is used up.
   */
  boolean tryTake(long bytes) {
    if (fits(inFlightBytes.addAndGet(bytes))) {
      return true;
    }
    leave(bytes);
    return false;
  }

  /**
   * Takes the bytes of a value that a call has read. Always succeeds if nothing else is in flight:
   * the value may be larger than this node's budget, because it was written under other limits.
   *
   * @param heldBytes bytes that the call holds already
   */
  boolean tryTakeValue(long heldBytes, long bytes) {
    long now = inFlightBytes.addAndGet(bytes);
    if (now == heldBytes + bytes || fits(now)) {
      return true;
    }
    leave(bytes);
    return false;
  }

  private boolean fits(long allBytes) {
    return heap.allows(allBytes) || allBytes <= heap.limitBytes(unreadBytes);
  }

  public IdleHolders idleHolders() {
    return idleHolders;
  }

  /** Returns the room for unread results that the heap has beside the limit now. */
  long spareBytes() {
    return heap.limitBytes(mostBytes()) - limitBytes();
  }

  /** Raises the limit by the results that wait for their clients, to twice its size at most. */
  void setUnreadBytes(long bytes) {
    unreadBytes = Math.min(bytes, mostBytes());
  }

  public void leave(long bytes) {
    if (inFlightBytes.addAndGet(-bytes) == 0 && closed) {
      empty.countDown();
    }
  }

  /** Refuses everything from now on. */
  public void close() {
    closed = true;
    if (inFlightBytes.get() == 0) {
      empty.countDown();
    }
  }

  /**
   * Waits until the last request has been answered. Returns false on timeout. Called after {@link
   * #close}.
   */
  public boolean awaitEmpty(long timeoutMillis) throws InterruptedException {
    return empty.await(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** The part of {@link #inFlightBytes} by which the limit is raised. */
  public long unreadBytes() {
    return unreadBytes;
  }

  public long inFlightBytes() {
    return inFlightBytes.get();
  }

  /** The present limit, which is lower while the node's other work fills the heap. */
  public long limitBytes() {
    return heap.limitBytes();
  }

  /** The limit on a node that does nothing else. */
  public long mostBytes() {
    return heap.mostBytes();
  }
}
