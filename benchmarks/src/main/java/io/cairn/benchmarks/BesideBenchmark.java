package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.client.WriteOption;
import io.cairn.rig.load.Lanes;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.KeyRange;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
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

/** Measures STRONG puts on one node that also serves watches or expires keys. */
@State(Scope.Benchmark)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 8, time = 1)
@Measurement(iterations = 8, time = 1)
public class BesideBenchmark {
  private static final int LANES = 64;
  private static final int IDLE_WATCHERS = 10_000;
  private static final int SILENT_WATCHERS = 1_000;
  private static final int WATCHERS_OF_A_CONNECTION = 500;
  private static final int EXPIRING_KEYS = 1_000_000;
  private static final int EXPIRING_LANES = 250;
  private static final long EXPIRY_SECONDS = 60;

  /**
   * The other work of the node during the measurement.
   *
   * <ul>
   *   <li>nothing
   *   <li>feed: a client in this process watches every key
   *   <li>idle-watchers: 10,000 watches of keys that never change
   *   <li>silent-watchers: 1,000 watches of every key, whose clients never read
   *   <li>expiry: a million keys expire in the same second, right before the measurement
   * </ul>
   */
  @Param({"nothing", "feed", "idle-watchers", "silent-watchers", "expiry"})
  String beside;

  private final Dataset dataset = new Dataset();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final LongAdder reported = new LongAdder();
  private Testbed cluster;
  private CairnClient client;
  private AsyncCairnClient async;
  private @Nullable Watch watch;

  @Setup
  public void start() throws IOException, InterruptedException {
    cluster = Testbed.start(1, false);
    client = CairnClient.connect("127.0.0.1:" + cluster.leaderPort());
    async = client.async();
    puts(Dataset.KEYS);
    switch (beside) {
      case "feed" ->
          watch = client.watch(WatchOptions.all(), batch -> reported.add(batch.changes().size()));
      case "idle-watchers" -> watch(IDLE_WATCHERS, true);
      case "silent-watchers" -> watch(SILENT_WATCHERS, false);
      case "expiry" -> letExpire();
      default -> {}
    }
  }

  private void watch(int watchers, boolean idle) {
    for (int i = 0; i < watchers; i++) {
      if (i % WATCHERS_OF_A_CONNECTION == 0) {
        channels.add(
            NettyChannelBuilder.forAddress("127.0.0.1", cluster.leaderPort())
                .usePlaintext()
                .build());
      }
      KeyRange.Builder range = KeyRange.newBuilder();
      if (idle) {
        range.setPrefix(ByteString.copyFromUtf8("idle/" + i));
      }
      ClientCall<WatchRequest, WatchResponse> call =
          channels
              .get(channels.size() - 1)
              .newCall(ChangeFeedGrpc.getWatchMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.sendMessage(
          WatchRequest.newBuilder().addRanges(range).setHeartbeatMillis(60_000).build());
      call.halfClose();
      if (idle) {
        call.request(Integer.MAX_VALUE);
      }
    }
  }

  private void letExpire() throws InterruptedException {
    long dueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(EXPIRY_SECONDS);

    Lanes.run(
        EXPIRING_LANES,
        EXPIRING_KEYS,
        (number, answer) -> {
          byte[] key = ByteBuffer.allocate(16).putLong(number).putLong(random()).array();
          Duration left = Duration.ofNanos(Math.max(1_000_000, dueNanos - System.nanoTime()));
          answer.from(async.put(key, dataset.value(), WriteOption.expireAfter(left)));
        });
    while (System.nanoTime() - dueNanos < 0) {
      LockSupport.parkNanos(dueNanos - System.nanoTime());
    }
  }

  private static long random() {
    return ThreadLocalRandom.current().nextLong();
  }

  @TearDown
  public void stop() {
    if (watch != null) {
      System.out.println("changes reported: " + reported.sum());
      watch.close();
    }
    channels.forEach(ManagedChannel::shutdownNow);
    client.close();
    cluster.close();
  }

  private void puts(int count) throws InterruptedException {
    Lanes.run(
        LANES,
        count,
        (number, answer) -> {
          Planted.maybeSlowDown();
          byte[] key = dataset.key(ThreadLocalRandom.current().nextInt(Dataset.KEYS));
          answer.from(async.put(key, dataset.value()));
        });
  }

  /** Runs 64 puts at a time. The score is the elapsed time divided by the number of puts. */
  @Benchmark
  @BenchmarkMode(Mode.AverageTime)
  @OperationsPerInvocation(RawGrpcEcho.OPERATIONS)
  public void many() throws InterruptedException {
    puts(RawGrpcEcho.OPERATIONS);
  }

  /** Runs one put at a time and samples the latency. The 99th percentile is the figure to watch. */
  @Benchmark
  @BenchmarkMode(Mode.SampleTime)
  public long one() {
    return client.put(dataset.nextKey(), dataset.value());
  }
}
