package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.TransactionRequest.Kind;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.history.Invocation;
import io.cairn.replication.simulator.history.SeveralLogsChecker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A client that does one transaction after the other, over one shard or several. It repeats each
 * until the answer is certain, but not for ever.
 */
final class TransactionClient {
  private static final int MAX_ATTEMPTS = 12;

  /**
   * A transaction that the client has finished.
   *
   * @param values what it writes; each value is written only once
   */
  record Done(
      Kind kind, int shards, List<String> values, SeveralLogsChecker.Transaction transaction) {

    /**
     * Fails if only some of the writes are in the logs, or if the logs contradict the answer that
     * the client got.
     */
    void checkIsWhole(Map<String, Integer> written) {
      int count = values.stream().mapToInt(value -> written.getOrDefault(value, 0)).sum();
      boolean all = count == values.size();
      boolean right =
          switch (kind) {
            case DONE -> all;
            case NOT_MET, REFUSED -> count == 0;
            case UNKNOWN -> all || count == 0;
          };
      if (!right) {
        throw new Failure(
            "a transaction is not whole: "
                + kind
                + ", but "
                + count
                + " of its writes "
                + values
                + " are in the logs");
      }
    }
  }

  /** A read or write in the history of a shard. */
  private record Open(int shard, String key, Action action, int operation) {}

  private final SeveralShards shards;
  private final Chance chance;
  private final long id;
  private int transactionsLeft;
  private boolean busy;
  private long sequence;
  private long requests;
  private final Map<Integer, Long> seenOffsets = new HashMap<>();
  private final Map<String, String> lastSeen = new HashMap<>();

  // The transaction under way
  private @Nullable TransactionRequest request;
  private final List<Open> open = new ArrayList<>();
  private long beganMicros;
  private int attempts;
  private boolean maybeUnderWay;

  TransactionClient(SeveralShards shards, long id, int transactions) {
    this.shards = shards;
    this.id = id;
    chance = shards.chance;
    transactionsLeft = transactions;
  }

  boolean done() {
    return transactionsLeft == 0 && !busy;
  }

  void start() {
    shards.schedule(chance.between(0, 300_000), this::next);
  }

  private void next() {
    busy = transactionsLeft > 0;
    if (!busy) {
      return;
    }
    transactionsLeft--;
    sequence++;
    attempts = 0;
    maybeUnderWay = false;
    open.clear();
    beganMicros = shards.nowMicros();
    boolean reads = chance.perMille(250);
    SortedMap<Integer, Request.Terms> parts = new TreeMap<>();
    int first = chance.between(0, shards.shards().size() - 1);
    parts.put(first, part(first, reads));
    for (int shard = 0; shard < shards.shards().size(); shard++) {
      if (shard != first && chance.perMille(700)) {
        parts.put(shard, part(shard, reads));
      }
    }
    List<Integer> all = List.copyOf(parts.keySet());
    int deciding = chance.pick(all);
    parts.forEach(this::begin);
    send(deciding, parts, seenOffsets.getOrDefault(deciding, 0L), true);
  }

  private Request.Terms part(int shard, boolean onlyReads) {
    int keys = shards.shards().get(shard).world.keys();
    TreeMap<String, @Nullable String> expected = new TreeMap<>();
    TreeSet<String> reads = new TreeSet<>();
    List<byte[]> writes = new ArrayList<>();
    for (int i = chance.between(1, 2); i > 0; i--) {
      String key = SimulatedClient.KEYS[chance.between(0, keys - 1)];
      reads.add(key);
      String last = lastSeen.get(SeveralShards.place(shard, key));
      if (!onlyReads && last != null && chance.perMille(300)) {
        expected.put(key, last);
      }
    }
    if (!onlyReads && chance.perMille(800)) {
      String key = SimulatedClient.KEYS[chance.between(0, keys - 1)];
      String value = "t" + id + "." + sequence + "." + shard;
      writes.add(
          Operation.put(
              ByteSource.of(key.getBytes(UTF_8)),
              ByteSource.of(value.getBytes(UTF_8)),
              Operation.NO_CLIENT,
              0));
    }
    return new Request.Terms(true, expected, reads, null, 0, writes);
  }

