package io.cairn.replication.simulator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.history.Action;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A client that does one operation after the other. It sends them to the node that it believes to
 * be the leader, and EVENTUAL reads to any node. If a write has an id, the client retries it until
 * the outcome is known, with the same id and the same {@code seenOffset}.
 */
final class SimulatedClient {
  static final String[] KEYS = {"a", "b", "c", "d", "e", "f"};

  /** A key that sorts after all {@link #KEYS}. */
  private static final String END = "g";

  private final Simulation simulation;
  private final Chance chance;
  private final ClientHistory history;
  private final long id;
  private final int pauseMicros;
  private int operationsLeft;
  private long sequence;
  private long requests;
  private long seenOffset;
  private long seenEpoch;
  private int leader = NodeMetadata.NONE;

  // The operation under way
  private boolean busy;

  /** The request that is not answered yet. */
  private @Nullable Request request;

  /** The conditions of the write; null if it has none. */
  private Request.@Nullable Terms terms;

  /** The entries that the last scan found. */
  private Map<String, Versioned> scanned = Map.of();

  private long scannedTo;

  private boolean identified;
  private long operationSeenOffset;

  /** True if an attempt got no answer, so that it may still be applied. */
  private boolean maybeUnderWay;

  /**
   * @param pauseMicros the longest pause between two operations
   */
  SimulatedClient(Simulation simulation, long id, int operations, int pauseMicros) {
    this.simulation = simulation;
    this.chance = simulation.chance;
    this.history = new ClientHistory(simulation, id);
    this.id = id;
    this.pauseMicros = pauseMicros;
    operationsLeft = operations;
  }

  boolean done() {
    return operationsLeft == 0 && !busy;
  }

  void start() {
    simulation.schedule(chance.between(0, pauseMicros), this::next);
  }

  private void nextSoon() {
    boolean pause = operationsLeft > 0 && chance.perMille(300) && !simulation.isLiveness();
    simulation.schedule(chance.between(0, pause ? pauseMicros : 3_000), this::next);
  }

  private void next() {
    request = null;
    busy = operationsLeft > 0;
    if (!busy) {
      return;
    }
    operationsLeft--;
    Consistency consistency = chance.coin() ? Consistency.STRONG : Consistency.EVENTUAL;
    maybeUnderWay = false;
    if (chance.perMille(simulation.world.readsPerMille())) {
      String key = chance.perMille(100) ? null : key();
      Consistency level = key == null ? Consistency.STRONG : consistency;
      history.beginRead(key, level);
      send(read(key, level));
    } else {
      sequence++;
      identified = chance.perMille(800);
      operationSeenOffset = seenOffset;
      long clientId = identified ? id : Operation.NO_CLIENT;
      terms = null;
      if (chance.perMille(simulation.world.transactionsPerMille())) {
        send(write(transaction(clientId), Consistency.STRONG, true));
        return;
      }
      if (chance.perMille(simulation.world.conditionsPerMille())) {
        send(write(conditional(clientId), Consistency.STRONG, true));
        return;
      }
      byte[] operation = operation(clientId, consistency);
      if (consistency == Consistency.EVENTUAL) {
        Operation.markOfferable(operation);
      }
      send(write(operation, consistency, true));
    }
  }

  /** In some runs, half of the EVENTUAL reads are session reads. */
  private Request read(@Nullable String key, Consistency level) {
    boolean session =
        level == Consistency.EVENTUAL && chance.perMille(simulation.world.sessionsPerMille());
    Request.Seen seen =
        session
            ? new Request.Seen(seenEpoch, seenOffset, simulation.world.maxStalenessMicros())
            : null;
    return new Request(this, ++requests, null, null, key, level, seen);
  }

  private String key() {
    return KEYS[chance.between(0, simulation.world.keys() - 1)];
  }

