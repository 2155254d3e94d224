package io.cairn.replication.metadata;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Forwards connections to a loopback port. The answers arrive late, as from a starved machine. */
@SuppressWarnings("FutureReturnValueIgnored") // a task that fails ends its connection
final class SlowLink implements AutoCloseable {
  private final ServerSocket entrance = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final ExecutorService readers = Executors.newCachedThreadPool();
  private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private volatile boolean blocked;

  SlowLink(int port, Duration delay) throws IOException {
    readers.submit(() -> {
      while (true) {
        Socket caller = entrance.accept();
        sockets.add(caller);
        if (blocked) {
          continue;
        }
        try {
          Socket called = new Socket(InetAddress.getLoopbackAddress(), port);
          sockets.add(called);
          readers.submit(() -> forward(caller, called, Duration.ZERO));
          readers.submit(() -> forward(called, caller, delay));
        } catch (IOException notStartedYet) {
          caller.close();
        }
      }
    });
  }

  int port() {
    return entrance.getLocalPort();
  }

  /** Silently drops all that the present connections carry, like a firewall that has lost them. */
  void forget() {
    forgotten.addAll(sockets);
  }

  /** Forgets the present connections, and all that are made before {@link #open}. */
  void block() {
    blocked = true;
    forget();
  }

  void open() {
    blocked = false;
  }

  private void forward(Socket from, Socket to, Duration delay) {
    byte[] buffer = new byte[1 << 16];
    try {
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        byte[] bytes = Arrays.copyOf(buffer, count);
        if (!forgotten.contains(from)) {
          later(delay, () -> to.getOutputStream().write(bytes));
        }
      }
    } catch (IOException broken) {
      throw new UncheckedIOException(broken);
    } finally {
      later(delay, to::close);
    }
  }

  private void later(Duration delay, Step step) {
    Callable<Boolean> task =
        () -> {
          step.run();
          return true;
        };
    writer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private interface Step {
    void run() throws IOException;
  }

  @Override
  public void close() throws IOException {
    entrance.close();
    for (Socket socket : sockets) {
      socket.close();
    }
    readers.shutdownNow();
    writer.shutdownNow();
  }
}
