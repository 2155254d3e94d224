package io.cairn.compare.servers;

import io.cairn.compare.process.Child;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import org.jspecify.annotations.Nullable;

/**
 * A running server.
 *
 * @param endpoint "host:port" for clients
 * @param metrics "host:port" of a Cairn node's metrics
 */
public record Server(Child child, String endpoint, @Nullable String metrics) {
  Server(Child child, String endpoint) {
    this(child, endpoint, null);
  }

  /** Waits until the server accepts connections. Opening a large store takes a while. */
  public void awaitListening(int seconds) throws IOException, InterruptedException {
    int port = Integer.parseInt(endpoint.substring(endpoint.indexOf(':') + 1));
    for (int tenths = 0; tenths < 10 * seconds; tenths++) {
      child.requireAlive();
      try {
        new Socket(InetAddress.getLoopbackAddress(), port).close();
        return;
      } catch (ConnectException notYet) {
        Thread.sleep(100);
      }
    }
    throw child.failure("does not listen after " + seconds + " s");
  }
}