  /**
   * Returns a conditional write: a put that expects the key to be absent, or a put or delete that
   * expects a value. The condition is usually what the client last saw; otherwise it is likely to
   * fail.
   */
  private byte[] conditional(long clientId) {
    String key = key();
    String expected =
        chance.perMille(300) ? null : history.lastSeenOrNull(chance.perMille(900) ? key : key());
    byte[] operation;
    if (expected != null && chance.perMille(250)) {
      history.beginWrite(key, Action.cas(expected, null), Consistency.STRONG);
      operation = Operation.delete(bytes(key), clientId, sequence);
    } else {
      String value = "v" + id + "." + sequence;
      history.beginWrite(key, Action.cas(expected, value), Consistency.STRONG);
      operation = put(key, value, clientId);
    }
    TreeMap<String, @Nullable String> condition = new TreeMap<>();
    condition.put(key, expected);
    terms = new Request.Terms(false, condition, List.of(), null, 0, List.of(operation));
    return operation;
  }

  /** Prepares a transaction over random keys, and returns its first operation. */
  private byte[] transaction(long clientId) {
    TreeMap<String, @Nullable String> expected = new TreeMap<>();
    for (int i = chance.between(0, 2); i > 0; i--) {
      String key = key();
      expected.put(key, chance.perMille(50) ? null : history.lastSeenOrNull(key));
    }
    Set<String> reads = new TreeSet<>();
    for (int i = chance.between(0, 2); i > 0; i--) {
      reads.add(key());
    }
    Set<String> written = new TreeSet<>();
    for (int i = chance.between(0, 3); i > 0; i--) {
      written.add(key());
    }
    List<byte[]> operations = new ArrayList<>();
    int longer = chance.perMille(300) ? chance.between(0, longestValue() / 4) : 0;
    for (String key : written) {
      boolean first = operations.isEmpty();
      long idOrNone = first ? clientId : Operation.NO_CLIENT;
      long numberOrNone = first ? sequence : 0;
      operations.add(
          chance.perMille(250)
              ? Operation.delete(bytes(key), idOrNone, numberOrNone)
              : Operation.put(
                  bytes(key),
                  bytes("v" + id + "." + sequence + key + "x".repeat(longer)),
                  idOrNone,
                  numberOrNone));
    }
    KeySelection unchanged = scanned.isEmpty() || chance.coin() ? null : range();
    terms = new Request.Terms(true, expected, reads, unchanged, scannedTo, operations);
    history.beginTransaction(terms, scanned);
    if (operations.isEmpty()) {
      identified = false;
      return Operation.noOp();
    }
    return operations.get(0);
  }

  private KeySelection range() {
    String start = chance.coin() ? "" : key();
    return KeySelection.of(
        List.of(
            new KeySelection.Range(
                Request.key(start), Request.key(bounded(chance.coin() ? "" : key())))));
  }

  /**
   * Limits an open-ended range in runs that split the shard, so that it does not reach into the
   * next shard.
   */
  private String bounded(String end) {
    return end.isEmpty() && simulation.world.divisions() > 0 ? END : end;
  }

  /** Returns a put. In some runs, some puts have a TTL. */
  private byte[] put(String key, String value, long clientId) {
    int expiring = simulation.world.expiringPerMille();
    int ttlMillis = expiring > 0 && chance.perMille(expiring) ? chance.between(1, 2_000) : 0;
    if (ttlMillis > 0) {
      simulation.expiries.onSent(value, ttlMillis);
    }
    return Operation.put(bytes(key), bytes(value), -ttlMillis, clientId, sequence);
  }

  private byte[] operation(long clientId, Consistency level) {
    int kind = chance.between(1, 100);
    if (kind <= 75) {
      String value = "v" + id + "." + sequence;
      if (chance.perMille(100)) {
        value += "x".repeat(chance.between(0, longestValue() - value.length()));
      }
      String key = key();
      history.beginWrite(key, Action.write(value), level);
      return put(key, value, clientId);
    } else if (kind <= 95) {
      String key = key();
      history.beginWrite(key, Action.delete(), level);
      return Operation.delete(bytes(key), clientId, sequence);
    }
    String start = chance.coin() ? "" : key();
    String end = key();
    end = end.compareTo(start) > 0 ? end : "";
    history.beginWrite(start, Action.clear(end.isEmpty() ? null : end), level);
    return Operation.deleteRange(bytes(start), bytes(bounded(end)), clientId, sequence);
  }

  private int longestValue() {
    int head = LogRecord.HEADER_BYTES + Operation.MAX_OVERHEAD_BYTES + 1;
    return simulation.world.largestRecordBytes() - head;
  }

