package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.node.Response;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A client that does one random operation after the other. */
public final class SimulatedClient {
  /**
   * In runs that reshape, most writes go to the same keys for this long, so that other shards fall
   * unused.
   */
  private static final int FOCUS_MICROS = 2_500_000;

  private static final int READER_PAUSE_MICROS = 150_000;

  final Cluster cluster;
  final Caller caller;
  final ClientHistory history;

  private final World world;
  private final Shape shape;
  private final Chance chance;
  private final boolean onlyReads;
  private final int pauseMicros;
  private int operationsLeft;
  private boolean busy;

  /** Starts a client. One without a number of operations reads as long as there are faults. */
  public SimulatedClient(Cluster cluster, long id, int operations) {
    this.cluster = cluster;
    world = cluster.world;
    shape = world.shape;
    chance = world.chance;
    caller = new Caller(cluster, id, operations == 0);
    history = new ClientHistory(cluster.truth, id);
    onlyReads = operations == 0;
    operationsLeft = operations;
    pauseMicros =
        onlyReads
            ? READER_PAUSE_MICROS
            : Math.min(5 * shape.faultsMicros() / operations, 2_000_000);
    world.schedule(chance.between(0, pauseMicros), this::next);
  }

  /** True if the client has done its number of operations. A reader has none. */
  public boolean isDone() {
    return operationsLeft == 0 && !busy;
  }

  /** Begins no further operation. */
  public void stop() {
    operationsLeft = 0;
  }

  void nextSoon() {
    boolean pause =
        (onlyReads || (operationsLeft > 0 && chance.perMille(300))) && !world.isLiveness();
    world.schedule(chance.between(0, pause ? pauseMicros : 3_000), this::next);
  }

  private void next() {
    busy = onlyReads ? !world.isLiveness() : operationsLeft > 0;
    if (!busy) {
      return;
    }
    operationsLeft -= onlyReads ? 0 : 1;
    // A reader keeps to one level, because a leader would tell it what its own node has missed.
    Consistency level =
        (onlyReads ? caller.id % 2 == 0 : chance.coin())
            ? Consistency.STRONG
            : Consistency.EVENTUAL;
    if (onlyReads || chance.perMille(shape.readsPerMille())) {
      boolean session =
          level == Consistency.EVENTUAL
              && shape.has(Trait.SESSIONS)
              && (onlyReads || chance.perMille(700));
      if (chance.perMille(shape.has(Trait.ONE_SHARD) && !(onlyReads && session) ? 100 : 300)) {
        scan(
            chance.coin() ? Keys.range("", "") : anyRange(), level, session, scanned -> nextSoon());
      } else {
        get(anyKey(), level, session);
      }
      return;
    }
    long client = chance.perMille(800) ? caller.id : Operation.NO_CLIENT;
    if (shape.has(Trait.TRANSACTIONS) && chance.perMille(500)) {
      new ClientTransaction(this, client).begin();
    } else if (shape.has(Trait.CONDITIONS) && chance.coin()) {
      conditionalWrite(client);
    } else {
      write(client, level);
    }
  }

  // Keys and values

  String anyKey() {
    return Keys.REGISTERS.get(
        chance.between(0, shape.keys() - 1) * Keys.REGISTERS.size() / shape.keys());
  }

  String keyToWrite() {
    long period = (world.nowMicros() + FOCUS_MICROS / 2) / FOCUS_MICROS;
    return shape.has(Trait.RESHAPING)
            && period > 0
            && chance.perMille(shape.has(Trait.MERGING) ? 960 : 700)
        ? Keys.REGISTERS.get(
            (int) (5 * period + shape.operations())
                % shape.keys()
                * Keys.REGISTERS.size()
                / shape.keys())
        : anyKey();
  }

  /** Returns a range without the lock, which no client may clear. */
  KeySelection.Range anyRange() {
    String start = chance.perMille(300) ? "" : anyKey();
    String end = anyKey();
    return Keys.range(
        start, end.compareTo(start) > 0 ? end : shape.has(Trait.LOCKS) ? Keys.LOCK : "");
  }

  /** Returns the time to live of a value that is about to be sent; 0 for none. */
  int drawTtlMillis(String value) {
    if (!shape.has(Trait.EXPIRY) || chance.coin()) {
      return 0;
    }
    int ttlMillis =
        chance.between(
            1, shape.has(Trait.RESHAPING) || shape.has(Trait.ONE_WRONG_CLOCK) ? 6_000 : 2_000);
    cluster.truth.expiries.onSent(value, ttlMillis);
    return ttlMillis;
  }

  // Reads

  private void get(String key, Consistency level, boolean session) {
    history.begin(key, Action.read(), level);
    Request.Seen seen = session ? caller.seen(KeySelection.Range.only(Keys.key(key))) : null;
    caller.read(
        new Request.Get(key, level, seen),
        level == Consistency.EVENTUAL,
        this::giveUpRead,
        response -> {
          onRead(response, level, session);
          nextSoon();
        });
  }

  private void giveUpRead() {
    history.giveUp(false);
    nextSoon();
  }

  private void onRead(Response response, Consistency level, boolean session) {
    // A session read need not see the client's own EVENTUAL writes, which the history would demand.
    history.onRead(response, session ? Map.of() : response.values());
    history.end(Answer.failed());
    response
        .values()
        .forEach((key, found) -> {
          if (session) {
            caller.requireNotOlder(key, found);
          }
          if (found != null && (session || level == Consistency.STRONG)) {
            caller.onSeen(key, found.offset());
          }
        });
  }

