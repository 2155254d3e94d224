package io.cairn.backup;

import static io.cairn.replication.core.Utf8.key;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.position.Cut;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.CutRequest;
import io.cairn.v1.CutResponse;
import io.cairn.v1.CutStep;
import io.cairn.v1.SplitShard;
import io.grpc.ManagedChannel;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class CutCoordinatorTest {
  private CairnNode node;
  private CairnClient client;

  @BeforeEach
  void start(@TempDir Path directory) {
    node = TestNodes.start(directory);
    client = Recording.client(node);
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void aCutLiesBetweenTheWritesBeforeAndAfterItInEachShard() throws InterruptedException {
    SplitShard split = SplitShard.newBuilder().setAt(ByteString.copyFromUtf8("m")).build();
    client.change(ChangeRequest.newBuilder().setSplitShard(split).build());
    await().until(() -> client.describe().getShardsCount() == 2);
    long low = put("a");
    long high = put("z");

    Cut cut = null;
    try (CutCoordinator cutCoordinator = new CutCoordinator(address -> TestNodes.channel(node))) {
      while (cut == null) {
        try {
          cut = cutCoordinator.take(client.describe());
        } catch (CutDroppedException dropped) { // a shard may still be opening its epoch
          assertThat(dropped.isLasting()).isFalse();
        }
      }
    }

    assertThat(cut.bounds().spans()).hasSize(2);
    assertThat(cut.contains(key("a"), low) && cut.contains(key("z"), high)).isTrue();
    assertThat(cut.contains(key("a"), put("a")) || cut.contains(key("z"), put("z"))).isFalse();
  }

  @Test
  void aStalledCallerLosesItsCutAndWritesContinue() throws Exception {
    ManagedChannel channel = TestNodes.channel(node);
    try {
      BlockingClientCall<CutRequest, CutResponse> call =
          ClusterGrpc.newBlockingV2Stub(channel).cut();
      call.read();
      call.write(CutRequest.newBuilder().setStep(CutStep.CUT_STEP_PAUSE).build());
      long bound = call.read().getBounds(0).getOffset();
      assertThat(put("a")).isEqualTo(bound);
      call.write(CutRequest.newBuilder().setStep(CutStep.CUT_STEP_RESUME).build());
      assertThat(call.read().getObstacle()).startsWith("Shard 0 did not stay paused");

      BlockingClientCall<CutRequest, CutResponse> wrong =
          ClusterGrpc.newBlockingV2Stub(channel).cut();
      wrong.read();
      wrong.write(CutRequest.newBuilder().setStep(CutStep.CUT_STEP_RESUME).build());
      assertThatThrownBy(wrong::read).hasMessageContaining("INVALID_ARGUMENT: A cut has two steps");
    } finally {
      channel.shutdownNow();
    }
  }

  private long put(String key) {
    return client.put(key.getBytes(UTF_8), new byte[1]);
  }
}
