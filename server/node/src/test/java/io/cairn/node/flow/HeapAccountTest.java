package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.flow.HeapAccount.Use;
import io.cairn.replication.core.replica.NodeBudget;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapAccountTest {
  private static final long STEP_BYTES = 64 << 10;

  /** Java reports about nine tenths of the configured heap. */
  private static HeapAccount account(long mebibytes) {
    return new HeapAccount(
        new HeapBudget(
            (mebibytes << 20) / 9 * 8, NodeConfigLoader.load(Map.of(), Map.of(), null).config()));
  }

  private static long fill(HeapAccount heap, Use use) {
    while (heap.of(use).tryTake(STEP_BYTES)) {}
    return heap.of(use).used().get();
  }

  private static void hold(HeapAccount heap, long shards) {
    heap.onShards(shards);
  }

  @ParameterizedTest
  @ValueSource(longs = {128, 256, 384, 1024, 16_384})
  void everythingTogetherLeavesAFifthOfTheHeapFree(long mebibytes) {
    List<Use> order = new ArrayList<>(EnumSet.complementOf(EnumSet.of(Use.SHARDS)));
    for (int seed = 0; seed < 20; seed++) {
      HeapAccount heap = account(mebibytes);
      HeapBudget budget = heap.budget();
      hold(heap, seed % 2 == 0 ? 1 : budget.mostBytes(Use.SHARDS) / HeapBudget.SHARD_BYTES);
      Collections.shuffle(order, new Random(seed));

      long sum =
          HeapBudget.NODE_BYTES
              + heap.of(Use.SHARDS).used().get()
              + budget.replicationBytes()
              + budget.replicas().windowOperations() * NodeBudget.WINDOW_ENTRY_BYTES
              + budget.recentBytes()
              + budget.gapsBytes();
      for (Use use : order) {
        sum += fill(heap, use);
      }

      assertThat(sum).as("in the order %s", order).isLessThanOrEqualTo(budget.heapBytes() * 4 / 5);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {128, 256, 1024})
  void anIdleNodeHasRoomForAFullBurstOfRequestsAndOfWritesAtOnce(long mebibytes) {
    HeapAccount heap = account(mebibytes);
    hold(heap, 100);

    assertThat(heap.of(Use.REQUESTS).tryTake(heap.budget().mostBytes(Use.REQUESTS))).isTrue();
    assertThat(heap.of(Use.WRITES).tryTake(heap.budget().replicas().pendingBytes())).isTrue();
  }

  @Test
  void requestsAndWritesKeepTheirReservesWhateverElseIsHeld() {
    HeapAccount heap = account(256);
    hold(heap, 500);
    EnumSet.range(Use.PEER_BACKLOG, Use.BATCH_BUFFERS).forEach(use -> fill(heap, use));

    assertThat(heap.budget().problemOrNull(500)).isNull();
    assertThat(fill(heap, Use.REQUESTS)).isGreaterThan(14 << 20);
    assertThat(fill(heap, Use.WRITES)).isGreaterThan(18 << 20);
  }

  @Test
  void newShardsDisplaceWatchesButABurstDoesNot() {
    HeapAccount heap = account(128);
    fill(heap, Use.WATCHES);
    heap.of(Use.WRITES).used().set(heap.budget().mostBytes(Use.WRITES));
    assertThat(heap.displacesWatches()).isFalse();

    hold(heap, 200);

    assertThat(heap.displacesWatches()).isTrue();
  }
}
