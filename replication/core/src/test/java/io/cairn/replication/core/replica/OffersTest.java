package io.cairn.replication.core.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** EVENTUAL writes that a failover has cut off are offered to the next leader. */
class OffersTest {
  private static final ProcessId ONE = TestMetadata.process(1);
  private static final ProcessId TWO = TestMetadata.process(2);
  private static final List<ProcessId> BOTH = List.of(ONE, TWO);
  private static final ReplicaOptions OPTIONS = TestOptions.of(1000, 10_000, 8, 100, 1000, 10_000);
  private static final long CLIENT = 9;
  private static final Input TICK = new Input.Tick(0);
  private static final ShardClock CLOCK = new ShardClock(ShardClock.Mark.NONE);

  private final List<Effect> effects = new ArrayList<>();
  private final List<LogRecord> log = new ArrayList<>();

  private List<Effect> step(Replica replica, Input input) {
    effects.clear();
    replica.step(input, effects::add);
    return List.copyOf(effects);
  }

  private static byte[] put(String key, String value) {
    byte[] operation = Operation.put(text(key), text(value), Operation.NO_CLIENT, 0);
    Operation.markOfferable(operation);
    return operation;
  }

  private static byte[] clear(String start, String end) {
    byte[] operation = Operation.deleteRange(text(start), text(end), Operation.NO_CLIENT, 0);
    Operation.markOfferable(operation);
    return operation;
  }

  private static Operation.ByteSource text(String text) {
    return Operation.ByteSource.of(text.getBytes(UTF_8));
  }

  private static OfferedWrite write(long offset, byte[] operation) {
    return new OfferedWrite(1, offset, operation);
  }

  /** Adds the appended records to the log, from which the leader reads. */
  private List<Effect> appended(List<Effect> from) {
    log.addAll(Effects.appended(from));
    return from;
  }

  private List<Effect> propose(Replica replica, byte[] operation) {
    Proposal proposal =
        new Proposal(operation, Consistency.EVENTUAL, Operation.NO_CLIENT, 0, 0, true, "w");
    return appended(step(replica, new Input.Propose(List.of(proposal), 0, 0)));
  }

  /** Returns node 1, which leads alone in epoch 2 with a new log. */
  private Replica leader(ReplicaOptions options) {
    return leader(2, options);
  }

  private Replica leader(long epoch, ReplicaOptions options) {
    Replica leader = new Replica(ONE, 0, options, RecoveredState.empty());
    ClusterMetadata alone = TestMetadata.of(1, epoch, 1, BOTH, List.of(ONE));
    appended(step(leader, new Input.MetadataChanged(alone, 0, 0, 0)));
    commit(leader, 1);
    return leader;
  }

  private List<Effect> commit(Replica leader, long endOffset) {
    List<Effect> all = new ArrayList<>(step(leader, new Input.LogDurable(0, endOffset, 0)));
    all.addAll(step(leader, new Input.Applied(endOffset)));
    return all;
  }

  private List<Effect> offer(Replica leader, long number, OfferedWrite... writes) {
    long epoch = leader.status().epoch();
    return step(
        leader, new Input.Received(TWO, new PeerMessage.Offer(epoch, number, 0, List.of(writes))));
  }

  /** Offers a write, and returns true if the leader answers that it has placed it. */
  private boolean place(Replica leader, OfferedWrite write) {
    List<PeerMessage> answers = new ArrayList<>(sent(offer(leader, 1, write)));
    answers.addAll(sent(logRead(leader, 0)));
    for (int ticks = 0; ticks < 10 && answers.isEmpty(); ticks++) {
      answers.addAll(sent(appended(step(leader, TICK))));
      answers.addAll(sent(appended(commit(leader, leader.status().logEndOffset()))));
    }
    assertThat(answers).hasSize(1);
    return !((PeerMessage.OfferAnswer) answers.getFirst()).placedOffsets().isEmpty();
  }

  /** Returns the puts in the log, as "key=value". */
  private List<String> puts() {
    List<String> puts = new ArrayList<>();
    for (LogRecord record : log) {
      for (OperationCursor cursor = new OperationCursor().wrap(record); cursor.next(); ) {
        if (cursor.kind() == Operation.Kind.PUT) {
          puts.add(
              Operation.key(cursor.operation()).toEscapedText()
                  + "="
                  + Operation.value(cursor.operation()).toEscapedText());
        }
      }
    }
    return puts;
  }

  private static byte[] identified(String key, String value, long sequence) {
    byte[] operation = Operation.put(text(key), text(value), CLIENT, sequence);
    Operation.markOfferable(operation);
    return operation;
  }

