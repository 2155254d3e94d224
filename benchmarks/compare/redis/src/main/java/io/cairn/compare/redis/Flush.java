package io.cairn.compare.redis;

import io.netty.channel.EventLoop;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends all commands that were started since the last flush, once the connection's thread has no
 * other work.
 */
final class Flush {
  private final EventLoop loop;
  private final Runnable send;
  private final AtomicBoolean planned = new AtomicBoolean();

  Flush(EventLoop loop, Runnable send) {
    this.loop = loop;
    this.send = send;
  }

  /** Schedules a flush on the connection's thread, unless one is already scheduled. */
  void soon() {
    if (planned.compareAndSet(false, true)) {
      loop.execute(
          () -> {
            planned.set(false);
            send.run();
          });
    }
  }

  /** Runs the work on the connection's thread, after its present work. */
  void later(Runnable work) {
    loop.execute(work);
  }
}
