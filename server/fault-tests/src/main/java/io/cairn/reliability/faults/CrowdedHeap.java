package io.cairn.reliability.faults;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Keys;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Waits;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TransferLeadership;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Fills every part of a heap at once. Three members have heaps of 128m, and one leads all shards.
 * It gets watches until it refuses more, and then more small and large calls than it can serve,
 * while its followers pause again and again. It may refuse calls, but it must neither end nor stop
 * serving.
 */
final class CrowdedHeap {
  private static final int LEADER = 1;
  private static final int RANGES_PER_WATCH = 200;
  private static final int WATCHES_AT_ONCE = 16;
  private static final int SMALL_UNDER_WAY = 4_000;
  private static final int LARGE_UNDER_WAY = 48;
  private static final int LARGE_KEYS = 64;
  private static final int PAUSE_MILLIS = 800;
  private static final Duration LOAD = Duration.ofSeconds(60);
  private static final int TIMEOUT_SECONDS = 120;
  private static final ByteString SMALL = ByteString.copyFrom(new byte[100]);
  private static final ByteString LARGE = ByteString.copyFrom(new byte[1_000_000]);

  private final Site site;
  private final ManagedChannel channel;
  private final KvGrpc.KvFutureStub kv;
  private final Map<String, LongAdder> outcomes = new ConcurrentSkipListMap<>();
  private volatile boolean isOver;

  private CrowdedHeap(Site site) {
    this.site = site;
    channel = site.cluster().connect(LEADER);
    kv = KvGrpc.newFutureStub(channel);
  }

  static void run(Site site, Trial trial) throws InterruptedException {
    trial.awaitRecovery();
    site.roles()
        .set(
            "placement-hold",
            "on"); // or the controller would spread the leaders of a busy node again
    CrowdedHeap heap = new CrowdedHeap(site);
    site.cluster().await("one node that leads all shards", TIMEOUT_SECONDS, heap::leadsAll);
    trial.begin("the heap of node " + LEADER + " fills up", site.cluster().ids());
    int watches = heap.watchUntilRefused();
    trial.expect(watches > 0, "no watch was opened");
    heap.load();
    trial.figure(watches + " watches, " + heap.outcomes);
    site.cluster()
        .await(
            "a large put",
            TIMEOUT_SECONDS,
            () -> heap.leadsAll() && statusOf(heap.largePut(0)).isOk());
    heap.channel.shutdownNow();
    site.roles().set("placement-hold", "off");
  }

  /** Asks for the transfer of every shard to the leader. Returns true if it has them all. */
  private boolean leadsAll() {
    if (site.roles().newest().getShardsList().stream()
        .allMatch(shard -> shard.getLeader() == LEADER)) {
      return true;
    }
    var _ =
        site.roles()
            .change(
                ChangeRequest.newBuilder()
                    .setTransfer(TransferLeadership.newBuilder().setTo(LEADER)));
    Waits.pauseMillis(500);
    return false;
  }

  /** Returns the number of watches that were opened. */
  private int watchUntilRefused() {
    int opened = 0;
    for (int asked = 0; opened == asked; asked += WATCHES_AT_ONCE) {
      List<CompletableFuture<Boolean>> answers =
          IntStream.range(asked, asked + WATCHES_AT_ONCE).mapToObj(this::tryWatch).toList();
      opened += (int) answers.stream().filter(CompletableFuture::join).count();
    }
    return opened;
  }

  /** Opens a watch of keys in the first shard, which nobody writes. */
  private CompletableFuture<Boolean> tryWatch(int number) {
    WatchRequest.Builder request = WatchRequest.newBuilder().setNow(true);
    for (int range = 0; range < RANGES_PER_WATCH; range++) {
      String prefix = "!" + number + "/" + range;
      request.addRanges(
          KeyRange.newBuilder()
              .setStart(ByteString.copyFromUtf8(prefix + "/a"))
              .setEnd(ByteString.copyFromUtf8(prefix + "/b")));
    }
    CompletableFuture<Boolean> isOpen = new CompletableFuture<>();
    ChangeFeedGrpc.newStub(channel)
        .watch(
            request.build(),
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse message) {
                isOpen.complete(true);
              }

              @Override
              public void onError(Throwable failure) {
                isOpen.complete(false);
              }

              @Override
              public void onCompleted() {
                isOpen.complete(false);
              }
            });
    return isOpen.completeOnTimeout(false, TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private void load() throws InterruptedException {
    List<Thread> senders =
        List.of(
            send("small", SMALL_UNDER_WAY, this::smallPut),
            send("large", LARGE_UNDER_WAY, i -> i % 2 == 0 ? largePut(i / 2) : largeGet(i / 2)));
    List<LocalNode> followers =
        site.cluster().besides(LEADER).stream()
            .map(id -> site.cluster().member(id).node())
            .toList();
    long deadline = System.nanoTime() + LOAD.toNanos();
    try {
      while (System.nanoTime() - deadline < 0 && !hasNodeEnded()) {
        followers.forEach(LocalNode::pause);
        Waits.pauseMillis(PAUSE_MILLIS);
        followers.forEach(LocalNode::resume);
        Waits.pauseMillis(2 * PAUSE_MILLIS);
      }
    } finally {
      isOver = true;
    }
    for (Thread sender : senders) {
      sender.join();
    }
  }

  /** Starts a thread that keeps this many calls under way, whether they succeed or not. */
  private Thread send(String kind, int underWay, IntFunction<ListenableFuture<?>> calls) {
    Semaphore free = new Semaphore(underWay);
    Thread sender =
        new Thread(() -> {
          for (int number = 0; !isOver; number++) {
            free.acquireUninterruptibly();
            ListenableFuture<?> call = calls.apply(number);
            call.addListener(
                () -> {
                  outcomes
                      .computeIfAbsent(kind + " " + statusOf(call).getCode(), _ -> new LongAdder())
                      .increment();
                  free.release();
                },
                Runnable::run);
          }
        });
    sender.start();
    return sender;
  }

  private ListenableFuture<?> smallPut(int number) {
    return put(LARGE_KEYS + number, SMALL, Consistency.CONSISTENCY_EVENTUAL);
  }

  private ListenableFuture<?> largePut(int number) {
    return put(number % LARGE_KEYS, LARGE, Consistency.CONSISTENCY_STRONG);
  }

  private ListenableFuture<?> largeGet(int number) {
    return withDeadline().get(GetRequest.newBuilder().setKey(key(number % LARGE_KEYS)).build());
  }

  private ListenableFuture<?> put(int number, ByteString value, Consistency consistency) {
    return withDeadline()
        .put(
            PutRequest.newBuilder()
                .setKey(key(number))
                .setValue(value)
                .setConsistency(consistency)
                .build());
  }

  private KvGrpc.KvFutureStub withDeadline() {
    return kv.withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(Keys.spread(number));
  }

  /** Waits for the call to end. */
  private static Status statusOf(ListenableFuture<?> call) {
    try {
      Uninterruptibles.getUninterruptibly(call);
      return Status.OK;
    } catch (ExecutionException failed) {
      return Status.fromThrowable(failed);
    }
  }

  private boolean hasNodeEnded() {
    return site.cluster().members().stream().anyMatch(member -> member.node().hasEndedByItself());
  }
}
