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
 * Commits or aborts the cross-shard transactions that a {@link Salvage} finds open. Such a
 * transaction uses two-phase commit. Each shard first logs its own writes as a prepared
 * <i>part</i>, without applying them. Then the <i>deciding shard</i>, which the transaction's id
 * names, logs the decision to commit. That shard forgets the decision only after all parts have
 * ended.
 *
 * <p>So a part that is still prepared commits if the salvage has found its decision. It aborts if
 * the deciding shard was read completely and has no such decision. Otherwise the decision may have
 * been lost with that shard's data: the part's writes are left out, and their keys are reported as
 * <i>in doubt</i>.
 */
final class PreparedParts {

  /**
   * One shard's prepared writes.
   *
   * @param writes the encoded puts and deletes
   * @param keys the keys that the salvage has read from the replica that had this part. Only writes
   *     to these keys are used, because other keys came from other sources.
   * @param version the version that the writes get if they commit
   * @param wallMillis converts an expiry time on the shard's own clock to milliseconds since 1970
   */
  private record Part(
      TransactionId id,
      List<byte[]> writes,
      KeySelection keys,
      long version,
      LongUnaryOperator wallMillis) {}

  private final List<Part> parts = new ArrayList<>();

  /** The transactions whose decision to commit was found. */
  private final Set<TransactionId> decided = new HashSet<>();

  /** The shards of whose decisions none can be missing from {@code decided}. */
  private final Set<Integer> completeShards = new HashSet<>();

  /** Notes that all decisions of a shard were read. */
  void onComplete(int shard) {
    completeShards.add(shard);
  }

  /**
   * Collects the decisions and prepared parts of one replica. See {@code Part} for the other
   * parameters.
   */
  void add(OpenTransactions open, KeySelection keys, long version, LongUnaryOperator wallMillis) {
    decided.addAll(open.decided());
    for (TransactionId id : open.prepared()) {
      TransactionPart part = Objects.requireNonNull(open.preparedOrNull(id));
      parts.add(new Part(id, part.writes(), keys, version, wallMillis));
    }
  }

  /**
   * Passes the writes of the parts that commit to the sink. Call it after all shards were read.
   *
   * @param isMerged true for a shard that was merged into a neighbour. It is gone, and so has no
   *     decision that a part still awaits.
   * @return the keys that are in doubt
   */
  KeySelection end(Salvage.Sink sink, IntPredicate isMerged) throws IOException {
    List<Range> inDoubt = new ArrayList<>();
    for (Part part : parts) {
      boolean areDecisionsKnown =
          completeShards.contains(part.id.shard()) || isMerged.test(part.id.shard());
      for (byte[] write : part.writes) {
        Key key = Operation.key(write);
        Range range =
            Operation.isRangeDelete(write)
                ? new Range(key, Operation.value(write))
                : Range.only(key);
        for (Range own : part.keys.and(KeySelection.of(List.of(range))).ranges()) {
          if (decided.contains(part.id)) {
            commit(part, write, own, sink);
          } else if (!areDecisionsKnown) {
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
        expiry < 0 // a negated time to live, which begins with the commit
            ? System.currentTimeMillis() - expiry
            : part.wallMillis.applyAsLong(expiry));
  }
}
