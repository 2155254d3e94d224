package io.cairn.node.kv;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.TxnKeys;
import io.cairn.node.request.Caller;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.commit.Coordinator;
import io.cairn.replication.core.commit.Coordinator.Vote;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.v1.KeyRange;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.Seen;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A transaction over several shards, on the node that leads the deciding shard, which is the shard
 * of the first key. Splits the request, and puts the answers together. Used only on the thread of
 * {@link Commits}.
 */
final class DistributedTxn implements Coordinator.Transaction {

  /** One shard's part, with the positions of its checks, gets and writes in the whole request. */
  private static final class Part {
    final TxnRequest.Builder request = TxnRequest.newBuilder();
    final List<Integer> checks = new ArrayList<>();
    final List<Integer> gets = new ArrayList<>();
    final List<Integer> writes = new ArrayList<>();
  }

  private final Commits commits;
  private final ShardTable table;
  private final TxnRequest whole;
  private final long bytes;
  private final Caller<TxnResponse> caller;
  private final SortedMap<Integer, Part> parts = new TreeMap<>();
  private final int deciding;
  private final OptionalValue[] found;
  private final List<Seen> seen = new ArrayList<>();

  /** The number of the check that failed in another shard; 0 for none. */
  private int failedCheck;

  /** Why another shard has refused; null if the refusal is temporary. */
  private @Nullable FailureStatus refusal;

  DistributedTxn(Commits commits, TxnRequest whole, long bytes, Caller<TxnResponse> caller) {
    this.commits = commits;
    this.whole = whole;
    this.bytes = bytes;
    this.caller = caller;
    table = commits.around().shards().table();
    deciding = shardOf(TxnKeys.deciding(whole));
    parts.put(deciding, new Part());
    found = new OptionalValue[whole.getGetsCount()];
    Arrays.fill(found, OptionalValue.getDefaultInstance());
    split();
  }

  /** Returns the shard that has all keys of a transaction, or null if there are several. */
  static @Nullable Shard onlyShardOrNull(ShardTable table, TxnRequest request) {
    Shard first = table.of(TxnKeys.deciding(request).toByteArray());
    return table.all().size() == 1
            || (request.getChecksList().stream()
                    .allMatch(check -> has(table, first, check.getKey()))
                && request.getGetsList().stream().allMatch(key -> has(table, first, key))
                && request.getWritesList().stream()
                    .allMatch(
                        write ->
                            write.hasClear()
                                ? has(table, first, write.getClear())
                                : has(table, first, TxnKeys.of(write)))
                && request.getUnchangedList().stream().allMatch(range -> has(table, first, range)))
        ? first
        : null;
  }

  private static boolean has(ShardTable table, Shard shard, ByteString key) {
    return table.of(key.toByteArray()).equals(shard);
  }

  private static boolean has(ShardTable table, Shard shard, KeyRange range) {
    return table.parts(Ranges.of(range)).stream().allMatch(part -> part.shard().equals(shard));
  }

  private int shardOf(ByteString key) {
    return table.of(key.toByteArray()).number();
  }

  private Part partOf(int shard) {
    return parts.computeIfAbsent(shard, number -> new Part());
  }

  private Part partOf(ByteString key) {
    return partOf(shardOf(key));
  }

  private void split() {
    for (int i = 0; i < whole.getChecksCount(); i++) {
      Part part = partOf(whole.getChecks(i).getKey());
      part.request.addChecks(whole.getChecks(i));
      part.checks.add(i);
    }
    for (int i = 0; i < whole.getGetsCount(); i++) {
      Part part = partOf(whole.getGets(i));
      part.request.addGets(whole.getGets(i));
      part.gets.add(i);
    }
    for (int i = 0; i < whole.getWritesCount(); i++) {
      TxnWrite write = whole.getWrites(i);
      if (write.hasClear()) {
        for (ShardTable.Part cleared : table.parts(Ranges.of(write.getClear()))) {
          add(
              partOf(cleared.shard().number()),
              TxnWrite.newBuilder().setClear(Ranges.toWire(cleared.range())).build(),
              i);
        }
      } else {
        add(partOf(TxnKeys.of(write)), write, i);
      }
    }
    for (KeyRange range : whole.getUnchangedList()) {
      for (ShardTable.Part unchanged : table.parts(Ranges.of(range))) {
        partOf(unchanged.shard().number()).request.addUnchanged(Ranges.toWire(unchanged.range()));
      }
    }
    parts
        .values()
        .forEach(
            part -> part.request.addAllUnchangedSinceShards(whole.getUnchangedSinceShardsList()));
  }

  private static void add(Part part, TxnWrite write, int place) {
    part.request.addWrites(write);
    part.writes.add(place);
  }

  void begin() {
    Shard shard = table.of(TxnKeys.deciding(whole).toByteArray()); // this node may not hold it
    WriteResult.Refusal refusal = shard.status().readRefusalOrNull(Consistency.STRONG);
    if (refusal != null) {
      fail(commits.around().answers().of(refusal, shard)); // it names the leader
    } else {
      commits.of(deciding).coordinator.begin(this);
    }
  }

