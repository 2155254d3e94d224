package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long shards confirm no STRONG write: for the Java client, and for a stub that calls
 * only one node. It deletes keys that do not exist, and so disturbs no other check.
 */
final class WriteGaps implements AutoCloseable {
  private final CairnClient client;
  private final ManagedChannel channel;

  // Guarded by this
  private final Map<String, Long> confirmedAtNanos = new HashMap<>();
  private long longestMillis;
  private String slowest = "";

  WriteGaps(CairnClient client, ClusterMember member) {
    this.client = client;
    channel = NettyChannelBuilder.forTarget(member.node().address()).usePlaintext().build();
  }

  /** Begins writes to the shards with these first keys. */
  @SuppressWarnings("FutureReturnValueIgnored") // a failure shows as a gap
  void write(List<String> starts) {
    for (String start : starts) {
      byte[] key = (start + "!").getBytes(UTF_8);
      String shard = "the shard at \"" + start + "\"";
      String forwarded = shard + " through one node";
      note(shard, false);
      note(forwarded, false);
      client.async().delete(key, ConsistencyLevel.STRONG).thenRun(() -> note(shard, true));
      var unused =
          Futures.transform(
              KvGrpc.newFutureStub(channel)
                  .withDeadlineAfter(8, TimeUnit.SECONDS)
                  .delete(
                      DeleteRequest.newBuilder()
                          .setKey(ByteString.copyFrom(key))
                          .setConsistency(Consistency.CONSISTENCY_STRONG)
                          .build()),
              answer -> {
                note(forwarded, true);
                return answer;
              },
              Runnable::run);
    }
  }

  private synchronized void note(String way, boolean isConfirmed) {
    long now = System.nanoTime();
    long millis =
        TimeUnit.NANOSECONDS.toMillis(now - confirmedAtNanos.computeIfAbsent(way, unused -> now));
    if (millis > longestMillis) {
      longestMillis = millis;
      slowest = way;
    }
    if (isConfirmed) {
      confirmedAtNanos.put(way, now);
    }
  }

  synchronized long longestMillis() {
    return longestMillis;
  }

  @Override
  public synchronized String toString() {
    return "no write for " + longestMillis + " ms to " + slowest;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
