package io.cairn.cli.bench;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/** Chooses keys by their numbers. Only one thread may use it. */
interface KeyChooser {

  /** The largest number of keys. */
  long MAX_COUNT = 1_000_000_000;

  /**
   * A prime above {@link #MAX_COUNT}. Multiplying key numbers by it, modulo the number of keys,
   * gives each key number once, in a scattered order.
   */
  long SCATTER = 2_654_435_761L;

  /** Returns a key number: at least 0, and less than the number of keys. */
  long next(OperationKind kind, SplittableRandom random);

  /**
   * Returns a new chooser.
   *
   * @param count from 1 to {@link #MAX_COUNT}
   */
  static KeyChooser of(KeyOrder order, long count) {
    return switch (order) {
      case UNIFORM -> (kind, random) -> random.nextLong(count);
      case ZIPFIAN -> {
        Zipfian zipfian = new Zipfian(count);
        // Scattered, as in YCSB. Otherwise the most used keys would lie side by side in a few
        // blocks.
        yield (kind, random) -> zipfian.rank(random.nextDouble()) * SCATTER % count;
      }
      case LATEST -> new Latest(count);
      case SEQUENTIAL -> {
        AtomicLong turns = new AtomicLong();
        yield (kind, random) -> turns.getAndIncrement() % count;
      }
    };
  }

  /**
   * Prefers the keys that were put last. Before the first put, the highest key counts as the
   * newest, as it is after {@code --load}.
   */
  final class Latest implements KeyChooser {
    private final long count;
    private final Zipfian age;
    private long newest;

    Latest(long count) {
      this.count = count;
      this.age = new Zipfian(count);
      this.newest = count - 1;
    }

    @Override
    public long next(OperationKind kind, SplittableRandom random) {
      if (kind == OperationKind.PUT) {
        newest = (newest + 1) % count;
        return newest;
      }
      return Math.floorMod(newest - age.rank(random.nextDouble()), count);
    }
  }
}
