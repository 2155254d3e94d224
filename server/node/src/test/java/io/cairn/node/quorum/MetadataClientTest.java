package io.cairn.node.quorum;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.node.TestNodes;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.HastyTimer;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.MetadataVersion;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.WatchMetadataRequest;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetadataClientTest {
  private static final int CONTROLLER = 3;

  private volatile boolean firstIsSilent;

  /** Another program may have the address that a node had, and accept the connection. */
  @Test
  void anotherNodeIsAskedWhenTheFirstStaysSilent(@TempDir Path temporary) throws IOException {
    leaves(observer -> {}, temporary);
  }

  @Test
  void anotherNodeIsAskedWhenTheFirstKnowsNoController(@TempDir Path temporary) throws IOException {
    leaves(observer -> observer.onNext(version(0)), temporary);
  }

  @Test
  void anotherNodeIsAskedWhenTheFirstFallsSilent(@TempDir Path temporary) throws IOException {
    leaves(
        observer -> {
          firstIsSilent = true;
          observer.onNext(version(2));
        },
        temporary);
  }

  private static MetadataVersion version(int controller) {
    return MetadataVersion.newBuilder()
        .setController(controller)
        .setMetadata(ByteString.copyFrom(MetadataCodec.encode(ClusterMetadata.empty())))
        .build();
  }

  private void leaves(Answers first, Path temporary) throws IOException {
    String run = InProcessServerBuilder.generateName();
    Executor unlessSilent =
        task -> {
          if (!firstIsSilent) {
            task.run();
          }
        };
    Server silent = serve(run + "silent:1", unlessSilent, first);
    Server member =
        serve(run + "member:1", Runnable::run, observer -> observer.onNext(version(CONTROLLER)));
    HastyTimer timer = new HastyTimer();
    try (DataDirectory directory = TestNodes.openDirectory(temporary.resolve("data"));
        MetadataClient client =
            new MetadataClient(
                directory,
                List.of(member(2, "silent"), member(CONTROLLER, "member")),
                address -> InProcessChannelBuilder.forName(run + address).build(),
                timer,
                new FailStop(failure -> {}))) {
      client.start();
      await().until(() -> client.metadata().controllerOrNone() == CONTROLLER);
    } finally {
      timer.shutdownNow();
      silent.shutdownNow();
      member.shutdownNow();
    }
  }

  private interface Answers {
    void to(StreamObserver<MetadataVersion> observer);
  }

  private static Server serve(String name, Executor executor, Answers answers) throws IOException {
    return InProcessServerBuilder.forName(name)
        .executor(executor)
        .addService(
            new PeerGrpc.PeerImplBase() {
              @Override
              public void watchMetadata(
                  WatchMetadataRequest request, StreamObserver<MetadataVersion> observer) {
                answers.to(observer);
              }
            })
        .build()
        .start();
  }

  private static NodeConfig.Member member(int nodeId, String host) {
    return new NodeConfig.Member(nodeId, new Address(host, 1), 2);
  }
}
