package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.v1.WatchResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadAheadTest {
  private final ReadAhead.Budget budget = new ReadAhead.Budget(() -> 16 << 20, new AtomicLong());

  private static WatchResponse message(int bytes) {
    return WatchResponse.newBuilder().setCursor(ByteString.copyFrom(new byte[bytes])).build();
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 30_000, 1 << 20})
  void streamsThatNobodyReadsStayWithinTheBudgetAndStarveNoQuietOne(int bytes) {
    WatchResponse message = message(bytes);
    List<ReadAhead> streams = Stream.generate(() -> new ReadAhead(budget)).limit(1_000).toList();
    long held = 0;
    for (ReadAhead stream : streams) {
      ReadAhead.Verdict verdict;
      do {
        verdict = stream.onArrived(message);
        held += verdict == ReadAhead.Verdict.DROP_AND_END ? 0 : bytes;
      } while (verdict == ReadAhead.Verdict.KEEP_AND_REQUEST);
      held += verdict == ReadAhead.Verdict.KEEP ? Network.RELAY_WINDOW_BYTES : 0;
    }
    assertThat(held).isBetween(8L << 20, 17L << 20);
    ReadAhead quiet = new ReadAhead(budget);
    assertThat(quiet.onArrived(message(100))).isEqualTo(ReadAhead.Verdict.KEEP_AND_REQUEST);

    quiet.onTaken(message(100));
    streams.forEach(ReadAhead::end);
    assertThat(budget.usedBytes()).hasValue(0);
  }

  @Test
  void withoutABudgetAStreamHoldsTwoMessagesAndAQuickReaderRequestsNone() {
    ReadAhead stream = new ReadAhead(null);
    assertThat(stream.onArrived(message(10))).isEqualTo(ReadAhead.Verdict.KEEP_AND_REQUEST);
    assertThat(stream.onTaken(message(10))).isFalse();

    assertThat(stream.onArrived(message(10))).isEqualTo(ReadAhead.Verdict.KEEP_AND_REQUEST);
    assertThat(stream.onArrived(message(10))).isEqualTo(ReadAhead.Verdict.KEEP);
    assertThat(stream.onTaken(message(10))).isTrue();
    assertThat(stream.onTaken(message(10))).isFalse();
  }

  @Test
  void aPausedStreamResumesOnceWhenItsReaderHasCaughtUp() {
    ReadAhead stream = new ReadAhead(budget);
    stream.onArrived(message(10));
    assertThat(stream.onArrived(message(1 << 20))).isEqualTo(ReadAhead.Verdict.KEEP);
    assertThat(stream.onTaken(message(10))).isFalse();
    assertThat(stream.onTaken(message(1 << 20))).isTrue();
    assertThat(budget.usedBytes()).hasValue(0);
  }
}
