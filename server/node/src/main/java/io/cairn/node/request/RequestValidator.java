package io.cairn.node.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.PageLimits;
import io.cairn.api.Positions;
import io.cairn.api.TxnKeys;
import io.cairn.node.config.NodeConfig;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Operation;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeType;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.Condition;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.LastCut;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.PageRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.Seen;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.TxnCheck;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.UnfinishedRestore;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WriteId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Checks requests against the rules and limits of this node. Each method returns the first problem,
 * or null. The problem is always built as a read failure; for a write, {@link Answers} adds the
 * outcome.
 */
public record RequestValidator(NodeConfig.Limits limits) {
  private static final long MAX_TTL_MILLIS = TimeUnit.DAYS.toMillis(3_653);

  /** The most ranges that a transaction may have read. */
  private static final int MAX_UNCHANGED = 16;

  /** Bounds a transaction that names its keys again and again: two checks, a get and a write. */
  private static final int PARTS_PER_KEY = 4;

  private static final int MAX_NOTE_CHARS = 2_000;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public @Nullable FailureStatus get(GetRequest request) {
    return first(
        key(request.getKey()),
        readLevel(request.getConsistency(), request.getMaxStalenessMillis()));
  }

  public @Nullable FailureStatus exists(ExistsRequest request) {
    return first(
        key(request.getKey()),
        readLevel(request.getConsistency(), request.getMaxStalenessMillis()));
  }

  public @Nullable FailureStatus multiGet(MultiGetRequest request) {
    FailureStatus problem =
        first(
            keyCount(request.getKeysCount()),
            readLevel(request.getConsistency(), request.getMaxStalenessMillis()));
    for (int i = 0; problem == null && i < request.getKeysCount(); i++) {
      problem = key(request.getKeys(i));
    }
    return problem;
  }

  public @Nullable FailureStatus put(PutRequest request) {
    FailureStatus problem =
        first(
            key(request.getKey()),
            value(request.getValue()),
            writeConsistency(request.getConsistency()),
            request.hasWriteId() ? writeId(request.getWriteId()) : null,
            ttl(request.getTtlMillis()));
    if (problem == null && request.hasCondition()) {
      problem = condition(request.getCondition());
    }
    if (problem == null && request.hasLockWait()) {
      problem =
          request.getCondition().getAbsent() && request.getTtlMillis() != 0
              ? unknownFields(request.getLockWait())
              : FailureStatus.ofRead(
                  Failure.INVALID_CONDITION,
                  "A put with lock_wait needs the condition absent and a time to live.");
    }
    if (problem == null
        && (request.hasCondition() || request.getReturnFound() || request.getKeepExpiry())) {
      problem = strong(request.getConsistency());
    }
    return problem == null ? unknownFields(request) : problem;
  }

  public @Nullable FailureStatus delete(DeleteRequest request) {
    FailureStatus problem =
        first(
            key(request.getKey()),
            writeConsistency(request.getConsistency()),
            request.hasWriteId() ? writeId(request.getWriteId()) : null);
    if (problem == null && request.hasCondition()) {
      problem = condition(request.getCondition());
    }
    if (problem == null && (request.hasCondition() || request.getReturnFound())) {
      problem = strong(request.getConsistency());
    }
    return problem == null ? unknownFields(request) : problem;
  }

  public @Nullable FailureStatus setExpiry(SetExpiryRequest request) {
    return first(
        key(request.getKey()),
        request.hasWriteId() ? writeId(request.getWriteId()) : null,
        ttl(request.getTtlMillis()),
        request.hasCondition() ? condition(request.getCondition()) : null,
        unknownFields(request));
  }

  public @Nullable FailureStatus increment(IncrementRequest request) {
    return first(
        key(request.getKey()),
        request.hasWriteId() ? writeId(request.getWriteId()) : null,
        ttl(request.getTtlMillis()),
        request.hasMin() && request.hasMax() && request.getMin() > request.getMax()
            ? FailureStatus.ofRead(
                Failure.INVALID_CONDITION,
                "The increment's min is greater than its max: swap them.")
            : null,
        unknownFields(request));
  }

