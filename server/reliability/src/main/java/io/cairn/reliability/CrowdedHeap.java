package io.cairn.reliability;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.SetSetting;
import io.cairn.v1.TransferLeadership;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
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
 * Fills every part of a heap at once. Three members have 100 shards and heaps of 128m. The leader
 * gets watches until it refuses more, and then more small and large calls than it can serve, while
 * its followers pause again and again. It may refuse calls, but it must neither end nor stop
 * serving.
 */
final class CrowdedHeap {
  private static final int SHARDS = 100;
  private static final int RANGES_PER_WATCH = 200;
  private static final int WATCHES_AT_ONCE = 16;
  private static final int SMALL_UNDER_WAY = 4_000;
  private static final int LARGE_UNDER_WAY = 48;
  private static final int LARGE_KEYS = 64;
  private static final int PAUSE_MILLIS = 800;
  private static final Duration LOAD = Duration.ofSeconds(60);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final ByteString SMALL = ByteString.copyFrom(new byte[100]);
  private static final ByteString LARGE = ByteString.copyFrom(new byte[1_000_000]);

  private final LocalCluster cluster;
  private final LocalNode leader;
  private final KvGrpc.KvFutureStub kv;
  private final Map<String, LongAdder> outcomes = new ConcurrentSkipListMap<>();
  private volatile boolean isOver;

  private CrowdedHeap(LocalCluster cluster) {
    this.cluster = cluster;
    leader = cluster.node(1);
    kv = KvGrpc.newFutureStub(leader.channel());
  }

  /** Asks for the transfer of every shard to the leader. Returns true if it has them all. */
  private boolean leadsAll() {
    DescribeResponse view = cluster.awaitInSync(PATIENCE);
    if (view.getShardsList().stream().allMatch(shard -> shard.getLeader() == leader.id())) {
      return true;
    }
    TransferLeadership.Builder transfer = TransferLeadership.newBuilder().setTo(leader.id());
    tryChange(ChangeRequest.newBuilder().setTransfer(transfer));
    return false;
  }

  /** Otherwise the controller would spread the leaders of a busy node again. */
  private boolean tryHoldPlacement() {
    SetSetting.Builder hold = SetSetting.newBuilder().setName("placement-hold").setValue("on");
    return tryChange(ChangeRequest.newBuilder().setSetSetting(hold));
  }

  private boolean tryChange(ChangeRequest.Builder change) {
    ClusterGrpc.ClusterFutureStub operator =
        ClusterGrpc.newFutureStub(leader.channel()).withDeadlineAfter(30, TimeUnit.SECONDS);
    return statusOf(operator.change(change.build())).isOk();
  }

  /** Returns true if no node has ended, and the leader takes a large STRONG put afterwards. */
  static boolean run(Experiment experiment) throws InterruptedException {
    Path folder = experiment.directory().resolve("crowded");
    try {
      Files.createDirectories(folder);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    Program small =
        Program.cairn(experiment.cairn())
            .with(Map.of("CAIRN_HEAP", "128m", "CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
    try (LocalCluster cluster = new LocalCluster(small, folder, 200)) {
      cluster.start("crowded", 3, Map.of("split-keys", NewKeys.splitKeys(SHARDS)));
      CrowdedHeap run = new CrowdedHeap(cluster);
      cluster.await("placement is on hold", PATIENCE, run::tryHoldPlacement);
      cluster.await("one node leads all shards", PATIENCE, run::leadsAll);
      int watches = run.watchUntilRefused();
      run.load();
      experiment.out().println("a crowded heap, " + watches + " watches: " + run.outcomes);
      if (run.hasNodeEnded()) {
        experiment.out().println("a node ended by itself, see its log");
        return false;
      }
      cluster.await(
          "a large put succeeds",
          PATIENCE,
          () -> run.leadsAll() && statusOf(run.largePut(0)).isOk());
      return watches > 0;
    }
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
    ChangeFeedGrpc.newStub(leader.channel())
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
    return isOpen.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  private void load() throws InterruptedException {
    List<Thread> senders =
        List.of(
            send("small", SMALL_UNDER_WAY, this::smallPut),
            send("large", LARGE_UNDER_WAY, i -> i % 2 == 0 ? largePut(i / 2) : largeGet(i / 2)));
    List<LocalNode> followers = cluster.nodes().stream().filter(node -> node != leader).toList();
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

  /** Starts a thread that keeps so many calls under way, whether they succeed or not. */
  private Thread send(String kind, int underWay, IntFunction<ListenableFuture<?>> calls) {
    Semaphore free = new Semaphore(underWay);
    Thread sender =
        new Thread(
            () -> {
              for (int number = 0; !isOver; number++) {
                free.acquireUninterruptibly();
                ListenableFuture<?> call = calls.apply(number);
                call.addListener(
                    () -> {
                      outcomes
                          .computeIfAbsent(
                              kind + " " + statusOf(call).getCode(), unused -> new LongAdder())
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

  /** Its bits are reversed to spread the keys over all shards. */
  private static ByteString key(int number) {
    return ByteString.copyFromUtf8(HexFormat.of().toHexDigits(Integer.reverse(number)));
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
    return cluster.nodes().stream().anyMatch(LocalNode::hasEndedByItself);
  }
}
