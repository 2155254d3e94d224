package io.cairn.compare.redis;

import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.netty.channel.EventLoop;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A connection that is flushed by hand, as Lettuce advises for many commands: all commands started
 * while handling one batch of answers go out in one write.
 */
final class Connection {
  private final StatefulRedisConnection<byte[], byte[]> connection;
  private final EventLoop loop;
  private final AtomicBoolean planned = new AtomicBoolean();

  Connection(StatefulRedisConnection<byte[], byte[]> connection, EventLoop loop) {
    this.connection = connection;
    this.loop = loop;
    connection.setAutoFlushCommands(false);
  }

  RedisAsyncCommands<byte[], byte[]> commands() {
    return connection.async();
  }

  /** Schedules a flush on the connection's thread, unless one is already scheduled. */
  void flushSoon() {
    if (planned.compareAndSet(false, true)) {
      loop.execute(() -> {
        planned.set(false);
        connection.flushCommands();
      });
    }
  }

  /** Runs the work on the connection's thread, after its present work. */
  void later(Runnable work) {
    loop.execute(work);
  }
}
