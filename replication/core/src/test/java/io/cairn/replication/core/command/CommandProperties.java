package io.cairn.replication.core.command;

import static io.cairn.replication.core.command.MemoryNode.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.command.Command.Check;
import io.cairn.replication.core.command.Command.Write;
import io.cairn.replication.core.command.Reply.Answer;
import io.cairn.replication.core.command.Reply.Problem;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;

/** However the keys are split into shards, commands do what they do to a sorted map. */
class CommandProperties {
  private static final List<String> KEYS = List.of("a", "a\0", "ab", "b", "c", "cc", "d", "e");
  private static final List<Long> NUMBERS =
      List.of(0L, 1L, -1L, 10_000L, 1_000_000_000_000L, Long.MAX_VALUE, Long.MIN_VALUE);

  /** The state of a key in the map. */
  private record Stored(String value, long version, boolean expires) {}

  /** A scan, and the number of writes that came before it. */
  private record Scan(Range range, Frontier read, int writesBefore) {}

  @Provide
  Arbitrary<Set<String>> splitKeys() {
    return Arbitraries.of(KEYS).set().ofMaxSize(5);
  }

  @Property(tries = 300)
  void shardsAnswerLikeASortedMap(@ForAll("splitKeys") Set<String> splitKeys, @ForAll long seed) {
    Script script = new Script(new MemoryNode(splitKeys), new Random(seed));
    for (int sequence = 0; sequence < 30; sequence++) {
      script.step(sequence);
    }
  }

  private static final class Script {
    private final MemoryNode node;
    private final Random random;
    private final NavigableMap<Key, Stored> map = new TreeMap<>();
    private final List<Range> changes = new ArrayList<>();
    private final List<Scan> scans = new ArrayList<>();

    Script(MemoryNode node, Random random) {
      this.node = node;
      this.random = random;
    }

    void step(int sequence) {
      Range range = anyRange();
      scans.add(new Scan(range, node.scan(range), changes.size()));
      List<Scan> used = scans.subList(Math.max(0, scans.size() - random.nextInt(4)), scans.size());
      Command command =
          used.isEmpty() && random.nextBoolean()
              ? Command.ofExpiry(anyCheck(), anyOf(List.of(0L, 60_000L)), false)
              : anyCommand(used);
      Reply reply = node.run(command, new WriteId(7, sequence, 0, true));

      int failedCheck = failedCheck(command, used);
      NavigableMap<Key, Stored> next = failedCheck > 0 ? null : writtenOrNull(command);
      if (failedCheck > 0) {
        assertThat(((Answer) reply).done()).isFalse();
        assertThat(((Answer) reply).failedCheck()).isEqualTo(failedCheck);
      } else if (next == null) {
        assertThat(((Problem) reply).kind()).isEqualTo(Problem.Kind.NOT_A_NUMBER);
      } else {
        checkDone(command, (Answer) reply, next);
        if (!command.writes().isEmpty()) {
          maybeRepeat(command, sequence, (Answer) reply);
        }
      }
      if (random.nextBoolean()) {
        node.tick();
      }
      NavigableMap<Key, Stored> contents = new TreeMap<>();
      node.contents()
          .forEach((key, entry) ->
              contents.put(
                  key,
                  new Stored(
                      entry.value().toEscapedText(), entry.offset(), entry.expiryMillis() != 0)));
      assertThat(contents).isEqualTo(map);
      assertThat(node.locksNothing()).isTrue();
    }

    private void checkDone(Command command, Answer answer, NavigableMap<Key, Stored> next) {
      assertThat(answer.done()).isTrue();
      assertThat(answer.found()).hasSameSizeAs(command.gets());
      for (int i = 0; i < command.gets().size(); i++) {
        Reply.Value found = answer.found().get(i);
        assertThat(
                found == null
                    ? null
                    : new Stored(
                        found.data().toEscapedText(), found.version(), found.ttlMillis() != 0))
            .isEqualTo(map.get(command.gets().get(i)));
      }
      map.clear();
      map.putAll(next);
      List<Long> versions = answer.versions(command);
      assertThat(versions).hasSameSizeAs(command.writes());
      for (int i = 0; i < versions.size(); i++) {
        Write write = command.writes().get(i);
        long version = versions.get(i);
        changes.add(write.keys());
        byte[] logged = operationAt(write.key(), version);
        assertThat(Operation.key(logged)).isEqualTo(write.key());
        assertThat(Operation.isRangeDelete(logged)).isEqualTo(write.kind() == Write.Kind.CLEAR);
        if (write.kind() != Write.Kind.CLEAR) {
          map.computeIfPresent(
              write.key(), (key, stored) -> new Stored(stored.value, version, stored.expires));
        }
        assertThat(answer.seen())
            .anyMatch(span -> span.keys().contains(write.key()) && span.bound().offset() > version);
      }
    }

