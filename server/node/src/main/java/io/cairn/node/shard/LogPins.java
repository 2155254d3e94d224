package io.cairn.node.shard;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** Keeps a log from being trimmed while copies of its store still need the records. Thread-safe. */
public final class LogPins {
  private final List<Pin> pins = new CopyOnWriteArrayList<>();

  Pin add() {
    Pin pin = new Pin();
    pins.add(pin);
    return pin;
  }

  /** Returns the first offset that the log must keep. Forgets the pins that have expired. */
  long heldOffset(boolean isShortOfSpace) {
    long held = Long.MAX_VALUE;
    if (pins.isEmpty()) {
      return held;
    }
    long now = System.nanoTime();
    pins.removeIf(pin -> pin.isOver(now));
    for (Pin pin : pins) {
      long offset = pin.offset;
      if (offset == Pin.WHOLE_LOG) {
        return 0;
      }
      held = isShortOfSpace ? held : Math.min(held, offset);
    }
    return held;
  }

  /** Keeps the whole log while the store is copied, and then the records that follow the copy. */
  public static final class Pin implements AutoCloseable {
    private static final long FOR_RECEIVER_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long WHOLE_LOG = -1;

    private volatile long offset = WHOLE_LOG;
    private volatile boolean closed;
    private volatile long keptUntilNanos = System.nanoTime();

    /** From now on keeps only the records from this offset, and none while space is short. */
    public void onCopied(long appliedOffset) {
      offset = appliedOffset;
    }

    /** Keeps the log for a while longer, even after this pin is closed. */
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
