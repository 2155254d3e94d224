package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.check.Ledger;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.node.Request;
import io.cairn.replication.simulator.node.Response;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One random transaction of a client: scans, checks, gets, a clear, puts, deletes and increments.
 */
final class ClientTransaction {
  private static final long LARGE_DELTA = 1_000_000_000_000L;

  private final SimulatedClient client;
  private final long clientId;
  private final World world;
  private final Chance chance;
  private final Ledger ledger;
  private final ClientHistory history;

  private final List<KeySelection.Range> ranges = new ArrayList<>();
  private final Map<String, @Nullable Versioned> scanned = new TreeMap<>();
  private Frontier read = Frontier.EMPTY;
  private long sentMicros;

  /** The values that it puts, by key. */
  private final Map<String, String> values = new TreeMap<>();

  ClientTransaction(SimulatedClient client, long clientId) {
    this.client = client;
    this.clientId = clientId;
    world = client.cluster.world;
    chance = world.chance;
    ledger = client.cluster.truth.ledger;
    history = client.history;
  }

  void begin() {
    scan(chance.coin() ? 0 : chance.between(1, 2));
  }

  private void scan(int left) {
    if (left == 0) {
      commit(client.caller.nextSequence());
      return;
    }
    String first = client.keyToWrite();
    KeySelection.Range range = chance.coin() ? client.anyRange() : Keys.range(first, first + "z");
    ranges.add(range);
    client.scan(
        range,
        Consistency.STRONG,
        false,
        responses -> {
          for (Response response : responses) {
            read = client.cluster.parts.scanned(read, response.scanned());
            response
                .values()
                .forEach((key, value) -> {
                  if (!scanned.containsKey(key)) {
                    scanned.put(key, value);
                  }
                });
          }
          // Some functions take so long that their shard is split meanwhile.
          boolean slow =
              left > 1
                  && world.shape.has(Trait.RESHAPING)
                  && !world.isLiveness()
                  && chance.perMille(300);
          world.schedule(chance.between(1, slow ? 1_500_000 : 2_000), () -> scan(left - 1));
        });
  }

  private void commit(long sequence) {
    Set<String> checked = draw(2, client::anyKey);
    Set<String> gets = draw(2, client::anyKey);
    gets.addAll(checked);
    Set<String> reads = new TreeSet<>(gets);
    reads.addAll(scanned.keySet());
    reads.forEach(key -> history.begin(key, Action.read(), Consistency.STRONG));
    Command command =
        new Command(
            checked.stream()
                .map(key -> SimulatedClient.check(key, history.lastSeenOrNull(key)))
                .toList(),
            gets.stream().map(Keys::key).toList(),
            drawWrites(sequence),
            ranges,
            read);
    history.join();
    ledger.onSent(values);
    sentMicros = world.nowMicros();
    long writer = command.writes().isEmpty() ? Operation.NO_CLIENT : clientId;
    client.caller.write(
        writer,
        id -> new Request.Run(command, id, scanned),
        (response, maybeApplied) -> {
          Reply.Answer answer = response == null ? null : response.answer();
          if (response != null && answer != null) {
            onAnswer(command, response, answer);
            if (!answer.done()) {
              client.cluster.truth.onNotMet(writer, sequence, response.epoch());
            }
          } else if (response != null) {
            ledger.expect(values, Ledger.Fate.APPLIED); // below its level
          } else {
            world.count(maybeApplied ? Event.TRANSACTIONS_UNKNOWN : Event.TRANSACTIONS_REFUSED);
            ledger.expect(values, maybeApplied ? Ledger.Fate.UNKNOWN : Ledger.Fate.NOT_APPLIED);
          }
          // A reader may have seen an earlier attempt that was cut off.
          history.giveUp(maybeApplied || response != null);
          client.nextSoon();
        });
  }

