package io.cairn.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import java.util.Map;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;

/** The block cache fits into every machine or container. */
class MemoryPlanProperties {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  @Property
  void theDefaultFitsWhereverTheRestFits(
      @ForAll @LongRange(min = 64 * MIB, max = 4096 * GIB) long available,
      @ForAll @LongRange(min = 32 * MIB, max = 64 * GIB) long heap) {
    MemoryPlan plan = MemoryPlan.of(available, heap, storage(0));
    assertThat(plan.blockCache()).isGreaterThanOrEqualTo(MemoryPlan.MIN_CACHE_BYTES);
    assertThat(plan.writeBuffers()).isEqualTo(256 * MIB);
    boolean restFits = plan.total() - plan.blockCache() + MemoryPlan.MIN_CACHE_BYTES <= available;
    assertThat(plan.fits()).isEqualTo(restFits);
    assertThat(plan.toString().contains("too much")).isEqualTo(!restFits);
  }

  @Property
  void moreMemoryIsNeverASmallerCache(
      @ForAll @LongRange(min = 64 * MIB, max = 4096 * GIB) long available,
      @ForAll @LongRange(min = 0, max = GIB) long more) {
    assertThat(MemoryPlan.of(available + more, GIB, storage(0)).blockCache())
        .isGreaterThanOrEqualTo(MemoryPlan.of(available, GIB, storage(0)).blockCache());
    assertThat(MemoryPlan.embeddedBlockCacheBytes(available))
        .isBetween(MemoryPlan.MIN_CACHE_BYTES, 256 * MIB);
  }

  @Property
  void whatIsConfiguredHolds(
      @ForAll @LongRange(min = MIB, max = 1024 * GIB) long blockCache,
      @ForAll @LongRange(min = 64 * MIB, max = 4096 * GIB) long available) {
    assertThat(MemoryPlan.of(available, GIB, storage(blockCache)).blockCache())
        .isEqualTo(blockCache);
  }

  @Example
  void sizesThatPeopleHave() {
    assertThat(blockCacheMib(1, 256)).isEqualTo(28);
    assertThat(blockCacheMib(4, 1024)).isEqualTo(796);
    assertThat(blockCacheMib(16, 1024)).isEqualTo(4096);
    assertThat(blockCacheMib(64, 911)).isEqualTo(16_384);
    assertThat(blockCacheMib(16, 128)).isEqualTo(512);
  }

  @Property
  void theDefaultsFitFromHalfAGibibyteOn(
      @ForAll @LongRange(min = 512 * MIB, max = 64 * GIB) long available) {
    NodeConfig.Storage defaults =
        NodeConfigLoader.load(Map.of(), Map.of(), null).config().storage();
    assertThat(MemoryPlan.of(available, Math.min(GIB, available / 4), defaults).fits()).isTrue();
  }

  private static long blockCacheMib(long availableGib, long heapMib) {
    return MemoryPlan.of(availableGib * GIB, heapMib * MIB, storage(0)).blockCache() / MIB;
  }

  private static NodeConfig.Storage storage(long blockCacheBytes) {
    return new NodeConfig.Storage(blockCacheBytes, 32 * MIB, 256 * MIB, 128 * MIB, 0, MIB, 4);
  }
}
