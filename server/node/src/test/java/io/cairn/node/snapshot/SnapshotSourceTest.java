package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.NoLinks;
import io.cairn.node.shard.Shards;
import io.cairn.node.shard.TestEngines;
import io.cairn.node.shard.TestStores;
import io.cairn.node.thread.FailStop;
import io.cairn.peer.v1.FetchSnapshotRequest;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotSourceTest {
  private final FailStop failStop = new FailStop(failure -> {});

  @Test
  void theCallForAShardThatIsNotHereEndsWithTheReason(@TempDir Path directory) throws IOException {
    Shards none =
        Shards.open(
            List.of(),
            HeapAccount.ofThisProcess(NodeConfigLoader.load(Map.of(), Map.of(), null).config()),
            new TestEngines(Path.of(""), TestStores.UNUSED),
            failStop,
            new NodeMetrics(Integer.MAX_VALUE),
            new NoLinks(),
            new ProcessId(1, new UUID(0, 1), 1));
    String name = InProcessServerBuilder.generateName();
    ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
    try (SnapshotSource source = new SnapshotSource(none, directory, 1 << 20, failStop)) {
      Server server =
          InProcessServerBuilder.forName(name).addService(serve(source)).build().start();
      try {
        StatusRuntimeException refused =
            catchThrowableOfType(
                StatusRuntimeException.class,
                () ->
                    PeerGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(10, TimeUnit.SECONDS)
                        .fetchSnapshot(FetchSnapshotRequest.newBuilder().setShard(3).build())
                        .next());
        assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.FAILED_PRECONDITION);
        assertThat(refused).hasMessageContaining("no shard 3");
      } finally {
        server.shutdownNow();
      }
    } finally {
      channel.shutdownNow();
      none.stop(0);
    }
  }

  private static PeerGrpc.PeerImplBase serve(SnapshotSource source) {
    return new PeerGrpc.PeerImplBase() {
      @Override
      public void fetchSnapshot(
          FetchSnapshotRequest request, StreamObserver<SnapshotPart> observer) {
        source.send(request, (ServerCallStreamObserver<SnapshotPart>) observer);
      }
    };
  }
}