  /**
   * Scans a range, shard by shard.
   *
   * @param done gets the answer of each shard
   */
  void scan(
      KeySelection.Range range, Consistency level, boolean session, Consumer<List<Response>> done) {
    List<Response> responses = new ArrayList<>();
    scanRest(
        range,
        level,
        session,
        responses,
        () -> {
          List<String> found =
              responses.stream().flatMap(response -> response.values().keySet().stream()).toList();
          if (!found.equals(Keys.within(Keys.select(range)))) {
            throw new Failure("a scan has missed or repeated a key: " + found);
          }
          world.count(Event.SCANS);
          done.accept(responses);
        });
  }

  private void scanRest(
      KeySelection.Range rest,
      Consistency level,
      boolean session,
      List<Response> responses,
      Runnable done) {
    Keys.within(Keys.select(rest)).forEach(key -> history.begin(key, Action.read(), level));
    history.join();
    Request request = new Request.Scan(rest, level, session ? caller.seen(rest) : null);
    caller.read(
        request,
        level == Consistency.EVENTUAL,
        this::giveUpRead,
        response -> {
          onRead(response, level, session);
          responses.add(response);
          Key next =
              cluster.parts.continuation(
                  response.scanned().spans().get(0).keys().end(), caller.endOfShard(rest.start()));
          if (next.length() == 0 || !rest.contains(next)) {
            done.run();
          } else {
            scanRest(new KeySelection.Range(next, rest.end()), level, session, responses, done);
          }
        });
  }

  // Writes

  private void write(long client, Consistency level) {
    long sequence = caller.nextSequence();
    String key = keyToWrite();
    int kind = chance.between(1, 100);
    byte[] operation;
    if (kind <= 75) {
      String value = "v" + caller.id + "." + sequence;
      int longest =
          shape.largestRecordBytes() - LogRecord.HEADER_BYTES - Operation.MAX_OVERHEAD_BYTES - 1;
      value += "x".repeat(chance.perMille(100) ? chance.between(0, longest - value.length()) : 0);
      history.begin(key, Action.write(value), level);
      operation =
          Operation.put(
              Keys.bytes(key),
              Keys.bytes(value),
              Operation.expiresAfter(drawTtlMillis(value)),
              client,
              sequence);
    } else if (kind <= (shape.has(Trait.MERGING) ? 99 : 95)) {
      history.begin(key, Action.delete(), level);
      operation = Operation.delete(Keys.bytes(key), client, sequence);
    } else {
      KeySelection.Range range = anyRange();
      range = range.and(new KeySelection.Range(range.start(), caller.endOfShard(range.start())));
      String end = Keys.text(range.end());
      history.begin(Keys.text(range.start()), Action.clear(end.isEmpty() ? null : end), level);
      operation =
          Operation.deleteRange(
              Keys.bytes(Keys.text(range.start())), Keys.bytes(end), client, sequence);
    }
    if (level == Consistency.EVENTUAL) {
      Operation.markOfferable(operation);
    }
    caller.write(
        client,
        id -> new Request.Write(operation, level, id),
        (response, maybeApplied) -> {
          if (response != null && response.result() instanceof WriteResult.Confirmed done) {
            String first = Keys.text(Operation.key(operation));
            world.count(Event.CONFIRMED_WRITES);
            history.onWritten(response, first, done.offset());
            if (level == Consistency.STRONG) {
              caller.onSeen(first, done.offset());
            }
          }
          history.giveUp(maybeApplied || response != null);
          nextSoon();
        });
  }

  /**
   * A put or a delete that expects what the client last saw, or something that is likely to fail.
   */
  private void conditionalWrite(long client) {
    long sequence = caller.nextSequence();
    String key = keyToWrite();
    String expected =
        chance.perMille(300) ? null : history.lastSeenOrNull(chance.perMille(900) ? key : anyKey());
    String value =
        expected != null && chance.perMille(250) ? null : "v" + caller.id + "." + sequence;
    history.begin(key, Action.cas(expected, value), Consistency.STRONG);
    Command command =
        new Command(
            List.of(check(key, expected)),
            List.of(),
            List.of(
                value == null
                    ? Command.Write.delete(Keys.key(key))
                    : Command.Write.put(Keys.key(key), Keys.key(value), drawTtlMillis(value))));
    caller.write(
        client,
        id -> new Request.Run(command, id, Map.of()),
        (response, maybeApplied) -> {
          Reply.Answer answer = response == null ? null : response.answer();
          if (response == null || answer == null) {
            history.giveUp(maybeApplied || response != null);
          } else if (answer.done()) {
            world.count(Event.CONDITIONS_MET);
            history.onWritten(response, key, answer.versions(command).get(0));
          } else {
            world.count(Event.CONDITIONS_NOT_MET);
            cluster.truth.onNotMet(client, sequence, response.epoch());
            answer
                .checked()
                .forEach(found -> history.see(key, found == null ? null : Keys.text(found.data())));
            history.end(Answer.cas(false));
          }
          nextSoon();
        });
  }

  static Command.Check check(String key, @Nullable String expected) {
    return expected == null
        ? Command.Check.absent(Keys.key(key))
        : Command.Check.value(Keys.key(key), Keys.key(expected));
  }
}
