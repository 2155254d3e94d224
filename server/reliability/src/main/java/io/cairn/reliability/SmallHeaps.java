package io.cairn.reliability;

import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanOptions;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Lanes;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.Consistency;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.SplitShard;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Three members with heaps of 256m and default limits grow from one shard to many under small
 * writes. Two are killed, and the third takes EVENTUAL puts until it is overloaded. Then it is
 * killed too. All start again, and must have every confirmed key. A node that runs out of heap
 * ends, and fails the run. A {@link CrowdedHeap} follows.
 */
final class SmallHeaps implements AutoCloseable {
  private static final int VALUE_BYTES = 100;
  private static final int UNDER_WAY = 2_048;
  private static final int LIMIT_SECONDS = 600;
  private static final int POLL_MILLIS = 200;

  /** They fit the write buffers. As pending writes they would take most of the heap. */
  private static final int UNFLUSHED_WRITES = 400_000;

  private final Experiment experiment;
  private final LocalCluster cluster;
  private final CairnClient client;
  private final ConfirmedKeys keys = new ConfirmedKeys();
  private final Set<String> eventualKeys = new HashSet<>();
  private final long beganNanos = System.nanoTime();

  private SmallHeaps(Experiment experiment, LocalCluster cluster) {
    this.experiment = experiment;
    this.cluster = cluster;
    client =
        CairnClient.builder()
            .endpoints(cluster.endpoints())
            .deadline(Duration.ofSeconds(50))
            .build();
  }

