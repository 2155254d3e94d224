package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.placement.Placement;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Waits;
import io.cairn.rig.load.Latencies;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import io.cairn.rig.load.Timeline;
import io.cairn.timing.Lanes;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.DrainNode;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.SplitShard;
import io.cairn.v1.TransferLeadership;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Measures what programs notice while their cluster changes: while a shard is split, a leader
 * moves, a node joins, another one leaves, and all are restarted one after the other. The rate of
 * calls is constant, and half of them are puts. The client has its default settings.
 */
final class ClusterChanges {
  private static final int VALUE_BYTES = 1_000;

  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long REST_SECONDS = 20;

  /** Rebalancing counts as finished after this time without a move. */
  private static final long SETTLED_SECONDS = 15;

  private static final Duration PATIENCE = Duration.ofMinutes(15);

  /** The first shard has half of the data. The others have the rest. */
  private static final int OTHER_SHARDS = 7;

  private final int keys;
  private final int callsASecond;
  private final PrintStream out;

  /**
   * @param megabytes size of the shard that is split; the other shards together hold the same
   *     amount
   */
  ClusterChanges(int megabytes, int callsASecond, PrintStream out) {
    this.callsASecond = callsASecond;
    keys = 2 * megabytes * (1_000_000 / VALUE_BYTES);
    this.out = out;
  }

  /** Something that happens to the cluster. Returns when it has ended. */
  private interface Change {
    void run() throws IOException, InterruptedException;
  }

