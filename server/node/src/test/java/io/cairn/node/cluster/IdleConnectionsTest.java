package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class IdleConnectionsTest {
  /** Netty may accept a batch before the connections that it replaces are closed. */
  private static final int BATCH = 32;

  private final List<SocketChannel> idle = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (SocketChannel channel : idle) {
      channel.close();
    }
  }

  @Test
  void eachPortHasALimitAndStillLetsProbesAndPeersIn(@TempDir Path directory) throws IOException {
    try (TestCluster cluster =
        new TestCluster(directory, 3, TestCluster.withLongTimeouts(Map.of()))) {
      CairnNode node = cluster.start(1, "metrics-listen", "127.0.0.1:0");
      cluster.start(2);
      cluster.start(3);
      cluster.awaitInSync(3);

      List<SocketChannel> scrapers = connect(node.ports().metrics(), 100);
      try (Socket probe = new Socket(InetAddress.getLoopbackAddress(), node.ports().metrics())) {
        probe.getOutputStream().write("GET /livez HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
        assertThat(new String(probe.getInputStream().readAllBytes(), US_ASCII))
            .startsWith("HTTP/1.1 200")
            .endsWith("\r\n\r\nok\n");
      }
      assertThat(open(scrapers)).as("metrics port").isLessThanOrEqualTo(32);
      assertThat(openOnGrpc(cluster.ports(1).get(1), 1_200))
          .as("peer port")
          .isLessThan(1_024 + BATCH);
      assertThat(openOnGrpc(cluster.ports(1).get(2), 200))
          .as("metadata port")
          .isLessThan(64 + BATCH);

      cluster.stop(2);
      cluster.start(2);
      cluster.awaitInSync(3);
      try (CairnClient client = cluster.patientClient(1)) {
        assertThat(client.put(new byte[1], new byte[1])).isPositive();
      }
    }
  }

  private List<SocketChannel> connect(int port, int count) throws IOException {
    List<SocketChannel> channels = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      channels.add(
          SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
      idle.add(channels.get(i));
    }
    return channels;
  }

  /** Returns how many of this many connections are open once the server has accepted them all. */
  private int openOnGrpc(int port, int count) throws IOException {
    List<SocketChannel> channels = new ArrayList<>();
    while (channels.size() < count) {
      channels.addAll(connect(port, 50));
      try {
        channels.getLast().read(ByteBuffer.allocate(1)); // the server's greeting
      } catch (IOException closed) {
        // It was accepted too.
      }
    }
    return open(channels);
  }

  private static int open(List<SocketChannel> channels) {
    int open = 0;
    ByteBuffer buffer = ByteBuffer.allocate(1_024);
    for (SocketChannel channel : channels) {
      try {
        channel.configureBlocking(false);
        int read;
        do {
          read = channel.read(buffer.clear());
        } while (read > 0);
        open += read == 0 ? 1 : 0;
      } catch (IOException reset) {
        // It is closed.
      }
    }
    return open;
  }
}
