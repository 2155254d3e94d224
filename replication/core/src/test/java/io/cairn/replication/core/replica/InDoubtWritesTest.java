package io.cairn.replication.core.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.Reads;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Chooses which of the writes that may have been acknowledged are offered to the leader. */
class InDoubtWritesTest {
  private final List<OfferedWrite> cut = new ArrayList<>();

  private static Key key(String text) {
    return Key.of(text.getBytes(UTF_8));
  }

  private static byte[] put(String key) {
    return Operation.put(key(key), key("value"), Operation.NO_CLIENT, 0);
  }

  private void log(Reads reads, byte[]... transaction) {
    Operation.join(List.of(transaction));
    reads.mark(transaction[0]);
    Stream.of(transaction)
        .forEach(operation -> cut.add(new OfferedWrite(1, cut.size(), operation)));
  }

  private static List<Long> offsets(List<OfferedWrite> writes) {
    return writes.stream().map(OfferedWrite::offset).toList();
  }

  private static PeerMessage.OfferAnswer placed(Long... offsets) {
    return new PeerMessage.OfferAnswer(2, 1, false, List.of(offsets));
  }

  @Test
  void aWriteThatHasReadOtherKeysStaysMissingWithThoseThatBuildOnIt() {
    log(Reads.SAME_KEY, put("a"));
    log(Reads.OTHER_KEYS, put("a"));
    log(Reads.WRITTEN_KEYS, put("a"), put("b"));
    log(Reads.SAME_KEY, put("b"));
    log(Reads.SAME_KEY, put("c"));
    InDoubtWrites writes = new InDoubtWrites(cut, KeySelection.ALL);

    List<OfferedWrite> offered = writes.next(Long.MAX_VALUE);
    assertThat(offsets(offered)).containsExactly(0L, 5L);
    writes.onAnswer(offered, placed(5L));
    assertThat(writes.isSettled()).isTrue();
    assertThat(writes.report()).isEqualTo(new Effect.InDoubt(1, 0, 6, 1, 1));
  }

  @Test
  void noKeyThatWasClearedComesBack() {
    log(Reads.SAME_KEY, put("a1"));
    log(Reads.SAME_KEY, Operation.deleteRange(key("a"), key("b"), Operation.NO_CLIENT, 0));
    log(Reads.SAME_KEY, put("b"));

    assertThat(offsets(new InDoubtWrites(cut, KeySelection.ALL).next(Long.MAX_VALUE)))
        .containsExactly(2L);
  }

  @Test
  void aTransactionThatWasNotPlacedHoldsBackLaterOffers() {
    log(Reads.WRITTEN_KEYS, put("a"), put("b"));
    log(Reads.SAME_KEY, put("b"));
    log(Reads.SAME_KEY, put("c"));
    InDoubtWrites writes = new InDoubtWrites(cut, KeySelection.ALL);

    List<OfferedWrite> first = writes.next(1);
    assertThat(offsets(first)).containsExactly(0L, 1L);
    writes.onAnswer(first, placed());
    assertThat(offsets(writes.next(Long.MAX_VALUE))).containsExactly(3L);
  }

  @Test
  void aWriteIsNotReportedAsOverwrittenByItsOwnPredecessor() {
    log(Reads.SAME_KEY, put("a"));
    log(Reads.SAME_KEY, put("a"));
    InDoubtWrites writes = new InDoubtWrites(cut, KeySelection.ALL);

    writes.onAnswer(writes.next(1), placed(0L));
    writes.onAnswer(writes.next(1), placed());
    assertThat(writes.report().missing()).isEqualTo(1);
  }

  @Test
  void aSplitLeavesATransactionWithKeysOfBothShardsMissing() {
    log(Reads.WRITTEN_KEYS, put("a"), put("z"));
    log(Reads.SAME_KEY, put("b"));
    InDoubtWrites writes = new InDoubtWrites(cut, KeySelection.ALL);

    assertThat(writes.retain(KeySelection.of(new KeySelection.Range(Key.EMPTY, key("m")))))
        .isTrue();
    assertThat(offsets(writes.next(Long.MAX_VALUE))).containsExactly(2L);
  }

  @Test
  void theLeftoversOfAnEpochWithoutWritesAreNotReported() {
    log(Reads.SAME_KEY, Operation.epochStart(1));
    log(Reads.SAME_KEY, Operation.expire(key("a")));

    assertThat(new InDoubtWrites(cut, KeySelection.ALL).report().writes()).isZero();
  }

  @Test
  void aPartOfATransactionSurvivesTheWire() {
    log(Reads.WRITTEN_KEYS, put("a"), put("b"));

    assertThat(OfferedWrite.of(cut.getFirst().toRecord()).operation())
        .isEqualTo(cut.getFirst().operation());
  }
}
