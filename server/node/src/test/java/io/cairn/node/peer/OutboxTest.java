package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.node.flow.Account;
import io.cairn.peer.v1.Append;
import io.cairn.peer.v1.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutboxTest {
  private final Account backlog = Account.fixed(4L * Outbox.BURST_BYTES);
  private final Outbox outbox = new Outbox(backlog);
  private boolean isReady = true;

  @Test
  void smallMessagesLeaveTogetherAndInOrder() {
    add(10, 10, Outbox.BATCH_BYTES, 10, Outbox.BATCH_BYTES / 2, Outbox.BATCH_BYTES / 2);
    assertThat(drain()).containsExactly(List.of(0, 1), List.of(2), List.of(3, 4), List.of(5));
    assertThat(drain()).isEmpty();
  }

  @Test
  void aNodeThatReadsNothingTakesBoundedMemory() {
    isReady = false;
    add(Outbox.BURST_BYTES, Outbox.BURST_BYTES, 10, 0);

    assertThat(drain()).containsExactly(List.of(0));
    assertThat(drain()).isEmpty();
    assertThat(outbox.isCongested()).isTrue();

    isReady = true;
    assertThat(drain()).containsExactly(List.of(1), List.of(3));
    assertThat(outbox.isCongested()).isFalse();
  }

  @Test
  void onlyWhatWaitsBeyondOneBurstNeedsRoomInTheHeap() {
    add(Outbox.BURST_BYTES, Outbox.BURST_BYTES / 2);
    assertThat(backlog.used().get()).isGreaterThan(Outbox.BURST_BYTES / 2);
    outbox.clear();
    assertThat(backlog.used()).hasValue(0);

    backlog.tryTake(backlog.most());
    add(Outbox.BURST_BYTES, Outbox.BURST_BYTES / 2, 0);

    assertThat(drain()).containsExactly(List.of(0), List.of(2));
    assertThat(backlog.used()).hasValue(backlog.most());
  }

  private void add(int... sizes) {
    for (int shard = 0; shard < sizes.length; shard++) {
      Append.Builder append =
          Append.newBuilder().setRecords(ByteString.copyFrom(new byte[sizes[shard]]));
      outbox.add(PeerMessage.newBuilder().setShard(shard).setAppend(append).build());
    }
  }

  /** Returns the shards in each message that leaves. */
  private List<List<Integer>> drain() {
    List<List<Integer>> sent = new ArrayList<>();
    outbox.drain(
        () -> isReady,
        message ->
            sent.add(
                (message.hasBatch() ? message.getBatch().getMessagesList() : List.of(message))
                    .stream().map(PeerMessage::getShard).toList()));
    return sent;
  }
}