  // For the coordinator

  @Override
  public Map<Integer, Boolean> others() {
    Map<Integer, Boolean> others = new TreeMap<>();
    parts.forEach((shard, part) -> others.put(shard, !part.writes.isEmpty()));
    others.remove(deciding);
    return others;
  }

  private Part part(int shard) {
    Part part = parts.get(shard);
    if (part == null) {
      throw new IllegalArgumentException("the transaction has nothing in shard " + shard);
    }
    return part;
  }

  @Override
  public void prepare(int shard, TransactionId id) {
    Part part = part(shard);
    Coordinator coordinator = commits.of(deciding).coordinator;
    commits.prepare(
        shard,
        id,
        part.request.build(),
        response -> {
          take(part, response);
          coordinator.onVote(id, shard, response.getNotMet() ? Vote.NOT_MET : Vote.PREPARED);
        },
        status -> {
          if (status.failure() == Failure.BELOW_LEVEL) { // true of the part, which is aborted
            refusal =
                FailureStatus.ofRead(
                    Failure.NOT_ENOUGH_REPLICAS,
                    "Shard " + shard + " has fewer in-sync replicas than a transaction needs.");
          } else if (!status.failure().isRetryable()) {
            refusal = status;
          }
          coordinator.onVote(id, shard, Vote.REFUSED);
        });
  }

  private void take(Part part, TxnResponse response) {
    seen.add(
        Seen.newBuilder()
            .setShard(response.getHeader().getShard())
            .setEpoch(response.getHeader().getEpoch())
            .setOffset(response.getHeader().getOffset())
            .build());
    for (int i = 0; i < response.getFoundCount(); i++) {
      found[part.gets.get(i)] = response.getFound(i);
    }
    if (response.getNotMet() && failedCheck == 0) {
      failedCheck = numberOf(part, response);
    }
  }

  /** Returns the number of the failed check in the whole transaction; 0 if it is not known. */
  private int numberOf(Part part, TxnResponse response) {
    int failed = response.getFailedCheck();
    if (failed == 0) {
      return 0;
    }
    boolean isRange = failed > part.checks.size(); // ranges are numbered after the checks
    return 1 + (isRange ? whole.getChecksCount() : part.checks.get(failed - 1));
  }

  @Override
  public void decide(TransactionId id, boolean met) {
    Part part = part(deciding);
    List<Integer> writing =
        others().entrySet().stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList();
    TxnStage.Decide stage =
        new TxnStage.Decide(
            id,
            writing,
            whole.getWritesCount() == 0,
            met,
            whole.getWriteId(),
            result -> commits.run(() -> onResult(id, result)));
    TxnCall[] call = new TxnCall[1];
    call[0] =
        commits.call(
            deciding,
            part.request.setWriteId(whole.getWriteId()).build(),
            new PartCaller<>(
                response -> answer(part, response, call[0].isDecided(), met), this::fail),
            stage);
    call[0].begin();
  }

  private void onResult(TransactionId id, WriteResult result) {
    commits.of(deciding).coordinator.onDecided(id, result);
  }

  @Override
  public void onGivenUp() {
    FailureStatus why = refusal;
    fail(
        why != null
            ? why
            : FailureStatus.ofRead(
                Failure.TRANSACTION_PENDING,
                "Another transaction has locked a key of this one, or one of its shards does not"
                    + " answer: try again."));
  }

  // The answer

  /**
   * @param isDecided false if an earlier attempt had already decided the transaction
   */
  private void answer(Part own, TxnResponse response, boolean isDecided, boolean met) {
    if (response.getNotMet() || (isDecided && !met)) {
      int failed = met ? numberOf(own, response) : failedCheck;
      answer(
          TxnResponse.newBuilder()
              .setHeader(response.getHeader())
              .setNotMet(true)
              .setFailedCheck(isDecided ? failed : 0));
    } else if (!isDecided && whole.getGetsCount() > 0) {
      fail(TxnCall.foundIsForgotten());
    } else {
      take(own, response);
      Long[] versions = new Long[whole.getWritesCount()];
      Arrays.fill(versions, 0L);
      for (int i = 0; i < own.writes.size(); i++) {
        versions[own.writes.get(i)] = response.getVersions(i) + 1; // the decision is logged first
      }
      answer(
          TxnResponse.newBuilder()
              .setHeader(response.getHeader())
              .addAllVersions(List.of(versions))
              .addAllFound(List.of(found)));
    }
  }

  private void answer(TxnResponse.Builder response) {
    try {
      caller.answer(response.addAllSeen(seen).build());
      caller.flush();
    } finally {
      commits.around().admission().leave(bytes);
    }
  }

  private void fail(FailureStatus status) {
    try {
      commits.around().answers().refuseWrite(caller, status);
      caller.flush();
    } finally {
      commits.around().admission().leave(bytes);
    }
  }
}