  private static ByteSource bytes(String text) {
    return ByteSource.of(text.getBytes(UTF_8));
  }

  private Request write(byte[] operation, Consistency consistency, boolean firstAttempt) {
    long number = ++requests;
    String name = "client " + id + " #" + number;
    Proposal proposal =
        new Proposal(
            operation,
            consistency,
            identified ? id : Operation.NO_CLIENT,
            sequence,
            operationSeenOffset,
            firstAttempt,
            name);
    return new Request(this, number, proposal, terms, null, consistency, null);
  }

  private void send(Request next) {
    request = next;
    boolean anywhere = next.proposal() == null && next.consistency() == Consistency.EVENTUAL;
    boolean lost = leader == NodeMetadata.NONE || chance.perMille(20);
    int node = anywhere || lost ? chance.between(1, simulation.world.nodes()) : leader;
    simulation.network.deliver(() -> simulation.operatorFaults.machine(node).receive(next));
    int timeout =
        chance.coin() ? chance.between(10_000, 100_000) : chance.between(100_000, 900_000);
    simulation.schedule(timeout, () -> onTimeout(next.number()));
  }

  private void onTimeout(long number) {
    Request late = request;
    if (late == null || late.number() != number) {
      return;
    }
    simulation.log(() -> "client " + id + " #" + number + " timed out");
    leader = NodeMetadata.NONE;
    maybeUnderWay = true;
    again(late);
  }

  /** Repeats a read, or a write with an id. */
  private void again(Request old) {
    Proposal proposal = old.proposal();
    if (proposal == null) {
      send(read(old.key(), old.consistency()));
    } else if (identified) {
      send(write(proposal.operation(), old.consistency(), false));
    } else {
      history.giveUp(maybeUnderWay);
      next();
    }
  }

  void onAnswer(Request.Answer answer) {
    seenOffset = Math.max(seenOffset, answer.seenOffset());
    seenEpoch = Math.max(seenEpoch, answer.epoch());
    if (answer.result() instanceof WriteResult.Refused refused
        && refused.reason() == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD) {
      seenOffset = answer.seenOffset(); // a forced leader may have a lower offset
    }
    Request asked = request;
    if (asked == null || asked.number() != answer.number()) {
      return;
    }
    request = null;
    WriteResult result = answer.result();
    if (result instanceof WriteResult.Refused refused) {
      boolean elsewhere = refused.reason() == WriteResult.Refusal.NOT_LEADER;
      leader = elsewhere && answer.leader() != answer.node() ? answer.leader() : NodeMetadata.NONE;
      boolean hinted = elsewhere && leader != NodeMetadata.NONE;
      long backoff = hinted ? chance.between(10, 5_000) : chance.between(1_000, 100_000);
      simulation.schedule(backoff, () -> afterRefusal(asked, refused.reason()));
    } else if (result instanceof WriteResult.Unknown unknown
        && unknown.reason() != WriteResult.UnknownReason.OUTSIDE_RETRY_WINDOW) {
      leader = NodeMetadata.NONE;
      maybeUnderWay = true;
      simulation.schedule(chance.between(100, 50_000), () -> again(asked));
    } else {
      history.onAnswer(asked, answer);
      if (asked.proposal() == null && asked.key() == null && answer.values() != null) {
        scanned = answer.values();
        scannedTo = answer.scannedTo();
      }
      nextSoon();
    }
  }

  /** The node does not accept a write of this size. Another one may. */
  void onTooLarge(long number) {
    Request asked = request;
    if (asked != null && asked.number() == number) {
      request = null;
      history.giveUp(maybeUnderWay);
      nextSoon();
    }
  }

  private void afterRefusal(Request refused, WriteResult.Refusal reason) {
    Proposal proposal = refused.proposal();
    if (proposal != null && identified && !maybeUnderWay) {
      // No earlier attempt can still be applied, so the retry counts as a first attempt.
      if (reason == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD) {
        operationSeenOffset = seenOffset;
      }
      send(write(proposal.operation(), refused.consistency(), true));
    } else if (reason == WriteResult.Refusal.SEEN_OFFSET_TOO_OLD) {
      history.giveUp(true);
      next();
    } else {
      again(refused);
    }
  }
}
