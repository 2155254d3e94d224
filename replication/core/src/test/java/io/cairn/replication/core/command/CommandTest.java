package io.cairn.replication.core.command;

import static io.cairn.replication.core.command.MemoryNode.key;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Commands that meet a fault or a limit. The keys from "m" on are in shard 1. */
class CommandTest {
  private static final WriteId FIRST = new WriteId(7, 1, 0, true);
  private static final WriteId AGAIN = new WriteId(7, 1, 0, false);
  private static final Range UPPER = new Range(key("m"), Key.EMPTY);

  private final MemoryNode node = new MemoryNode(List.of("m"));

  private static Command puts(String... keys) {
    return new Command(
        List.of(),
        List.of(),
        Stream.of(keys).map(name -> Write.put(key(name), key("12345"), 0)).toList());
  }

  private long versionOf(String name) {
    return requireNonNull(node.contents().get(key(name))).offset();
  }

  private void ticks(int count) {
    for (int i = 0; i < count; i++) {
      node.tick();
    }
  }

  private void assertAborted(Reply reply, Problem.Kind kind) {
    assertThat(reply)
        .isInstanceOfSatisfying(Problem.class, p -> assertThat(p.kind()).isSameAs(kind));
    ticks(10);
    assertThat(node.contents()).doesNotContainKeys(key("a"), key("z"));
    assertThat(node.locksNothing()).isTrue();
  }

  @Test
  void aPartThatIsPreparedOnTooFewReplicasIsNotApplied() {
    node.shardOf(key("z")).results =
        result ->
            result instanceof WriteResult.Confirmed done
                ? new WriteResult.BelowLevel(done.offset(), done.duplicate())
                : result;
    assertAborted(node.run(puts("a", "z"), FIRST), Problem.Kind.NOT_ENOUGH_REPLICAS);
  }

  @Test
  void aPartWhoseOutcomeIsUnknownIsNotApplied() {
    node.shardOf(key("z")).results =
        result -> new WriteResult.Unknown(WriteResult.UnknownReason.LEADERSHIP_LOST);
    assertAborted(node.run(puts("a", "z"), FIRST), Problem.Kind.TRANSACTION_PENDING);
  }

  @Test
  void getsThatAreTooLargeOnlyTogetherWriteNothing() {
    node.run(puts("b", "y"), WriteId.NONE);
    node.limits = new CommandRun.Limits(9, 1_000);
    Command command = new Command(List.of(), List.of(key("b"), key("y")), puts("a", "z").writes());
    assertAborted(node.run(command, FIRST), Problem.Kind.ANSWER_TOO_LARGE);
  }

  @Test
  void aFenceStopsTheWritesInAllShards() {
    for (Command command : List.of(puts("a"), puts("a", "z"))) {
      assertThat(((Answer) node.run(command.fencedBy(() -> false), WriteId.NONE)).done()).isFalse();
    }
    ticks(10);
    assertThat(node.contents()).isEmpty();
    assertThat(node.locksNothing()).isTrue();

    node.run(puts("a", "z").fencedBy(() -> true), FIRST);
    assertThat(node.contents()).containsOnlyKeys(key("a"), key("z"));
  }

  @Test
  void aCommandThatDoesNotFitARecordIsInvalid() {
    node.limits = new CommandRun.Limits(1_000, 40);
    assertAborted(node.run(puts("a", "b"), FIRST), Problem.Kind.INVALID_TRANSACTION);
    assertAborted(node.run(puts("a", "z"), FIRST), Problem.Kind.INVALID_TRANSACTION);
  }