  /**
   * @param maxBytes the most bytes that a transaction may write
   */
  public @Nullable FailureStatus txn(TxnRequest request, int maxBytes) {
    FailureStatus problem =
        first(
            unknownFields(request),
            size(request, maxBytes),
            request.hasWriteId() ? writeId(request.getWriteId()) : null);
    Set<ByteString> written = new HashSet<>();
    boolean clears = true;
    for (int i = 0; problem == null && i < request.getWritesCount(); i++) {
      TxnWrite write = request.getWrites(i);
      problem = first(write(write), unknownFields(write));
      if (problem == null && write.hasClear() && !clears) {
        problem = invalid("deletes a range after other writes: ranges come first.");
      }
      clears &= write.hasClear();
      if (problem == null && !write.hasClear() && !written.add(TxnKeys.of(write))) {
        problem = invalid("writes a key twice.");
      }
    }
    for (int i = 0; problem == null && i < request.getChecksCount(); i++) {
      TxnCheck check = request.getChecks(i);
      problem = first(key(check.getKey()), condition(check.getCondition()), unknownFields(check));
    }
    for (int i = 0; problem == null && i < request.getGetsCount(); i++) {
      problem = key(request.getGets(i));
    }
    for (int i = 0; problem == null && i < request.getUnchangedCount(); i++) {
      problem = first(range(request.getUnchanged(i)), unknownFields(request.getUnchanged(i)));
    }
    for (int i = 0; problem == null && i < request.getReadCount(); i++) {
      problem = unknownFields(request.getRead(i));
    }
    for (int i = 0; problem == null && i < request.getUnchangedSinceShardsCount(); i++) {
      problem = unknownFields(request.getUnchangedSinceShards(i));
    }
    if (problem != null) {
      return problem;
    }
    return request.getReadCount() > 0
        ? read(request.getReadList())
        : offsetsByShard(request.getUnchangedSinceShardsList());
  }

  /**
   * Refuses a transaction that relies on offsets by shard, which would otherwise conflict for ever.
   * An offset of -1 stands for none.
   */
  private static @Nullable FailureStatus offsetsByShard(List<Seen> offsets) {
    return offsets.stream().allMatch(seen -> seen.getOffset() == -1)
        ? null
        : invalid(
            "has unchanged_since_shards but no read: copy each ScanResponse.read into"
                + " TxnRequest.read, or upgrade the client.");
  }

  private static @Nullable FailureStatus read(List<Seen> read) {
    if (!read.stream().allMatch(Seen::hasStart)) {
      return invalid("says how far it has read, but not which keys.");
    }
    try {
      Frontier.of(read.stream().map(Positions::span).toList());
      return null;
    } catch (IllegalArgumentException overlap) {
      return invalid("says twice how far it has read a key.");
    }
  }

  private @Nullable FailureStatus size(TxnRequest request, int maxBytes) {
    int parts = request.getChecksCount() + request.getGetsCount() + request.getWritesCount();
    if (parts + request.getUnchangedCount() == 0) {
      return invalid("has nothing to do.");
    }
    int maxKeys = limits.maxKeysPerRequest();
    int keys = parts <= maxKeys ? parts : keysOf(request);
    if (keys > maxKeys) {
      return sized(
          invalid("has " + keys + " keys; limits.max-keys of this node is " + maxKeys + "."),
          keys,
          maxKeys);
    }
    int maxParts = PARTS_PER_KEY * maxKeys;
    if (parts > maxParts) {
      return sized(
          invalid("has " + parts + " checks, gets and writes; " + maxParts + " are allowed."),
          parts,
          maxParts);
    }
    if (request.getUnchangedCount() > MAX_UNCHANGED) {
      int ranges = request.getUnchangedCount();
      return sized(
          invalid("depends on " + ranges + " ranges; " + MAX_UNCHANGED + " are allowed."),
          ranges,
          MAX_UNCHANGED);
    }
    if (request.getRestoreLease() != 0 && parts == 1) {
      return null; // a restore must be able to fence whatever a put has written
    }
    long bytes = 0;
    for (TxnWrite write : request.getWritesList()) {
      bytes += write.getSerializedSize() + Operation.MAX_OVERHEAD_BYTES;
    }
    return bytes <= maxBytes
        ? null
        : sized(
            invalid(
                "writes "
                    + bytes
                    + " bytes; this node takes "
                    + maxBytes
                    + ", half of log.max-record or limits.max-message."),
            bytes,
            maxBytes);
  }

  /** Counts the different keys. A range that is deleted counts as one. */
  private static int keysOf(TxnRequest request) {
    Set<Object> keys = new HashSet<>(request.getGetsList());
    request.getChecksList().forEach(check -> keys.add(check.getKey()));
    request
        .getWritesList()
        .forEach(write -> keys.add(write.hasClear() ? write : TxnKeys.of(write)));
    return keys.size();
  }

