package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.thread.FailStop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientPortsTest {
  @Test
  void aPortIsClosedOnlyIfItTakesNoConnection() throws IOException {
    InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
    try (ClientPorts ports = new ClientPorts(new FailStop(failure -> {}));
        ServerSocket neverAccepts = new ServerSocket(0, 5, loopback);
        Socket bound = new Socket()) {
      bound.bind(new InetSocketAddress(loopback, 0));
      String open = "localhost:" + neverAccepts.getLocalPort();
      String closed = "127.0.0.1:" + bound.getLocalPort();

      ports.maybeCheck(List.of(open, "", closed), 200);

      await().until(() -> ports.isClosed(closed));
      assertThat(List.of(open, "")).noneMatch(ports::isClosed);
    }
  }
}
