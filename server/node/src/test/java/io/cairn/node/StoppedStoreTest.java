package io.cairn.node;

import static io.cairn.node.TestNodes.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreException.Category;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store that an error has stopped is reopened, and the node says so meanwhile. */
@Timeout(120)
class StoppedStoreTest extends OwnNodeTest {

  @ParameterizedTest
  @EnumSource(names = {"CORRUPTION", "FAILED"})
  void afterAPassingErrorTheNodeServesAgain(Category error) throws Exception {
    startFailing(Map.of());
    kv.put(put("before", "1"));
    awaitApplied(node);

    engines.failApplies(error, 1);
    kv.put(put("during", "2"));
    awaitApplied(node);

    assertThat(engines.reopenings()).isOne();
    assertThat(TestNodes.get(kv, "before")).isEqualTo("1");
    assertThat(TestNodes.get(kv, "during")).isEqualTo("2");
    assertThat(TestNodes.http(node, "/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void whileTheErrorLastsTheNodeIsUnreadyAndTriesAgain() throws Exception {
    startFailing(Map.of());
    engines.failReopenings(true);
    engines.failApplies(Category.FAILED, 1);
    kv.put(put("k", "v"));
    await().until(() -> engines.reopenings() >= 2);

    assertThat(node.problems()).anyMatch(each -> each.contains("store of shard 0 has stopped"));
    assertThat(
            ClusterGrpc.newBlockingStub(channel)
                .status(StatusRequest.getDefaultInstance())
                .getShardsList())
        .singleElement()
        .matches(ShardStatus::getStalled);
    assertThat(TestNodes.http(node, "/readyz").body()).contains("store of shard 0 has stopped");

    engines.failReopenings(false);
    awaitApplied(node);
    assertThat(TestNodes.get(kv, "k")).isEqualTo("v");
    assertThat(TestNodes.http(node, "/readyz").statusCode()).isEqualTo(200);
  }

  @Test
  void aNodeThatIsClosedWithAStoppedStoreLosesNothing() throws Exception {
    startFailing(Map.of("drain-timeout", "10ms"));
    engines.failReopenings(true);
    engines.failApplies(Category.FAILED, 1);
    kv.put(put("k", "v"));
    await().until(() -> engines.reopenings() > 0);
    stop();
    start();
    assertThat(TestNodes.get(kv, "k")).isEqualTo("v");
  }

  private static void awaitApplied(CairnNode node) {
    ReplicaStatus status = node.shards().get(0).status();
    await()
        .until(
            () -> node.failureOrNull() != null || status.appliedOffset() == status.logEndOffset());
    assertThat(node.failureOrNull()).isNull();
  }
}
