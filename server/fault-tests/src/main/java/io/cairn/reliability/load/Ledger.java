package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.VersionedValue;
import io.cairn.reliability.bed.Keys;
import io.cairn.reliability.bed.Moment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.DoubleAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys, and remembers what each of them may hold: its last acknowledged write, or one whose
 * outcome is unknown. A value is derived from its key and the number of its write, and cannot be
 * compressed. Any thread, but a key has only one write under way at a time.
 */
public final class Ledger {
  /** The size that stands for a delete. */
  static final int DELETE = -1;

  /** The version of a write whose answer has none that lasts. */
  public static final long ANY_VERSION = 0;

  private static final int POINT_READS = 3_200;
  private static final int POINT_READS_AT_ONCE = 50;
  private static final int LARGEST_POINT_READ = 64 << 10;
  private static final int MAX_COMPLAINTS = 20;

  /** Sends one write. */
  public interface Sender {
    /**
     * Returns the key's new version.
     *
     * @param value null to delete the key
     */
    CompletableFuture<Long> send(byte[] key, byte @Nullable [] value);
  }

  /** Gets what a store holds. */
  interface Visitor {
    void accept(String key, byte[] value, long version);
  }

  /** The outcome of many puts. */
  public record Batch(long confirmed, List<String> failures, double seconds) {}

  private record Write(long number, int bytes, long version, Moment time) {
    byte @Nullable [] value(String key) {
      if (bytes == DELETE) {
        return null;
      }
      byte[] value = new byte[bytes];
      new SplittableRandom(((long) key.hashCode() << 32) + number).nextBytes(value);
      return value;
    }

    Write endedAs(long newVersion) {
      return new Write(number, bytes, newVersion, Moment.now());
    }
  }

  /**
   * @param doubtful the writes that are under way or have failed
   */
  private record State(Write confirmed, List<Write> doubtful, boolean isUnderWay) {
    static final State UNWRITTEN =
        new State(new Write(0, DELETE, ANY_VERSION, Moment.now()), List.of(), false);

    Stream<Write> doubtfulBesides(Write write) {
      return doubtful.stream().filter(each -> each.number != write.number);
    }

    State doubting(Write write, boolean isOpen) {
      return new State(
          confirmed, Stream.concat(doubtfulBesides(write), Stream.of(write)).toList(), isOpen);
    }

    State confirming(Write write) {
      return new State(write, doubtfulBesides(write).toList(), false);
    }

    /** A doubtful write may be found only if it was applied after the confirmed one. */
    boolean allows(Write write, long version) {
      return write.version == ANY_VERSION ? version > confirmed.version : version == write.version;
    }
  }

  private final String name;
  private final int lateSeconds;
  private final AtomicInteger lastKey = new AtomicInteger();
  private final AtomicLong lastWrite = new AtomicLong();
  private final Set<String> prefixes = ConcurrentHashMap.newKeySet();
  private final Map<String, State> states = new ConcurrentHashMap<>();
  private final LongAdder confirmed = new LongAdder();
  private final DoubleAccumulator lastConfirmedStart =
      new DoubleAccumulator(Math::max, Double.NEGATIVE_INFINITY);

  /**
   * @param name a part of each key, which tells them from those of others
   * @param lateSeconds a failed write may still arrive for this long
   */
  Ledger(String name, int lateSeconds) {
    this.name = name;
    this.lateSeconds = lateSeconds;
  }

  public String key(String prefix, Object suffix) {
    prefixes.add(prefix + name);
    return prefix + name + suffix;
  }

  /** Returns an unused key with this prefix, which may also be {@link Keys#SPREAD}. */
  public String newKey(String prefix) {
    if (!prefix.equals(Keys.SPREAD)) {
      return key(prefix, lastKey.incrementAndGet());
    }
    prefixes.add(prefix);
    return Keys.spread(lastKey.incrementAndGet()) + name;
  }

  /**
   * Writes a key. The result fails if the write does.
   *
   * @param isDurable false for a write that may be lost although it was confirmed
   */
  public CompletableFuture<Long> write(String key, int bytes, boolean isDurable, Sender sender) {
    Write write = new Write(lastWrite.incrementAndGet(), bytes, ANY_VERSION, Moment.now());
    states.compute(key, (same, old) -> (old == null ? State.UNWRITTEN : old).doubting(write, true));
    return sender
        .send(key.getBytes(UTF_8), write.value(key))
        .whenComplete((version, failure) -> {
          if (failure == null && isDurable) {
            confirmed.increment();
            lastConfirmedStart.accumulate(write.time.seconds());
            states.computeIfPresent(key, (same, old) -> old.confirming(write.endedAs(version)));
          } else {
            states.computeIfPresent(
                key, (same, old) -> old.doubting(write.endedAs(ANY_VERSION), false));
          }
        });
  }

  /** Puts a new key with this prefix. */
  public CompletableFuture<Long> put(CairnClient client, String prefix, int bytes) {
    return write(newKey(prefix), bytes, true, Senders.of(client, ConsistencyLevel.STRONG));
  }

  /** Adds the put of a new key with each of the prefixes to the transaction, and commits it. */
  void commit(CairnClient client, Txn txn, List<String> keyPrefixes, int bytes) {
    CompletableFuture<Long> outcome = new CompletableFuture<>();
    for (String prefix : keyPrefixes) {
      var _ =
          write(
              newKey(prefix),
              bytes,
              true,
              (key, value) -> {
                txn.put(key, Objects.requireNonNull(value));
                return outcome;
              });
    }
    try {
      client.txn(txn);
      outcome.complete(ANY_VERSION);
    } finally {
      outcome.cancel(false);
    }
  }

