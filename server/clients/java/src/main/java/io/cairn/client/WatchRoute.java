package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Backoff;
import io.cairn.client.internal.Failures;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.ShardMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the node that serves each shard of a watch, for {@link WatchStreams}. It remembers at
 * which nodes the watch has failed, and skips them. When no candidate is left, the watch pauses and
 * then tries all nodes again. It fails for good if no node has the changes after its cursor, or if
 * a failure is not retryable. Not thread-safe.
 *
 * <p>A node is <i>cut off</i> if this client cannot reach it, although the cluster may. A
 * <i>detour</i> is another node that forwards calls to it. The client's {@code Detours} probes the
 * nodes that have failed, and keeps track of both.
 */
final class WatchRoute {
  private final ClientState client;
  private final WatchOptions options;

  /** The nodes that failed recently. Cleared when all keys are served, or a pause begins. */
  private final Set<Node> avoided = new HashSet<>();

  /**
   * By shard, the nodes whose logs no longer reach back to the cursor, although those of others
   * may.
   */
  private final Map<Integer, Set<Node>> unable = new TreeMap<>();

  /** Why some watched keys have no node; null while every watched key is served. */
  private @Nullable FailureStatus lastFailure;

  /** Since when some keys have had no node. Valid only while there is a {@link #lastFailure}. */
  private long lostSinceNanos;

  /**
   * The number of pauses since all keys were last served. Each is longer, by exponential backoff.
   */
  private int pauses;

  private long pausedUntilNanos;

  WatchRoute(ClientState client, WatchOptions options) {
    this.client = client;
    this.options = options;
    pausedUntilNanos = client.timer().nanoTime();
  }

  /**
   * Returns a node that forwards the whole watch, if the client reaches no replica of one of its
   * shards; otherwise null. Nodes do not forward a part of a watch.
   */
  @Nullable Node detourOrNull(ShardMap map) {
    List<Node> detours =
        options.ranges().stream()
            .flatMap(range -> map.shardsOf(range.start(), range.end()).stream())
            .map(map::replicas)
            .filter(replicas -> replicas.stream().allMatch(client.detours()::isCutOff))
            .flatMap(List::stream)
            .map(client::wayTo)
            .filter(Node::forwards)
            // No findFirst(): wayTo must see each replica, or Detours stops probing it as unused.
            .toList();
    return detours.isEmpty() ? null : detours.getFirst();
  }

  /** Returns the best node for the shard; null if all candidates have failed. */
  @Nullable Node nodeOrNull(ShardMap map, int shard, @Nullable Node detour) {
    Set<Node> excluded = unable.getOrDefault(shard, Set.of());
    return (detour == null ? candidates(map, shard) : List.of(detour))
        .stream()
            .filter(node -> !avoided.contains(node) && !excluded.contains(node))
            .findFirst()
            .orElse(null);
  }

  /**
   * Returns the nodes to try, the best first: the leader for a STRONG watch, then the replica that
   * the client prefers, then the other replicas. Nodes that are cut off come last.
   */
  private List<Node> candidates(ShardMap map, int shard) {
    Node preferred = client.nodes().preferred();
    List<Node> candidates = new ArrayList<>();
    ConsistencyLevel level = options.levelOrNull();
    Node leader = map.leaderOrNull(shard);
    if (leader != null
        && (level == null ? client.options().defaultLevel() : level) == ConsistencyLevel.STRONG) {
      candidates.add(leader);
    }
    candidates.add(map.replica(shard, preferred, 0));
    candidates.addAll(map.replicas(shard));
    List<Node> cutOff = candidates.stream().filter(client.detours()::isCutOff).toList();
    candidates.removeAll(cutOff);
    candidates.addAll(cutOff);
    return candidates;
  }

  /**
   * Notes that a stream for these shards has sent its first message.
   *
   * @param isLast true if every watched key is now served by a node
   */
  void onBegun(Set<Integer> shards, boolean isLast) {
    shards.forEach(unable::remove);
    if (isLast) {
      avoided.clear();
      pauses = 0;
      lastFailure = null;
    }
  }

