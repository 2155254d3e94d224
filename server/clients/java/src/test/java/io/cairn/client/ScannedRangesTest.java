package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.api.Positions;
import io.cairn.client.internal.ShardMap;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Seen;
import io.cairn.v1.TxnRequest;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The commit of a transaction says how far it has scanned, to new nodes and to older ones. */
class ScannedRangesTest {
  private static final ShardMap WHOLE = map("");
  private static final ShardMap SPLIT = map("", "m");

  private final ScannedRanges ranges = new ScannedRanges();

  private static ShardMap map(String... starts) {
    DescribeResponse.Builder answer = DescribeResponse.newBuilder().setKeyChanges(starts.length);
    for (int i = 0; i < starts.length; i++) {
      answer.addShardsBuilder().setShard(i).setStart(ByteString.copyFromUtf8(starts[i]));
    }
    return new ShardMap(answer.build(), Map.of(), null);
  }

  private static KeyRange range(String start, String end) {
    return KeyRange.between(start.getBytes(UTF_8), end.getBytes(UTF_8));
  }

  private static Frontier read(String start, String end, int shard, long offset) {
    return Frontier.of(
        Positions.range(ByteString.copyFromUtf8(start), ByteString.copyFromUtf8(end)),
        new Bound(shard, 1, offset));
  }

  private TxnRequest request() {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    ranges.addTo(request);
    return request.build();
  }

  private List<Long> offsetsByShard() {
    return request().getUnchangedSinceShardsList().stream().map(Seen::getOffset).toList();
  }

  @Test
  void eachKeyKeepsTheBoundOfItsFirstScan() {
    ranges.add(range("n", "p"), WHOLE, read("n", "p", 0, 10), Map.of(0, 10L));
    ranges.add(range("o", "r"), WHOLE, read("o", "r", 1, 20), Map.of(1, 20L));
    assertThat(request().getUnchangedCount()).isEqualTo(1);
    assertThat(request().getReadList().stream().map(Positions::span))
        .containsExactlyElementsOf(read("n", "p", 0, 10).with(read("p", "r", 1, 20)).spans());
  }

  @Test
  void afterAScanAtAnOlderNodeOnlyTheShardsAreNamed() {
    ranges.add(range("a", "b"), SPLIT, read("a", "b", 0, 10), Map.of(0, 10L));
    ranges.add(range("c", "z"), SPLIT, Frontier.EMPTY, Map.of(0, 12L, 1, 20L));
    assertThat(request().getReadList()).isEmpty();
    assertThat(offsetsByShard()).containsExactly(10L, 20L);
  }

  @Test
  void anOlderNodeGetsNoOffsetsAfterASplitInsideAScan() {
    ranges.add(range("n", "z"), WHOLE, Frontier.EMPTY, Map.of(0, 10L, 1, 20L));
    assertThat(offsetsByShard()).containsExactly(-1L, -1L);
  }

  @Test
  void anOlderNodeGetsNoOffsetsAfterAMergeBetweenTwoScans() {
    ranges.add(range("a", "b"), SPLIT, Frontier.EMPTY, Map.of(0, 10L));
    ranges.add(range("n", "z"), WHOLE, Frontier.EMPTY, Map.of(0, 20L));
    assertThat(offsetsByShard()).containsExactly(-1L);
  }
}
