package io.cairn.client.internal;

import io.cairn.api.CombiningQueue;
import io.cairn.api.StandingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The queue of large requests that go to one node as separate gRPC calls. HTTP/2 shares a link
 * evenly among its calls, so thousands that start together would all end late, and hold up the
 * renewals of locks. Thread-safe.
 *
 * <p>So requests are sent only while the bytes under way are below a limit, the <i>window</i>. It
 * grows while answers come quickly, and shrinks when they are slow. If even the shortest wait in
 * the queue takes a large part of a call's time, {@link StandingQueue} refuses new requests at
 * once.
 */
public final class Uploads {
  /** Requests up to this size do not queue. */
  public static final int SMALL_BYTES = 4 << 10;

  /** Each request counts as this much at least, so the window holds at most 2,048 calls. */
  static final int MIN_BYTES = 8 << 10;

  public static final long FIRST_WINDOW_BYTES = 2 << 20;
  private static final long MIN_WINDOW_BYTES = 1 << 20;
  private static final long MAX_WINDOW_BYTES = 16 << 20;

  /**
   * An answer within this time widens a full window by the size of its request. An answer that
   * takes more than twice as long narrows the window by half of that size.
   */
  private static final long TARGET_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

  /**
   * A request in the queue.
   *
   * @param sinceNanos when it was added
   * @param ticket the value that {@link StandingQueue#enter} returned, from which that class later
   *     computes how many bytes were served during the wait
   */
  private record Upload(SingleExchange<?, ?> request, long sinceNanos, long ticket) {}

  private final CombiningQueue<Upload> waiting = new CombiningQueue<>(this::send);

  // Guarded by this
  private final StandingQueue rule = new StandingQueue();
  private long windowBytes = FIRST_WINDOW_BYTES;
  private long bytesUnderWay;

  /**
   * The moving average of the time from sending a request to its answer. A new request will need
   * that long after its wait, so it is deducted from the time that the request may spend in the
   * queue.
   */
  private long latencyNanos;

  /** Returns false if the request, which has this much time left, is refused. */
  boolean tryAdd(SingleExchange<?, ?> request, long leftNanos) {
    synchronized (this) {
      if (rule.refuses(request.bytes(), leftNanos - latencyNanos, System.nanoTime())) {
        return false;
      }
      waiting.add(new Upload(request, System.nanoTime(), rule.enter(request.bytes())));
    }
    waiting.drain();
    return true;
  }

  /** The queue runs this method on one thread at a time. */
  private void send() {
    for (Upload next = waiting.peekOrNull(); next != null; next = waiting.peekOrNull()) {
      if (!next.request.isOver() && !hasRoom()) {
        return;
      }
      waiting.pollOrNull();
      boolean isSent = next.request.leaveQueue();
      onLeft(next, isSent);
      if (isSent) {
        next.request.send();
      }
    }
  }

  private synchronized void onLeft(Upload upload, boolean isSent) {
    int bytes = upload.request.bytes();
    if (isSent) {
      long nowNanos = System.nanoTime();
      rule.onServed(bytes, upload.ticket, nowNanos - upload.sinceNanos, nowNanos);
      bytesUnderWay += bytes;
    } else {
      rule.onDropped(bytes);
    }
  }

  private synchronized boolean hasRoom() {
    return bytesUnderWay < windowBytes;
  }

  synchronized long bytesUnderWay() {
    return bytesUnderWay;
  }

  synchronized void onAnswered(int bytes, long tookNanos) {
    latencyNanos += (tookNanos - latencyNanos) / 4;
    if (tookNanos < TARGET_NANOS && !hasRoom()) {
      windowBytes = Math.min(MAX_WINDOW_BYTES, windowBytes + bytes);
    } else if (tookNanos > 2 * TARGET_NANOS) {
      windowBytes = Math.max(MIN_WINDOW_BYTES, windowBytes - bytes / 2);
    }
  }

  /** Frees the room of a request that was sent. */
  void onEnded(int bytes) {
    synchronized (this) {
      bytesUnderWay -= bytes;
    }
    waiting.drain();
  }
}
