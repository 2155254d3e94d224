package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.api.Forwarding;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Compares unary STRONG puts that a follower forwards with those sent to the leader, on three nodes
 * in processes of their own. The ways take short turns, so that each meets the same machine.
 */
final class ForwardedPuts {

  private static final int IN_FLIGHT = 64;
  private static final int PUTS_PER_LANE = 50;
  private static final int KEYS = 20_000;
  private static final List<String> WAYS =
      List.of("at the leader, forwarding off", "at the leader", "at a follower");

  private final ByteString[] keys = new ByteString[KEYS];
  private final ByteString value;

  ForwardedPuts() {
    Dataset dataset = new Dataset();
    for (int i = 0; i < KEYS; i++) {
      keys[i] = ByteString.copyFrom(dataset.key(i));
    }
    value = ByteString.copyFrom(dataset.value());
  }

  void run(int warmUpSeconds, int seconds, PrintStream out)
      throws IOException, InterruptedException {
    // Cold followers on a busy machine would fall out of sync at the first puts.
    Map<String, String> patient =
        Map.of("replication.lag-timeout", "30s", "cluster.failure-timeout", "30s");
    try (LocalCluster cluster = LocalCluster.start(3, true, patient)) {
      int port = cluster.leaderPort();
      ManagedChannel leader = channel(port);
      ManagedChannel follower =
          channel(
              cluster.clientPorts().stream().filter(it -> it != port).findFirst().orElseThrow());
      try {
        List<KvGrpc.KvStub> stubs =
            List.of(
                KvGrpc.newStub(leader)
                    .withInterceptors(
                        MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false))),
                KvGrpc.newStub(leader),
                KvGrpc.newStub(follower));
        putsPerSecond(stubs, warmUpSeconds);
        double[] rates = putsPerSecond(stubs, seconds);
        for (int way = 0; way < rates.length; way++) {
          out.printf(
              Locale.ROOT,
              "%-30s %,8.0f puts/s  %.2f%n",
              WAYS.get(way),
              rates[way],
              rates[way] / rates[0]);
        }
      } finally {
        leader.shutdownNow();
        follower.shutdownNow();
      }
    }
  }

  private static ManagedChannel channel(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .usePlaintext()
        .directExecutor()
        .build();
  }

  private double[] putsPerSecond(List<KvGrpc.KvStub> stubs, int seconds)
      throws InterruptedException {
    long[] nanos = new long[stubs.size()];
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    int rounds = 0;
    do {
      for (int turn = 0; turn < nanos.length; turn++) {
        int way = (rounds + turn) % nanos.length;
        long beganNanos = System.nanoTime();
        InFlight.<PutResponse>run(
            IN_FLIGHT, PUTS_PER_LANE, observer -> stubs.get(way).put(randomPut(), observer));
        nanos[way] += System.nanoTime() - beganNanos;
      }
      rounds++;
    } while (System.nanoTime() - endNanos < 0);
    double puts = (double) rounds * IN_FLIGHT * PUTS_PER_LANE;
    return Arrays.stream(nanos).mapToDouble(each -> puts * 1e9 / each).toArray();
  }

  private PutRequest randomPut() {
    return PutRequest.newBuilder()
        .setKey(keys[ThreadLocalRandom.current().nextInt(KEYS)])
        .setValue(value)
        .build();
  }
}
