package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Capability;
import io.cairn.cli.TestShell;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests whose metadata {@code cairn cluster status} shows while a disk is being replaced. */
class ClusterStatusCommandTest {
  private volatile boolean hasEmptyNodeAnswered;

  @ParameterizedTest
  @CsvSource({"shop, metadata version 7", "another, metadata version 0"})
  void aNodeWithAnEmptyDiskDoesNotHideItsCluster(String otherCluster, String shown)
      throws IOException {
    FakeNode empty = new FakeNode(3, "shop", 0);
    FakeNode other = new FakeNode(1, otherCluster, 7);
    try {
      String endpoints = empty.address() + "," + other.address();
      TestShell.Result result =
          new TestShell().run("cluster", "status", "--endpoints", endpoints, "--timeout", "1m");
      assertThat(result.out()).as(result.err()).contains(shown);
    } finally {
      empty.server.shutdownNow();
      other.server.shutdownNow();
    }
  }

  /** A node with metadata is unavailable until the one without has answered. */
  private final class FakeNode extends ClusterGrpc.ClusterImplBase {
    private final int nodeId;
    private final long version;
    private final ResponseHeader header;
    private final Server server;

    FakeNode(int nodeId, String cluster, long version) throws IOException {
      this.nodeId = nodeId;
      this.version = version;
      header = ResponseHeader.newBuilder().setClusterId(cluster).setNodeId("" + nodeId).build();
      InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      server = NettyServerBuilder.forAddress(address).addService(this).build().start();
    }

    String address() {
      return "127.0.0.1:" + server.getPort();
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeResponse> answer) {
      DescribeResponse.Builder cluster =
          DescribeResponse.newBuilder()
              .addAllCapabilities(Capability.names())
              .setHeader(header)
              .setVersion(version);
      if (version == 0) {
        hasEmptyNodeAnswered = true;
      } else if (hasEmptyNodeAnswered) {
        cluster.addNodes(
            NodeDescription.newBuilder().setNodeId(nodeId).setClientAddress(address()));
      } else {
        answer.onError(Status.UNAVAILABLE.asException());
        return;
      }
      answer.onNext(cluster.build());
      answer.onCompleted();
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
      answer.onNext(StatusResponse.newBuilder().setHeader(header).build());
      answer.onCompleted();
    }
  }
}