  /**
   * Notes that a stream has ended. Returns false if no other node can help.
   *
   * @param shards the shards that the stream served
   * @param concerned the one of those shards that the failure names; null if it names none
   */
  boolean onEnd(
      Node node, Set<Integer> shards, @Nullable Integer concerned, FailureStatus failure) {
    onFailure(failure, 0);
    switch (failure.failure()) {
      case FEED_TRIMMED -> {
        for (int shard : concerned == null ? shards : Set.of(concerned)) {
          unable.computeIfAbsent(shard, _ -> new HashSet<>()).add(node);
        }
      }
      default -> {
        if (!failure.failure().isRetryable() && failure.failure() != Failure.OTHER_CLUSTER) {
          return false;
        }
        avoided.add(node);
        if (Failures.isLost(failure)) {
          // The node can serve no shard at present. Ask another one for the shard map, and probe
          // this one to see whether it needs a detour.
          client.nodes().leave(node);
          client.detours().onLost(node);
        } else {
          // Resolve its name again: a node without the shard may have got the replica's IP address.
          node.onLost();
        }
        if (failure.failure() == Failure.DEADLINE_EXCEEDED) {
          // Probe all nodes at once. Trying them in turn would cost seconds for each that is silent
          // too.
          client.nodes().all().stream().filter(Node::hasAddress).forEach(client.detours()::onLost);
        }
        client.detours().onFailed(node); // if it was a detour, another one is chosen
      }
    }
    return true;
  }

  /**
   * Records why no node serves some of the watched keys.
   *
   * @param tookNanos the time that the failed attempt has waited
   */
  void onFailure(FailureStatus failure, long tookNanos) {
    if (lastFailure == null) {
      lostSinceNanos = client.timer().nanoTime() - tookNanos;
    }
    lastFailure = failure;
  }

  /**
   * Returns the last failure if some watched keys have been without a node for longer than the
   * client's deadline; otherwise null.
   */
  @Nullable FailureStatus lostOrNull() {
    FailureStatus failure = lastFailure;
    long lostNanos = client.timer().nanoTime() - lostSinceNanos;
    if (failure == null || lostNanos < client.options().deadline().toNanos()) {
      return null;
    }
    lostSinceNanos = client.timer().nanoTime(); // the next call waits as long again
    return Failures.withStory(failure, 1, lostNanos, client.cluster().foreignerOrNull());
  }

  /**
   * Returns the failure that ends the watch if no node can continue it in this shard; otherwise
   * null. That is so if the logs of all replicas were trimmed beyond the cursor, or if some were,
   * and the others have not served the watch within the client's deadline.
   */
  @Nullable FailureStatus finalFailureOrNull(ShardMap map, int shard) {
    FailureStatus failure = lastFailure;
    Set<Node> excluded = unable.getOrDefault(shard, Set.of());
    boolean waitedLong =
        client.timer().nanoTime() - lostSinceNanos >= client.options().deadline().toNanos();
    if (failure != null
        && !excluded.isEmpty()
        && (excluded.containsAll(map.replicas(shard)) || waitedLong)) {
      return failure.failure().isRetryable()
          ? FailureStatus.ofRead(
              Failure.FEED_TRIMMED, "No node that can be reached has the changes after the cursor.")
          : failure;
    }
    return null;
  }

  /** Begins a pause, after which all nodes are tried again. Returns its length in nanoseconds. */
  long pause() {
    avoided.clear();
    long nanos =
        Backoff.delayNanos(
            pauses++,
            lastFailure == null ? 0 : lastFailure.retryDelay().toNanos(),
            client.random());
    pausedUntilNanos = client.timer().nanoTime() + nanos;
    return nanos;
  }

  boolean isPaused() {
    return client.timer().nanoTime() - pausedUntilNanos < 0;
  }
}
