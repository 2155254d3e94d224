package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.RatisOptions.Peer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A quorum whose members answer late, as they do on starved machines. */
@Tag("cluster")
@Tag("drawn")
class RatisSlownessTest {
  private static final Duration DELAY = Duration.ofMillis(600);

  @TempDir Path directory;

  @Test
  void membersThatAnswerLateElectALeaderAndAgree() throws Exception {
    Map<Integer, Peer> slow = new HashMap<>();
    try (RatisCluster cluster = new RatisCluster(3, 3, directory, own -> through(slow, own));
        SlowLink one = new SlowLink(cluster.peers.get(0).port(), DELAY);
        SlowLink two = new SlowLink(cluster.peers.get(1).port(), DELAY);
        SlowLink three = new SlowLink(cluster.peers.get(2).port(), DELAY)) {
      slow.put(1, new Peer(1, "127.0.0.1", one.port()));
      slow.put(2, new Peer(2, "127.0.0.1", two.port()));
      slow.put(3, new Peer(3, "127.0.0.1", three.port()));
      cluster.startAll(1, 2, 3);

      ClusterMetadata agreed = cluster.apply(Changes.minInsyncReplicas(1));

      assertThat(agreed.version()).isPositive();
      cluster.awaitAllKnow(agreed);
    }
  }

  /** The options of a member that reaches the others through their slow links. */
  static RatisOptions through(Map<Integer, Peer> slow, RatisOptions own) {
    Map<Integer, Peer> others = new HashMap<>(slow);
    others.remove(own.self().nodeId());
    return own.at(others);
  }
}
