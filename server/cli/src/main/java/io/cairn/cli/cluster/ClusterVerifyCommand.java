package io.cairn.cli.cluster;

import static io.cairn.v1.DigestState.DIGEST_STATE_DAMAGED;
import static io.cairn.v1.DigestState.DIGEST_STATE_DONE;
import static io.cairn.v1.DigestState.DIGEST_STATE_MISSED;

import com.google.protobuf.ByteString;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * {@code cairn cluster verify}. For one shard at a time, asks every in-sync replica for a digest of
 * its data at the same log offset ({@link ReplicaDigest}), and compares the digests.
 */
@Command(
    name = "verify",
    description = {
      "Verify that the replicas of each shard are intact and equal, while the cluster serves.",
      "Each replica reads all its files, limited by replication.snapshot-rate. A"
          + " damaged replica is then rebuilt automatically.",
      "Without --shards, each node also checks and repairs its files of the cluster's metadata.",
      "Exit code 3 if a file or a replica is damaged or differs; else 1 if one could not be verified."
    },
    footer = {"  cairn cluster verify", "  cairn cluster verify --shards 0,4"})
final class ClusterVerifyCommand extends ClientCommand {
  private static final int ATTEMPTS = 20;
  private static final long POLL_MILLIS = 100;
  private static final Duration MIN_SILENCE = Duration.ofSeconds(30);
  private static final Duration BETWEEN_LINES = Duration.ofSeconds(10);

  @Mixin ShardsOption shards;

  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private long lastLineNanos = System.nanoTime();

  /** The number of shards with a damaged or differing replica. */
  private int faulty;

  /** The number of other shards with a replica that could not be verified. */
  private int incomplete;

  @Override
  protected int run(CairnClient client) throws InterruptedException {
    DescribeResponse cluster = client.describe();
    Deque<Integer> left = new ArrayDeque<>();
    shards.of(cluster).forEach(shard -> left.add(shard.getShard()));
    Set<Integer> planned = new HashSet<>(left);
    int verified = 0;
    int metadataExitCode;
    try {
      while (!left.isEmpty()) {
        int shard = left.remove();
        verify(client, shard, "Shard " + shard + " (" + ++verified + " of " + planned.size() + ")");
        if (left.isEmpty() && shards.isEmpty()) { // also those that were split off meanwhile
          shards
              .of(client.describe())
              .map(ShardDescription::getShard)
              .filter(planned::add)
              .forEach(left::add);
        }
      }
      metadataExitCode = shards.isEmpty() ? verifyMetadata(client.describe()) : ExitCode.OK;
    } finally {
      channels.values().forEach(ManagedChannel::shutdownNow);
    }
    if (faulty + incomplete == 0) {
      printVerdict("All replicas are sound and equal.");
      return metadataExitCode;
    }
    printVerdict(
        "Shards with a fault: "
            + faulty
            + ". Not fully verified: "
            + incomplete
            + ". Sound and equal: "
            + (verified - faulty - incomplete)
            + ".");
    return faulty > 0 || metadataExitCode == ExitCode.UNHEALTHY
        ? ExitCode.UNHEALTHY
        : ExitCode.FAILED;
  }

  /** Asks one node at a time, because a member that repairs its files does not vote meanwhile. */
  private int verifyMetadata(DescribeResponse cluster) throws InterruptedException {
    List<Integer> sound = new ArrayList<>();
    List<String> parts = new ArrayList<>();
    boolean isDamaged = false;
    boolean isComplete = true;
    for (NodeDescription node : cluster.getNodesList()) {
      String name = "node " + node.getNodeId();
      ManagedChannel channel = channels.computeIfAbsent(node.getClientAddress(), this::channelTo);
      try (ReplicaDigest call = ReplicaDigest.askMetadata(node.getNodeId(), channel)) {
        await(List.of(call), "Metadata");
        if (call.is(DIGEST_STATE_DONE)) {
          sound.add(node.getNodeId());
        } else if (call.is(DIGEST_STATE_DAMAGED)) {
          isDamaged = true;
          parts.add(name + " is DAMAGED, and repairs it (" + call.answer().getDamage() + ")");
        } else {
          isComplete &= !node.getAlive();
          parts.add(
              name
                  + " "
                  + (call.is(DIGEST_STATE_MISSED)
                      ? "cannot verify it now (" + call.answer().getDamage() + ")"
                      : call.obstacle()));
        }
      }
    }
    if (!sound.isEmpty()) {
      parts.add(0, "sound on " + nodes(sound));
    }
    printVerdict("Metadata: " + String.join("; ", parts) + ".");
    return isDamaged ? ExitCode.UNHEALTHY : isComplete ? ExitCode.OK : ExitCode.FAILED;
  }

  /**
   * Verifies one shard. All in-sync replicas must compute their digests at the same offset, at
   * first the leader's committed offset. In a busy shard a replica may already be past it (a
   * <i>miss</i>). The next attempt then aims further ahead, by an amount that the miss suggests.
   */
  private void verify(CairnClient client, int number, String title) throws InterruptedException {
    long ahead = 0;
    for (int attempt = 1; ; attempt++) {
      DescribeResponse cluster = client.describe();
      ShardDescription shard =
          cluster.getShardsList().stream()
              .filter(one -> one.getShard() == number)
              .findAny()
              .orElse(null);
      if (shard == null) {
        printVerdict("Shard " + number + ": merged into another shard meanwhile.");
        return;
      }
      long offset = committedOffset(cluster, shard) + ahead;
      List<ReplicaDigest> replicas = new ArrayList<>();
      for (int nodeId : shard.getInSyncReplicasList()) {
        ManagedChannel channel =
            channels.computeIfAbsent(address(cluster, nodeId), this::channelTo);
        replicas.add(ReplicaDigest.ask(nodeId, channel, number, offset));
      }
      try {
        await(replicas, title);
        OptionalLong missed =
            replicas.stream()
                .filter(one -> one.is(DIGEST_STATE_MISSED))
                .mapToLong(one -> one.answer().getOffset())
                .max();
        if (missed.isEmpty()
            || attempt == ATTEMPTS
            || replicas.stream().anyMatch(one -> one.is(DIGEST_STATE_DAMAGED))) {
          report(shard, replicas);
          return;
        }
        ahead = missed.getAsLong() > offset ? 2 * (ahead + missed.getAsLong() - offset) : 0;
      } finally {
        replicas.forEach(ReplicaDigest::close);
      }
    }
  }

