package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Lock;
import io.cairn.client.Txn;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Moment;
import io.cairn.rig.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The calls that show whether the cluster serves. Each home has a Java client with default settings
 * that puts, gets, commits transactions with each other home in turn, reads their keys, and holds a
 * lock. Each of these {@link Series} has a thread, so that none hides another's stop.
 */
public final class Pulse {
  private static final Duration LOCK_TTL = Duration.ofSeconds(10);
  private static final int VALUE_BYTES = 100;

  private final List<Series> all = new ArrayList<>();
  private final Mishaps failures = new Mishaps();
  private final Mishaps lostLocks = new Mishaps();
  private final int pauses;

  /** Starts the calls, which go on until the process ends. */
  Pulse(Cluster cluster, Ledger ledger) {
    pauses = cluster.installation().loadPauses();
    List<String> homes = cluster.installation().homes();
    for (String home : homes) {
      List<String> others = homes.stream().filter(other -> !other.equals(home)).toList();
      AtomicInteger turn = new AtomicInteger();
      CairnClient client = cluster.client().build();
      byte[] plain = (home + "plain").getBytes(UTF_8);
      List<byte[]> prepared =
          List.of((home + "out").getBytes(UTF_8), (home + "in").getBytes(UTF_8));
      AtomicReference<Lock> lock = new AtomicReference<>(lock(client, home));
      repeat("put", home, 50, () -> ledger.put(client, home, VALUE_BYTES).join());
      repeat("get", home, 50, () -> client.get(plain));
      repeat(
          "txn",
          home,
          300,
          () -> {
            String other = others.get(turn.getAndIncrement() % others.size());
            Txn counters = new Txn().increment(home + "out", 1).increment(other + "in", 1);
            ledger.commit(client, counters, List.of(home, other), VALUE_BYTES);
          });
      repeat("txn-keys", home, 300, () -> client.multiGet(prepared));
      repeat(
          "lock",
          home,
          100,
          () -> {
            if (!Objects.requireNonNull(lock.get()).isHeld()) {
              lostLocks.add(Moment.now(), home);
              lock.getAndSet(lock(client, home)).close();
            }
          });
    }
  }

  /** Uses a new key, so that it need not wait for a lost lock to expire. */
  public static Lock lock(CairnClient client, String home) {
    return client.lock((home + "lock/" + UUID.randomUUID()).getBytes(UTF_8), LOCK_TTL);
  }

  private void repeat(String kind, String home, int pauseMillis, Runnable call) {
    Series series = new Series(kind, home);
    all.add(series);
    Runnable loop =
        () -> {
          while (true) {
            Moment start = Moment.now();
            try {
              call.run();
              series.onSuccess(start);
            } catch (CairnException | CompletionException failed) {
              failures.add(Moment.now(), series + ": " + failed.getMessage());
            }
            // Series that ran in step would measure each other.
            Waits.pauseMillis(
                pauses * (pauseMillis / 2L + ThreadLocalRandom.current().nextInt(pauseMillis)));
          }
        };
    new Thread(loop, series.toString()).start();
  }

  /** Returns the series in which no call that began after that moment has succeeded. */
  public List<String> stoppedSince(Moment start) {
    return all.stream()
        .filter(series -> series.begunSince(start).findAny().isEmpty())
        .map(Series::toString)
        .toList();
  }

  public Series.Stop longestStopSince(Moment start) {
    return Series.longestStop(all.stream(), start);
  }

  /** Returns NaN if no such call has succeeded. */
  public double meanMillisSince(String kind, Moment start) {
    return all.stream()
        .filter(series -> series.kind().equals(kind))
        .flatMap(series -> series.begunSince(start))
        .mapToDouble(call -> 1_000 * call.end().secondsAfter(call.start()))
        .average()
        .orElse(Double.NaN);
  }

  /** The calls that failed, by the time of their end. */
  public Mishaps failures() {
    return failures;
  }

  public Mishaps lostLocks() {
    return lostLocks;
  }
}
