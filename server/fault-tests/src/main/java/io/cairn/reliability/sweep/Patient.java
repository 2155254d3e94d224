package io.cairn.reliability.sweep;

import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.shard.Shard;
import io.cairn.node.upkeep.FileCheck;
import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.Shell;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.rig.LocalNodes;
import io.cairn.v1.StatusResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node on the faulty disk: standalone, or a member beside two sound ones. It lives through many
 * cases, so each also meets what earlier faults have left.
 */
final class Patient implements AutoCloseable {
  static final int ID = 1;

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** Even a refused change costs three nodes an entry, which each later start replays. */
  private static final long REPEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  final FaultyDisk disk;
  final ConfirmedWrites writes = new ConfirmedWrites();

  private final Path folder;
  private final List<Map<String, String>> settings;
  private final List<CairnNode> peers = new ArrayList<>();
  private final Map<MetadataChange, Long> proposedNanos = new HashMap<>();
  private @Nullable CairnNode node;
  private @Nullable CairnClient client;
  private Path data;
  private int moves;

  /**
   * @param host a loopback address that no other process of the sweep uses
   */
  Patient(FaultyDisk disk, Path folder, String host, boolean isMember) {
    this.disk = disk;
    this.folder = folder;
    settings =
        LocalNodes.cluster(
            "sweep",
            isMember ? 3 : 1,
            folder,
            Map.of(
                "log.segment-size", "1MiB",
                "log.max-record", "256KiB",
                "log.disk-reserve", "4MiB",
                "log.retention", "0B",
                "limits.max-value", "64KiB",
                "limits.max-unapplied", "1MiB",
                "storage.write-buffer", "1MiB",
                "storage.block-cache", "8MiB",
                "drain-timeout", "200ms"));
    settings.forEach(each -> each.replaceAll((name, value) -> value.replace("127.0.0.1", host)));
    data = folder.resolve("node-" + ID);
    disk.moveTo(data);
  }

  /** Changes a setting of the next start. */
  void set(String name, String value) {
    settings.getFirst().put(name, value);
  }

  boolean isMember() {
    return settings.size() > 1;
  }

  Path data() {
    return data;
  }

  CairnNode node() {
    return Objects.requireNonNull(node, "the node is stopped");
  }

  /** Starts the nodes that do not run. */
  void start() {
    while (peers.size() < settings.size() - 1) {
      peers.add(start(settings.get(peers.size() + 1)));
    }
    if (node == null) {
      settings.getFirst().put("data-dir", data.toString());
      node = start(settings.getFirst());
    }
  }

  private static CairnNode start(Map<String, String> flags) {
    return CairnNode.start(NodeConfigLoader.load(flags, Map.of(), null).config());
  }

  boolean runs() {
    return node != null && node.failureOrNull() == null;
  }

  /** Returns why the node has stopped by itself, or null. */
  @Nullable String failureOrNull() {
    return node == null ? null : node.failureOrNull();
  }

  /** Returns a client that gives up soon, because its callers try again. */
  CairnClient client() {
    if (client == null) {
      String all =
          settings.stream().map(each -> each.get("listen")).collect(Collectors.joining(","));
      client = CairnClient.builder().endpoints(all).deadline(Duration.ofSeconds(1)).build();
    }
    return client;
  }

  /** Asks this node, and no other one, for its status. */
  StatusResponse status() {
    String address = Objects.requireNonNull(settings.getFirst().get("listen"));
    try (CairnClient own =
        CairnClient.builder().endpoints(address).deadline(Duration.ofSeconds(5)).build()) {
      return own.status();
    }
  }

  List<Shard> shardsOfAllNodes() {
    return Stream.concat(Stream.of(node()), peers.stream())
        .flatMap(each -> each.shards().stream())
        .toList();
  }

  /** Stops the node, and only then mends its disk. After a crash, its image is the directory. */
  void stop() throws IOException {
    if (client != null) {
      client.close();
      client = null;
    }
    if (node != null) {
      node.close();
      node = null;
    }
    disk.mend();
    Path image = Path.of(data + ".crash");
    replaceData(Files.exists(image) ? image : data);
  }

  /** The path changes, because a failed node leaves stores open until its process ends. */
  void replaceData(Path by) throws IOException {
    Path next = folder.resolve("data-" + ++moves);
    if (Files.exists(by)) {
      Files.move(by, next);
    }
    LocalNodes.delete(data);
    data = next;
    disk.moveTo(data);
  }