  private List<Effect> logRead(Replica leader, long from) {
    List<LogRecord> records = log.stream().filter(r -> r.baseOffset() >= from).toList();
    return step(leader, new Input.LogRead(ONE, from, records));
  }

  private static List<PeerMessage> sent(List<Effect> effects) {
    return Effects.messages(effects).stream()
        .filter(m -> m instanceof PeerMessage.OfferAnswer || m instanceof PeerMessage.Offer)
        .toList();
  }

  private static PeerMessage answer(long number, Long... placed) {
    return new PeerMessage.OfferAnswer(2, number, false, List.of(placed));
  }

  @Test
  void whatNothingNewerHasChangedBecomesAWriteAndIsAnsweredOnceItIsCommitted() {
    Replica leader = leader(OPTIONS);
    assertThat(offer(leader, 7, write(5, put("a", "old")), write(6, put("b", "old"))))
        .containsExactly(new Effect.ReadLog(ONE, 0, OPTIONS.replication().readBytes()));
    propose(leader, put("b", "new"));
    assertThat(sent(logRead(leader, 0))).isEmpty();
    List<Effect> placed = appended(step(leader, TICK));
    assertThat(sent(placed)).isEmpty();
    assertThat(puts()).containsExactly("b=new", "a=old");
    assertThat(leader.pendingTail().newestOrNull(Key.of("a".getBytes(UTF_8)))).isNotNull();
    assertThat(sent(commit(leader, 4))).containsExactly(answer(7, 5L));
  }

  /** The node that first accepted the write may have had a higher size limit. */
  @Test
  void aWriteThatIsLargerThanThisLeaderTakesFromClientsGetsARecordOfItsOwn() {
    Replica leader = leader(OPTIONS);
    offer(leader, 7, write(5, put("a", "x".repeat(2_000))), write(6, put("b", "small")));
    logRead(leader, 0);
    appended(step(leader, TICK));
    assertThat(log.stream().map(LogRecord::count)).containsExactly(1, 2, 2);
    assertThat(sent(commit(leader, 5))).containsExactly(answer(7, 5L, 6L));
  }

  @Test
  void whatTheLogHasOfTheKeyAlreadyIsNewer() {
    Replica leader = leader(OPTIONS);
    propose(leader, put("a", "new"));
    propose(leader, clear("m", "p"));
    commit(leader, 3);
    offer(leader, 1, write(5, put("a", "old")), write(6, put("n", "old")));
    assertThat(sent(logRead(leader, 0))).containsExactly(answer(1));
    assertThat(log).hasSize(3);
  }

  @Test
  void whatOnlyGathersIsNewerToo() {
    ReplicaOptions oneAtATime = TestOptions.of(1000, 10_000, 1, 100, 1000, 10_000);
    Replica leader = leader(oneAtATime);
    propose(leader, put("x", "in the log"));
    propose(leader, put("a", "gathered"));
    assertThat(log).hasSize(2);
    offer(leader, 1, write(5, put("a", "old")));
    assertThat(sent(effects)).containsExactly(answer(1));
  }

  @Test
  void anOfferWaitsForRoom() {
    ReplicaOptions narrow = TestOptions.of(400, 400, 8, 100, 1000, 10_000);
    Replica leader = leader(narrow);
    propose(leader, put("x", "y".repeat(200)));
    offer(leader, 1, write(5, put("a", "old")));
    logRead(leader, 0);
    appended(step(leader, TICK));
    assertThat(log).hasSize(2);
    commit(leader, 2);
    step(leader, new Input.LogSpaceChanged(LogSpace.DELETES_ONLY));
    appended(step(leader, TICK));
    assertThat(log).hasSize(2);
    step(leader, new Input.LogSpaceChanged(LogSpace.AVAILABLE));
    appended(step(leader, TICK));
    assertThat(log).hasSize(3);
  }

  @Test
  void whenTheLogIsForgottenNobodyCanTell() {
    Replica leader = leader(OPTIONS);
    offer(leader, 1, write(5, put("a", "old")));
    assertThat(sent(step(leader, new Input.LogRead(ONE, 0, List.of()))))
        .containsExactly(new PeerMessage.OfferAnswer(2, 1, true, List.of()));
  }

  @Test
  void oneOfferIsTakenAfterTheOther() {
    Replica leader = leader(OPTIONS);
    offer(leader, 1, write(5, put("a", "old")));
    assertThat(offer(leader, 1, write(5, put("a", "old")))).isEmpty();
    assertThat(offer(leader, 2, write(9, put("b", "old")))).isEmpty();
  }

