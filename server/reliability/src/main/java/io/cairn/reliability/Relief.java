package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.v1.ShardDescription;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures what a split by load gains. STRONG gets keep the leader of the only shard busy, on three
 * machines with a fifth of a processor each. Nobody but the cluster splits or moves anything.
 */
final class Relief {
  private static final int PERCENT = 20;
  private static final int KEYS = 10_000;
  private static final int IN_FLIGHT = 1_024;
  private static final int SECONDS = 120;

  /** The first and the last seconds are compared. No split comes as early as this. */
  private static final int COMPARED_SECONDS = 15;

  private final Semaphore free = new Semaphore(IN_FLIGHT);
  private final AtomicLong found = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final List<byte[]> keys = new ArrayList<>();

  private Relief() {}

  /** Returns true if the shard was split, more gets were answered afterwards, and none failed. */
  static boolean run(Experiment experiment) throws Exception {
    try (Machines machines = new Machines(experiment, "")) {
      while (machines.all().size() < 3) {
        machines.start("1G");
      }
      try (CairnClient client = machines.client(Duration.ofMinutes(1))) {
        return new Relief().measure(experiment, machines, client);
      }
    }
  }

  private boolean measure(Experiment experiment, Machines machines, CairnClient client)
      throws Exception {
    for (int number = 0; number < KEYS; number++) {
      byte[] key = String.format(Locale.ROOT, "%016d", number).getBytes(StandardCharsets.US_ASCII);
      keys.add(key);
      free.acquire();
      var unused = client.async().put(key, new byte[128]).whenComplete((v, e) -> free.release());
    }
    free.acquire(IN_FLIGHT);
    free.release(IN_FLIGHT);
    // Pushes the keys from the write buffer into files. A split does so too, and files are slower.
    for (int mebibytes = 0; mebibytes < 24; mebibytes++) {
      client.put(new byte[] {'f'}, new byte[1 << 20]);
    }
    for (int second = 0; second < 5; second++) { // warms up, too briefly to count as busy
      getForASecond(client);
    }
    for (Machines.Machine machine : machines.all()) {
      machine.limitProcessor(PERCENT);
    }
    List<Long> rates = new ArrayList<>();
    for (int second = 1; second <= SECONDS; second++) {
      rates.add(getForASecond(client));
      experiment
          .out()
          .printf(
              Locale.ROOT,
              "second %d: %d gets, %s%n",
              second,
              rates.get(second - 1),
              shards(client));
    }
    long before = median(rates.subList(0, COMPARED_SECONDS));
    long after = median(rates.subList(SECONDS - COMPARED_SECONDS, SECONDS));
    experiment
        .out()
        .printf(
            Locale.ROOT,
            "%d gets a second at first, %d at the end: %.2f times; %d failed%n",
            before,
            after,
            (double) after / before,
            failed.get());
    return client.describe().getShardsCount() > 1 && after > before && failed.get() == 0;
  }

  private static String shards(CairnClient client) {
    return "leaders "
        + client.describe().getShardsList().stream().map(ShardDescription::getLeader).toList();
  }

  private static long median(List<Long> rates) {
    return rates.stream().sorted().toList().get(rates.size() / 2);
  }

  private long getForASecond(CairnClient client) throws InterruptedException {
    long before = found.get();
    long begun = System.nanoTime();
    while (System.nanoTime() - begun < TimeUnit.SECONDS.toNanos(1)) {
      free.acquire();
      var unused =
          client
              .async()
              .get(keys.get(ThreadLocalRandom.current().nextInt(KEYS)))
              .whenComplete(
                  (value, failure) -> {
                    (value != null ? found : failed).incrementAndGet();
                    free.release();
                  });
    }
    return Math.round((found.get() - before) * 1e9 / (System.nanoTime() - begun));
  }
}