  private static FailureStatus sized(FailureStatus refusal, long size, long limit) {
    return refusal.withMetadata(Map.of("size", Long.toString(size), "limit", Long.toString(limit)));
  }

  private @Nullable FailureStatus write(TxnWrite write) {
    return switch (write.getWriteCase()) {
      case PUT ->
          first(
              key(write.getPut().getKey()),
              value(write.getPut().getValue()),
              ttl(write.getPut().getTtlMillis()),
              unknownFields(write.getPut()));
      case DELETE -> key(write.getDelete());
      case INCREMENT ->
          first(
              key(write.getIncrement().getKey()),
              ttl(write.getIncrement().getTtlMillis()),
              unknownFields(write.getIncrement()));
      case CLEAR ->
          write.getClear().getStart().equals(write.getClear().getEnd())
                  && !write.getClear().getEnd().isEmpty()
              ? invalid("deletes an empty range.")
              : first(range(write.getClear()), unknownFields(write.getClear()));
      case WRITE_NOT_SET -> invalid("has a write that this node does not know.");
    };
  }

  private static FailureStatus invalid(String problem) {
    return FailureStatus.ofRead(Failure.INVALID_TRANSACTION, "The transaction " + problem);
  }

  public @Nullable FailureStatus clear(ClearRequest request) {
    return first(
        range(request.getRange()),
        writeConsistency(request.getConsistency()),
        shardList(request.getShardsCount() > 0),
        UnknownFields.problemWithinOrNull(request));
  }

  /**
   * Refuses a request that names shards, as old clients do. Ignoring the list would make a clear of
   * some shards delete the keys of all.
   */
  private static @Nullable FailureStatus shardList(boolean isGiven) {
    return isGiven
        ? FailureStatus.ofRead(
            Failure.INVALID_RANGE,
            "A request can no longer name shards: give a range of keys, or upgrade the client.")
        : null;
  }