  /** The node that offers may have a higher limit than the leader. */
  @Test
  void anOfferIsPlacedOnlyAsFarAsTheMemoryLimitAllows() {
    Replica leader = leader(TestOptions.of(400, 400, 8, 100, 1000, 10_000));
    String large = "x".repeat(500);
    offer(leader, 1, write(5, put("a", large)), write(6, put("b", "1")), write(7, put("c", "1")));
    logRead(leader, 0);
    appended(step(leader, TICK));
    assertThat(puts()).containsExactly("a=" + large);
    assertThat(sent(commit(leader, leader.status().logEndOffset()))).isEmpty();

    propose(leader, put("b", "new"));
    commit(leader, leader.status().logEndOffset());
    appended(step(leader, TICK));
    assertThat(puts()).containsExactly("a=" + large, "b=new", "c=1");
    assertThat(sent(commit(leader, leader.status().logEndOffset())))
        .containsExactly(answer(1, 5L, 7L));
  }

  @Test
  void theNewestOfSeveralCutOffWritesWinsInWhateverOrderTheyAreOffered() {
    Replica leader = leader(5, OPTIONS);
    assertThat(place(leader, new OfferedWrite(1, 7, put("a", "first")))).isTrue();
    assertThat(place(leader, new OfferedWrite(1, 7, put("a", "first")))).isFalse();
    assertThat(place(leader, new OfferedWrite(1, 8, put("a", "second")))).isTrue();
    assertThat(place(leader, new OfferedWrite(3, 2, put("a", "fourth")))).isTrue();
    assertThat(place(leader, new OfferedWrite(2, 9, put("a", "third")))).isFalse();
    assertThat(puts()).containsExactly("a=first", "a=second", "a=fourth");
  }

  /** The leader in between never had them. A STRONG write may be confirmed later, so it stays. */
  @Test
  void anEventualWriteOfAnEarlierEpochIsOlderAlsoIfItWasNotCutOff() {
    Replica leader = leader(OPTIONS);
    propose(leader, put("a", "older"));
    propose(leader, Operation.put(text("b"), text("strong"), Operation.NO_CLIENT, 0));
    appended(
        step(
            leader,
            new Input.MetadataChanged(TestMetadata.of(2, 4, 1, BOTH, List.of(ONE)), 0, 0, 0)));
    commit(leader, leader.status().logEndOffset());
    assertThat(place(leader, new OfferedWrite(3, 1, put("a", "newer")))).isTrue();
    assertThat(place(leader, new OfferedWrite(3, 2, put("b", "newer")))).isFalse();
  }

  @Test
  void twoAttemptsOfOneWriteThatWereBothCutOffArePlacedOnce() {
    Replica leader = leader(5, OPTIONS);
    assertThat(place(leader, new OfferedWrite(1, 1, identified("a", "1", 1)))).isTrue();
    assertThat(place(leader, new OfferedWrite(2, 1, identified("a", "1", 1)))).isFalse();
    assertThat(puts()).containsExactly("a=1");
  }

  /**
   * The client had seen offset 6, but an operator has forced a leader whose log is shorter. Placed
   * below 6, the write would leave the retry window while 6 is still in it.
   */
  @Test
  void aPlacedWriteIsNotAppliedAgainWhenItsClientHadSeenMoreThanAForcedLeaderHas() {
    Replica leader = leader(TestOptions.of(1000, 10_000, 8, 100, 2, 10_000));
    byte[] write = identified("a", "once", 1);
    assertThat(place(leader, write(6, write))).isTrue();
    Proposal retry = new Proposal(write, Consistency.EVENTUAL, CLIENT, 1, 6, false, "retry");
    for (int i = 0; i < 10; i++) {
      appended(step(leader, new Input.Propose(List.of(retry), 0, 0)));
      propose(leader, put("b", "other"));
      commit(leader, leader.status().logEndOffset());
    }
    assertThat(puts()).containsOnlyOnce("a=once");
  }

  // The replica that offers

  private static LogRecord record(long baseOffset, byte[]... operations) {
    return LogRecord.of(LogRecord.Type.DATA, 1, baseOffset, 0, 0, List.of(operations));
  }