    private byte[] operationAt(Key key, long offset) {
      for (LogRecord record : node.shardOf(key).log) {
        OperationCursor cursor = new OperationCursor().wrap(record);
        while (cursor.next()) {
          if (cursor.offset() == offset) {
            return cursor.operation();
          }
        }
      }
      throw new AssertionError("no operation has the offset " + offset);
    }

    private void maybeRepeat(Command command, int sequence, Answer first) {
      if (random.nextInt(3) == 0) {
        for (int ticks = random.nextInt(4); ticks > 0; ticks--) {
          node.tick(); // forgets the decision
        }
        Answer again = (Answer) node.run(command, new WriteId(7, sequence, 0, false));
        assertThat(again.done() && again.repeated()).isTrue();
        assertThat(again.versions(command)).isEqualTo(first.versions(command));
      }
    }

    // The rules, on the map

    private int failedCheck(Command command, List<Scan> used) {
      for (int i = 0; i < command.checks().size(); i++) {
        Check check = command.checks().get(i);
        Stored stored = map.get(check.key());
        boolean holds =
            switch (check.is()) {
              case ABSENT -> stored == null;
              case PRESENT -> stored != null;
              case VERSION -> stored != null && stored.version == check.version();
              case VALUE -> stored != null && stored.value.equals(check.value().toEscapedText());
              case SUM_WITHIN -> throw new AssertionError("not generated");
            };
        if (!holds || (stored == null && command.keepsValue())) {
          return i + 1;
        }
      }
      boolean isStale =
          used.stream()
              .anyMatch(
                  scan -> changes.stream().skip(scan.writesBefore).anyMatch(scan.range::overlaps));
      return isStale ? command.checks().size() + 1 : 0;
    }

    /** Returns null if an increment has no sum. The new versions are still missing. */
    private @Nullable NavigableMap<Key, Stored> writtenOrNull(Command command) {
      NavigableMap<Key, Stored> next = new TreeMap<>(map);
      for (Write write : command.writes()) {
        boolean expires = write.ttlMillis() > 0;
        switch (write.kind()) {
          case CLEAR, DELETE -> next.keySet().removeIf(write.keys()::contains);
          case PUT -> {
            Stored before = write.keepsExpiry() ? next.get(write.key()) : null;
            next.put(
                write.key(),
                new Stored(
                    ((Key) write.value()).toEscapedText(),
                    0,
                    before == null ? expires : before.expires));
          }
          case SET_EXPIRY, EXTEND_EXPIRY ->
              next.computeIfPresent(write.key(), (key, old) -> new Stored(old.value, 0, expires));
          case INCREMENT -> {
            Stored before = next.getOrDefault(write.key(), new Stored("0", 0, expires));
            if (!before.value.matches("-?[0-9]+")) {
              return null;
            }
            BigInteger sum = new BigInteger(before.value).add(BigInteger.valueOf(write.delta()));
            if (sum.bitLength() >= Long.SIZE) {
              return null;
            }
            next.put(write.key(), new Stored(sum.toString(), 0, before.expires));
          }
        }
      }
      return next;
    }

    // Random commands

    private <T> T anyOf(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private Key anyKey() {
      return key(anyOf(KEYS));
    }

    private Key anyValue() {
      return key(random.nextInt(6) == 0 ? anyOf(List.of("", "word")) : anyOf(NUMBERS).toString());
    }

    /** The range may be empty. */
    private Range anyRange() {
      Key start = random.nextInt(6) == 0 ? Key.EMPTY : anyKey();
      Key end = anyKey();
      return new Range(start, end.compareTo(start) < 0 ? Key.EMPTY : end);
    }

    /** Most checks hold. */
    private Check anyCheck() {
      Key key = anyKey();
      Stored stored = map.get(random.nextInt(5) == 0 ? anyKey() : key);
      return stored == null
          ? Check.absent(key)
          : anyOf(
              List.of(
                  Check.present(key),
                  Check.version(key, stored.version),
                  Check.value(key, key(stored.value))));
    }

    private Command anyCommand(List<Scan> used) {
      List<Write> writes = new ArrayList<>();
      Stream.generate(this::anyRange)
          .limit(Math.max(0, random.nextInt(7) - 3))
          .filter(range -> !range.isEmpty())
          .forEach(range -> writes.add(Write.clear(range)));
      List<String> keys = new ArrayList<>(KEYS);
      Collections.shuffle(keys, random);
      for (String name : keys.subList(0, random.nextInt(4))) {
        long ttlMillis = anyOf(List.of(0L, 60_000L));
        writes.add(
            anyOf(
                List.of(
                    Write.put(key(name), anyValue(), ttlMillis, random.nextBoolean()),
                    Write.increment(key(name), anyOf(NUMBERS), ttlMillis),
                    Write.delete(key(name)))));
      }
      return new Command(
          Stream.generate(this::anyCheck).limit(random.nextInt(4)).toList(),
          Stream.generate(this::anyKey).limit(random.nextInt(3)).toList(),
          writes,
          used.stream().map(Scan::range).toList(),
          used.stream().map(Scan::read).reduce(Frontier.EMPTY, (old, next) -> next.with(old)));
    }
  }
}
