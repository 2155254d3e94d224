package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeStartException;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerChannelsTest {
  private static final Path FILES = Path.of("src/test/resources/tls");

  @TempDir Path directory;

  private NodeConfig.Tls tls() {
    return new NodeConfig.Tls(
        directory.resolve("node.pem"), FILES.resolve("client.key"), null, FILES.resolve("ca.pem"));
  }

  @Test
  void aCertificateThatIsBeingReplacedKeepsNoChannelFromOpening() throws IOException {
    Path certificate = Files.copy(FILES.resolve("client.pem"), tls().certificate());
    PeerChannels channels = new PeerChannels(tls());
    Server peer = peer();
    try {
      Files.delete(certificate);
      assertConnects(channels, peer);
      Files.writeString(certificate, "-----BEGIN CERT");
      assertConnects(channels, peer);
    } finally {
      peer.shutdownNow();
    }
  }

  @Test
  void theFilesMustBeUsableAtTheStart() throws IOException {
    assertThatThrownBy(() -> new PeerChannels(tls()))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("node.pem");
    Files.writeString(tls().certificate(), "-----BEGIN CERT");
    assertThatThrownBy(() -> new PeerChannels(tls()))
        .isInstanceOf(NodeStartException.class)
        .hasMessageStartingWith("The TLS files cannot be used: ");
  }

  private static Server peer() throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            TlsServerCredentials.newBuilder()
                .keyManager(
                    FILES.resolve("server.pem").toFile(), FILES.resolve("server.key").toFile())
                .trustManager(FILES.resolve("ca.pem").toFile())
                .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                .build())
        .build()
        .start();
  }

  private static void assertConnects(PeerChannels channels, Server peer) {
    ManagedChannel channel = channels.open("127.0.0.1:" + peer.getPort());
    try {
      await()
          .untilAsserted(
              () -> assertThat(channel.getState(true)).isEqualTo(ConnectivityState.READY));
    } finally {
      channel.shutdownNow();
    }
  }
}
