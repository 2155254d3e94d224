package io.cairn.node.shard;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The reasons why a shard's log must not be trimmed. Any thread may use it. */
final class LogPins {
  private final List<Pin> pins = new CopyOnWriteArrayList<>();

  Shard.LogPin add() {
    Pin pin = new Pin();
    pins.add(pin);
    return pin;
  }

  /** True if there is none left. Forgets those that have expired. */
  boolean isEmpty() {
    long now = System.nanoTime();
    pins.removeIf(pin -> pin.isOver(now));
    return pins.isEmpty();
  }

  private static final class Pin implements Shard.LogPin {
    private static final long FOR_RECEIVER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private volatile boolean closed;
    private volatile long keptUntilNanos = System.nanoTime();

    @Override
    public void keepForReceiver() {
      keptUntilNanos = System.nanoTime() + FOR_RECEIVER_NANOS;
    }

    @Override
    public void close() {
      closed = true;
    }

    boolean isOver(long nowNanos) {
      return closed && nowNanos - keptUntilNanos >= 0;
    }
  }
}
