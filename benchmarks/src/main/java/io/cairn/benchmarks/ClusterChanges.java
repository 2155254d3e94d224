package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.placement.Placement;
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
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Measures what programs notice while their cluster changes: while a shard is divided, a leader
 * moves, a node joins, another one leaves, and all are restarted one after the other. The rate of
 * calls is constant, and half of them are puts. The client has its default settings.
 */
final class ClusterChanges {
  private static final int VALUE_BYTES = 1_000;

  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long REST_SECONDS = 20;

  /** Rebalancing counts as finished after this time without a move. */
  private static final long SETTLED_SECONDS = 15;

  private static final long PATIENCE_SECONDS = 900;

  /** The first shard has half of the data. The others have the rest. */
  private static final int OTHER_SHARDS = 7;

  private final int keys;
  private final int callsASecond;
  private final PrintStream out;

  /**
   * @param megabytes size of the shard that is divided; the other shards together hold the same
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
    String splitKeys =
        IntStream.range(0, OTHER_SHARDS)
            .mapToObj(i -> key(keys / 2 + i * (keys / 2 / OTHER_SHARDS)))
            .collect(Collectors.joining(","));
    try (LocalCluster cluster = LocalCluster.start(3, true, Map.of("split-keys", splitKeys));
        CairnClient client = CairnClient.builder().endpoints(cluster.endpoints()).build()) {
      fill(cluster);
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
      measure("the large shard is divided", async, () -> divide(cluster));
      measure("a leader is moved", async, () -> moveLeader(cluster));
      measure("a fourth node joins", async, () -> join(cluster));
      measure("it leaves", async, () -> leave(cluster));
      measure("all restart, one by one", async, () -> restart(cluster));
    }
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "%09d", number);
  }

  private void fill(LocalCluster cluster) throws InterruptedException {
    try (CairnClient client =
        CairnClient.builder()
            .endpoints(cluster.endpoints())
            .deadline(Duration.ofSeconds(PATIENCE_SECONDS))
            .build()) {
      int lanes = 64;
      int[] next = new int[1];
      Random random = new Random(1);
      InFlight.<Long>run(
          lanes,
          keys / lanes,
          observer -> {
            byte[] value = new byte[VALUE_BYTES];
            int number;
            synchronized (next) {
              number = next[0]++;
              random.nextBytes(value); // cannot be compressed
            }
            InFlight.tell(
                client.async().put(key(number).getBytes(StandardCharsets.UTF_8), value), observer);
          });
    }
  }

  // The load

  /** The calls of a phase. */
  private final class Calls {
    private final long[] nanos = new long[(int) PATIENCE_SECONDS * callsASecond];
    private int count;
    private final Map<String, Integer> failures = new TreeMap<>();

    synchronized void add(long took, @Nullable Throwable failure) {
      if (failure != null) {
        failures.merge(
            failure instanceof CairnException known ? known.reason().name() : failure.toString(),
            1,
            Integer::sum);
      }
      if (count < nanos.length) {
        nanos[count++] = took;
      }
    }

    synchronized String row(String name, double seconds) {
      long[] sorted = Arrays.copyOf(nanos, count);
      Arrays.sort(sorted);
      return String.format(
          Locale.ROOT,
          "%-32s %8.1f %8d %8d %8.2f %8.2f %11.1f%s",
          name,
          seconds,
          failures.values().stream().mapToInt(Integer::intValue).sum(),
          Arrays.stream(sorted).filter(took -> took > SLOW_NANOS).count(),
          sorted[count / 2] / 1e6,
          sorted[(int) (count * 0.99)] / 1e6,
          sorted[count - 1] / 1e6,
          failures.isEmpty() ? "" : "  " + failures);
    }
  }

