package io.cairn.replication.metadata;

import static io.cairn.replication.metadata.RatisCluster.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.metadata.RatisOptions.Peer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A quorum with TLS whose connections die without any error. */
@Tag("cluster")
@Tag("drawn")
class RatisConnectionsTest {
  @TempDir Path directory;

  private interface Fault {
    /** Each link leads to one member's port, in the order of the node ids. */
    void run(RatisCluster cluster, List<SlowLink> links) throws Exception;
  }

  @Test
  void connectionsThatAFirewallHasForgottenAreReplaced() throws Exception {
    with((cluster, links) -> {
      int follower = cluster.controller() % 3 + 1;
      links.get(follower - 1).forget();

      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(2)));
    });
  }

  @Test
  void aControllerWhosePortIsClosedHandsOverAndCatchesUpOnceItOpens() throws Exception {
    with((cluster, links) -> {
      int closed = cluster.controller();
      RatisMetadata other = cluster.member(closed % 3 + 1);
      links.get(closed - 1).block();
      cluster.member(closed).standAside(true);
      await().atMost(LIMIT).until(() -> cluster.controller() != closed);
      RatisCluster.applyBy(other, Changes.minInsyncReplicas(2));

      await().atMost(LIMIT).until(() -> other.unreachedMembers().equals(Set.of(closed)));
      await().atMost(LIMIT).until(cluster.member(closed)::isVoting);
      await().atMost(LIMIT).until(() -> cluster.member(closed).unreachedMembers().isEmpty());
      assertThat(cluster.controller()).isNotEqualTo(closed);

      links.get(closed - 1).open();
      await().atMost(LIMIT).until(() -> other.unreachedMembers().isEmpty());
      cluster.awaitAllKnow(RatisCluster.applyBy(other, Changes.minInsyncReplicas(3)));
    });
  }

  private void with(Fault fault) throws Exception {
    Map<Integer, Peer> places = new HashMap<>();
    try (RatisCluster cluster =
            new RatisCluster(
                3,
                3,
                directory,
                own -> RatisSlownessTest.through(places, own).withTls(RatisFaultsTest.TLS));
        SlowLink one = new SlowLink(cluster.peers.get(0).port(), Duration.ZERO);
        SlowLink two = new SlowLink(cluster.peers.get(1).port(), Duration.ZERO);
        SlowLink three = new SlowLink(cluster.peers.get(2).port(), Duration.ZERO)) {
      List<SlowLink> links = List.of(one, two, three);
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        places.put(nodeId, new Peer(nodeId, "127.0.0.1", links.get(nodeId - 1).port()));
      }
      cluster.startAll(1, 2, 3);
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      fault.run(cluster, links);
    }
  }
}
