package io.cairn.backup.stopped;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.LongUnaryOperator;

/**
 * Commits or aborts the cross-shard transactions that a {@link Salvage} finds open. A part commits
 * if the deciding shard has the commit decision. That shard forgets the decision only after all
 * parts have ended.
 */
final class PreparedParts {

  /**
   * @param keys that were taken from its replica
   * @param wallMillis converts a time on the shard's clock
   */
  private record Part(
      TransactionId id,
      List<byte[]> writes,
      KeySelection keys,
      long version,
      LongUnaryOperator wallMillis) {}

  private final List<Part> parts = new ArrayList<>();
  private final Set<TransactionId> decided = new HashSet<>();
  private final Set<Integer> shards = new HashSet<>();

  /** Notes that all decisions of a shard were read. */
  void onComplete(int shard) {
    shards.add(shard);
  }

  void add(OpenTransactions open, KeySelection keys, long version, LongUnaryOperator wallMillis) {
    decided.addAll(open.decided());
    for (TransactionId id : open.prepared()) {
      TransactionPart part = Objects.requireNonNull(open.preparedOrNull(id));
      parts.add(new Part(id, part.writes(), keys, version, wallMillis));
    }
  }

  /**
   * Writes the parts that commit.
   *
   * @param isMerged true for a shard that is gone, and so has no decision that a part awaits
   * @return the keys of the parts that are left out because their decision may be lost
   */
  KeySelection end(Salvage.Sink sink, IntPredicate isMerged) throws IOException {
    List<Range> inDoubt = new ArrayList<>();
    for (Part part : parts) {
      boolean isKnown = shards.contains(part.id.shard()) || isMerged.test(part.id.shard());
      for (byte[] write : part.writes) {
        Key key = Operation.key(write);
        Range range =
            Operation.isRangeDelete(write)
                ? new Range(key, Operation.value(write))
                : Range.only(key);
        for (Range own : part.keys.and(KeySelection.of(List.of(range))).ranges()) {
          if (decided.contains(part.id)) {
            commit(part, write, own, sink);
          } else if (!isKnown) {
            inDoubt.add(own);
          }
        }
      }
    }
    return KeySelection.of(inDoubt);
  }

  private static void commit(Part part, byte[] write, Range keys, Salvage.Sink sink)
      throws IOException {
    if (Operation.isDelete(write) || Operation.isRangeDelete(write)) {
      sink.delete(keys, part.version);
      return;
    }
    long expiry = Operation.isExpiring(write) ? Operation.expiry(write) : 0;
    sink.put(
        keys.start().toByteArray(),
        Operation.value(write).toByteArray(),
        part.version,
        expiry < 0 // a time to live, which begins with the commit
            ? System.currentTimeMillis() - expiry
            : part.wallMillis.applyAsLong(expiry));
  }
}
