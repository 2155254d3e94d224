package io.cairn.node.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** A TCP proxy to a local port. Its connections last until one of their ends closes. */
final class Firewall {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicInteger connections = new AtomicInteger();

  Firewall(IntSupplier port) throws IOException {
    start(() -> accept(port));
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Returns how many connections it has accepted so far. */
  int connections() {
    return connections.get();
  }

  void refuseNewConnections() throws IOException {
    listener.close();
  }

  private void accept(IntSupplier port) {
    try {
      while (!listener.isClosed()) {
        Socket caller = listener.accept();
        connections.incrementAndGet();
        Socket node = new Socket(InetAddress.getLoopbackAddress(), port.getAsInt());
        start(() -> copy(caller, node));
        start(() -> copy(node, caller));
      }
    } catch (IOException closed) {
      // no more connections
    }
  }

  private static void copy(Socket from, Socket to) {
    try (to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException closed) {
      // the other direction has ended
    }
  }

  private static void start(Runnable work) {
    Thread thread = new Thread(work, "firewall");
    thread.setDaemon(true);
    thread.start();
  }
}
