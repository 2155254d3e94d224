package io.cairn.client.internal;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** Finds the routes to the leaders that a snapshot read needs, before it begins. */
public final class SnapshotReadLeaders {

  private final CallState client;
  private final List<Node> leaders;

  public SnapshotReadLeaders(CallState client, ShardMap map, byte[] start, byte[] end) {
    this.client = client;
    leaders =
        map.shardsOf(start, end).stream()
            .map(map::leaderOrNull)
            .filter(Objects::nonNull)
            .distinct()
            .toList();
  }

  /**
   * If any leader needs a detour, the node that forwards takes the snapshot and reads all parts.
   */
  public Node way(Node first) {
    return client.isLastHop()
        ? client.nodes().embeddedOr(first)
        : leaders.stream().map(client::wayTo).filter(Node::forwards).findFirst().orElse(first);
  }

  /** Probes the quiet leaders, because the scan cannot change its path once it has begun. */
  public @Nullable Probe lostProbeOrNull(long limitNanos) throws InterruptedException {
    List<Node> quiet =
        leaders.stream().filter(it -> it.hasAddress() && it.pulse().isQuiet()).toList();
    BlockingQueue<Probe> ended = new LinkedBlockingQueue<>();
    for (Node leader : quiet) {
      leader.reconnect();
      Probe.send(leader, limitNanos, ended::add);
    }
    for (int i = 0; i < quiet.size(); i++) {
      Probe probe = ended.take();
      if (probe.lossOrNull() != null) {
        return probe;
      }
    }
    return null;
  }
}