  /** Stops the node as kill -9 does. */
  void kill() throws IOException {
    disk.moveTo(data);
    disk.failAt(1, FaultyDisk.Fault.CRASH);
    // Any operation will do, but another thread's may come first.
    poll("crashes", () -> !data.toFile().mkdir() && disk.victimOrNull() != null);
    stop();
  }

  static void copy(Path from, Path to) throws IOException {
    Shell.run(
        "env", "-u", "LD_PRELOAD", "cp", "-aT", "--sparse=always", from.toString(), to.toString());
  }

  ClusterMetadata metadata() {
    return node().cluster().quorum().current();
  }

  /** The shard with the last keys. */
  ShardMetadata lastShard() {
    List<ShardMetadata> all = metadata().shardsByKey();
    return all.get(all.size() - 1);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // callers repeat it until the metadata shows it
  void propose(MetadataChange change) {
    Long last = proposedNanos.get(change);
    if (last == null || System.nanoTime() - last > REPEAT_NANOS) {
      proposedNanos.put(change, System.nanoTime());
      (peers.isEmpty() ? node() : peers.getFirst()).cluster().quorum().propose(change);
    }
  }

  /** True if the node has no problem, runs just its shards, and all replicas are in sync. */
  boolean isWell() {
    ClusterMetadata agreed = metadata();
    NodeMetadata self = agreed.nodes().get(ID);
    Map<Integer, Long> epochs = new TreeMap<>();
    for (ShardMetadata shard : agreed.shards().values()) {
      if (!shard.hasLeader()
          || shard.pending() != null
          || agreed.nodesInSync(shard).size() < shard.replicas().size()) {
        return false;
      }
      if (shard.involves(ID)) {
        epochs.put(shard.shard(), shard.epoch());
      }
    }
    return self != null
        && self.alive()
        && !epochs.isEmpty()
        && epochs.equals(
            node().shards().stream()
                .collect(Collectors.toMap(Shard::number, each -> each.status().epoch())))
        && node().problems().equals(node().findProblems().risks());
  }

  /** Asks the node with this id to lead all of its shards. Returns true if it does. */
  boolean isLedBy(int nodeId) {
    List<ShardMetadata> others =
        metadata().shards().values().stream()
            .filter(shard -> shard.involves(nodeId) && shard.leader() != nodeId)
            .toList();
    others.forEach(shard -> propose(new IsrChange.Transfer(shard.shard(), shard.epoch(), nodeId)));
    return others.isEmpty();
  }

  /** Reads all logs and stores as the scrub does, so that no damage waits for a later case. */
  boolean isVerified() {
    try {
      for (Shard shard : node().shards()) {
        FileCheck files = new FileCheck(shard, FileCheck.Place.START);
        while (!files.isDone()) {
          files.step();
        }
      }
      return isWell();
    } catch (RuntimeException damagedOrBeingRepaired) {
      return false;
    }
  }

  /**
   * Waits until the node is well, serves all acknowledged writes as the leader, and takes new ones.
   */
  void awaitHealed() {
    await("is well and serves", () -> isWell() && isLedBy(ID) && writes.areServedBy(client()));
    await("takes writes", () -> writes.add(client(), 1, 100));
  }

  /** Waits for a condition. The node must keep running. */
  void await(String what, BooleanSupplier condition) {
    poll(
        what,
        () -> {
          Finding.unless(runs(), "the node has stopped: " + failureOrNull());
          return condition.getAsBoolean();
        });
  }

  void poll(String what, BooleanSupplier condition) {
    long began = System.nanoTime();
    for (long pauseMillis = 10;
        !condition.getAsBoolean();
        pauseMillis = Math.min(250, pauseMillis + 10)) {
      for (CairnNode peer : peers) {
        Finding.unless(
            peer.failureOrNull() == null, "a sound node has stopped: " + peer.failureOrNull());
      }
      if (System.nanoTime() - began > TIMEOUT_NANOS) {
        throw new Finding(
            "the node never "
                + what
                + ": "
                + node().problems()
                + " "
                + writes.lastError()
                + " "
                + metadata());
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
    }
  }

  @Override
  public void close() throws IOException {
    try {
      stop();
    } finally {
      peers.forEach(CairnNode::close);
    }
  }
}
