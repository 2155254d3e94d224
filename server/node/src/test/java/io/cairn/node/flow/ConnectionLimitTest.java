package io.cairn.node.flow;

import static io.grpc.health.v1.HealthCheckResponse.ServingStatus.NOT_SERVING;
import static io.grpc.health.v1.HealthCheckResponse.ServingStatus.SERVING;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.files.ConnectionTable;
import io.cairn.node.thread.EventLoops;
import io.cairn.node.thread.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ConnectionLimitTest {
  private final List<ManagedChannel> channels = new ArrayList<>();

  @Test
  void silentConnectionsNeitherEndACallNorKeepANewCallerOut() throws Exception {
    ConnectionTable table = new ConnectionTable(() -> 4);
    HealthStatusManager health = new HealthStatusManager();
    List<Socket> silent = new ArrayList<>();
    try (EventLoops loops = new EventLoops("test-loops", 2, new FailStop(failure -> {}))) {
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .bossEventLoopGroup(loops.group())
              .workerEventLoopGroup(loops.group())
              .channelFactory(ConnectionLimit.of(TlsFiles.listening(null, "peer"), table))
              .addService(health.getHealthService())
              .build()
              .start();
      try {
        Iterator<HealthCheckResponse> watch = watch(server);
        assertThat(watch.next().getStatus()).isEqualTo(SERVING);
        for (int i = 0; i < 40; i++) {
          silent.add(new Socket(InetAddress.getLoopbackAddress(), server.getPort()));
        }

        assertThat(watch(server).next().getStatus()).isEqualTo(SERVING);
        assertThat(table.size()).isEqualTo(4);
        silent.getFirst().setSoTimeout(30_000);
        silent
            .getFirst()
            .getInputStream()
            .readAllBytes(); // returns because the server has closed it
        health.setStatus("", NOT_SERVING);
        assertThat(watch.next().getStatus()).isEqualTo(NOT_SERVING);
      } finally {
        channels.forEach(ManagedChannel::shutdownNow);
        for (Socket socket : silent) {
          socket.close();
        }
        server.shutdownNow().awaitTermination();
      }
    }
  }

  private Iterator<HealthCheckResponse> watch(Server server) {
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    channels.add(channel);
    return HealthGrpc.newBlockingStub(channel).watch(HealthCheckRequest.getDefaultInstance());
  }
}
