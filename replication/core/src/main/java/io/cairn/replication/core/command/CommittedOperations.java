package io.cairn.replication.core.command;

import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The committed operations of a command in one shard. They follow each other in one record.
 *
 * <p>They tell the version of each write, which is the offset of its operation. They also answer a
 * retry: a replica remembers only the write id and the offset of a recent write (in its <i>retry
 * window</i>), so {@link #recall} reads the rest from the log.
 *
 * @param epoch the epoch of that record
 * @param offset the offset of the first operation
 * @param operations the encoded operations. In a cross-shard command, the first one is the commit
 *     decision, or the operation that ends this shard's prepared part. Both are <i>system
 *     operations</i>, which change the shard's internal records and no key of a client.
 */
public record CommittedOperations(int shard, long epoch, long offset, List<byte[]> operations) {

  /** Stands for operations that can no longer be read. */
  public static final CommittedOperations UNKNOWN = new CommittedOperations(0, 0, 0, List.of());

  /**
   * Stands for the version of a write whose operation was not found. No key has this version,
   * because offset 0 of every log holds the record that starts an epoch.
   */
  public static final long UNKNOWN_VERSION = 0;

  /**
   * Reads what an earlier attempt has written at this offset. A shard that was split off since then
   * knows the write's id, but the record is in the log of the shard that it came from. Reads from
   * disk.
   *
   * @return {@link #UNKNOWN} if no log of this node has the record
   */
  public static CommittedOperations recall(CommandHost host, long offset) {
    return recall(host.metadata(), host.shard(), host::logOrNull, offset);
  }

  /**
   * @param asked the shard whose retry window has the write
   * @param logs returns this node's log of a shard, or null
   */
  public static CommittedOperations recall(
      ClusterMetadata metadata, int asked, IntFunction<@Nullable ReplicaLog> logs, long offset) {
    int shard = writerOf(metadata, asked, offset);
    ReplicaLog log = logs.apply(shard);
    if (log == null) {
      return UNKNOWN;
    }
    try (ReplicaLog.Reader records = log.read(offset)) {
      LogRecord record = records.nextOrNull();
      if (record == null) {
        return UNKNOWN;
      }
      List<byte[]> operations = new ArrayList<>();
      OperationCursor cursor = new OperationCursor().wrap(record);
      for (boolean more = true; more && cursor.next(); ) {
        if (cursor.offset() >= offset) {
          operations.add(cursor.operation());
          more = cursor.isJoined(); // true if the next operation is of the same command
        }
      }
      return new CommittedOperations(shard, record.epoch(), offset, operations);
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      return UNKNOWN;
    }
  }

  /**
   * Returns the shard that logged this offset: the given shard, or the ancestor from which it was
   * split later.
   */
  private static int writerOf(ClusterMetadata metadata, int shard, long offset) {
    ShardMetadata known = metadata.shards().get(shard);
    ShardKeys.Origin origin = known == null ? null : known.keys().origin();
    return origin == null || offset >= origin.endOffset()
        ? shard
        : writerOf(metadata, origin.shard(), offset);
  }

  /** True if the first operation has this write id. */
  public boolean isOf(long clientId, long sequence) {
    return !operations.isEmpty()
        && Operation.clientId(operations.getFirst()) == clientId
        && Operation.sequence(operations.getFirst()) == sequence;
  }

  /**
   * True if the command may have logged these operations, which have its write id. False proves
   * that the id was reused for another command.
   *
   * <p>True is no proof of a retry, because the log has results and not requests. An increment is
   * logged as a put of the sum, and 5 + 1 leaves the same bytes as 4 + 2 once the previous value is
   * gone. A time to live is logged as a deadline, without the clock reading that was added to it.
   *
   * @param planned one encoded operation for each of the command's writes, from {@link
   *     Evaluation#plan}
   */
  boolean mayBeResultOf(Command command, List<byte[]> planned) {
    // A record that begins with a system operation is from a cross-shard command, and has only the
    // deciding shard's writes. So it proves nothing if a write is missing from it.
    boolean mayBePart = Operation.isSystem(operations.getFirst()) && !command.keepsValue();
    List<Long> versions = versions(command.writes(), List.of(this));
    return IntStream.range(0, planned.size())
        .allMatch(i ->
            versions.get(i) == UNKNOWN_VERSION
                ? mayBePart
                : mayBeResultOf(
                    command.writes().get(i),
                    planned.get(i),
                    operations.get((int) (versions.get(i) - offset))));
  }

  private static boolean mayBeResultOf(Write write, byte[] planned, byte[] logged) {
    return switch (write.kind()) {
      case PUT, DELETE -> isSame(logged, planned);
      case INCREMENT ->
          !Operation.isDelete(logged) && StoredNumber.sumOrNull(Operation.value(logged), 0) != null;
      case SET_EXPIRY, EXTEND_EXPIRY ->
          !Operation.isDelete(logged) && Operation.isExpiring(logged) == (write.ttlMillis() != 0);
      case CLEAR -> true;
    };
  }

  /**
   * True if these operations include the same put or delete. Only the time of its expiry may
   * differ.
   */
  public boolean has(byte[] operation) {
    return operations.stream().anyMatch(logged -> isSame(logged, operation));
  }

  private static boolean isSame(byte[] logged, byte[] operation) {
    // A planned put has this placeholder if it keeps whatever expiry the key has.
    boolean keepsExpiry = Operation.expiry(operation) == Long.MAX_VALUE;
    return Operation.changesOneKey(logged)
        && Operation.key(logged).equals(Operation.key(operation))
        && Operation.isDelete(logged) == Operation.isDelete(operation)
        && (keepsExpiry || Operation.isExpiring(logged) == Operation.isExpiring(operation))
        && Operation.value(logged).equals(Operation.value(operation));
  }

  /**
   * Returns the version of each write. It matches writes by key rather than by position, because
   * the shards may have changed since the writes were logged. A clear (a range delete) has the
   * version with which it deleted its first key.
   */
  static List<Long> versions(List<Write> writes, List<CommittedOperations> logged) {
    if (logged.size() == 1 && logged.getFirst().hasOnlyKeysOf(writes)) {
      long first = logged.getFirst().offset;
      return LongStream.range(first, first + writes.size()).boxed().toList();
    }
    return versionsByKey(writes, logged);
  }

  private static List<Long> versionsByKey(List<Write> writes, List<CommittedOperations> logged) {
    Map<Key, Long> ofKeys = new TreeMap<>();
    List<Map.Entry<byte[], Long>> ofRanges = new ArrayList<>();
    for (CommittedOperations part : logged) {
      long version = part.offset;
      for (byte[] operation : part.operations) {
        if (Operation.changesOneKey(operation)) {
          ofKeys.put(Operation.key(operation), version);
        } else if (Operation.isRangeDelete(operation)) {
          ofRanges.add(Map.entry(operation, version));
        }
        version++;
      }
    }
    List<Long> versions = new ArrayList<>(writes.size());
    for (Write write : writes) {
      Key key = write.key();
      if (write.kind() != Write.Kind.CLEAR) {
        versions.add(ofKeys.getOrDefault(key, UNKNOWN_VERSION));
        continue;
      }
      // Several clears may cover this key. The key's shard has logged them all in the command's
      // order, so skip one range delete for each earlier clear that covers the key.
      long before = writes.stream().limit(versions.size()).filter(w -> w.clears(key)).count();
      versions.add(
          ofRanges.stream()
              .filter(range -> Operation.deletesRangeWith(range.getKey(), key))
              .skip(before)
              .map(Map.Entry::getValue)
              .findFirst()
              .orElse(UNKNOWN_VERSION));
    }
    return versions;
  }

  /** True if the operations change the keys of these writes, one by one and in their order. */
  private boolean hasOnlyKeysOf(List<Write> writes) {
    if (operations.size() != writes.size()) {
      return false;
    }
    for (int i = 0; i < writes.size(); i++) {
      byte[] operation = operations.get(i);
      Write write = writes.get(i);
      if (write.kind() == Write.Kind.CLEAR
          || !Operation.changesOneKey(operation)
          || !Operation.key(operation).equals(write.key())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the range of keys that these operations change, with the log position just after them.
   * Empty if they change no key.
   */
  public Optional<Span> seen() {
    Bound bound = new Bound(shard, epoch, offset + operations.size());
    return operations.stream()
        .filter(operation -> !Operation.isSystem(operation))
        .map(operation ->
            Operation.isRangeDelete(operation)
                ? Operation.range(operation)
                : Range.only(Operation.key(operation)))
        .reduce(Range::hull)
        .map(keys -> new Span(keys, bound));
  }

  /**
   * Returns the operations with each put replaced by a delete of the same key. That keeps them
   * small when they are sent to another node, which needs only the keys to find the versions.
   */
  public List<byte[]> withoutValues() {
    return operations.stream()
        .map(operation ->
            Operation.changesOneKey(operation)
                ? Operation.delete(Operation.key(operation), Operation.NO_CLIENT, 0)
                : operation)
        .toList();
  }
}
