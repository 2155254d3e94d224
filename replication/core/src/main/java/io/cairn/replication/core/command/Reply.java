package io.cairn.replication.core.command;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a command, or of one shard's part of it. */
public sealed interface Reply {

  /**
   * The value of a key.
   *
   * @param ttlMillis the time left until it expires; 0 for never
   */
  record Value(Key data, long version, long modifiedMillis, long ttlMillis) {}

  /**
   * The command's checks were evaluated.
   *
   * @param done true if all checks held, and the writes are committed
   * @param failedCheck the number of the first check that did not hold, from 1; else 0
   * @param repeated true if this is the result of an earlier attempt. The values that it found are
   *     no longer known, nor which check failed.
   * @param found the value of each get, with null for a key that does not exist; empty if unknown
   * @param checked the same for the key of each check; empty if unknown or too large
   * @param written what the shards have logged, as far as it is known
   * @param seen how far the command has seen the keys of each of its shards
   */
  record Answer(
      boolean done,
      int failedCheck,
      boolean repeated,
      List<@Nullable Value> found,
      List<@Nullable Value> checked,
      List<CommittedOperations> written,
      List<Span> seen)
      implements Reply {

    /**
     * Returns the version of each write, or {@link CommittedOperations#UNKNOWN_VERSION}; none if
     * not done.
     */
    public List<Long> versions(Command command) {
      return done ? CommittedOperations.versions(command.writes(), written) : List.of();
    }

    /** Returns the size of the values that the gets found. */
    public long foundBytes() {
      return found.stream().mapToLong(value -> value == null ? 0 : value.data.length()).sum();
    }
  }

  /** This attempt has written nothing, and never will. */
  record Problem(Kind kind, String message) implements Reply {

    /** The kinds of problems. Each has the name of its reason in docs/reference/errors.md. */
    public enum Kind {
      NOT_A_NUMBER,
      ANSWER_TOO_LARGE,
      INVALID_TRANSACTION,
      INVALID_WRITE_ID,
      TRANSACTION_PENDING,
      NOT_ENOUGH_REPLICAS,
      NOT_SERVING,
      OVERLOADED,
      DISK_FULL,
      UNAUTHENTICATED,
      PERMISSION_DENIED
    }

    public static final Problem ID_IS_TAKEN =
        new Problem(Kind.INVALID_WRITE_ID, "The write id belongs to another write.");

    public static Problem noSum(String subject) {
      return new Problem(
          Kind.NOT_A_NUMBER,
          subject + " is not a whole number of at most 64 bits, or the sum would not be one.");
    }

    /** True if the problem is the result of evaluating the command, as a failed check is. */
    public boolean isJudged() {
      return kind == Kind.NOT_A_NUMBER || kind == Kind.ANSWER_TOO_LARGE;
    }

    /** Returns what a client is told when a shard other than the deciding one refuses its part. */
    public static Problem ofPart(int shard, WriteResult.Refusal refusal) {
      String subject = "Shard " + shard + ", which has keys of the transaction, ";
      return switch (refusal) {
        case LOCKED ->
            new Problem(
                Kind.TRANSACTION_PENDING,
                subject + "has locked one of them for another transaction: try again.");
        case NOT_ENOUGH_REPLICAS ->
            new Problem(
                Kind.NOT_ENOUGH_REPLICAS,
                subject + "has fewer in-sync replicas than a STRONG write needs.");
        case PAUSED ->
            new Problem(Kind.NOT_SERVING, subject + "is being split or merged: try again soon.");
        case OVERLOADED ->
            new Problem(
                Kind.OVERLOADED, subject + "is as busy as its limits allow: try again later.");
        case DISK_FULL ->
            new Problem(Kind.DISK_FULL, subject + "has a full disk: free space, or delete keys.");
        case NOT_SERVING, NOT_LEADER, MOVED, SEEN_OFFSET_TOO_OLD ->
            new Problem(Kind.TRANSACTION_PENDING, subject + "does not answer: try again.");
      };
    }
  }

  /**
   * The replica has not confirmed the write.
   *
   * @param result a refusal, a write below its level, or an unknown outcome
   */
  record Unconfirmed(WriteResult result) implements Reply {

    public static Unconfirmed refused(WriteResult.Refusal reason) {
      return new Unconfirmed(new WriteResult.Refused(reason));
    }
  }

  /** The store or the log could not be read. This attempt has written nothing. */
  record Broken(RuntimeException cause) implements Reply {}
}
