package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.timing.Lanes;
import io.cairn.timing.ProcessorTime;
import io.cairn.timing.Turn;
import io.cairn.timing.Turns;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Measures snapshot reads over 24 shards on three nodes: their rate relative to plain scans, and
 * what one short such scan a second costs STRONG puts. The short scan pauses all shards.
 */
final class SnapshotReads {
  private static final int SHARDS = 24;
  private static final int KEYS = 1_000_000;
  private static final int KEYS_PER_LOAD = 500;
  private static final int IN_FLIGHT = 256;
  private static final Duration TURN = Duration.ofSeconds(1);
  private static final ScanOptions ONE_MOMENT = ScanOptions.all().atOneMoment();

  private final Testbed cluster;
  private final CairnClient client;
  private final byte[] value = new byte[Dataset.VALUE_BYTES];

  private SnapshotReads(Testbed cluster, CairnClient client) {
    this.cluster = cluster;
    this.client = client;
    ThreadLocalRandom.current().nextBytes(value);
  }

  /** Returns true if nothing that was measured has failed. The times apply to each comparison. */
  static boolean run(Duration warmUp, Duration time, PrintStream out)
      throws IOException, InterruptedException {
    try (Testbed cluster =
            Testbed.start(3, true, Testbed.shards(SHARDS, shard -> name(shard * KEYS / SHARDS)));
        CairnClient client = cluster.client().deadline(Duration.ofMinutes(1)).build()) {
      SnapshotReads sides = new SnapshotReads(cluster, client);
      sides.load();
      Turns scans =
          new Turns()
              .add("keys of a plain scan", () -> sides.scan(ScanOptions.all()))
              .add("keys of one moment", () -> sides.scan(ONE_MOMENT));
      out.print(scans.warmUp(warmUp).runFor(time).report());
      Turns puts =
          new Turns()
              .add("puts alone", sides::puts)
              .add("puts with a scan a second", sides::putsWithScan);
      out.print(puts.warmUp(warmUp).runFor(time).report());
      return scans.failed() + puts.failed() == 0;
    }
  }

  private void load() throws InterruptedException {
    Lanes.run(
        4,
        KEYS / KEYS_PER_LOAD,
        (batch, answer) -> {
          Txn puts = new Txn();
          for (int i = 0; i < KEYS_PER_LOAD; i++) {
            puts.put(key(batch * KEYS_PER_LOAD + i), value);
          }
          answer.from(client.async().txn(puts));
        });
  }

  private Turn scan(ScanOptions options) throws IOException {
    ProcessorTime ofNodes = new ProcessorTime(cluster.handles());
    ProcessorTime ofClient = new ProcessorTime(List.of(ProcessHandle.current()));
    long beganNanos = System.nanoTime();
    long found = client.async().scan(options, entry -> {}).join();
    long nanos = System.nanoTime() - beganNanos;
    ProcessorTime.Used byClient = ofClient.usedSince();
    return new Turn(found, Math.abs(KEYS - found), nanos, ofNodes.usedSince(), byClient);
  }

  private Turn puts() throws IOException, InterruptedException {
    return cluster.turn(
        IN_FLIGHT,
        TURN,
        (number, answer) ->
            answer.from(client.async().put(key(ThreadLocalRandom.current().nextInt(KEYS)), value)));
  }

  private Turn putsWithScan() throws IOException, InterruptedException {
    CompletableFuture<Void> scan =
        CompletableFuture.runAsync(
            () -> client.scan(ONE_MOMENT.limit(100)).forEachRemaining(entry -> {}),
            CompletableFuture.delayedExecutor(TURN.toMillis() / 4, TimeUnit.MILLISECONDS));
    Turn turn = puts();
    scan.join();
    return turn;
  }

  private static String name(long number) {
    return Long.toString(1_000_000_000_000_000L + number);
  }

  private static byte[] key(long number) {
    return name(number).getBytes(StandardCharsets.US_ASCII);
  }
}
