package io.cairn.reliability.load;

import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Balancer;
import io.cairn.reliability.bed.Cluster;
import io.cairn.reliability.bed.Moment;
import io.cairn.rig.Waits;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Small calls through each node, from plain stubs that never retry, because Cairn's clients would
 * hide refusals. Their deadline is far longer than a burst or a change of leader takes.
 */
public final class Trickle {
  private static final int DEADLINE_SECONDS = 60;
  private static final int PAUSE_MILLIS = 20;

  private final Balancer balancer;
  private final int pauseMillis;
  private final List<Integer> ids;
  private final List<String> homes;
  private final Map<Integer, List<Series>> putsByNode = new HashMap<>();
  private final Map<Long, CompletableFuture<?>> underWay = new ConcurrentHashMap<>();
  private long sentCalls; // only for the thread that sends
  private final Mishaps failures = new Mishaps();

  Trickle(Cluster cluster, Balancer balancer) {
    this.balancer = balancer;
    pauseMillis = PAUSE_MILLIS * cluster.installation().loadPauses();
    ids = cluster.ids();
    homes = cluster.installation().homes();
    for (int id : ids) {
      putsByNode.put(
          id, homes.stream().map(home -> new Series("put through node " + id, home)).toList());
    }
  }

  /** Starts the calls, which go on until the process ends. */
  void start() {
    Runnable loop =
        () -> {
          for (Random random = new Random(); ; Waits.pauseMillis(pauseMillis)) {
            int id = ids.get(random.nextInt(ids.size()));
            int home = random.nextInt(homes.size());
            boolean isPut = random.nextInt(4) > 0;
            balancer.channel(id).ifPresent(channel -> send(channel, id, home, isPut));
          }
        };
    new Thread(loop, "trickle").start();
  }

  private void send(ManagedChannel channel, int id, int home, boolean isPut) {
    KvGrpc.KvFutureStub stub =
        KvGrpc.newFutureStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    ByteString key = ByteString.copyFromUtf8(homes.get(home) + "trickle");
    Moment sent = Moment.now();
    CompletableFuture<?> call =
        isPut
            ? Senders.future(stub.put(PutRequest.newBuilder().setKey(key).setValue(key).build()))
            : Senders.future(stub.get(GetRequest.newBuilder().setKey(key).build()));
    CompletableFuture<?> noted =
        call.handle((answer, failure) -> {
          if (failure != null) {
            failures.add(
                sent,
                "through node "
                    + id
                    + ", after "
                    + Math.round(sent.ageSeconds())
                    + " s: "
                    + failure.getMessage());
          } else if (isPut) {
            puts(id).get(home).onSuccess(sent);
          }
          return true;
        });
    long number = ++sentCalls;
    underWay.put(number, noted);
    var _ = noted.thenRun(() -> underWay.remove(number));
  }

  private List<Series> puts(int id) {
    return Objects.requireNonNull(putsByNode.get(id));
  }

  /**
   * Waits for the calls that are under way, and returns the failures of those that were sent since
   * then.
   */
  public List<String> failuresSince(Moment start) {
    List.copyOf(underWay.values()).forEach(CompletableFuture::join);
    return failures.since(start);
  }

  public Series.Stop longestStopThrough(int id, Moment start) {
    return Series.longestStop(puts(id).stream(), start);
  }
}
