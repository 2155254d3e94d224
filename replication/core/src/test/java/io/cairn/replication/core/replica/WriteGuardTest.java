package io.cairn.replication.core.replica;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.PendingTail.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Writes that depend on the newest state of their key, on a leader without followers. */
class WriteGuardTest {
  private static final ProcessId SELF = TestMetadata.process(1);

  private final Replica replica =
      new Replica(
          SELF, 0, TestOptions.of(1000, 100_000, 1, 100, 1000, 100_000), RecoveredState.empty());
  private final List<Effect> effects = new ArrayList<>();

  /** The state of the key that the last guard was asked about. */
  private @Nullable Entry judged;

  WriteGuardTest() {
    step(new Input.MetadataChanged(TestMetadata.alone(SELF, 1), 0, 0, 0));
    step(new Input.LogDurable(0, 1, 0));
    step(new Input.Applied(1));
  }

  private void step(Input input) {
    effects.clear();
    replica.step(input, effects::add);
  }

  private static byte[] put(String key, String value, long client) {
    return Operation.put(ByteSource.of(bytes(key)), ByteSource.of(bytes(value)), client, 1);
  }

  private static Proposal write(byte[] operation) {
    return new Proposal(operation, Consistency.STRONG, Operation.NO_CLIENT, 0, 0, true, "blind");
  }

  /** Returns a {@link KeyLookup} at the key, as if the store did not have it. */
  private KeyLookup look(String key) {
    return KeyLookup.at(replica.status(), replica.pendingTail(), Key.of(bytes(key)));
  }

  private Proposal replace(KeyLookup lookup, String key, @Nullable String expected, String value) {
    return replace(lookup, key, expected, value, Operation.NO_CLIENT, true);
  }

  private Proposal replace(
      KeyLookup lookup,
      String key,
      @Nullable String expected,
      String value,
      long client,
      boolean firstAttempt) {
    byte[] operation = put(key, value, client);
    WriteGuard guard =
        new WriteGuard(
            lookup,
            List.of(operation),
            newest -> {
              judged = newest.found(0);
              String found = judged == null ? null : judged.value().toEscapedText();
              return java.util.Objects.equals(found, expected) ? List.of(operation) : null;
            });
    return new Proposal(guard, client, 1, 1, firstAttempt, "guarded");
  }

  private List<WriteResult> results() {
    return Effects.results(effects);
  }

  private void propose(Proposal... proposals) {
    step(new Input.Propose(List.of(proposals), 0, 0));
  }

  @Test
  void aConditionThatHoldsWritesLikeAnyWrite() {
    propose(replace(look("k"), "k", null, "1"));
    assertThat(judged).isNull();
    step(new Input.LogDurable(0, 2, 0));
    assertThat(results()).containsExactly(new WriteResult.Confirmed(1, false));
  }

  @Test
  void theNewestStateDecidesWhereverItIs() {
    KeyLookup before = look("k");
    propose(write(put("k", "1", 0)), replace(before, "k", "1", "2"));
    assertThat(judged).isNotNull(); // the first write was gathered
    assertThat(results()).isEmpty();

    propose(replace(before, "k", "2", "3")); // the log is busy: the second is in the tail
    propose(replace(before, "k", "2", "4"));
    assertThat(results()).containsExactly(new WriteResult.NotMet(1, 3));

    byte[] clear =
        Operation.deleteRange(ByteSource.of(bytes("a")), ByteSource.of(bytes("z")), 0, 0);
    propose(write(clear), replace(before, "k", null, "5"));
    assertThat(judged).isNull();
    assertThat(results()).isEmpty();
  }

  @Test
  void whatTheStoreHadDecidesWhenNothingHasChangedSince() {
    Entry stored = new Entry(0, false, 0, 0, Key.of(bytes("old")));
    KeyLookup lookup = look("k").inStore(0, stored);
    propose(replace(lookup, "k", "other", "new"));
    assertThat(judged).isEqualTo(stored);
    assertThat(results()).containsExactly(new WriteResult.NotMet(1, ReadBarrier.NOTHING_PENDING));
  }

  @Test
  void aLookIsOutdatedWhenLaterChangesHaveLeftTheTail() {
    KeyLookup before = look("k");
    propose(write(put("k", "1", 0)));
    step(new Input.LogDurable(0, 2, 0));
    propose(replace(before, "k", "1", "2"));
    assertThat(results()).isEmpty(); // the tail still has the change
    step(new Input.LogDurable(0, 3, 0));
    step(new Input.Applied(3));
    propose(replace(before, "k", null, "3"));
    assertThat(results()).containsExactly(new WriteResult.LookAgain());
    propose(replace(KeyLookup.atNothing(0), "k", null, "3"));
    assertThat(results()).containsExactly(new WriteResult.LookAgain()); // of another epoch
  }

  @Test
  void aRetryGetsTheFirstAnswerAlthoughTheConditionFailsNow() {
    propose(replace(look("k"), "k", null, "1", 7, true));
    step(new Input.LogDurable(0, 2, 0));
    propose(replace(look("k"), "k", null, "1", 7, false));
    assertThat(results()).containsExactly(new WriteResult.Confirmed(1, true));
  }

  @Test
  void aRetryWhoseConditionFailsIsFinalForAllAttempts() {
    propose(write(put("k", "1", 0)));
    step(new Input.LogDurable(0, 2, 0));
    propose(replace(look("k"), "k", null, "2", 7, false));
    assertThat(results()).containsExactly(new WriteResult.NotMet(1, 2));
    step(new Input.LogDurable(0, 3, 0));
    propose(write(Operation.delete(ByteSource.of(bytes("k")), 0, 0)));
    step(new Input.LogDurable(0, 4, 0));

    propose(replace(look("k"), "k", null, "2", 7, true)); // the first attempt comes late
    assertThat(results()).containsExactly(new WriteResult.NotMet(1, 2));
  }

  @Test
  void aVerdictOnAWriteThatOnlyGathersWaitsForIt() {
    propose(write(put("a", "1", 0)));
    propose(write(put("k", "1", 0)), replace(look("k"), "k", null, "2"));
    WriteResult.NotMet notMet = (WriteResult.NotMet) results().getFirst();
    step(new Input.Read(List.of(ReadBarrier.committed(notMet.epoch(), notMet.offset(), "v"))));
    assertThat(effects).noneMatch(Effect.CompleteRead.class::isInstance);
    step(new Input.LogDurable(0, 2, 0));
    step(new Input.LogDurable(0, 3, 0));
    assertThat(effects).anyMatch(Effect.CompleteRead.class::isInstance);
  }
}
