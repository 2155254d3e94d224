package io.cairn.benchmarks;

import io.cairn.client.CairnClient;
import io.cairn.rig.Waits;
import io.cairn.timing.Lanes;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SetSetting;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.TransferLeadership;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** The load of {@link SpreadPuts}, with the three nodes in this process, for a budget. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 10, time = 1)
@Measurement(iterations = 5, time = 1)
public class SpreadBenchmark {
  private static final int IN_FLIGHT = 256;

  /** Small batches lose the most when several leaders divide them. */
  private static final int FEW_IN_FLIGHT = 16;

  @Param({"1", "24"})
  int shards;

  private final byte[] value = new byte[Dataset.VALUE_BYTES];
  private Testbed cluster;
  private CairnClient client;

  @Setup
  public void start() throws IOException {
    cluster = SpreadPuts.start(shards, false);
    client = cluster.client().build();
    // The first put of each shard makes files and loads classes. All at once, they can take so long
    // on a busy machine that followers drop out.
    for (int i = 0; i < 4 * shards; i++) {
      client.put(SpreadPuts.randomKey(), value);
    }
  }

  /** Moves all leaders to one node, as placement does after half a minute of load. */
  @State(Scope.Benchmark)
  public static class OneLeader {
    @Setup
    public void gather(SpreadBenchmark benchmark) {
      CairnClient operator = benchmark.client;
      SetSetting.Builder hold = SetSetting.newBuilder().setName("placement-hold").setValue("on");
      operator.change(ChangeRequest.newBuilder().setSetSetting(hold).build());
      if (!Waits.until(Duration.ofMinutes(1), 500, () -> tryGather(operator))) {
        throw new IllegalStateException("the leaders did not move: " + operator.describe());
      }
    }

    private static boolean tryGather(CairnClient operator) {
      List<ShardDescription> elsewhere =
          operator.describe().getShardsList().stream()
              .filter(shard -> shard.getLeader() != 1)
              .toList();
      if (!elsewhere.isEmpty()
          && elsewhere.stream().allMatch(shard -> shard.getInSyncReplicasList().contains(1))) {
        operator.change(
            ChangeRequest.newBuilder()
                .setTransfer(TransferLeadership.newBuilder().setTo(1))
                .build());
      }
      return elsewhere.isEmpty();
    }
  }

  @TearDown
  public void stop() {
    client.close();
    cluster.close();
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void gatheredPut(OneLeader unused) throws InterruptedException {
    putWith(FEW_IN_FLIGHT);
  }

  @Benchmark
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void put() throws InterruptedException {
    putWith(IN_FLIGHT);
  }

  private void putWith(int inFlight) throws InterruptedException {
    Lanes.run(
        inFlight,
        RawGrpcEcho.OPERATIONS,
        (number, answer) -> {
          Planted.maybeSlowDown();
          answer.from(client.async().put(SpreadPuts.randomKey(), value));
        });
  }
}
