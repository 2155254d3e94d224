package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which records a replica reports as lost when its shard has moved to other nodes. */
class WithdrawalTest {
  private final ClusterScenario cluster = new ClusterScenario();

  @BeforeEach
  void writeARecordThatFollowersDoNotKnowToBeCommitted() {
    cluster.run("start");
    assertThat(cluster.run("put 1 a 1 eventual"))
        .contains("node 3 = FOLLOWER epoch 1, log end 2, watermark 1");
  }

  @Test
  void aFollowerLosesNothingThatItsLeaderWrote() {
    assertThat(cluster.run("remove 3")).contains("metadata: epoch 1, leader 1, in sync [1, 2]");

    assertThat(cluster.run("withdraw 3"))
        .contains("node 3 no longer holds the shard, and keeps 0 records");
  }

  @Test
  void aFollowerKeepsTheRecordsOfALeaderThatHasFailed() {
    cluster.run("isolate 2");
    cluster.run("isolate 1");
    cluster.run("fail 3");
    cluster.run("fail 1");

    assertThat(cluster.run("withdraw 3"))
        .contains("node 3 no longer holds the shard, and keeps 1 records");
  }
}
