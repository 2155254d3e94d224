package io.cairn.node.random;

import static io.cairn.client.ConsistencyLevel.EVENTUAL;
import static io.cairn.client.ConsistencyLevel.SESSION;
import static io.cairn.client.ConsistencyLevel.STRONG;
import static io.cairn.node.random.Stores.MAX_KEYS;
import static io.cairn.node.random.Stores.MAX_KEY_BYTES;
import static io.cairn.node.random.Stores.MAX_VALUE_BYTES;

import io.cairn.client.ConsistencyLevel;
import io.cairn.node.random.Writes.Check;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A random script of valid operations, made from a seed alone. Its few keys are close to each
 * other, and also serve as the ends of ranges and as the boundaries of shards.
 */
final class Script {
  /** Several conditions on longer values could make a transaction too large. */
  static final int LONGEST_COMPARED_VALUE = 2_000;

  /** A step with a longer description could exceed the size of a transaction. */
  private static final int LONGEST_STEP = 300_000;

  private static final long MAX_TTL_MILLIS = TimeUnit.DAYS.toMillis(3_650);
  private static final List<String> LETTERS = List.of("\0", "\1", "a", "m", "\177", "\200", "\377");
  private static final List<Long> NUMBERS =
      List.of(
          0L,
          1L,
          -1L,
          10_000L,
          1_000_000_000_000L,
          (long) Integer.MAX_VALUE,
          (long) Integer.MIN_VALUE,
          Long.MAX_VALUE,
          Long.MAX_VALUE - 1,
          Long.MIN_VALUE,
          Long.MIN_VALUE + 1);
  private static final List<String> ODD_VALUES =
      List.of("", "\0", "-", "+7", "007", "-0", " 1", "1.0", "9223372036854775808", "\377\376");

  private final Random random;
  private final List<String> keys = new ArrayList<>(List.of("\0", "\377", "\377\377"));
  final List<List<Span>> watched = new ArrayList<>(List.of(List.of(Span.ALL)));
  final List<Step> steps = new ArrayList<>();

  Script(long seed, int length) {
    random = new Random(seed);
    while (keys.size() < 28) {
      String key = (random.nextBoolean() ? pick(keys) : "") + pick(LETTERS);
      if (!keys.contains(key)) {
        keys.add(key);
      }
    }
    for (int size : List.of(128, MAX_KEY_BYTES)) {
      String start = pick(keys.subList(0, 28));
      keys.add(start + pick(LETTERS).repeat(size - start.length()));
    }
    watched.addAll(some(3, 3, () -> some(1, 3, this::span)));
    while (steps.size() < length) {
      Step step = step();
      if (step.toString().length() <= LONGEST_STEP) {
        steps.add(step);
      }
    }
    // A write of each key shows whether a watch still has changes that it should not have.
    keys.forEach(key -> steps.add(new Writes.Put(new Op.Put(key, "last", 0))));
    IntStream.range(0, watched.size())
        .forEach(watcher -> steps.add(new Reads.Watch(watcher, Integer.MAX_VALUE, true, STRONG)));
    steps.add(Reads.Scan.ALL);
  }

  private Step step() {
    if (steps.size() % 50 == 25) {
      // Not left to chance, because each run must split and merge. A write would cancel a merge.
      Reshape.Kind certain = steps.size() % 100 == 25 ? Reshape.Kind.SPLIT : Reshape.Kind.MERGE;
      return new Reshape(certain, bound(), true, some(1, 3, this::read));
    }
    int kind = random.nextInt(985);
    if (kind < 300) {
      return read();
    } else if (kind < 570) {
      return write();
    } else if (kind < 750) {
      return transaction();
    } else if (kind < 850) {
      return transact();
    } else if (kind < 950) {
      return new Reads.Watch(
          random.nextInt(watched.size()),
          pick(List.of(1, 2, Integer.MAX_VALUE, Integer.MAX_VALUE)),
          random.nextBoolean(),
          pick(List.of(STRONG, STRONG, EVENTUAL)));
    } else if (kind < 955) {
      return largestTransaction();
    } else if (kind < 960) {
      return new Writes.Expire(
          key(), pick(List.of(1L, 100L)), some(0, 1, () -> reshape(true, List.of())));
    }
    List<Step> meanwhile = new ArrayList<>(some(1, 3, this::read));
    if (random.nextBoolean()) {
      meanwhile.add(new Writes.Burst(puts()));
    }
    return reshape(random.nextBoolean(), meanwhile);
  }

  private Reshape reshape(boolean awaits, List<Step> meanwhile) {
    Reshape.Kind kind =
        random.nextBoolean()
            ? pick(List.of(Reshape.Kind.TRANSFER, Reshape.Kind.MOVE))
            : pick(List.of(Reshape.Kind.SPLIT, Reshape.Kind.SPLIT, Reshape.Kind.MERGE));
    return new Reshape(kind, bound(), awaits, meanwhile);
  }

  private Step read() {
    ConsistencyLevel level = random.nextBoolean() ? STRONG : SESSION;
    return switch (random.nextInt(10)) {
      case 0, 1 -> new Reads.Get(key(), oneIn(5) ? EVENTUAL : level);
      case 2 -> new Reads.Exists(key(), level);
      case 3, 4 ->
          new Reads.MultiGet(level, oneIn(20) ? manyKeys(MAX_KEYS) : some(0, 8, this::key));
      default ->
          new Reads.Scan(
              oneIn(20) ? emptySpan() : span(),
              random.nextBoolean(),
              pick(List.of(0L, 0L, 0L, 1L, 2L, 7L, 1L << 32, Long.MAX_VALUE)),
              oneIn(3) ? bound() : "",
              oneIn(3),
              level);
    };
  }

