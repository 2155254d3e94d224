package io.cairn.node.flow;

import io.cairn.api.Failure;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Admission control: the node's budget for the bytes of requests and responses in flight ({@code
 * limits.max-in-flight}). A call that does not fit is refused, which bounds all queues that
 * requests pass through. A call that returns values holds its {@link Share} until the answer has
 * been sent. Other writes hold their bytes until they are answered. A shutdown closes the budget,
 * and waits until all bytes are returned. Thread-safe.
 */
public final class Admission {
  /**
   * Approximate bytes that a request needs besides its key and value: for objects, buffers and
   * queues.
   */
  public static final int CALL_BYTES = 512;

  /**
   * If the heap has no room beyond the limit, unread results may keep the limit divided by this
   * number.
   */
  private static final int KEPT_PARTS = 4;

  /** A call or a stream whose results hold bytes of this budget. */
  public interface Results extends Holder {
    long heldBytes();
  }

  private final Account heap;

  /** Opens once the budget is closed and no bytes are in flight. */
  private final CountDownLatch empty = new CountDownLatch(1);

  private final List<Collection<? extends Results>> streams = new CopyOnWriteArrayList<>();
  private volatile long unreadBytes;
  private volatile boolean closed;

  public Admission(Account heap) {
    this.heap = heap;
  }

  /** Admits a call. Returns null, or the reason why it is refused. */
  public @Nullable Failure enterOrRefuse(long bytes) {
    boolean fits = tryTake(bytes);
    if (closed) { // checked last, so that a shutdown sees the bytes of each call that was admitted
      leave(fits ? bytes : 0);
      return Failure.SHUTTING_DOWN;
    }
    return fits ? null : Failure.OVERLOADED;
  }

  /**
   * Takes more bytes for a call that was admitted, even if the node refuses new calls by now.
   * Returns false if the budget is used up.
   */
  boolean tryTake(long bytes) {
    return heap.tryTake(bytes, unreadBytes);
  }

  /** Like {@link #tryTake}, with three times the usual maximum; see {@link Share#tryCover}. */
  boolean tryOverdraw(long bytes) {
    return heap.tryTake(bytes, 2 * mostBytes());
  }

  /**
   * Takes the bytes of a value that a call has read. Always succeeds if nothing else is in flight:
   * the value may be larger than this node's budget, because it was written under other limits.
   *
   * @param heldBytes bytes that the call holds already
   */
  boolean tryTakeValue(long heldBytes, long bytes) {
    return tryTake(bytes) || heap.used().compareAndSet(heldBytes, heldBytes + bytes);
  }

  /**
   * Registers streams whose unread results {@link #onTick} measures, and may evict.
   *
   * @param open a live view of the streams of one kind
   */
  public void watch(Collection<? extends Results> open) {
    streams.add(open);
  }

  /**
   * Keeps results that their clients do not read from displacing other calls. Their bytes are added
   * to the limit, up to twice its size if the heap has room. Beyond that, the idlest streams are
   * evicted. Only one thread may call it.
   */
  public void onTick(long nowNanos) {
    Map<Results, Long> unread = new HashMap<>();
    for (Collection<? extends Results> open : streams) {
      for (Results stream : open) {
        long bytes = stream.idleNanos(nowNanos) > 0 ? stream.heldBytes() : 0;
        if (bytes > 0) {
          unread.put(stream, bytes);
        }
      }
    }
    long keptBytes = unread.values().stream().mapToLong(Long::longValue).sum();
    unreadBytes = Math.min(keptBytes, mostBytes());
    long allowedBytes = Math.max(heap.limit(mostBytes()) - limitBytes(), limitBytes() / KEPT_PARTS);
    while (keptBytes > allowedBytes) {
      Results idlest = Holder.idlestOrNull(unread.keySet(), nowNanos);
      if (idlest == null) {
        return;
      }
      keptBytes -= Objects.requireNonNull(unread.remove(idlest));
      idlest.evict();
    }
  }

  /** Returns bytes that a call has taken. */
  public void leave(long bytes) {
    if (heap.used().addAndGet(-bytes) == 0 && closed) {
      empty.countDown();
    }
  }

  /** Refuses everything from now on. */
  public void close() {
    closed = true;
    if (heap.used().get() == 0) {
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
    return heap.used().get();
  }

  /** The present limit, which is lower while the node's other work fills the heap. */
  public long limitBytes() {
    return heap.limit();
  }

  /** The limit on a node that does nothing else. */
  public long mostBytes() {
    return heap.most();
  }
}