  public @Nullable FailureStatus change(ChangeRequest request) {
    if (request.getUnknownFields().hasField(6) || request.getUnknownFields().hasField(8)) {
      return FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "set_min_insync_replicas and set_read_lease are gone: use set_setting, or `cairn cluster"
              + " set`.");
    }
    return first(
        bound("The key to split at", request.getSplitShard().getAt()),
        UnknownFields.problemWithinOrNull(request));
  }

  public @Nullable FailureStatus backups(BackupsRequest request) {
    LastCut cut = request.getStoredCut();
    UnfinishedRestore restore = request.getBeginRestore();
    int chars = cut.getRun().length() + restore.getRun().length() + restore.getOptions().length();
    if (chars > MAX_NOTE_CHARS
        || first(ttl(cut.getAgeMillis()), ttl(cut.getIntervalMillis())) != null) {
      return FailureStatus.ofRead(
          Failure.INVALID_OPERATION,
          "A note about a backup may have "
              + MAX_NOTE_CHARS
              + " characters, and an age and an interval of 10 years at most.");
    }
    return first(
        range(restore.getKeys()),
        range(request.getEndRestore()),
        UnknownFields.problemWithinOrNull(request));
  }

  public @Nullable FailureStatus scan(ScanQuery query) {
    return first(
        range(query.range()),
        bound("The key to continue after", query.after()),
        scanLevel(query),
        shardList(query.namesShards()));
  }

  public @Nullable FailureStatus page(PageRequest request) {
    return first(
        range(request.getRange()),
        bound("The key to continue after", request.getAfter()),
        readLevel(request.getConsistency(), request.getMaxStalenessMillis()),
        request.getLimit() >= 1 && request.getLimit() <= PageLimits.ENTRIES
            ? null
            : FailureStatus.ofRead(
                Failure.TOO_MANY_KEYS,
                "A page needs a limit from 1 to " + PageLimits.ENTRIES + ": for more, use Scan."));
  }

  private @Nullable FailureStatus scanLevel(ScanQuery query) {
    if (query.isSnapshotRead()) {
      return readLevel(Consistency.CONSISTENCY_STRONG, query.maxStalenessMillis());
    }
    return query.snapshotId() == 0
        ? readLevel(query.consistency(), query.maxStalenessMillis())
        : FailureStatus.ofRead(
            Failure.INVALID_CONSISTENCY, "A scan that names a moment needs the level ONE_MOMENT.");
  }

  public @Nullable FailureStatus snapshotRead(OpenMomentRequest request) {
    return first(range(request.getRange()), bound("The key to continue after", request.getAfter()));
  }

  /**
   * @param maxRanges the most ranges that a change feed may have
   */
  public @Nullable FailureStatus watch(WatchRequest request, int maxRanges) {
    int heartbeat = request.getHeartbeatMillis();
    FailureStatus problem =
        first(
            tooMany(request.getRangesCount(), maxRanges),
            types(request.getOnlyList()),
            heartbeat == 0 || (heartbeat >= 100 && heartbeat <= 60_000)
                ? null
                : FailureStatus.ofRead(
                    Failure.INVALID_RANGE,
                    "heartbeat_millis is "
                        + Integer.toUnsignedString(heartbeat)
                        + ": it must be 0, or from 100 to 60000."));
    for (int i = 0; problem == null && i < request.getRangesCount(); i++) {
      KeyRange range = request.getRanges(i);
      problem = isOneKey(range) ? bound("The key", range.getStart()) : range(range);
    }
    return problem;
  }

  /** Refuses an unknown type of change, because a watch for it would stay silent. */
  private static @Nullable FailureStatus types(List<ChangeType> only) {
    return only.contains(ChangeType.UNRECOGNIZED)
            || only.contains(ChangeType.CHANGE_TYPE_UNSPECIFIED)
        ? FailureStatus.ofRead(
            Failure.INVALID_RANGE,
            "The watch asks for a type of change that is unspecified, or unknown to this node:"
                + " leave it out of \"only\".")
        : null;
  }

  /**
   * True if the range holds exactly one key. Its end is then one byte longer than the key, and may
   * exceed the maximum key size.
   */
  private static boolean isOneKey(KeyRange range) {
    return range.getPrefix().isEmpty() && range.getEnd().equals(range.getStart().concat(ZERO));
  }

  private static @Nullable FailureStatus tooMany(int ranges, int limit) {
    return ranges <= limit
        ? null
        : sized(
            FailureStatus.ofRead(
                Failure.INVALID_RANGE,
                "The watch has "
                    + ranges
                    + " keys and ranges; feed.max-ranges of this node is "
                    + limit
                    + ": watch a common prefix, or open several watches."),
            ranges,
            limit);
  }

  /**
   * Converts a validated consistency level to the replica's type. A session read may ask any
   * replica, like an EVENTUAL one.
   */
  public static io.cairn.replication.core.replica.Consistency level(Consistency checked) {
    return checked == Consistency.CONSISTENCY_EVENTUAL || checked == Consistency.CONSISTENCY_SESSION
        ? io.cairn.replication.core.replica.Consistency.EVENTUAL
        : io.cairn.replication.core.replica.Consistency.STRONG;
  }

  private static @Nullable FailureStatus unknownFields(Message part) {
    return UnknownFields.problemOrNull(part);
  }

  private @Nullable FailureStatus key(ByteString key) {
    return key.isEmpty()
        ? FailureStatus.ofRead(Failure.KEY_EMPTY, "The key is empty: it must have at least 1 byte.")
        : bound("The key", key);
  }

  /** Checks a key that may be empty, such as the end of a range. */
  private @Nullable FailureStatus bound(String what, ByteString key) {
    if (key.size() <= limits.maxKeyBytes()) {
      return null;
    }
    return tooLarge(Failure.KEY_TOO_LARGE, what, key.size(), limits.maxKeyBytes());
  }

  private @Nullable FailureStatus value(ByteString value) {
    if (value.size() <= limits.maxValueBytes()) {
      return null;
    }
    return tooLarge(Failure.VALUE_TOO_LARGE, "The value", value.size(), limits.maxValueBytes());
  }

  private static FailureStatus tooLarge(Failure failure, String what, long size, long limit) {
    String setting = failure == Failure.KEY_TOO_LARGE ? "limits.max-key" : "limits.max-value";
    String sentence =
        what + " has " + size + " bytes; " + setting + " of this node is " + limit + ".";
    return sized(FailureStatus.ofRead(failure, sentence), size, limit);
  }

  private @Nullable FailureStatus keyCount(int count) {
    if (count <= limits.maxKeysPerRequest()) {
      return null;
    }
    String sentence =
        "The request asks for "
            + count
            + " keys; limits.max-keys of this node is "
            + limits.maxKeysPerRequest()
            + ": ask in several requests, or scan.";
    return sized(
        FailureStatus.ofRead(Failure.TOO_MANY_KEYS, sentence), count, limits.maxKeysPerRequest());
  }

  private @Nullable FailureStatus writeConsistency(Consistency consistency) {
    return consistency == Consistency.CONSISTENCY_SESSION
        ? FailureStatus.ofRead(
            Failure.INVALID_CONSISTENCY, "SESSION is a level of reads: write STRONG or EVENTUAL.")
        : consistency(consistency);
  }

  private @Nullable FailureStatus readLevel(Consistency consistency, int maxStalenessMillis) {
    return maxStalenessMillis != 0 && consistency != Consistency.CONSISTENCY_SESSION
        ? FailureStatus.ofRead(
            Failure.INVALID_CONSISTENCY,
            "Only SESSION reads can say how old their data may be: STRONG ones see the newest,"
                + " EVENTUAL ones promise nothing.")
        : consistency(consistency);
  }

  private @Nullable FailureStatus consistency(Consistency consistency) {
    if (consistency == Consistency.CONSISTENCY_ONE_MOMENT) {
      return FailureStatus.ofRead(
          Failure.INVALID_CONSISTENCY,
          "ONE_MOMENT is a level of Scan and Keys: use STRONG, or a Txn for several keys.");
    }
    return consistency == Consistency.UNRECOGNIZED
        ? FailureStatus.ofRead(
            Failure.INVALID_CONSISTENCY,
            "This node does not know the consistency level: use STRONG, EVENTUAL or SESSION.")
        : null;
  }

  private static @Nullable FailureStatus ttl(long millis) {
    return millis >= 0 && millis <= MAX_TTL_MILLIS
        ? null
        : FailureStatus.ofRead(
            Failure.INVALID_TTL,
            "The time to live is "
                + Long.toUnsignedString(millis)
                + " ms: it may be 10 years at most. Leave it out for a key that does not expire.");
  }

  private static @Nullable FailureStatus condition(Condition condition) {
    return switch (condition.getIsCase()) {
      case VALUE -> unknownFields(condition);
      case VERSION ->
          condition.getVersion() != 0
              ? unknownFields(condition)
              : FailureStatus.ofRead(
                  Failure.INVALID_CONDITION,
                  "No key has version 0: use absent for a key that must not exist.");
      case ABSENT -> condition.getAbsent() ? unknownFields(condition) : unknownCondition();
      case PRESENT -> condition.getPresent() ? unknownFields(condition) : unknownCondition();
      case IS_NOT_SET -> unknownCondition();
    };
  }

  private static FailureStatus unknownCondition() {
    return FailureStatus.ofRead(
        Failure.INVALID_CONDITION,
        "This node does not know the condition: use version, value, or true for absent or"
            + " present.");
  }

  private static @Nullable FailureStatus strong(Consistency consistency) {
    return consistency == Consistency.CONSISTENCY_EVENTUAL
        ? FailureStatus.ofRead(
            Failure.INVALID_CONSISTENCY,
            "A write with a condition, or that returns what it found, must be STRONG: an"
                + " EVENTUAL write could depend on data that a failover discards.")
        : null;
  }

  private @Nullable FailureStatus writeId(WriteId id) {
    if (id.getClientId() != 0 && id.getAttempt() != 0) {
      return unknownFields(id);
    }
    return FailureStatus.ofRead(
        Failure.INVALID_WRITE_ID,
        "The write id has client id "
            + Long.toUnsignedString(id.getClientId())
            + " and attempt "
            + Integer.toUnsignedString(id.getAttempt())
            + ": neither may be 0.");
  }

  private @Nullable FailureStatus range(KeyRange range) {
    boolean hasEnds = !range.getStart().isEmpty() || !range.getEnd().isEmpty();
    if (!range.getPrefix().isEmpty() && hasEnds) {
      return FailureStatus.ofRead(
          Failure.INVALID_RANGE,
          "The range has a prefix and a start or end as well: give one or the other.");
    }
    if (!range.getEnd().isEmpty()
        && ByteString.unsignedLexicographicalComparator().compare(range.getStart(), range.getEnd())
            > 0) {
      return FailureStatus.ofRead(
          Failure.INVALID_RANGE, "The range's start is after its end: swap them.");
    }
    return first(
        bound("The range's start", range.getStart()),
        bound("The range's end", range.getEnd()),
        bound("The range's prefix", range.getPrefix()));
  }

  private static @Nullable FailureStatus first(@Nullable FailureStatus... problems) {
    for (FailureStatus problem : problems) {
      if (problem != null) {
        return problem;
      }
    }
    return null;
  }
}
