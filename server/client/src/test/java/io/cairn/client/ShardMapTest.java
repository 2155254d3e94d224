package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A client's reads must not return older data after its keys move to another shard. */
class ShardMapTest {
  private static ShardDescription shard(int number, String start, long epoch) {
    return ShardDescription.newBuilder()
        .setShard(number)
        .setStart(ByteString.copyFromUtf8(start))
        .setEpoch(epoch)
        .build();
  }

  private static ShardMap map(@Nullable ShardMap known, ShardDescription... shards) {
    return new ShardMap(
        DescribeResponse.newBuilder().addAllShards(List.of(shards)).build(),
        new HashMap<>(),
        known);
  }

  private static long epochAskedOf(ShardMap map, int shard) {
    return map.seen(List.of(shard)).stream()
        .filter(seen -> seen.getShard() == shard)
        .findFirst()
        .orElseThrow()
        .getEpoch();
  }

  @Test
  void aShardThatHasGotKeysIsReadInItsNewEpoch() {
    ShardMap divided = map(map(null, shard(0, "", 3)), shard(0, "", 4), shard(1, "m", 4));
    assertThat(epochAskedOf(divided, 0)).isZero();
    assertThat(epochAskedOf(divided, 1)).isEqualTo(4);

    ShardMap merged = map(divided, shard(0, "", 5));
    assertThat(epochAskedOf(merged, 0)).isEqualTo(5);
  }
}