  private Step write() {
    return switch (random.nextInt(16)) {
      case 0, 1, 2 -> new Writes.Put(put());
      case 3 -> new Swap(key(), oneIn(3) ? null : value());
      case 4 -> new Writes.Delete(key());
      case 5 -> new Writes.Eventual(key(), oneIn(3) ? null : value());
      case 6, 7, 8, 9 -> new Writes.Conditional(check(), oneIn(3) ? null : value(), ttl());
      case 10, 11, 12 -> new Writes.Increment(increment());
      case 13 -> new Writes.Clear(oneIn(10) ? emptySpan() : span());
      default -> new Writes.Burst(puts());
    };
  }

  private List<Op.Put> puts() {
    Set<String> written = new HashSet<>();
    return some(2, 12, this::put).stream().filter(put -> written.add(put.key())).toList();
  }

  private Step transaction() {
    List<Op> writes = new ArrayList<>();
    Set<String> written = new HashSet<>();
    if (oneIn(4)) {
      writes.addAll(some(1, 3, () -> new Op.Clear(span())));
    }
    List<Op> others = new ArrayList<>(some(0, 5, this::op));
    if (!writes.isEmpty() && !writes.getFirst().key().isEmpty() && random.nextBoolean()) {
      others.add(0, new Op.Increment(writes.getFirst().key(), pick(NUMBERS), ttl()));
    }
    others.stream().filter(op -> written.add(op.key())).forEach(writes::add);
    List<Check> checks =
        some(0, 4, () -> oneIn(3) ? check() : new Check(key(), Check.Kind.TRUE, ""));
    return new Writes.Transaction(checks, some(writes.isEmpty() ? 1 : 0, 3, this::key), writes);
  }

  private Step largestTransaction() {
    List<Op> writes = new ArrayList<>();
    for (String key : manyKeys(MAX_KEYS)) {
      writes.add(oneIn(2) ? new Op.Put(key, "1", ttl()) : new Op.Increment(key, 1, ttl()));
    }
    return new Writes.Transaction(List.of(), List.of(), writes);
  }

  private Step transact() {
    List<Transact.Action> actions = new ArrayList<>();
    for (int left = random.nextInt(1, 7); left > 0; left--) {
      actions.add(
          switch (random.nextInt(8)) {
            case 0, 1 -> new Transact.Get(key());
            case 2, 3, 4 -> new Transact.Scan(span());
            case 5 -> new Transact.Write(oneIn(3) ? new Op.Clear(span()) : new Op.Delete(key()));
            default -> new Transact.Write(put());
          });
      if (oneIn(4)) {
        actions.add(new Transact.Interrupt(oneIn(4) ? transaction() : write()));
        if (oneIn(4)) {
          actions.add(new Transact.Interrupt(reshape(true, List.of())));
        }
      }
    }
    // The last write is the only increment. The client adds up or drops earlier ones without
    // reading their keys, so they would not fail where a map's do.
    boolean isInterrupted = actions.stream().anyMatch(Transact.Interrupt.class::isInstance);
    if (isInterrupted || random.nextBoolean()) {
      Op last = op();
      boolean isFirst =
          actions.stream()
              .noneMatch(
                  each -> each instanceof Transact.Write w && w.op().key().equals(last.key()));
      actions.add(new Transact.Write(isFirst ? last : put()));
      actions.addAll(some(0, 1, () -> new Transact.Scan(span())));
    }
    return new Transact(actions);
  }

  private Op op() {
    return oneIn(4) ? increment() : oneIn(3) ? new Op.Delete(key()) : put();
  }

  private Op.Put put() {
    return new Op.Put(key(), value(), ttl());
  }

  private Op.Increment increment() {
    return new Op.Increment(key(), pick(NUMBERS), ttl());
  }

  private Check check() {
    return new Check(key(), pick(List.of(Check.Kind.values())), value());
  }

  private String key() {
    return pick(keys);
  }

  /** Returns different keys, spread over all shards. */
  private List<String> manyKeys(int count) {
    return IntStream.range(0, count).mapToObj(i -> LETTERS.get(i % LETTERS.size()) + i).toList();
  }

  /** Returns a key, or the first possible key after it. */
  private String bound() {
    String key = key();
    return oneIn(5) && key.length() < MAX_KEY_BYTES ? key + "\0" : key;
  }

  /** Returns a range that is not empty. */
  private Span span() {
    if (oneIn(3)) {
      return new Span(key(), "", true);
    }
    List<String> ends = Stream.of(bound(), bound()).sorted().toList();
    boolean hasEnd = !oneIn(6) && !ends.get(0).equals(ends.get(1));
    return new Span(oneIn(6) ? "" : ends.get(0), hasEnd ? ends.get(1) : "", false);
  }

  private Span emptySpan() {
    String key = key();
    return new Span(key, key, false);
  }

  private String value() {
    return switch (random.nextInt(40)) {
      case 0 -> pick(LETTERS).repeat(MAX_VALUE_BYTES);
      case 1, 2 -> pick(LETTERS).repeat(pick(List.of(127, 128, 16_383, 16_384)));
      case 3, 4, 5, 6 -> pick(ODD_VALUES);
      case 7, 8, 9, 10, 11, 12 -> pick(NUMBERS).toString();
      default -> Integer.toString(random.nextInt(1_000_000));
    };
  }

  /** Returns none, or a time that does not end during the script. */
  private long ttl() {
    return oneIn(4) ? pick(List.of(TimeUnit.DAYS.toMillis(1), 1L << 32, MAX_TTL_MILLIS)) : 0;
  }

  private <T> List<T> some(int least, int most, Supplier<T> each) {
    return Stream.generate(each).limit(random.nextInt(least, most + 1)).toList();
  }

  private <T> T pick(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }
}
