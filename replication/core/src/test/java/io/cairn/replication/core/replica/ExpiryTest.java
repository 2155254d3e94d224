package io.cairn.replication.core.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.PendingTail.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Key expiry and the shard's clock. */
class ExpiryTest {
  private static final ProcessId SELF = TestMetadata.process(1);
  private static final long WALL = 1_700_000_000_000L;

  private Replica replica = replica(ShardClock.Mark.NONE);
  private final List<LogRecord> appended = new ArrayList<>();
  private final List<WriteResult> results = new ArrayList<>();

  private static Replica replica(ShardClock.Mark mark) {
    RecoveredState start = new RecoveredState(0, 0, 0, List.of(), 0, 0, 0, 0, mark, List.of());
    return new Replica(SELF, 0, ReplicaOptions.defaults(), start);
  }

  private void step(Input input) {
    List<Effect> effects = Effects.step(replica, input);
    appended.addAll(Effects.appended(effects));
    results.addAll(Effects.results(effects));
  }

  private static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private void lead(long wallMillis, long atMillis) {
    step(
        new Input.MetadataChanged(
            TestMetadata.alone(SELF, 1), wallMillis, wallMillis, nanos(atMillis)));
  }

  private void tick(long atMillis) {
    step(new Input.Tick(nanos(atMillis)));
  }

  private static ByteSource text(String text) {
    return ByteSource.of(text.getBytes(UTF_8));
  }

  private void put(String value, long expiry, long atMillis) {
    byte[] put = Operation.put(text("k"), text(value), expiry, 0, 0);
    Proposal write = new Proposal(put, Consistency.STRONG, 0, 0, 0, true, "put");
    step(new Input.Propose(List.of(write), WALL, nanos(atMillis)));
  }

  /** Writes the value if the key is absent; an empty value is not written. */
  private void putIfAbsent(String value, long atMillis) {
    Key key = Key.of("k".getBytes(UTF_8));
    byte[] put = Operation.put(text("k"), text(value), 0, 0);
    WriteGuard guard =
        new WriteGuard(
            KeyLookup.at(replica.status(), replica.pendingTail(), key),
            List.of(put),
            newest -> newest.found(0) == null && !value.isEmpty() ? List.of(put) : null);
    Proposal write = new Proposal(guard, 0, 0, 0, true, "guarded");
    step(new Input.Propose(List.of(write), WALL, nanos(atMillis)));
  }

  private Entry newest() {
    return Objects.requireNonNull(
        replica.pendingTail().newestOrNull(Key.of("k".getBytes(UTF_8))), "pending");
  }

  @Test
  void aTimeToLiveBecomesATimeOnTheShardsClock() {
    lead(WALL, 500);
    tick(550);
    put("1", -1_000, 570);
    assertThat(newest().expiryMillis()).isEqualTo(WALL + 70 + 1 + 1_000);
    assertThat(replica.clock().at(nanos(570))).isEqualTo(WALL + 70);
  }

  @Test
  void aKeyWhoseTimeIsOverIsDeletedBeforeAConditionIsJudged() {
    lead(WALL, 0);
    put("1", -1_000, 0);
    tick(1_000);
    putIfAbsent("2", 1_000);
    assertThat(newest().value()).hasToString("1");
    assertThat(results).hasSize(1); // expiry is rounded up, so the key still exists

    tick(1_050);
    putIfAbsent("3", 1_050);
    assertThat(newest().value()).hasToString("3");
    OperationCursor cursor = new OperationCursor().wrap(appended.getLast());
    assertThat(cursor.next()).isTrue();
    assertThat(cursor.kind()).isEqualTo(Operation.Kind.DELETE);
    assertThat(cursor.isExpired()).isTrue();
    assertThat(cursor.next()).isTrue();
    assertThat(cursor.kind()).isEqualTo(Operation.Kind.PUT);
    assertThat(cursor.isExpired()).isFalse();
  }

  @Test
  void aKeyExpiresEvenIfNothingIsWritten() {
    lead(WALL, 0);
    put("1", -1_000, 0);
    tick(2_000);
    putIfAbsent("", 2_000);
    assertThat(newest().deleted()).isTrue();
    assertThat(results).containsExactly(new WriteResult.NotMet(1, newest().offset()));
  }

  @Test
  void nothingExpiresBeforeWhatIsDue() {
    lead(WALL, 0);
    tick(1_000);
    put("1", WALL + 10, 1_010); // as an increment keeps it
    ReplicaStatus.Due due = Objects.requireNonNull(replica.status().dueOrNull());
    assertThat(due.millis()).isEqualTo(WALL + 1_000);
    assertThat(newest().offset()).isGreaterThanOrEqualTo(due.endOffset());
    assertThat(newest().expiryMillis()).isGreaterThan(due.millis());
  }

  @Test
  void afterARestartTheClockContinuesFromTheLastMark() {
    replica = replica(new ShardClock.Mark(5_000, WALL));
    lead(WALL + 300, 70);
    assertThat(replica.clock().at(nanos(80))).isEqualTo(5_310);

    replica = replica(new ShardClock.Mark(5_000, WALL));
    lead(WALL - 3_600_000, 70); // somebody has set the wall clock back
    assertThat(replica.clock().at(nanos(80))).isEqualTo(5_010);
  }

  @Test
  void aFollowerContinuesTheLeadersTime() {
    ShardClock clock = new ShardClock(new ShardClock.Mark(7_000, WALL));
    assertThat(clock.at(nanos(1))).isZero();
    clock.begin(WALL + 9_999_999, nanos(50));
    clock.onHeard(8_000);
    clock.onTick(nanos(100));
    clock.onTick(nanos(150));
    clock.lead(nanos(170), false);
    assertThat(clock.at(nanos(170))).isEqualTo(8_070);
    clock.onMark(new ShardClock.Mark(8_500, WALL));
    clock.lead(nanos(180), false);
    assertThat(clock.at(nanos(180))).isEqualTo(8_500);
  }

  /** The new leader's own time may be ahead of the previous leader's, which set the deadlines. */
  @Test
  void aNewLeaderContinuesFromWhatItHeardLast() {
    ShardClock clock = new ShardClock(ShardClock.Mark.NONE);
    clock.begin(8_000, nanos(100));
    clock.onTick(nanos(150));
    clock.onHeard(8_020); // from another leader, while the local time keeps running
    clock.lead(nanos(190), false);
    assertThat(clock.at(nanos(190))).isEqualTo(8_020);
  }

  @Test
  void eachEpochBeginsWithTheTimeInTheLog() {
    replica = replica(new ShardClock.Mark(5_000, WALL));
    lead(WALL + 300, 70);
    OperationCursor first = new OperationCursor().wrap(appended.getFirst());
    assertThat(first.next()).isTrue();
    assertThat(first.hasClock()).isTrue();
    assertThat(first.expiryMillis()).isEqualTo(5_300);
  }
}
