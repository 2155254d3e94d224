package io.cairn.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.shard.TestEngines;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.storage.InMemoryStore;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UsageMeterTest {
  @TempDir Path directory;

  /** No shard is split for such a node to lead, because two shards cost more time than one. */
  @Test
  void aNodeIsBusyIfOtherProcessesUseMostOfItsMachineForAWhile() {
    UsageMeter meter = new UsageMeter(new TestEngines(directory, new InMemoryStore()), () -> 0.6);
    meter.measure(List.of(), ClusterMetadata.empty());
    assertThat(meter.usage().busy()).isFalse();
    for (int second = 0; second < 3 * Rate.SECONDS; second++) {
      meter.measure(List.of(), ClusterMetadata.empty());
    }
    assertThat(meter.usage().busy()).isTrue();
  }
}
