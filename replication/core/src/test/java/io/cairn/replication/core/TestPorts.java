package io.cairn.replication.core;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * Loopback ports for servers of tests. The system chooses them, and gives them to nobody else while
 * this process runs, not even while the server is stopped.
 */
public final class TestPorts {
  /** On Linux a server can listen on a port that a bound, non-listening socket reserves. */
  private static final boolean MAY_HOLD = System.getProperty("os.name").equals("Linux");

  private static final Queue<Socket> HELD = new ConcurrentLinkedQueue<>();

  private TestPorts() {}

  /** Returns ports that no other call in this process has returned. */
  public static List<Integer> take(int count) {
    List<Socket> sockets = Stream.generate(TestPorts::bind).limit(count).toList();
    List<Integer> ports = sockets.stream().map(Socket::getLocalPort).toList();
    if (!MAY_HOLD) {
      sockets.forEach(TestPorts::close);
    }
    return ports;
  }

  private static Socket bind() {
    Socket socket = new Socket();
    try {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      HELD.add(socket); // else garbage collection would close it
      return socket;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