  private void measure(String name, AsyncCairnClient client, Change change)
      throws IOException, InterruptedException {
    Calls calls = new Calls();
    Semaphore stopped = new Semaphore(0);
    Thread load = new Thread(() -> load(client, calls, stopped), "load");
    long began = System.nanoTime();
    load.start();
    try {
      change.run();
    } finally {
      stopped.release();
      load.join();
    }
    out.println(calls.row(name, (System.nanoTime() - began) / 1e9));
  }

  /**
   * Sends calls at a constant rate. Latency is measured from the time a call was due, even if it
   * starts late.
   */
  private void load(AsyncCairnClient client, Calls calls, Semaphore stopped) {
    long pause = TimeUnit.SECONDS.toNanos(1) / callsASecond;
    byte[] value = new byte[VALUE_BYTES];
    Semaphore answered = new Semaphore(0);
    int sent = 0;
    long due = System.nanoTime();
    for (; !stopped.tryAcquire(); due += pause) {
      LockSupport.parkNanos(due - System.nanoTime());
      if (System.nanoTime() - due < 0) {
        due -= pause; // woken early
        continue;
      }
      long from = due;
      byte[] key = key(ThreadLocalRandom.current().nextInt(keys)).getBytes(StandardCharsets.UTF_8);
      var unused =
          (sent++ % 2 == 0 ? client.put(key, value) : client.get(key))
              .whenComplete(
                  (answer, failure) -> {
                    calls.add(System.nanoTime() - from, failure);
                    answered.release();
                  });
    }
    answered.acquireUninterruptibly(sent);
  }

  // What happens

  private void divide(LocalCluster cluster) throws InterruptedException {
    String middle = key(keys / 4);
    cluster.change(
        ChangeRequest.newBuilder()
            .setSplitShard(SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(middle)))
            .build());
    await(
        cluster,
        now ->
            now.getShardsList().stream()
                .anyMatch(
                    shard ->
                        shard.getStart().toStringUtf8().equals(middle) && shard.getLeader() > 0));
    TimeUnit.SECONDS.sleep(5); // covers the new shard's first calls and background work
  }

  private void moveLeader(LocalCluster cluster) throws InterruptedException {
    ShardDescription before = cluster.describe().getShards(0);
    TransferLeadership.Builder move =
        TransferLeadership.newBuilder()
            .addShards(before.getShard())
            .setTo(before.getLeader() % 3 + 1);
    cluster.change(ChangeRequest.newBuilder().setTransfer(move).build());
    await(cluster, now -> now.getShards(0).getEpoch() > before.getEpoch());
    TimeUnit.SECONDS.sleep(5); // covers the new leader's first calls
  }

  private void join(LocalCluster cluster) throws IOException, InterruptedException {
    FileStore disk = Files.getFileStore(cluster.directory());
    if (new Placement.Disk(disk.getTotalSpace(), disk.getUsableSpace()).isTooFullForMoves()) {
      throw new IOException("The disk is too full for any shard to move. Use fewer MB.");
    }
    int joined = cluster.add();
    Map<Integer, Long> sizes = new HashMap<>();
    Set<List<Integer>> moves = new HashSet<>();
    long[] lastMove = {System.nanoTime()};
    long[] moved = {0};
    await(
        cluster,
        now -> {
          cluster
              .statuses()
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

  private void leave(LocalCluster cluster) throws InterruptedException {
    int leaving = cluster.size();
    cluster.change(
        ChangeRequest.newBuilder().setDrainNode(DrainNode.newBuilder().setNodeId(leaving)).build());
    await(
        cluster,
        now ->
            now.getShardsList().stream()
                .noneMatch(
                    shard -> shard.getReplicasList().contains(leaving) || shard.getAdding() > 0));
  }

  private void restart(LocalCluster cluster) throws InterruptedException {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      cluster.restart(nodeId);
      await(cluster, now -> cluster.isReady());
    }
  }

  private static void await(LocalCluster cluster, Predicate<DescribeResponse> wanted)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (!wanted.test(cluster.describe())) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("after " + PATIENCE_SECONDS + " s: " + cluster.describe());
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }
}
