package io.cairn.node;

import static io.cairn.node.TestNodes.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreException.Category;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store that an error has stopped is reopened, and the node says so meanwhile. */
@Timeout(120)
class StoppedStoreTest {

  @TempDir Path directory;

  private final AtomicReference<FailingEngines> engines = new AtomicReference<>();

  private FailingEngines engines() {
    return Objects.requireNonNull(engines.get());
  }

  @ParameterizedTest
  @EnumSource(names = {"CORRUPTION", "FAILED"})
  void afterAPassingErrorTheNodeServesAgain(Category error) throws Exception {
    try (CairnNode node = FailingEngines.start(directory, Map.of(), engines)) {
      ManagedChannel channel = TestNodes.channel(node);
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(channel);
      kv.put(put("before", "1"));
      awaitApplied(node);

      engines().failApplies(error, 1);
      kv.put(put("during", "2"));
      awaitApplied(node);

      assertThat(engines().reopenings()).isOne();
      assertThat(TestNodes.get(kv, "before")).isEqualTo("1");
      assertThat(TestNodes.get(kv, "during")).isEqualTo("2");
      assertThat(TestNodes.http(node, "/readyz").statusCode()).isEqualTo(200);
      TestNodes.close(channel);
    }
  }

  @Test
  void whileTheErrorLastsTheNodeIsUnreadyAndTriesAgain() throws Exception {
    try (CairnNode node = FailingEngines.start(directory, Map.of(), engines)) {
      ManagedChannel channel = TestNodes.channel(node);
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(channel);
      engines().failReopenings(true);
      engines().failApplies(Category.FAILED, 1);
      kv.put(put("k", "v"));
      await().until(() -> engines().reopenings() >= 2);

      assertThat(node.problems()).anyMatch(each -> each.contains("store of shard 0 has stopped"));
      assertThat(
              ClusterGrpc.newBlockingStub(channel)
                  .status(StatusRequest.getDefaultInstance())
                  .getShardsList())
          .singleElement()
          .matches(ShardStatus::getStalled);
      assertThat(TestNodes.http(node, "/readyz").body()).contains("store of shard 0 has stopped");

      engines().failReopenings(false);
      awaitApplied(node);
      assertThat(TestNodes.get(kv, "k")).isEqualTo("v");
      assertThat(TestNodes.http(node, "/readyz").statusCode()).isEqualTo(200);
      TestNodes.close(channel);
    }
  }

  @Test
  void aNodeThatIsClosedWithAStoppedStoreLosesNothing() throws Exception {
    try (CairnNode node =
        FailingEngines.start(directory, Map.of("drain-timeout", "10ms"), engines)) {
      ManagedChannel channel = TestNodes.channel(node);
      engines().failReopenings(true);
      engines().failApplies(Category.FAILED, 1);
      KvGrpc.newBlockingStub(channel).put(put("k", "v"));
      await().until(() -> engines().reopenings() > 0);
      TestNodes.close(channel);
    }
    try (CairnNode node = TestNodes.start(directory)) {
      ManagedChannel channel = TestNodes.channel(node);
      assertThat(TestNodes.get(KvGrpc.newBlockingStub(channel), "k")).isEqualTo("v");
      TestNodes.close(channel);
    }
  }

  private static void awaitApplied(CairnNode node) {
    ReplicaStatus status = node.shards().get(0).status();
    await()
        .until(
            () -> node.failureOrNull() != null || status.appliedOffset() == status.logEndOffset());
    assertThat(node.failureOrNull()).isNull();
  }
}