  @Test
  void theVersionsOfASilentShardAreUnknownUntilItAnswers() {
    Command command = puts("a", "z");
    node.shardOf(key("z")).isDeaf = true;
    List<Reply> replies = node.begin(command, FIRST);
    ticks(39);
    assertThat(replies).isEmpty();
    ticks(1);
    assertThat(((Answer) replies.getFirst()).versions(command))
        .containsExactly(versionOf("a"), CommittedOperations.UNKNOWN_VERSION);

    node.shardOf(key("z")).isDeaf = false;
    ticks(10);
    assertThat(replies).hasSize(1);
    assertThat(((Answer) node.run(command, AGAIN)).versions(command))
        .containsExactly(versionOf("a"), versionOf("z"));
  }

  @Test
  void theVersionsOfARetryAreUnknownIfTheLogIsTrimmed() {
    Command command = puts("a", "b");
    node.run(command, FIRST);
    node.shardOf(key("a")).log.clear();
    assertThat(((Answer) node.run(command, AGAIN)).versions(command))
        .containsExactly(CommittedOperations.UNKNOWN_VERSION, CommittedOperations.UNKNOWN_VERSION);
  }

  @Test
  void theIdOfAnotherWriteIsRefused() {
    node.run(puts("a"), FIRST);
    assertThat(node.run(puts("a", "b"), AGAIN)).isEqualTo(Problem.ID_IS_TAKEN);
  }

  // Scanned ranges

  private static LogRecord epochStart(long epoch, long offset, Key end) {
    List<byte[]> operations = List.of(Operation.epochStart(1), Operation.keepRange(Key.EMPTY, end));
    return LogRecord.of(LogRecord.Type.EPOCH_START, epoch, offset, 0, 0, operations);
  }

  /** Shard 0 gives the upper keys away at offset 12, and gets them back at 14. */
  private static boolean isChanged(Range scanned, Frontier read) {
    List<LogRecord> log =
        List.of(
            epochStart(1, 10, Key.EMPTY),
            epochStart(2, 12, key("m")),
            epochStart(3, 14, Key.EMPTY));
    KeyLookup lookup = new KeyLookup(3, 16, new Key[0], new PendingTail.Entry[0]);
    lookup.compare(KeySelection.of(List.of(scanned)), read, 0, MemoryNode.logOf(log));
    return lookup.isRangeChanged();
  }

  private static boolean isChanged(Range scanned, int shard, long offset) {
    return isChanged(scanned, Frontier.of(scanned, new Bound(shard, 1, offset)));
  }

  @Test
  void aRangeIsUnchangedOnlyIfTheLogProvesIt() {
    Range lower = new Range(Key.EMPTY, key("m"));
    assertThat(isChanged(lower, 0, 12)).as("it has stayed").isFalse();
    assertThat(isChanged(UPPER, 0, 16)).as("read after its return").isFalse();

    assertThat(isChanged(UPPER, 0, 12)).as("it was away").isTrue();
    assertThat(isChanged(UPPER, 1, 14)).as("read in another shard").isTrue();
    assertThat(isChanged(lower, 0, 9)).as("trimmed").isTrue();
    assertThat(isChanged(lower, 0, 17)).as("beyond the log").isTrue();
    assertThat(isChanged(lower, 0, Long.MIN_VALUE)).as("no offset").isTrue();
    Frontier part = Frontier.of(new Range(key("a"), key("m")), new Bound(0, 3, 16));
    assertThat(isChanged(lower, part)).as("partly read").isTrue();
  }

  private boolean commitsAfter(Frontier read) {
    Command command = new Command(List.of(), List.of(), List.of(), List.of(UPPER), read);
    return ((Answer) node.run(command, WriteId.NONE)).done();
  }

  @Test
  void aScanFromBeforeAForcedLeaderCountsAsChanged() {
    Frontier before = node.scan(UPPER);
    assertThat(commitsAfter(before)).isTrue();
    node.force(1);
    assertThat(commitsAfter(before)).isFalse();
    assertThat(commitsAfter(node.scan(UPPER))).isTrue();
    Bound withoutEpoch = new Bound(1, 0, node.shardOf(key("m")).status().appliedOffset());
    assertThat(commitsAfter(Frontier.of(UPPER, withoutEpoch))).isTrue();
  }
}
