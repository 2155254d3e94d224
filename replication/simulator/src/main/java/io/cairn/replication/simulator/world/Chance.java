package io.cairn.replication.simulator.world;

import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

/** The only source of randomness in a run. */
public final class Chance {
  private final SplittableRandom random;

  public Chance(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Returns true with a probability of {@code rate} in 1,000. */
  public boolean perMille(int rate) {
    return rate > 0 && random.nextInt(1000) < rate;
  }

  /** Returns true with a probability of {@code rate} in 100,000. */
  public boolean perHundredThousand(int rate) {
    return rate > 0 && random.nextInt(100_000) < rate;
  }

  public boolean coin() {
    return random.nextBoolean();
  }

  /** Both ends inclusive. */
  public int between(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  /** Returns 0 in half of the calls, and otherwise a number from this range. */
  public int maybe(int min, int max) {
    return coin() ? between(min, max) : 0;
  }

  public <T> T pick(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }

  public UUID uuid() {
    return new UUID(random.nextLong(), random.nextLong());
  }
}
