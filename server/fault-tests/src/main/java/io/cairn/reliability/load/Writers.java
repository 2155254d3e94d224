package io.cairn.reliability.load;

import io.cairn.client.BelowLevelException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.bed.Moment;
import io.cairn.rig.Waits;
import io.cairn.v1.Consistency;
import io.cairn.v1.KvGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/**
 * Threads that overwrite and delete keys of the {@link Ledger}, with values that make logs roll and
 * stores flush. One uses a client that repeats an interrupted write for two minutes. The others
 * send each write once.
 */
final class Writers {
  private static final int KEYS_OF_EACH = 1_000;
  private static final int BUSY_WRITES_AT_ONCE = 16;
  private static final int LARGE_BYTES = 60_000;

  private final Load load;
  private final boolean isBusy;
  private final ClientThreads threads;

  Writers(Load load, Clients clients, boolean isBusy, Random random) {
    this.load = load;
    this.isBusy = isBusy;
    threads =
        new ClientThreads(
            "writer",
            clients,
            client -> {
              Random own = new Random(random.nextLong());
              return () -> write(clients.all().indexOf(client), own);
            });
  }

  private void write(int writer, Random random) {
    Installation installation = load.cluster().installation();
    List<String> homes = installation.homes();
    List<CompletableFuture<Long>> writes = new ArrayList<>();
    for (int index :
        random.ints(0, KEYS_OF_EACH).distinct().limit(isBusy ? BUSY_WRITES_AT_ONCE : 1).toArray()) {
      String key = load.ledger().key(homes.get(index % homes.size()), writer + "-" + index);
      // On a standalone node, EVENTUAL writes are durable too.
      boolean isStrong = installation.nodes() > 1 || random.nextBoolean();
      writes.add(load.ledger().write(key, bytes(random), true, sender(writer, isStrong)));
    }
    boolean hasFailed = false;
    for (CompletableFuture<Long> write : writes) {
      try {
        write.join();
      } catch (CompletionException failed) {
        hasFailed = true;
        // Of two nodes, one that stops leaves too few in sync. The client rightly reports that.
        boolean isDue =
            installation.nodes() == 2 && failed.getCause() instanceof BelowLevelException;
        if (writer == 0 && !isDue) {
          load.patientFailures().add(Moment.now(), String.valueOf(failed.getMessage()));
        }
      }
    }
    if (hasFailed) {
      Waits.pauseMillis(200);
    }
  }

  private int bytes(Random random) {
    if (random.nextInt(16) == 0) {
      return Ledger.DELETE;
    }
    return isBusy && random.nextInt(50) == 0 ? LARGE_BYTES : 12 + random.nextInt(400);
  }

  private Ledger.Sender sender(int writer, boolean isStrong) {
    return writer == 0
        ? Senders.of(load.patient(), isStrong ? ConsistencyLevel.STRONG : ConsistencyLevel.EVENTUAL)
        : Senders.of(
            KvGrpc.newFutureStub(load.balancer().next()).withDeadlineAfter(8, TimeUnit.SECONDS),
            isStrong ? Consistency.CONSISTENCY_STRONG : Consistency.CONSISTENCY_EVENTUAL);
  }

  void stop() throws InterruptedException {
    threads.stop();
  }
}