  /**
   * Asks the leader for its committed offset. If it does not answer, uses what the first node
   * knows.
   */
  private long committedOffset(DescribeResponse cluster, ShardDescription shard) {
    long known = shard.getHighWatermark();
    if (shard.getLeader() == 0) {
      return known;
    }
    try {
      return ClusterGrpc.newBlockingStub(
              channels.computeIfAbsent(address(cluster, shard.getLeader()), this::channelTo))
          .withDeadlineAfter(defaultTimeout().toMillis(), TimeUnit.MILLISECONDS)
          .describe(DescribeRequest.getDefaultInstance())
          .getShardsList()
          .stream()
          .filter(one -> one.getShard() == shard.getShard())
          .mapToLong(ShardDescription::getHighWatermark)
          .reduce(known, Math::max);
    } catch (StatusRuntimeException silent) {
      return known;
    }
  }

  private static String address(DescribeResponse cluster, int nodeId) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getNodeId() == nodeId)
        .map(NodeDescription::getClientAddress)
        .findAny()
        .orElse("");
  }

  /** Waits until all have answered, or one has missed the offset. */
  private void await(List<ReplicaDigest> replicas, String title) throws InterruptedException {
    Duration silence = timeout == null ? MIN_SILENCE : timeout;
    for (ReplicaDigest replica : replicas) {
      while (!replica.awaitEnd(POLL_MILLIS, silence)) {
        if (replicas.stream().anyMatch(one -> one.is(DIGEST_STATE_MISSED))) {
          return;
        }
        long bytes = replicas.stream().mapToLong(one -> one.answer().getReadBytes()).sum();
        showProgress(title + ": " + Units.bytes(bytes) + " read");
      }
    }
  }

  private void report(ShardDescription shard, List<ReplicaDigest> replicas) {
    List<String> faults = new ArrayList<>();
    List<String> gaps = new ArrayList<>();
    Map<ByteString, List<Integer>> byDigest = new LinkedHashMap<>();
    long keys = 0;
    for (ReplicaDigest replica : replicas) {
      if (replica.is(DIGEST_STATE_DONE)) {
        byDigest
            .computeIfAbsent(replica.answer().getDigest(), _ -> new ArrayList<>())
            .add(replica.nodeId());
        keys = replica.answer().getKeys();
      } else if (replica.is(DIGEST_STATE_DAMAGED)) {
        faults.add(
            "node " + replica.nodeId() + " is DAMAGED (" + replica.answer().getDamage() + ")");
      } else {
        gaps.add("node " + replica.nodeId() + " " + replica.obstacle());
      }
    }
    shard.getReplicasList().stream()
        .filter(nodeId -> !shard.getInSyncReplicasList().contains(nodeId))
        .forEach(nodeId -> gaps.add("node " + nodeId + " is not in sync, so it is not verified"));
    List<String> parts = new ArrayList<>();
    if (byDigest.size() > 1) {
      faults.add(difference(shard.getShard(), List.copyOf(byDigest.values())));
    } else if (byDigest.size() == 1) {
      parts.add(
          Units.count(keys, "key")
              + ", sound and equal on "
              + nodes(byDigest.values().iterator().next()));
    }
    parts.addAll(faults);
    parts.addAll(gaps);
    printVerdict("Shard " + shard.getShard() + ": " + String.join("; ", parts) + ".");
    faulty += faults.isEmpty() ? 0 : 1;
    incomplete += faults.isEmpty() && !gaps.isEmpty() ? 1 : 0;
  }

  /**
   * Describes a difference. Undamaged files that differ are evidence of a bug, so nothing is
   * repaired automatically.
   */
  static String difference(int shard, List<List<Integer>> groups) {
    String sentence =
        "the replicas DIFFER: "
            + groups.stream()
                .map(ClusterVerifyCommand::nodes)
                .collect(Collectors.joining(" against "))
            + ". Keep copies of their data directories, and report this";
    List<List<Integer>> odd = groups.stream().filter(group -> group.size() == 1).toList();
    return groups.size() == 2 && odd.size() == 1
        ? sentence
            + ". Then `cairn cluster remove "
            + odd.getFirst().get(0)
            + " --shards "
            + shard
            + "` has the odd one copied again"
        : sentence;
  }

  private static String nodes(List<Integer> nodeIds) {
    return (nodeIds.size() == 1 ? "node " : "nodes ") + ClusterView.list(nodeIds);
  }

  private void showProgress(String progress) {
    if (shell().errorsAreTerminal()) {
      shell().redraw(progress);
    } else if (System.nanoTime() - lastLineNanos > BETWEEN_LINES.toNanos()) {
      lastLineNanos = System.nanoTime();
      say(progress);
    }
  }

  private void printVerdict(String line) {
    shell().eraseLine();
    println(line);
    shell().out().flush();
    lastLineNanos = System.nanoTime();
  }
}
