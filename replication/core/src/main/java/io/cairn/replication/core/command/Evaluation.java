package io.cairn.replication.core.command;

import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of evaluating a command against the current state of its keys.
 *
 * @param failedCheck the number of the first check that does not hold, from 1; 0 if all hold
 * @param problem why the command cannot be done; null if it can
 * @param writes one operation for each write, no larger than planned; none unless {@link #holds}
 */
record Evaluation(int failedCheck, @Nullable Problem problem, List<byte[]> writes) {

  /**
   * Returns one operation for each write, so that the replica can reserve space before the
   * evaluation. An operation that depends on the key's current state, such as an increment, is a
   * placeholder of the largest size that its result can have.
   *
   * @param id for the first operation
   * @param keptValueBytes the room for the value, if the command {@linkplain Command#keepsValue
   *     keeps it}
   */
  static List<byte[]> plan(Command command, WriteId id, int keptValueBytes) {
    List<byte[]> operations = new ArrayList<>(command.writes().size());
    for (Write write : command.writes()) {
      WriteId own = operations.isEmpty() ? id : WriteId.NONE;
      long client = own.clientId();
      long sequence = own.sequence();
      Key key = write.key();
      operations.add(
          switch (write.kind()) {
            case PUT ->
                Operation.put(
                    key,
                    write.value(),
                    write.keepsExpiry()
                        ? Long.MAX_VALUE
                        : Operation.expiresAfter(write.ttlMillis()),
                    client,
                    sequence);
            case DELETE -> Operation.delete(key, client, sequence);
            case INCREMENT ->
                Operation.put(key, StoredNumber.LONGEST, Long.MAX_VALUE, client, sequence);
            case SET_EXPIRY, EXTEND_EXPIRY ->
                Operation.put(
                    key,
                    Key.of(new byte[keptValueBytes]),
                    Operation.expiresAfter(write.ttlMillis()),
                    client,
                    sequence);
            case CLEAR -> Operation.deleteRange(key, write.end(), client, sequence);
          });
    }
    return operations;
  }

  /**
   * Evaluates the checks in their order, and then computes the writes that depend on a key's
   * current state.
   *
   * @param planned the result of {@link #plan}
   * @param newest the state of the keys that the command {@linkplain Command#lookedUp looks up}
   */
  static Evaluation of(
      Command command, List<byte[]> planned, KeyLookup newest, int maxAnswerBytes) {
    int checks = command.checks().size();
    int index = checks + command.gets().size();
    long foundBytes = 0;
    for (int i = checks; i < index; i++) {
      Entry found = newest.found(i);
      foundBytes += found == null ? 0 : found.value().length();
    }
    if (foundBytes > maxAnswerBytes) {
      return tooLarge();
    }
    for (int i = 0; i < checks; i++) {
      if (!command.checks().get(i).holds(newest.found(i))) {
        return new Evaluation(i + 1, null, List.of());
      }
    }
    if (newest.isRangeChanged() || command.isFencedOff()) {
      return new Evaluation(checks + 1, null, List.of());
    }
    List<byte[]> writes = index == newest.count() ? planned : new ArrayList<>(planned);
    for (int i = 0; index < newest.count(); i++) {
      Write write = command.writes().get(i);
      if (write.keepsExpiry()) {
        Entry found = newest.found(index++);
        byte[] put =
            putOrNull(write, isCleared(command, write.key()) ? null : found, planned.get(i));
        if (put == null) {
          return new Evaluation(0, Problem.noSum("The value of " + write.key()), List.of());
        }
        writes.set(i, put);
      }
    }
    return new Evaluation(0, null, writes);
  }

  /**
   * Evaluates a command that {@linkplain Command#keepsValue keeps the value}.
   *
   * @param lookedMillis the shard's clock before the proposal. The new time to live begins later,
   *     so an extension never shortens it.
   */
  static Evaluation ofExpiry(
      Command command, byte[] planned, @Nullable Entry found, long lookedMillis) {
    if (found == null || !command.checks().get(0).holds(found)) {
      return new Evaluation(1, null, List.of());
    }
    Write write = command.writes().get(0);
    boolean livesLonger =
        found.expiryMillis() == 0
            || (write.ttlMillis() != 0 && found.expiryMillis() > lookedMillis + write.ttlMillis());
    if (livesLonger && write.kind() == Write.Kind.EXTEND_EXPIRY) {
      return new Evaluation(Command.LIVES_LONGER, null, List.of());
    }
    byte[] put =
        Operation.put(
            write.key(),
            found.value(),
            Operation.expiresAfter(write.ttlMillis()),
            Operation.clientId(planned),
            Operation.sequence(planned));
    return new Evaluation(0, null, List.of(put));
  }

  private static boolean isCleared(Command command, Key key) {
    return command.writes().stream()
        .takeWhile(write -> write.kind() == Write.Kind.CLEAR)
        .anyMatch(write -> write.clears(key));
  }

  /**
   * Returns null if an increment has no sum. Takes the write id from the planned operation, so that
   * the result never needs more space.
   */
  private static byte @Nullable [] putOrNull(Write write, @Nullable Entry before, byte[] planned) {
    ByteSource value = write.value();
    if (write.kind() == Write.Kind.INCREMENT) {
      Long sum = StoredNumber.sumOrNull(before == null ? null : before.value(), write.delta());
      if (sum == null) {
        return null;
      }
      value = StoredNumber.text(sum);
    }
    return Operation.put(
        write.key(),
        value,
        before == null ? Operation.expiresAfter(write.ttlMillis()) : before.expiryMillis(),
        Operation.clientId(planned),
        Operation.sequence(planned));
  }

  static Evaluation tooLarge() {
    return new Evaluation(
        0,
        new Problem(
            Problem.Kind.ANSWER_TOO_LARGE,
            "The values that the transaction needs are together larger than limits.max-message:"
                + " ask for fewer keys, or check versions instead of values."),
        List.of());
  }

  boolean holds() {
    return failedCheck == 0 && problem == null;
  }
}
