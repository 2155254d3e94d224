package io.cairn.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.api.Positions;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.v1.TxnRequest;
import org.junit.jupiter.api.Test;

/** The commit of a transaction says how far it has scanned. */
class ScannedRangesTest {
  private final ScannedRanges ranges = new ScannedRanges();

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

  @Test
  void eachKeyKeepsTheBoundOfItsFirstScan() {
    ranges.add(range("n", "p"), read("n", "p", 0, 10));
    ranges.add(range("o", "r"), read("o", "r", 1, 20));
    assertThat(request().getUnchangedCount()).isEqualTo(1);
    assertThat(request().getReadList().stream().map(Positions::span))
        .containsExactlyElementsOf(read("n", "p", 0, 10).with(read("p", "r", 1, 20)).spans());
  }
}
