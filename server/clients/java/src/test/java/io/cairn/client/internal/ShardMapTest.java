package io.cairn.client.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import io.cairn.v1.ShardDescription;
import java.util.HashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A client's reads must not return older data after its keys move to another shard. */
class ShardMapTest {
  private static final Key Z = Key.of("z".getBytes(UTF_8));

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

  /** Returns what a session read of z sends, each as "shard/epoch/offset", with a + for keys. */
  private static List<String> askedOfZ(ShardMap map) {
    return map.seen(KeySelection.of(List.of(KeySelection.Range.only(Z)))).stream()
        .map(ShardMapTest::text)
        .toList();
  }

  private static String text(Seen seen) {
    return seen.getShard()
        + "/"
        + seen.getEpoch()
        + "/"
        + seen.getOffset()
        + (seen.hasStart() ? "+" : "");
  }

  @Test
  void aBoundFollowsItsKeys() {
    ShardMap whole = map(null, shard(0, "", 3));
    whole.session().onAnswer(Z, 0, 3, 10);
    assertThat(askedOfZ(whole)).containsExactly("0/3/10+");

    ShardMap split = map(whole, shard(0, "", 4), shard(1, "m", 4));
    assertThat(askedOfZ(split)).containsExactly("0/3/10+");
    split.session().onAnswer(Z, 1, 4, 12);
    assertThat(askedOfZ(split)).containsExactly("1/4/12+");

    assertThat(askedOfZ(map(split, shard(0, "", 5)))).containsExactly("1/4/12+");
  }

  @Test
  void anAnswerOfTheHeirCountsWhileTheMapStillHasTheMergedShard() {
    ShardMap stale = map(null, shard(0, "", 4), shard(1, "m", 4));
    stale.session().onAnswer(Z, 0, 5, 30);
    assertThat(askedOfZ(stale)).contains("0/5/30+");
  }

  @Test
  void aHeaderInAnUnknownEpochCountsForAllKeys() {
    ShardMap map = map(null, shard(0, "", 4), shard(1, "m", 4));
    map.saw(ResponseHeader.newBuilder().setEpoch(4).setOffset(20).build(), List.of());
    assertThat(askedOfZ(map)).isEmpty();
    map.saw(ResponseHeader.newBuilder().setEpoch(5).setOffset(30).build(), List.of());
    assertThat(askedOfZ(map)).contains("0/5/30+");
  }
}
