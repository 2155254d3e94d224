package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.node.peer.PeerCodec;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes of other releases call a node. They differ only in the version that they report. */
@Tag("cluster")
@Timeout(120)
class OldPeerTest {
  private static final ProcessId CALLER = new ProcessId(2, new UUID(1, 2), 3);

  @Test
  void onlyThePreviousReleaseAndLaterOnesAreAnswered(@TempDir Path directory) throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      Metadata sender = new Metadata();
      sender.put(
          Metadata.Key.of("cairn-sender", Metadata.ASCII_STRING_MARSHALLER),
          "2 " + PeerCodec.text(CALLER.storeId()) + " new");
      ManagedChannel channel =
          Grpc.newChannelBuilder(cluster.peerAddress(1), InsecureChannelCredentials.create())
              .intercept(MetadataUtils.newAttachHeadersInterceptor(sender))
              .build();
      try {
        PeerGrpc.PeerBlockingV2Stub node = PeerGrpc.newBlockingV2Stub(channel);
        for (String version : List.of("", "0.1.0-SNAPSHOT", "0.5.0", "0.6.0+22a0f22d")) {
          Hello old = hello(cluster, version);
          assertThatThrownBy(() -> greet(node, old))
              .hasMessageContainingAll("node 2", "before 0.7", "Stop all nodes");
          assertThatThrownBy(() -> foundingStoreId(node, old)).hasMessageContaining("before 0.7");
        }
        for (String version : List.of("0.7.0+5fdcfb8b", "0.10.0", "1.0.0")) {
          Hello answer = greet(node, hello(cluster, version));
          assertThat(
                  answer.getTakesBatches() && answer.getTakesUnchanged() && answer.getTakesProbes())
              .as("the flags that release 0.7 reads")
              .isTrue();
          assertThat(foundingStoreId(node, hello(cluster, version))).isEqualTo(answer.getStoreId());
        }
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static Hello hello(TestCluster cluster, String version) {
    Hello.Builder hello = PeerCodec.hello(cluster.node(1).identity().clusterId(), CALLER);
    hello.getReleaseBuilder().setVersion(version);
    return hello.build();
  }

  private static Hello greet(PeerGrpc.PeerBlockingV2Stub node, Hello hello)
      throws InterruptedException, StatusException {
    BlockingClientCall<PeerMessage, Hello> stream = node.stream();
    try {
      stream.write(PeerMessage.newBuilder().setHello(hello).build());
      return stream.read();
    } finally {
      stream.cancel("the test has its answer", null);
    }
  }

  private static String foundingStoreId(PeerGrpc.PeerBlockingV2Stub node, Hello hello)
      throws StatusException {
    return node.askFounding(FoundingRequest.newBuilder().setFrom(hello).build()).getStoreId();
  }
}
