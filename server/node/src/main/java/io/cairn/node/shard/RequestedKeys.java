package io.cairn.node.shard;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Proposal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Finds where to split a busy shard: the <i>middle</i> key, which divides its requests in two
 * halves. Requests are sampled at random, but only while the {@code UsageMeter} searches, from its
 * first {@link #look} until {@link #stop}. Any thread may add a key.
 *
 * <p>The middle must halve the samples of two consecutive periods: the first gives the candidates,
 * and the second shows whether a candidate still halves the requests. If keys are written in
 * ascending order, none does, and a split would not divide the future requests either.
 */
public final class RequestedKeys {
  private static final int SAMPLE_ONE_IN = 32;

  /**
   * The most keys sampled in a period. A period does not end with fewer than {@link #MIN_SAMPLES}.
   */
  private static final int MAX_SAMPLES = 256;

  private static final int MIN_SAMPLES = 64;

  /** How many calls of {@link #look} make a period. */
  private static final int LOOKS_PER_PERIOD = 10;

  /** Each side of the middle key must get at least this share of the requests. */
  private static final double MIN_SHARE = 0.25;

  private volatile boolean looking;

  // Guarded by this
  private long epoch;
  private int looks;
  private int offeredKeys;
  private List<Key> earlier = List.of();
  private List<Key> current = new ArrayList<>();
  private @Nullable Key middle;

  /** Samples the key of a write; the first key if the write has several. */
  void add(Proposal proposal) {
    if (looking && Operation.changesOneKey(proposal.operation())) {
      add(Operation.key(proposal.operation()));
    }
  }

  /** Samples the key of a read. Ignores an empty key. */
  void add(byte[] key) {
    if (looking && key.length > 0) {
      add(Key.of(key));
    }
  }

  private void add(Key key) {
    if (ThreadLocalRandom.current().nextInt(SAMPLE_ONE_IN) == 0) {
      keep(key);
    }
  }

  /** Offers the key to the period's sample, where all have the same chance (reservoir sampling). */
  synchronized void keep(Key key) {
    offeredKeys++;
    int place =
        offeredKeys <= MAX_SAMPLES
            ? current.size()
            : ThreadLocalRandom.current().nextInt(offeredKeys);
    if (place < MAX_SAMPLES) {
      Key copy = Key.of(key.toByteArray());
      if (place == current.size()) {
        current.add(copy);
      } else {
        current.set(place, copy);
      }
    }
  }

  /**
   * Continues the search for the middle key. Call it once a second.
   *
   * @param newEpoch the shard's epoch. In a new epoch the shard may have other keys.
   * @return the middle, {@link Key#EMPTY} if there is none, or null if that is not known yet
   */
  public synchronized @Nullable Key look(long newEpoch) {
    if (!looking || epoch != newEpoch) {
      stop();
      epoch = newEpoch;
      looking = true;
    }
    looks++;
    if (looks >= LOOKS_PER_PERIOD && current.size() >= MIN_SAMPLES) {
      Collections.sort(current);
      middle = earlier.isEmpty() ? null : middle(earlier, current);
      earlier = current;
      current = new ArrayList<>();
      looks = 0;
      offeredKeys = 0;
    }
    return middle;
  }

  /** Forgets everything, and takes no more keys. */
  public synchronized void stop() {
    looking = false;
    earlier = List.of();
    current = new ArrayList<>();
    middle = null;
    looks = 0;
    offeredKeys = 0;
  }

  /**
   * Returns the shortest key that divides both lists about equally; {@link Key#EMPTY} if there is
   * none.
   *
   * @param before the sorted keys of the earlier period
   * @param after the sorted keys of the later period
   */
  static Key middle(List<Key> before, List<Key> after) {
    Key best = Key.EMPTY;
    double bestDistance = 0.5 - MIN_SHARE;
    for (int i = 1; i < before.size(); i++) {
      Key last = before.get(i - 1);
      Key next = before.get(i);
      if (last.equals(next)) {
        continue;
      }
      byte[] bytes = next.toByteArray();
      Key between = Key.of(Arrays.copyOf(bytes, Arrays.mismatch(last.toByteArray(), bytes) + 1));
      double distance =
          Math.max(
              Math.abs(0.5 - (double) i / before.size()),
              Math.abs(0.5 - (double) countBelow(after, between) / after.size()));
      if (distance <= bestDistance) {
        best = between;
        bestDistance = distance;
      }
    }
    return best;
  }

  private static long countBelow(List<Key> keys, Key end) {
    return keys.stream().filter(key -> key.compareTo(end) < 0).count();
  }
}