  /**
   * Records the transaction's reads and writes on one shard in that shard's history, because the
   * shard's other clients see the writes.
   */
  private void begin(int shard, Request.Terms part) {
    part.keys().forEach(key -> begin(shard, key, Action.read()));
    for (byte[] write : part.operations()) {
      begin(
          shard,
          SimulatedStore.text(Operation.key(write)),
          Action.write(SimulatedStore.text(Operation.value(write))));
    }
  }

  private void begin(int shard, String key, Action action) {
    Invocation invocation = new Invocation(id, key, action, Consistency.STRONG);
    int operation = shards.shards().get(shard).history.invoke(shards.nowMicros(), invocation);
    open.add(new Open(shard, key, action, operation));
  }

  private void send(
      int deciding, SortedMap<Integer, Request.Terms> parts, long seenOffset, boolean first) {
    TransactionRequest next =
        new TransactionRequest(this, ++requests, id, sequence, seenOffset, first, deciding, parts);
    request = next;
    attempts++;
    shards.toLeader(deciding, host -> host.begin(next));
    int timeout =
        chance.coin() ? chance.between(20_000, 200_000) : chance.between(200_000, 3_000_000);
    shards.schedule(timeout, () -> onTimeout(next));
  }

  private void onTimeout(TransactionRequest late) {
    if (request != null && request.number() == late.number()) {
      maybeUnderWay = true;
      again(late);
    }
  }

  private void again(TransactionRequest old) {
    if (attempts >= MAX_ATTEMPTS) {
      finish(old, maybeUnderWay ? Kind.UNKNOWN : Kind.REFUSED, null);
    } else {
      send(old.deciding(), old.parts(), old.seenOffset(), !maybeUnderWay);
    }
  }

  void onAnswer(TransactionRequest.Answer answer) {
    TransactionRequest asked = request;
    if (asked == null) {
      return;
    }
    seenOffsets.merge(asked.deciding(), answer.seenOffset(), Math::max);
    if (asked.number() != answer.number()) {
      return;
    }
    request = null;
    boolean tooOld = answer.refusal() == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD;
    if (answer.kind() == Kind.DONE || answer.kind() == Kind.NOT_MET) {
      finish(asked, answer.kind(), answer.found());
    } else if (tooOld && maybeUnderWay) {
      finish(asked, Kind.UNKNOWN, null);
    } else {
      maybeUnderWay |= answer.kind() == Kind.UNKNOWN;
      TransactionRequest again =
          tooOld
              ? new TransactionRequest(
                  this,
                  asked.number(),
                  id,
                  sequence,
                  answer.seenOffset(),
                  true,
                  asked.deciding(),
                  asked.parts())
              : asked;
      shards.schedule(chance.between(100, 50_000), () -> again(again));
    }
  }

  private void finish(
      TransactionRequest asked, Kind kind, @Nullable SortedMap<String, Versioned> found) {
    request = null;
    long now = shards.nowMicros();
    SortedMap<String, Long> reads = new TreeMap<>();
    List<String> values = new ArrayList<>();
    for (Open each : open) {
      String place = SeveralShards.place(each.shard, each.key);
      Answer answer;
      if (each.action.kind() == Action.Kind.READ) {
        if (kind == Kind.DONE && found != null) {
          Versioned value = found.get(place);
          reads.put(place, value == null ? SeveralLogsChecker.ABSENT : value.offset());
          answer = Answer.value(value == null ? null : value.value());
          if (value != null) {
            lastSeen.put(place, value.value());
          }
        } else {
          answer = Answer.unknown();
        }
      } else {
        String value = String.valueOf(each.action.value());
        values.add(value);
        answer =
            switch (kind) {
              case DONE -> Answer.done();
              case NOT_MET, REFUSED -> Answer.failed();
              case UNKNOWN -> Answer.unknown();
            };
        if (kind == Kind.DONE) {
          lastSeen.put(place, value);
        }
      }
      shards.shards().get(each.shard).history.complete(each.operation, now, answer);
    }
    shards.transactions.add(
        new Done(
            kind,
            asked.parts().size(),
            values,
            new SeveralLogsChecker.Transaction(
                beganMicros, kind == Kind.DONE ? now : Long.MAX_VALUE, reads)));
    shards.schedule(chance.between(0, 20_000), this::next);
  }
}
