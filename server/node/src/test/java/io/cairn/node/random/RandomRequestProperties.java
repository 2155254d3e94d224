package io.cairn.node.random;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Data;
import net.jqwik.api.ForAll;
import net.jqwik.api.FromData;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple.Tuple1;

/**
 * Requests of random, often invalid shape get an answer or a clear error. No node stops, and each
 * serves afterwards. The seed repeats the requests, apart from the real cursors in them.
 */
@Tag("cluster")
@Tag("drawn")
class RandomRequestProperties {
  private static final Map<String, String> SHARDS = Map.of("split-keys", "h,n");
  private static final int SMALL_BYTES = 2 << 10;

  /** The smallest records that a node accepts for these keys and values. */
  private static final Map<String, String> TIGHT =
      Map.of(
          "split-keys", "h,n",
          "limits.max-key", SMALL_BYTES + "B",
          "limits.max-value", SMALL_BYTES + "B",
          "log.max-record",
              (2 * SMALL_BYTES + Operation.MAX_OVERHEAD_BYTES + LogRecord.HEADER_BYTES) + "B");

  @Data
  Iterable<Tuple1<Long>> seeds() {
    return Seeds.orElse(2);
  }

  @Property
  @FromData("seeds")
  void aStandaloneNodeAnswersOrRefuses(@ForAll long seed) throws IOException {
    Stores.withStandalone(
        SHARDS,
        node -> {
          try (Barrage barrage = new Barrage(seed, List.of(node))) {
            barrage.send(4_000, true);
            barrage.requireRecovery();
          }
        });
  }

  /** The splits and merges give the cursors and the offsets in the requests a history. */
  @Property
  @FromData("seeds")
  void aClusterAnswersOrRefuses(@ForAll long seed) throws IOException {
    Stores.withCluster(
        TIGHT,
        (cluster, nodes) -> {
          Reshaper reshaper = new Reshaper(cluster);
          try (Barrage barrage = new Barrage(seed, nodes)) {
            for (String key : List.of("a".repeat(SMALL_BYTES), "g".repeat(SMALL_BYTES), "z", "m")) {
              barrage.send(200, false);
              reshaper.begin(Reshape.Kind.SPLIT, key);
              barrage.send(200, false);
              barrage.putLargestEntries();
              reshaper.begin(Reshape.Kind.MERGE, "n");
              reshaper.awaitEnd(() -> {});
            }
            barrage.send(1_000, true);
            barrage.requireRecovery();
          }
        });
  }
}