  void run() throws IOException, InterruptedException {
    Map<String, String> shards =
        Testbed.shards(OTHER_SHARDS + 1, i -> key(keys / 2 + (i - 1) * (keys / 2 / OTHER_SHARDS)));
    try (Testbed bed = Testbed.start(3, true, shards);
        CairnClient client = bed.client().build();
        CairnClient operator = bed.client().deadline(PATIENCE).build()) {
      LocalCluster cluster = bed.processes();
      fill(operator);
      out.printf(
          Locale.ROOT,
          "%d calls a second, half of them puts, on %d MB in %d shards%n"
              + "%-32s %8s %8s %8s %8s %8s %11s%n",
          callsASecond,
          keys / (1_000_000 / VALUE_BYTES),
          OTHER_SHARDS + 1,
          "",
          "seconds",
          "failed",
          "over 2 s",
          "p50 ms",
          "p99 ms",
          "longest ms");
      AsyncCairnClient async = client.async();
      measure("the nodes warm up", async, () -> TimeUnit.SECONDS.sleep(REST_SECONDS));
      measure("nothing changes", async, () -> TimeUnit.SECONDS.sleep(REST_SECONDS));
      measure("the large shard is divided", async, () -> divide(operator));
      measure("a leader is moved", async, () -> moveLeader(operator));
      measure("a fourth node joins", async, () -> join(cluster, operator));
      measure("it leaves", async, () -> leave(operator, cluster.nodes().size()));
      measure("all restart, one by one", async, () -> restart(cluster));
    }
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "%09d", number);
  }

  private void fill(CairnClient client) throws InterruptedException {
    Lanes.run(
        64,
        keys,
        (number, answer) -> {
          byte[] value = new byte[VALUE_BYTES];
          new Random(number).nextBytes(value); // cannot be compressed
          answer.from(
              client.async().put(key((int) number).getBytes(StandardCharsets.UTF_8), value));
        });
  }

  private void measure(String name, AsyncCairnClient client, Change change)
      throws IOException, InterruptedException {
    Map<String, Integer> failures = new ConcurrentSkipListMap<>();
    PacedLoop load =
        new PacedLoop(new Schedule.Open(callsASecond), Integer.MAX_VALUE, LoopClock.real());
    Timeline calls = load.start("load", calls(client, failures));
    try {
      change.run();
    } finally {
      load.finish();
    }
    Latencies latencies = calls.latencies();
    out.printf(
        Locale.ROOT,
        "%-32s %8.1f %8d %8d %8.2f %8.2f %11.1f%s%n",
        name,
        calls.nanos() / 1e9,
        calls.failed() + failures.values().stream().mapToInt(Integer::intValue).sum(),
        latencies.countAbove(SLOW_NANOS),
        latencies.percentileNanos(50) / 1e6,
        latencies.percentileNanos(99) / 1e6,
        latencies.maxNanos() / 1e6,
        failures.isEmpty() ? "" : "  " + failures);
  }

  /**
   * Counts failures by reason. They are timed like answers, because the program has waited for them
   * too.
   */
  private Operations calls(AsyncCairnClient client, Map<String, Integer> failures) {
    byte[] value = new byte[VALUE_BYTES];
    return (number, answer) -> {
      byte[] key = key(ThreadLocalRandom.current().nextInt(keys)).getBytes(StandardCharsets.UTF_8);
      CompletionStage<?> call = number % 2 == 0 ? client.put(key, value) : client.get(key);
      call.whenComplete((result, failure) -> {
        if (failure != null) {
          failures.merge(
              failure instanceof CairnException known ? known.reason().name() : failure.toString(),
              1,
              Integer::sum);
        }
        answer.succeeded();
      });
    };
  }

  // What happens

  private void divide(CairnClient operator) throws InterruptedException {
    String middle = key(keys / 4);
    operator.change(
        ChangeRequest.newBuilder()
            .setSplitShard(SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(middle)))
            .build());
    await(
        operator,
        now ->
            now.getShardsList().stream()
                .anyMatch(shard ->
                    shard.getStart().toStringUtf8().equals(middle) && shard.getLeader() > 0));
    TimeUnit.SECONDS.sleep(5); // covers the new shard's first calls and background work
  }

  private void moveLeader(CairnClient operator) throws InterruptedException {
    ShardDescription before = operator.describe().getShards(0);
    TransferLeadership.Builder move =
        TransferLeadership.newBuilder()
            .addShards(before.getShard())
            .setTo(before.getLeader() % 3 + 1);
    operator.change(ChangeRequest.newBuilder().setTransfer(move).build());
    await(operator, now -> now.getShards(0).getEpoch() > before.getEpoch());
    TimeUnit.SECONDS.sleep(5); // covers the new leader's first calls
  }

  private void join(LocalCluster cluster, CairnClient operator) throws IOException {
    FileStore disk = Files.getFileStore(cluster.folder());
    if (new Placement.Disk(disk.getTotalSpace(), disk.getUsableSpace()).isTooFullForMoves()) {
      throw new IOException("The disk is too full for any shard to move. Use fewer MB.");
    }
    int joined = cluster.join().id();
    Map<Integer, Long> sizes = new HashMap<>();
    Set<List<Integer>> moves = new HashSet<>();
    long[] lastMove = {System.nanoTime()};
    long[] moved = {0};
    await(
        operator,
        now -> {
          operator
              .status()
              .getShardsList()
              .forEach(shard -> sizes.merge(shard.getShard(), shard.getDataBytes(), Long::max));
          boolean isMoving = false;
          for (ShardDescription shard : now.getShardsList()) {
            isMoving |= shard.getAdding() > 0;
            if (shard.getAdding() > 0 && moves.add(List.of(shard.getShard(), shard.getAdding()))) {
              moved[0] += sizes.getOrDefault(shard.getShard(), 0L);
            }
          }
          lastMove[0] = isMoving ? System.nanoTime() : lastMove[0];
          return !moves.isEmpty()
              && System.nanoTime() - lastMove[0] > TimeUnit.SECONDS.toNanos(SETTLED_SECONDS);
        });
    long share = 3 * sizes.values().stream().mapToLong(Long::longValue).sum() / joined;
    out.printf(
        Locale.ROOT,
        "(%d replicas with %d MB have moved: %.2f of the share of a fourth node)%n",
        moves.size(),
        moved[0] / 1_000_000,
        (double) moved[0] / share);
  }

  private void leave(CairnClient operator, int leaving) {
    operator.change(
        ChangeRequest.newBuilder().setDrainNode(DrainNode.newBuilder().setNodeId(leaving)).build());
    await(
        operator,
        now ->
            now.getShardsList().stream()
                .noneMatch(
                    shard -> shard.getReplicasList().contains(leaving) || shard.getAdding() > 0));
  }

  private static void restart(LocalCluster cluster) {
    for (LocalNode node : cluster.nodes().subList(0, 3)) {
      node.stop();
      node.start();
      cluster.await(
          "all nodes ready", PATIENCE, () -> cluster.nodes().stream().allMatch(LocalNode::isReady));
    }
  }

  private static void await(CairnClient operator, Predicate<DescribeResponse> wanted) {
    if (!Waits.until(PATIENCE, 200, () -> wanted.test(operator.describe()))) {
      throw new IllegalStateException(
          "after " + PATIENCE.toSeconds() + " s: " + operator.describe());
    }
  }
}
