package io.cairn.replication.simulator.history;

import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Answer.Source;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that clients see their own EVENTUAL writes. A read must return the client's last write or
 * something newer, if the same node has confirmed that write in the same epoch. Only operations
 * whose answer has a source are checked.
 */
public final class SessionChecker {

  /** A read and the client's own write that it missed. */
  public record Violation(OperationRecord read, OperationRecord write) {
    @Override
    public String toString() {
      return "a client did not see its own write:\n  " + write + "\nlater it read:\n  " + read;
    }
  }

  /** The operations of a client on one node during one epoch. */
  private record Session(long client, int node, long epoch) {}

  private SessionChecker() {}

  public static List<Violation> check(Collection<OperationRecord> history) {
    List<Violation> violations = new ArrayList<>();
    Partition.byKey(history).values().forEach(ofKey -> checkKey(ofKey, violations));
    return violations;
  }

  private static void checkKey(List<OperationRecord> ofKey, List<Violation> violations) {
    List<OperationRecord> deletes =
        ofKey.stream().filter(o -> maySeem(o) && o.action().valueAfter() == null).toList();
    List<OperationRecord> inOrder =
        new ArrayList<>(
            ofKey.stream()
                .filter(o -> o.answer().source() != null)
                .filter(o -> o.isConfirmedWrite() || isCheckedRead(o))
                .toList());
    // Events at the same time are concurrent, so a read sorts before a write that returned at the
    // moment the read began.
    inOrder.sort(
        Comparator.comparingLong(SessionChecker::time).thenComparing(o -> !o.action().isRead()));

    Map<Session, OperationRecord> newestWrites = new HashMap<>();
    for (OperationRecord operation : inOrder) {
      Session session = session(operation);
      if (operation.isConfirmedWrite()) {
        newestWrites.merge(session, operation, (a, b) -> offset(a) > offset(b) ? a : b);
      } else {
        OperationRecord write = newestWrites.get(session);
        if (write != null && misses(operation, write, deletes)) {
          violations.add(new Violation(operation, write));
        }
      }
    }
  }

  /**
   * True if a read may have seen this operation's write. That includes a failed CAS: an earlier
   * attempt may have been visible before it was cut off from the log.
   */
  private static boolean maySeem(OperationRecord operation) {
    return operation.mayHaveWritten() || operation.action().kind() == Action.Kind.CAS;
  }

  private static boolean isCheckedRead(OperationRecord operation) {
    return operation.action().isRead()
        && operation.level() == Consistency.EVENTUAL
        && operation.answer().isOk();
  }

  /**
   * Returns a read's invocation time or a write's return time, because a read must see the writes
   * that were confirmed before it began.
   */
  private static long time(OperationRecord operation) {
    return operation.action().isRead() ? operation.invokeTime() : operation.returnTime();
  }

  private static boolean misses(
      OperationRecord read, OperationRecord write, List<OperationRecord> deletes) {
    if (read.answer().value() != null) {
      return offset(read) < offset(write);
    }
    return write.action().valueAfter() != null
        && deletes.stream().noneMatch(delete -> mayExplain(delete, read, write));
  }

  /**
   * Returns true if a delete may be the reason why a key was absent. A delete that is known to be
   * older than the write cannot be. A delete that was confirmed in a newer epoch always qualifies,
   * because an earlier attempt of it may have been truncated from the log.
   */
  private static boolean mayExplain(
      OperationRecord delete, OperationRecord read, OperationRecord write) {
    boolean older =
        delete.isConfirmedWrite()
            && delete.answer().source() != null
            && source(delete).epoch() <= source(write).epoch()
            && offset(delete) < offset(write);
    return !older && delete.invokeTime() <= read.returnTime();
  }

  private static Session session(OperationRecord operation) {
    Source source = source(operation);
    return new Session(operation.client(), source.node(), source.epoch());
  }

  private static long offset(OperationRecord operation) {
    return source(operation).offset();
  }

  private static Source source(OperationRecord operation) {
    Source source = operation.answer().source();
    if (source == null) {
      throw new IllegalArgumentException("no source: " + operation);
    }
    return source;
  }
}
