package io.cairn.reliability.network;

import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The controller, leaders and in-sync replicas over time, by the newest metadata that any node has.
 * A thread for each node asks five times a second.
 */
final class Roles {
  private static final int POLL_MILLIS = 200;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final HostedCluster cluster;
  private final List<Change> changes = new CopyOnWriteArrayList<>();
  private volatile DescribeResponse newest = DescribeResponse.getDefaultInstance();
  private int lastVictim;

  record Change(Moment at, DescribeResponse view) {
    boolean hasMajorities() {
      return view.getShardsList().stream()
          .allMatch(shard -> 2 * shard.getInSyncReplicasCount() > shard.getReplicasCount());
    }

    @Override
    public String toString() {
      return at + " " + summary(view);
    }
  }

  Roles(HostedCluster cluster) {
    this.cluster = cluster;
  }

  void start() {
    cluster.ids().forEach(id -> new Thread(() -> observe(id), "roles-" + id).start());
  }

  private void observe(int id) {
    while (true) {
      onView(id, cluster.describe(id));
      Waits.pauseMillis(POLL_MILLIS);
    }
  }

  private synchronized void onView(int id, DescribeResponse view) {
    boolean isNews =
        view.getVersion() > newest.getVersion()
            || (view.getVersion() == newest.getVersion() && view.getController() == id);
    if (isNews && view.getController() != 0) {
      if (!summary(view).equals(summary(newest))) {
        changes.add(new Change(Moment.now(), view));
      }
      newest = view;
    }
  }

  private static String summary(DescribeResponse view) {
    return "controller "
        + view.getController()
        + ", failed "
        + failed(view)
        + ", leader@epoch and ISR: "
        + view.getShardsList().stream()
            .map(
                shard ->
                    shard.getLeader()
                        + "@"
                        + shard.getEpoch()
                        + new TreeSet<>(shard.getInSyncReplicasList()))
            .collect(Collectors.joining(" "));
  }

  static List<Integer> failed(DescribeResponse view) {
    return view.getNodesList().stream()
        .filter(node -> !node.getAlive())
        .map(NodeDescription::getNodeId)
        .toList();
  }

  DescribeResponse newest() {
    return newest;
  }

  List<Change> changesSince(Moment start) {
    return changes.stream().filter(change -> change.at().isAfter(start)).toList();
  }

  int controller() {
    return newest.getController();
  }

  /** Returns each node but the controller in turn, because a relapse keeps a node aside longer. */
  int nextVictim() {
    do {
      lastVictim = lastVictim % cluster.ids().size() + 1;
    } while (lastVictim == controller());
    return lastVictim;
  }

  /** Returns a replica that is neither the leader of the key's shard nor the controller. */
  int follower(String key) {
    ShardDescription shard = shard(key);
    return IntStream.generate(this::nextVictim)
        .limit(cluster.ids().size())
        .filter(id -> id != shard.getLeader() && shard.getReplicasList().contains(id))
        .findFirst()
        .orElseThrow();
  }

  ShardDescription shard(String key) {
    return newest.getShardsList().stream()
        .filter(shard -> shard.getStart().toStringUtf8().compareTo(key) <= 0)
        .max(Comparator.comparing(shard -> shard.getStart().toStringUtf8()))
        .orElseThrow();
  }

  /** Returns the key prefix of each shard that has a load. */
  List<String> prefixes() {
    return cluster.ids().stream().map(id -> id + "/").toList();
  }

  /** Returns the prefix of a shard with a load that this node leads, after a transfer if needed. */
  String lead(int id) {
    String prefix =
        prefixes().stream()
            .filter(each -> shard(each).getReplicasList().contains(id))
            .max(
                Comparator.comparing((String each) -> shard(each).getLeader() == id)
                    .thenComparing(each -> ledBy(shard(each).getLeader())))
            .orElseThrow();
    BooleanSupplier leads =
        () -> {
          if (shard(prefix).getLeader() == id) {
            return true;
          }
          cluster.maybeTransfer(controller(), shard(prefix).getShard(), id);
          return false;
        };
    if (!Waits.until(LIMIT, POLL_MILLIS, leads)) {
      throw new NotInTimeException("node " + id + " gets no shard to lead: " + this);
    }
    return prefix;
  }

  private long ledBy(int id) {
    return prefixes().stream().filter(prefix -> shard(prefix).getLeader() == id).count();
  }

  /** True if all nodes are alive, in sync and ready, and know the same metadata. */
  boolean isWell() {
    DescribeResponse view = newest;
    return view.getShardsCount() > 0
        && failed(view).isEmpty()
        && view.getShardsList().stream().allMatch(Roles::isInSync)
        && cluster.ids().stream()
            .map(cluster::describe)
            .allMatch(
                own ->
                    own.getVersion() == view.getVersion()
                        && own.getController() == view.getController())
        && cluster.ids().stream().allMatch(id -> HostedCluster.probe(id, "/readyz") == 200);
  }

  private static boolean isInSync(ShardDescription shard) {
    return shard.getLeader() != 0
        && shard.getAdding() == 0
        && shard.getInSyncReplicasCount() == shard.getReplicasCount();
  }

  /** The limit is twice the longest time for which a node is kept aside after its fault. */
  void awaitWell() {
    if (!Waits.until(Duration.ofMinutes(2), POLL_MILLIS, this::isWell)) {
      throw new NotInTimeException("the cluster does not become well: " + this);
    }
  }

  @Override
  public String toString() {
    return summary(newest);
  }
}