  private Set<String> draw(int most, Supplier<String> key) {
    return Stream.generate(key)
        .limit(chance.between(0, most))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private List<Command.Write> drawWrites(long sequence) {
    List<Command.Write> writes = new ArrayList<>();
    String counter = chance.pick(Keys.COUNTERS);
    if (chance.perMille(150)) {
      KeySelection.Range range =
          chance.coin() ? client.anyRange() : Keys.range(counter, counter + "z");
      String end = Keys.text(range.end());
      history.begin(
          Keys.text(range.start()), Action.clear(end.isEmpty() ? null : end), Consistency.STRONG);
      writes.add(Command.Write.clear(range));
    }
    int longer = chance.perMille(300) ? chance.between(0, world.shape.largestRecordBytes() / 5) : 0;
    for (String key : draw(3, client::keyToWrite)) {
      if (chance.perMille(200)) {
        history.begin(key, Action.delete(), Consistency.STRONG);
        writes.add(Command.Write.delete(Keys.key(key)));
      } else {
        String value = "t" + client.caller.id + "." + sequence + key + "x".repeat(longer);
        values.put(key, value);
        history.begin(key, Action.write(value), Consistency.STRONG);
        writes.add(Command.Write.put(Keys.key(key), Keys.key(value), client.drawTtlMillis(value)));
      }
    }
    if (chance.perMille(300)) {
      long delta = chance.between(-9, 9) * (chance.coin() ? 1 : LARGE_DELTA);
      writes.add(Command.Write.increment(Keys.key(counter), delta, 0));
    }
    return writes;
  }

  private void onAnswer(Command command, Response response, Reply.Answer answer) {
    world.count(answer.done() ? Event.TRANSACTIONS_DONE : Event.TRANSACTIONS_NOT_DONE);
    world.countIf(answer.done() && answer.written().size() > 1, Event.TRANSACTIONS_OVER_SHARDS);
    ledger.expect(values, answer.done() ? Ledger.Fate.APPLIED : Ledger.Fate.NOT_APPLIED);
    Map<String, @Nullable Versioned> found = new TreeMap<>(answer.done() ? scanned : Map.of());
    for (int i = 0; i < answer.found().size(); i++) {
      Reply.Value value = answer.found().get(i);
      String key = Keys.text(command.gets().get(i));
      found.put(
          key, value == null ? null : new Versioned(Keys.text(value.data()), value.version(), 0));
      if (value != null) {
        client.caller.onSeen(key, value.version());
      }
    }
    history.onRead(response, found);
    if (answer.done() && !answer.written().isEmpty() && !world.hasHappened(Event.FORCED_LEADERS)) {
      requireLocked(found, answer.written().get(0));
    }
    List<Long> versions = answer.versions(command);
    // A version may be unknown only after a retry, or if a shard has kept the answer waiting.
    boolean isPrompt = !answer.repeated() && world.nowMicros() - sentMicros < 100_000;
    for (int i = 0; i < versions.size(); i++) {
      Command.Write write = command.writes().get(i);
      long version = versions.get(i);
      String key = Keys.text(write.key());
      if ((version != CommittedOperations.UNKNOWN_VERSION || isPrompt)
          && !world.hasHappened(Event.FORCED_LEADERS)) {
        check(write, version);
        client.caller.onSeen(key, version);
      }
      // A clear has a version in each of its shards.
      boolean hasOne =
          write.kind() != Command.Write.Kind.CLEAR || client.cluster.metadata().nextNumber() == 1;
      history.onWritten(response, key, hasOne ? version : CommittedOperations.UNKNOWN_VERSION);
    }
  }

  /**
   * Fails if a key that the transaction has read was changed before the deciding shard committed.
   */
  private void requireLocked(Map<String, @Nullable Versioned> found, CommittedOperations deciding) {
    int last = deciding.operations().size() - 1;
    if (last < 0 || !Operation.changesOneKey(deciding.operations().get(last))) {
      return;
    } // the ledger knows when keys were changed, and nothing else
    Ledger.Change decision =
        ledger
            .of(Keys.text(Operation.key(deciding.operations().get(last))))
            .get(deciding.offset() + last);
    found.forEach((key, value) -> {
      Map.Entry<Long, Ledger.Change> next =
          value == null ? null : ledger.of(key).higherEntry(value.offset());
      if (decision != null && next != null && next.getValue().micros() < decision.micros()) {
        throw new Failure(
            "not serializable: a transaction read "
                + key
                + "="
                + value
                + ", which changed before it committed");
      }
    });
  }

  /** Fails unless the write is committed with this version. */
  private void check(Command.Write write, long version) {
    String key = Keys.text(write.key());
    Versioned before = ledger.before(key, version);
    String expected =
        switch (write.kind()) {
          case PUT -> Keys.text((Key) write.value());
          case INCREMENT ->
              Long.toString(write.delta() + (before == null ? 0 : Long.parseLong(before.value())));
          case DELETE, CLEAR -> null;
          case SET_EXPIRY, EXTEND_EXPIRY -> throw new Failure("a transaction has " + write.kind());
        };
    world.countIf(write.kind() == Command.Write.Kind.INCREMENT, Event.INCREMENTS);
    Ledger.Change change = ledger.of(key).get(version);
    Versioned after = change == null ? null : change.value();
    if (!key.isEmpty()
        && (change == null || !Objects.equals(expected, after == null ? null : after.value()))) {
      throw new Failure(
          "a transaction reports version "
              + version
              + " for "
              + key
              + "="
              + expected
              + ", but the log has "
              + change);
    }
  }
}
