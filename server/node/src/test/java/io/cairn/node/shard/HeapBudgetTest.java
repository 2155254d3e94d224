package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.replication.core.replica.NodeBudget;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapBudgetTest {
  /** The last third is for the shards themselves, and for watches. */
  @ParameterizedTest
  @ValueSource(longs = {256, 384, 1024, 16_384})
  void allThatWritesCanFillTakesAtMostTwoThirdsOfTheHeap(long mebibytes) {
    HeapBudget heap =
        new HeapBudget(mebibytes << 20, NodeConfigLoader.load(Map.of(), Map.of(), null).config());
    NodeBudget.Limits replicas = heap.replicas();

    long sum =
        heap.inFlightBytes()
            + Math.max(replicas.followerBytes(), heap.outboxBytes())
            + replicas.windowOperations() * NodeBudget.WINDOW_ENTRY_BYTES
            + heap.batchBytes()
            + heap.recentBytes()
            + heap.gapsBytes();

    assertThat(sum).isLessThanOrEqualTo(heap.heapBytes() * 2 / 3);
  }
}
