package io.cairn.reliability.network;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Lock;
import io.cairn.client.Txn;
import io.cairn.rig.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * A light load that lasts for the whole run, and the times of its calls. Each shard has a Java
 * client with default settings that puts, gets, commits transactions with each other shard in turn,
 * reads their keys, and holds a lock. Each of these series has a thread, so that none hides
 * another's stop.
 */
final class SteadyLoad {
  private static final Duration LOCK_TTL = Duration.ofSeconds(10);
  private static final int VALUE_BYTES = 100;

  private final List<Series> all = new ArrayList<>();
  private final Queue<Mishap> failures = new ConcurrentLinkedQueue<>();
  private final Queue<Mishap> lostLocks = new ConcurrentLinkedQueue<>();

  /** The time between two successful calls of one series. */
  record Stop(String series, double seconds) {}

  private record Mishap(Moment at, String what) {}

  private record Call(Moment start, Moment end) {}

  /** The successful calls of one kind in one shard, the newest first. */
  private record Series(String kind, String shard, Deque<Call> calls) {
    Stream<Call> begunSince(Moment start) {
      return calls.stream().takeWhile(call -> call.start().isAfter(start));
    }

    Stop longestStop(Moment start) {
      Moment next = Moment.now();
      double seconds = 0;
      for (Call call : calls) {
        if (start.isAfter(call.end())) {
          break;
        }
        seconds = Math.max(seconds, next.secondsAfter(call.end()));
        next = call.end();
      }
      return new Stop(kind + " " + shard, Math.max(seconds, next.secondsAfter(start)));
    }
  }

  void start(HostedCluster cluster, List<String> shards, Writes writes) {
    for (String shard : shards) {
      List<String> others = shards.stream().filter(other -> !other.equals(shard)).toList();
      AtomicInteger turn = new AtomicInteger();
      CairnClient client = cluster.client().build();
      byte[] plain = (shard + "plain").getBytes(UTF_8);
      List<byte[]> prepared =
          List.of((shard + "out").getBytes(UTF_8), (shard + "in").getBytes(UTF_8));
      AtomicReference<Lock> lock = new AtomicReference<>(lock(client, shard));
      repeat("put", shard, 50, () -> writes.put(client, shard, VALUE_BYTES).join());
      repeat("get", shard, 50, () -> client.get(plain));
      repeat(
          "txn",
          shard,
          300,
          () -> {
            String other = others.get(turn.getAndIncrement() % others.size());
            Txn counters = new Txn().increment(shard + "out", 1).increment(other + "in", 1);
            writes.commit(client, counters, List.of(shard, other), VALUE_BYTES);
          });
      repeat("txn-keys", shard, 300, () -> client.multiGet(prepared));
      repeat(
          "lock",
          shard,
          100,
          () -> {
            if (!Objects.requireNonNull(lock.get()).isHeld()) {
              lostLocks.add(new Mishap(Moment.now(), shard));
              lock.getAndSet(lock(client, shard)).close();
            }
          });
    }
  }

  /** Uses a new key, so that it need not wait for a lost lock to expire. */
  static Lock lock(CairnClient client, String shard) {
    return client.lock((shard + "lock/" + UUID.randomUUID()).getBytes(UTF_8), LOCK_TTL);
  }

  private void repeat(String kind, String shard, int pauseMillis, Runnable call) {
    Series series = new Series(kind, shard, new ConcurrentLinkedDeque<>());
    all.add(series);
    Runnable loop =
        () -> {
          while (true) {
            Moment start = Moment.now();
            try {
              call.run();
              series.calls().addFirst(new Call(start, Moment.now()));
            } catch (CairnException | CompletionException failed) {
              failures.add(
                  new Mishap(Moment.now(), kind + " " + shard + ": " + failed.getMessage()));
            }
            // Series that ran in step would measure each other.
            Waits.pauseMillis(pauseMillis / 2L + ThreadLocalRandom.current().nextInt(pauseMillis));
          }
        };
    new Thread(loop, kind + " " + shard).start();
  }

  /** Returns the series in which no call that began after that moment has succeeded. */
  List<String> stoppedSince(Moment start) {
    return all.stream()
        .filter(series -> series.begunSince(start).findAny().isEmpty())
        .map(series -> series.kind() + " " + series.shard())
        .toList();
  }

  /** Includes a stop that has not ended. */
  Stop longestStopSince(Moment start) {
    return all.stream()
        .map(series -> series.longestStop(start))
        .max(Comparator.comparingDouble(Stop::seconds))
        .orElseThrow();
  }

  /** Returns NaN if no such call has succeeded. */
  double meanMillisSince(String kind, Moment start) {
    return all.stream()
        .filter(series -> series.kind().equals(kind))
        .flatMap(series -> series.begunSince(start))
        .mapToDouble(call -> 1_000 * call.end().secondsAfter(call.start()))
        .average()
        .orElse(Double.NaN);
  }

  List<String> failuresSince(Moment start) {
    return since(failures, start);
  }

  List<String> lostLocksSince(Moment start) {
    return since(lostLocks, start);
  }

  private static List<String> since(Queue<Mishap> mishaps, Moment start) {
    return mishaps.stream()
        .filter(mishap -> mishap.at().isAfter(start))
        .map(mishap -> mishap.at() + " " + mishap.what())
        .toList();
  }
}