  /**
   * Puts new keys with the prefixes in turn, and waits for all answers.
   *
   * @param continues gets the number of puts that were started
   */
  public Batch putMany(
      CairnClient client,
      List<String> keyPrefixes,
      int bytes,
      int inFlight,
      IntPredicate continues) {
    Moment start = Moment.now();
    Semaphore room = new Semaphore(inFlight);
    Queue<String> failures = new ConcurrentLinkedQueue<>();
    int started = 0;
    for (; continues.test(started); started++) {
      room.acquireUninterruptibly();
      var _ =
          put(client, keyPrefixes.get(started % keyPrefixes.size()), bytes)
              .whenComplete((done, failure) -> {
                if (failure != null) {
                  failures.add(String.valueOf(failure.getMessage()));
                }
                room.release();
              });
    }
    room.acquireUninterruptibly(inFlight);
    return new Batch((long) started - failures.size(), List.copyOf(failures), start.ageSeconds());
  }

  /** The number of writes that were confirmed. */
  public long count() {
    return confirmed.sum();
  }

  public boolean hasConfirmedOneSentAfter(Moment moment) {
    return lastConfirmedStart.get() > moment.seconds();
  }

  public long bytesIn(String prefix) {
    return states.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(prefix))
        .mapToLong(entry -> Math.max(0, entry.getValue().confirmed.bytes))
        .sum();
  }

  /**
   * Reads all keys by scans, and then some by point reads. Returns what is wrong. Only new keys may
   * be written meanwhile.
   */
  public List<String> wrongIn(CairnClient client) {
    List<String> wrong = new ArrayList<>(check(states.keySet(), visitor -> scan(client, visitor)));
    List<String> sample =
        states.entrySet().stream()
            .filter(entry ->
                entry.getValue().confirmed.bytes <= LARGEST_POINT_READ
                    && entry.getValue().doubtful.isEmpty())
            .map(Map.Entry::getKey)
            .limit(POINT_READS)
            .toList();
    wrong.addAll(check(sample, visitor -> get(client, sample, visitor)));
    return wrong;
  }

  /** Returns what is wrong with a restored copy, whose versions are new. */
  public List<String> wrongInCopy(CairnClient copy) {
    return check(
        states.keySet(),
        visitor -> scan(copy, (key, value, version) -> visitor.accept(key, value, ANY_VERSION)));
  }

  private void scan(CairnClient client, Visitor visitor) {
    for (String prefix : prefixes) {
      try (CloseableIterator<KeyValue> rows = client.scan(ScanOptions.in(range(prefix)))) {
        rows.forEachRemaining(row ->
            visitor.accept(
                new String(row.key(), UTF_8), row.value().value(), row.value().version()));
      }
    }
  }

  private static void get(CairnClient client, List<String> keys, Visitor visitor) {
    for (List<String> some : Lists.partition(keys, POINT_READS_AT_ONCE)) {
      List<@Nullable VersionedValue> values =
          client.multiGet(some.stream().map(key -> key.getBytes(UTF_8)).toList());
      for (int i = 0; i < some.size(); i++) {
        VersionedValue value = values.get(i);
        if (value != null) {
          visitor.accept(some.get(i), value.value(), value.version());
        }
      }
    }
  }

  /**
   * Judges these keys by what the reader finds. From then on, a key that is right must stay as it
   * was found.
   */
  List<String> check(Collection<String> keys, Consumer<Visitor> reader) {
    Map<String, State> unseen = new HashMap<>();
    keys.forEach(key -> unseen.put(key, states.getOrDefault(key, State.UNWRITTEN)));
    List<String> wrong = new ArrayList<>();
    reader.accept((key, value, version) -> {
      State state = unseen.remove(key);
      if (state != null) {
        judge(key, state, value, version).ifPresent(wrong::add);
      } else if (key.contains(name) && !states.containsKey(key)) {
        wrong.add(key + " was never written");
      }
    });
    unseen.forEach((key, state) -> judge(key, state, null, ANY_VERSION).ifPresent(wrong::add));
    return wrong.stream().limit(MAX_COMPLAINTS).toList();
  }

  private Optional<String> judge(String key, State state, byte @Nullable [] value, long version) {
    Optional<Write> shown =
        Stream.concat(Stream.of(state.confirmed), state.doubtful.stream())
            .filter(write -> Arrays.equals(write.value(key), value))
            .filter(write -> version == ANY_VERSION || state.allows(write, version))
            .findFirst();
    if (shown.isEmpty()) {
      return Optional.of(
          key
              + (value == null
                  ? " is absent"
                  : " has " + value.length + " bytes at version " + version)
              + " instead of "
              + state.confirmed);
    }
    if (!state.isUnderWay && !state.doubtful.isEmpty()) {
      List<Write> late =
          state
              .doubtfulBesides(shown.get())
              .filter(write -> write.time.ageSeconds() < lateSeconds)
              .toList();
      states.replace(key, state, new State(shown.get(), late, false));
    }
    return Optional.empty();
  }

  public void deleteAll(CairnClient client) {
    prefixes.forEach(prefix -> client.clear(range(prefix), ConsistencyLevel.STRONG));
    states.clear();
  }

  private static KeyRange range(String prefix) {
    return KeyRange.prefix(prefix.getBytes(UTF_8));
  }
}
