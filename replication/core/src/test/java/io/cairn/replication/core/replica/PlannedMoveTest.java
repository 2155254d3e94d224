package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PlannedMoveTest {
  private final ClusterScenario cluster = new ClusterScenario();

  @Test
  void writesWaitForTheMoveAndContinueIfItNeverComes() {
    cluster.run("start");
    cluster.run("moving 1");

    assertThat(cluster.run("put 1 a 1")).noneMatch(line -> line.contains("log end 2"));
    assertThat(cluster.run("ticks 12")).contains("node 1 = LEADER epoch 1, log end 2, watermark 2");
  }
}
