package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.client.WatchBarrier.Verdict;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.ResponseHeader;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WatchBarrierTest extends FakeClusterTest {

  @ParameterizedTest
  @CsvSource({
    "0, 0, 0, PASSED",
    "0, 0, -1, BEHIND",
    "0, -1, 9, BEHIND",
    "0, 1, -9, PASSED",
    "1, 1, 9, OTHER_SHARDS"
  })
  void aCursorMustReachTheLeadersEpochAndOffset(
      int shard, int epochsAhead, int offsetsAhead, Verdict expected) throws IOException {
    use(ClientFixture.of(1, true));
    ResponseHeader leader = client.async().headerOfLeader(new byte[1]).join();
    WatchBarrier barrier =
        new WatchBarrier(client.async(), WatchOptions.prefix("k"), cursor(0, 0, 0), 0);

    assertThat(
            barrier.judge(
                cursor(shard, leader.getEpoch() + epochsAhead, leader.getOffset() + offsetsAhead)))
        .isEqualTo(expected);
  }

  private static byte[] cursor(int shard, long epoch, long offset) {
    FeedCursor.Builder cursor = FeedCursor.newBuilder().setClusterId(ByteString.copyFromUtf8("c1"));
    cursor
        .addPlacesBuilder()
        .setStart(ByteString.EMPTY)
        .setShard(shard)
        .setEpoch(epoch)
        .setOffset(offset);
    return cursor.build().toByteArray();
  }
}
