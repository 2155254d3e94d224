package io.cairn.test;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster of three, used as an application's test would use it. */
@CairnTest(nodes = 3, settings = "limits.max-keys=7")
class CairnClusterTest {

  /** The one failover of real nodes in {@code ./mvnw verify}, so it has no tag. */
  @Test
  void writesContinueWhenTheLeaderIsKilled(DistributedKVStore store, CairnCluster cluster) {
    store.put("key", "before");
    TestNode leader = cluster.leader();

    leader.kill();

    store.put("key", "after");
    assertThat(cluster.leader()).isNotSameAs(leader);
    assertThat(cluster.followers()).hasSize(1).doesNotContain(leader);
    assertThat(store.get("key")).isEqualTo("after");
  }

  @Nested
  @Tag("cluster")
  class Later {
    @BeforeAll
    static void killANode(CairnCluster cluster) {
      cluster.followers().get(0).kill();
    }

    /** Also shows that a killed node runs again when the next test begins. */
    @Test
    void writesContinueWhenTheLeaderHangs(DistributedKVStore store, CairnCluster cluster) {
      assertThat(cluster.nodes()).hasSize(3).allMatch(TestNode::isRunning);
      TestNode leader = cluster.leader();

      leader.pause();

      store.put("key", "without it");
      assertThat(cluster.leader()).isNotSameAs(leader);
      leader.resume();
      assertThat(leader.isRunning()).isTrue();
    }
  }

  @Test
  void itsSettingsAreThoseOfTheAnnotation(CairnClient client) {
    assertThat(client.status().getLimits().getMaxKeysPerRequest()).isEqualTo(7);
  }
}