  @Test
  void ofEachKeyTheNewestIsOfferedAndOnlyWhatMayBe() {
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 10);
    byte[] strong = Operation.put(text("s"), text("v"), Operation.NO_CLIENT, 0);
    cutOff.add(
        4,
        List.of(
            record(4, put("a", "1"), strong, put("b", "1"), put("m", "1")),
            record(8, put("a", "2"), clear("k", "n"))));
    PeerMessage.Offer offer = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    assertThat(offer.number()).isEqualTo(11);
    assertThat(offer.cutOffset()).isEqualTo(4);
    assertThat(offer.writes()).extracting(OfferedWrite::offset).containsExactly(8L, 6L);
  }

  /** The next leader's clock may be ahead of the previous leader's. Found by the simulator. */
  @Test
  void aKeyThatExpiresTakesAlongHowLongItHasLeft() {
    ShardClock clock = new ShardClock(new ShardClock.Mark(5_000, 0));
    clock.onHeard(5_100);
    clock.onTick(0);
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, clock, 0);
    cutOff.add(4, List.of(record(4, expiring("a", 5_700), expiring("b", 5_050), put("c", "1"))));
    PeerMessage.Offer offer = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    assertThat(offer.writes())
        .extracting(write -> Operation.expiry(write.operation()))
        .containsExactly(-600L, -1L, 0L);
  }

  /** After a restart the replica has only its wall clock, which may have been set ahead. */
  @Test
  void aGuessedTimeDoesNotShortenTheLifeOfAnOfferedKey() {
    ShardClock clock = new ShardClock(new ShardClock.Mark(5_000, 0));
    clock.begin(120_000, 0);
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, clock, 0);
    cutOff.add(4, List.of(record(4, expiring("a", 5_700))));
    PeerMessage.Offer offer = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    assertThat(Operation.expiry(offer.writes().get(0).operation())).isEqualTo(-700L);
  }

  private static byte[] expiring(String key, long expiry) {
    byte[] operation = Operation.put(text(key), text("1"), expiry, Operation.NO_CLIENT, 0);
    Operation.markOfferable(operation);
    return operation;
  }

  @Test
  void anOfferIsSentAgainUntilItIsAnswered() {
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 0);
    cutOff.add(4, List.of(record(4, put("a", "1"), put("b", "1"))));
    PeerMessage.Offer first = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    for (int i = 0; i < OPTIONS.replication().silenceTicks(); i++) {
      assertThat(cutOff.nextOfferOrNull(3)).isNull();
    }
    assertThat(cutOff.nextOfferOrNull(3)).isEqualTo(first);
    cutOff.onAnswer((PeerMessage.OfferAnswer) answer(first.number() - 1, 4L), effects::add);
    assertThat(effects).isEmpty();
    cutOff.onAnswer((PeerMessage.OfferAnswer) answer(first.number(), 5L), effects::add);
    assertThat(effects)
        .containsExactly(
            new Effect.OfferSettled(
                List.of(first.writes().get(1)), List.of(first.writes().get(0)), List.of()));
    assertThat(cutOff.nextOfferOrNull(3)).isNull();
  }

  /** The operations between the two cuts are newer than "a", but older than "b". */
  @Test
  void eachWriteIsOfferedFromItsOwnCutOn() {
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 0);
    cutOff.add(4, List.of(record(4, put("a", "1"), put("b", "1"))));
    PeerMessage.Offer replaced = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    cutOff.add(9, List.of(record(3, 9, put("b", "2"))));
    PeerMessage.Offer first = Invariant.checkPresent(cutOff.nextOfferOrNull(5), "an offer");
    assertThat(first.number()).isGreaterThan(replaced.number());
    assertThat(first.cutOffset()).isEqualTo(4);
    assertThat(first.writes()).extracting(OfferedWrite::offset).containsExactly(4L);

    cutOff.onAnswer(new PeerMessage.OfferAnswer(5, first.number(), true, List.of()), effects::add);
    assertThat(effects)
        .containsExactly(new Effect.OfferSettled(List.of(), List.of(), first.writes()));
    PeerMessage.Offer second = Invariant.checkPresent(cutOff.nextOfferOrNull(5), "an offer");
    assertThat(second.cutOffset()).isEqualTo(9);
    assertThat(second.writes()).extracting(OfferedWrite::offset).containsExactly(9L);
  }

  @Test
  void aDeeperCutCountsForTheEarlierWritesToo() {
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 0);
    cutOff.add(9, List.of(record(9, put("a", "1"))));
    cutOff.add(4, List.of(record(4, put("b", "1"))));
    PeerMessage.Offer offer = Invariant.checkPresent(cutOff.nextOfferOrNull(5), "an offer");
    assertThat(offer.cutOffset()).isEqualTo(4);
    assertThat(offer.writes()).hasSize(2);
  }

  /** The replica from which it came offers it until it is committed. */
  @Test
  void aPlacedWriteThatIsCutOffAgainDoesNotDisplaceANewerOne() {
    Replica leader = leader(5, OPTIONS);
    place(leader, new OfferedWrite(1, 1, put("a", "older")));
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 0);
    cutOff.add(1, List.of(record(2, 1, put("a", "newer"))));
    cutOff.add(1, log.subList(1, log.size()));
    assertThat(offers(cutOff)).containsExactly("a of offset 1 of epoch 2");
  }

  @Test
  void notMoreIsOfferedThanTheLimitHolds() {
    ReplicaOptions narrow = TestOptions.of(400, 400, 8, 100, 1000, 10_000);
    TruncatedWrites cutOff = new TruncatedWrites(narrow, CLOCK, 0);
    cutOff.add(0, List.of(record(0, put("a", "1"), put("b", "1"), put("c", "1"))));
    PeerMessage.Offer offer = Invariant.checkPresent(cutOff.nextOfferOrNull(3), "an offer");
    assertThat(offer.writes()).extracting(OfferedWrite::offset).containsExactly(0L, 1L);
  }

  @Test
  void whoLeadsAgainTakesItsOwn() {
    Replica replica = new Replica(ONE, 0, OPTIONS, RecoveredState.empty());
    step(replica, new Input.MetadataChanged(TestMetadata.of(1, 1, 1, BOTH, BOTH), 0, 0, 0));
    step(replica, new Input.LogDurable(0, 1, 0));
    step(replica, new Input.Received(TWO, new PeerMessage.Join(1, 1, List.of(), 0, 0, 1, 0)));
    step(replica, new Input.Received(TWO, new PeerMessage.Ack(1, 1, 1, 0, 0, 0)));
    step(replica, new Input.Applied(1));
    propose(replica, put("a", "old"));
    step(replica, new Input.LogDurable(0, 2, 0));

    List<Effect> joins =
        step(replica, new Input.MetadataChanged(TestMetadata.of(2, 2, 2, BOTH, BOTH), 0, 0, 0));
    PeerMessage.Join join = (PeerMessage.Join) ((Effect.Send) joins.getFirst()).message();
    step(replica, new Input.Received(TWO, new PeerMessage.JoinAnswer(2, join.number(), 1, false)));
    step(replica, new Input.LogDurable(1, 1, 0));
    assertThat(replica.status().logEndOffset()).isEqualTo(1);

    ClusterMetadata again = TestMetadata.of(3, 3, 1, BOTH, List.of(ONE));
    log.clear();
    appended(step(replica, new Input.MetadataChanged(again, 0, 0, 0)));
    step(replica, new Input.LogDurable(1, 2, 0));
    step(replica, new Input.Applied(2));
    step(replica, TICK);
    logRead(replica, 1);
    appended(step(replica, TICK));
    assertThat(log).hasSize(2);
    step(replica, new Input.LogDurable(1, 4, 0));
    assertThat(effects)
        .anyMatch(e -> e instanceof Effect.OfferSettled settled && settled.placed().size() == 1);
  }

  /** The answer to an offer names writes only by their offsets. Found by the simulator. */
  @Test
  void writesOfTwoEpochsThatHadTheSameOffsetAreOfferedOneAfterTheOther() {
    TruncatedWrites cutOff = new TruncatedWrites(OPTIONS, CLOCK, 0);
    cutOff.add(5, List.of(record(2, 5, put("a", "old")), record(2, 6, put("b", "old"))));
    cutOff.add(5, List.of(record(3, 5, put("c", "old"))));

    assertThat(offers(cutOff))
        .containsExactly("a of offset 5 of epoch 2", "b of offset 6 of epoch 2");
    cutOff.onAnswer(new PeerMessage.OfferAnswer(4, 1, false, List.of(5L)), effects::add);
    assertThat(effects).hasSize(1);
    assertThat(offers(cutOff)).containsExactly("c of offset 5 of epoch 3");
    cutOff.onAnswer(new PeerMessage.OfferAnswer(4, 2, false, List.of()), effects::add);
    assertThat(cutOff.nextOfferOrNull(4)).isNull();
  }

  private static LogRecord record(long epoch, long offset, byte[] operation) {
    return LogRecord.of(LogRecord.Type.DATA, epoch, offset, 0, 0, List.of(operation));
  }

  private static List<String> offers(TruncatedWrites cutOff) {
    PeerMessage.Offer offer = cutOff.nextOfferOrNull(4);
    return offer == null ? List.of() : offer.writes().stream().map(OfferedWrite::toString).toList();
  }
}