  /** Returns true if no STRONG put has failed, and no confirmed key is missing at the end. */
  static boolean run(Experiment experiment, int shards) throws InterruptedException {
    Program small =
        Program.cairn(experiment.cairn())
            .with(Map.of("CAIRN_HEAP", "256m", "CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
    try (LocalCluster cluster = new LocalCluster(small, experiment.directory(), POLL_MILLIS)) {
      cluster.start("heaps", 3, Map.of());
      try (SmallHeaps run = new SmallHeaps(experiment, cluster)) {
        if (!run.run(shards)) {
          return false;
        }
      }
    }
    return CrowdedHeap.run(experiment);
  }

  private boolean run(int shards) throws InterruptedException {
    await("one shard is in sync", () -> isInSync(1));
    List<String> starts = List.of(NewKeys.splitKeys(shards).split(",", -1));
    await(
        shards + " shards",
        () -> {
          Lanes writes = startWrites(256);
          try {
            return splitAt(starts);
          } finally {
            writes.awaitEnd();
          }
        });
    int before = keys.count();
    await("the write buffers are filled", () -> write(20_000) >= before + UNFLUSHED_WRITES);
    await("all are in sync", () -> isInSync(shards));

    DescribeResponse beforeKills = client.describe();
    overloadOneNode();
    cluster.nodes().forEach(LocalNode::kill);
    cluster.nodes().forEach(LocalNode::launch);
    await("all are in sync again", () -> isInSyncAfter(beforeKills));
    int confirmed = keys.count();
    await("they take writes", () -> write(shards) >= confirmed + 2 * shards);
    await("the EVENTUAL puts are there", this::hasEventualKeys); // some are offered to new leaders
    int lost = NewKeys.missing(keys, client);
    tell(
        lost
            + " of "
            + keys.count()
            + " confirmed STRONG puts are missing; "
            + keys.failed()
            + " had failed");
    if (keys.failed() > 0) {
      tell("the last failure: " + keys.lastFailureOrNull());
    }
    return lost == 0 && keys.failed() == 0;
  }

  /** Returns the number of all confirmed writes. */
  private int write(int count) throws InterruptedException {
    startWrites(count).awaitEnd();
    return keys.count();
  }

  private Lanes startWrites(int count) {
    return new Lanes(UNDER_WAY, number -> number < count, NewKeys.puts(keys, client, VALUE_BYTES))
        .start();
  }

  /** Asks to halve some shards that contain such keys. Returns true if none is left. */
  private boolean splitAt(List<String> starts) {
    NavigableMap<String, ShardDescription> shards = shards();
    Map<String, List<String>> inside =
        starts.stream()
            .filter(key -> !shards.containsKey(key))
            .collect(Collectors.groupingBy(shards::floorKey));
    for (List<String> within : inside.values().stream().limit(8).toList()) {
      ByteString at = ByteString.copyFromUtf8(within.get(within.size() / 2));
      client.change(
          ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(at)).build());
    }
    return inside.isEmpty();
  }

  private NavigableMap<String, ShardDescription> shards() {
    NavigableMap<String, ShardDescription> byStart = new TreeMap<>();
    client
        .describe()
        .getShardsList()
        .forEach(shard -> byStart.put(shard.getStart().toStringUtf8(), shard));
    return byStart;
  }

  private boolean isInSync(int count) {
    DescribeResponse view = client.describe();
    return view.getShardsCount() >= count && LocalCluster.isInSync(view, 3);
  }

  /**
   * The metadata from before a kill also says that all are in sync. So each node must have
   * registered anew, and each shard must have had an election since.
   */
  private boolean isInSyncAfter(DescribeResponse before) {
    Map<Integer, Long> incarnations =
        before.getNodesList().stream()
            .collect(Collectors.toMap(NodeDescription::getNodeId, NodeDescription::getIncarnation));
    Map<Integer, Long> epochs =
        before.getShardsList().stream()
            .collect(Collectors.toMap(ShardDescription::getShard, ShardDescription::getEpoch));
    DescribeResponse view = client.describe();
    return LocalCluster.isInSync(view, 3)
        && view.getNodesList().stream()
            .allMatch(
                node ->
                    node.getAlive()
                        && node.getIncarnation() != incarnations.getOrDefault(node.getNodeId(), 0L))
        && view.getShardsList().stream()
            .allMatch(shard -> shard.getEpoch() > epochs.getOrDefault(shard.getShard(), 0L))
        && cluster.nodes().stream().allMatch(LocalNode::isReady);
  }

  /** Kills two nodes, and writes to the shards of the third until it takes nothing more. */
  private void overloadOneNode() throws InterruptedException {
    NavigableMap<String, ShardDescription> shards = shards();
    int leader = shards.firstEntry().getValue().getLeader();
    LocalNode survivor = cluster.node(leader);
    cluster.nodes().stream().filter(node -> node != survivor).forEach(LocalNode::kill);
    Iterator<String> unused =
        IntStream.range(1 << 30, Integer.MAX_VALUE) // beyond those of NewKeys
            .mapToObj(number -> HexFormat.of().toHexDigits(Integer.reverse(number)))
            .filter(key -> shards.floorEntry(key).getValue().getLeader() == leader)
            .iterator();
    await("the last node answers only OVERLOADED", () -> areAllOverloaded(survivor, unused));
    tell("it has confirmed " + eventualKeys.size() + " EVENTUAL puts");
  }

  private boolean areAllOverloaded(LocalNode node, Iterator<String> unused)
      throws InterruptedException {
    KvGrpc.KvFutureStub stub =
        KvGrpc.newFutureStub(node.channel()).withDeadlineAfter(1, TimeUnit.MINUTES);
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
            .setConsistency(Consistency.CONSISTENCY_EVENTUAL);
    Map<String, Future<?>> answers = new HashMap<>();
    while (answers.size() < UNDER_WAY) {
      String key = unused.next();
      answers.put(key, stub.put(put.setKey(ByteString.copyFromUtf8(key)).build()));
    }
    int before = eventualKeys.size();
    boolean isOverloaded = false;
    for (Map.Entry<String, Future<?>> answer : answers.entrySet()) {
      try {
        answer.getValue().get();
        eventualKeys.add(answer.getKey());
      } catch (ExecutionException refused) {
        isOverloaded |= Status.fromThrowable(refused).getCode() == Status.Code.RESOURCE_EXHAUSTED;
      }
    }
    return isOverloaded && eventualKeys.size() == before;
  }

  private boolean hasEventualKeys() {
    try (CloseableIterator<byte[]> found = client.keys(ScanOptions.all())) {
      found.forEachRemaining(
          key -> eventualKeys.remove(new String(key, StandardCharsets.US_ASCII)));
    }
    return eventualKeys.isEmpty();
  }

  private interface Step {
    boolean isDone() throws InterruptedException;
  }

  /** Repeats the step until it is done. Fails if a node ends meanwhile. */
  private void await(String what, Step step) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    CairnException last = null;
    while (System.nanoTime() - deadline < 0) {
      if (cluster.nodes().stream().anyMatch(LocalNode::hasEndedByItself)) {
        throw new IllegalStateException("a node ended by itself, see its log; awaited: " + what);
      }
      try {
        if (step.isDone()) {
          tell(what);
          return;
        }
      } catch (CairnException failed) {
        last = failed;
      }
      Waits.pauseMillis(POLL_MILLIS);
    }
    throw new IllegalStateException("not within " + LIMIT_SECONDS + " s: " + what, last);
  }

  private void tell(String what) {
    experiment
        .out()
        .println(
            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos)
                + " s, "
                + keys.failed()
                + " failed puts: "
                + what);
  }

  @Override
  public void close() {

    client.close();
  }
}
