package io.cairn.reliability.bed;

import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Waits;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.SetSetting;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.TransferLeadership;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The controller, leaders and in-sync replicas over time, by the newest metadata that any node has.
 * A thread for each node asks five times a second.
 */
public final class Roles {
  private static final int POLL_MILLIS = 200;

  /** Three times the longest time for which a node is kept aside after its fault. */
  private static final int WELL_SECONDS = 180;

  private final Cluster cluster;
  private final List<Change> changes = new CopyOnWriteArrayList<>();
  private final Set<String> starts = new ConcurrentSkipListSet<>();
  private final Queue<Moment> waits = new ConcurrentLinkedQueue<>();
  private volatile DescribeResponse newest = DescribeResponse.getDefaultInstance();
  private int lastVictim; // guarded by this

  public record Change(Moment at, DescribeResponse view) {
    public boolean hasMajorities() {
      return view.getShardsList().stream()
          .allMatch(shard -> 2 * shard.getInSyncReplicasCount() > shard.getReplicasCount());
    }

    @Override
    public String toString() {
      return at + " " + summary(view);
    }
  }

  public Roles(Cluster cluster) {
    this.cluster = cluster;
  }

  public void start() {
    cluster
        .members()
        .forEach(member -> new Thread(() -> observe(member), "roles-" + member.id()).start());
  }

  private void observe(Member member) {
    while (true) {
      onView(member.id(), member.describe());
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
      view.getShardsList().forEach(shard -> starts.add(shard.getStart().toStringUtf8()));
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
            .map(shard ->
                shard.getLeader()
                    + "@"
                    + shard.getEpoch()
                    + new TreeSet<>(shard.getInSyncReplicasList()))
            .collect(Collectors.joining(" "));
  }

  public static List<Integer> failed(DescribeResponse view) {
    return view.getNodesList().stream()
        .filter(node -> !node.getAlive())
        .map(NodeDescription::getNodeId)
        .toList();
  }

  public DescribeResponse newest() {
    return newest;
  }

  public List<Change> changesSince(Moment start) {
    return changes.stream().filter(change -> change.at().isAfter(start)).toList();
  }

  /** Returns the start keys of all shards seen so far, including shards that were merged since. */
  public List<String> starts() {
    return List.copyOf(starts);
  }

  public boolean hasShardAt(String start) {
    return shard(start).getStart().toStringUtf8().equals(start);
  }

  public int controller() {
    return newest.getController();
  }

  /** Returns each node but the controller in turn, because a relapse keeps a node aside longer. */
  public synchronized int nextVictim() {
    do {
      lastVictim = lastVictim % cluster.ids().size() + 1;
    } while (lastVictim == controller());
    return lastVictim;
  }

  /** Returns a replica that is neither the leader of the key's shard nor the controller. */
  public synchronized int follower(String key) {
    ShardDescription shard = shard(key);
    return IntStream.generate(this::nextVictim)
        .limit(cluster.ids().size())
        .filter(id -> id != shard.getLeader() && shard.getReplicasList().contains(id))
        .findFirst()
        .orElseGet(this::nextVictim);
  }

  /** Waits until the key's shard has a leader, and returns it. */
  public int leader(String key) {
    AtomicInteger leader = new AtomicInteger();
    cluster.await(
        "a leader for " + key, 60, () -> leader.updateAndGet(_ -> shard(key).getLeader()) != 0);
    return leader.get();
  }

  public ShardDescription shard(String key) {
    return newest.getShardsList().stream()
        .filter(shard -> shard.getStart().toStringUtf8().compareTo(key) <= 0)
        .max(Comparator.comparing(shard -> shard.getStart().toStringUtf8()))
        .orElseThrow();
  }

  /**
   * Returns a home that this node leads, after a transfer if needed; any home if the node has a
   * replica of none.
   */
  public String lead(int id) {
    List<String> homes = cluster.installation().homes();
    String home =
        homes.stream()
            .filter(each -> shard(each).getReplicasList().contains(id))
            .max(
                Comparator.comparing((String each) -> shard(each).getLeader() == id)
                    .thenComparingLong(each -> ledBy(shard(each).getLeader())))
            .orElse(homes.getFirst());
    cluster.await(
        "a shard that node " + id + " leads",
        30,
        () -> {
          ShardDescription shard = shard(home);
          if (shard.getLeader() == id || !shard.getReplicasList().contains(id)) {
            return true;
          }
          var _ =
              change(
                  ChangeRequest.newBuilder()
                      .setTransfer(
                          TransferLeadership.newBuilder().addShards(shard.getShard()).setTo(id)));
          Waits.pauseMillis(POLL_MILLIS);
          return false;
        });
    return home;
  }

  private long ledBy(int id) {
    return cluster.installation().homes().stream()
        .filter(home -> shard(home).getLeader() == id)
        .count();
  }

  /** Sends an operator's change to the controller, which may refuse it. */
  public Status change(ChangeRequest.Builder request) {
    try {
      ClusterGrpc.newBlockingStub(cluster.member(controller()).channel())
          .withDeadlineAfter(10, TimeUnit.SECONDS)
          .change(request.build());
      return Status.OK;
    } catch (StatusRuntimeException refused) {
      return refused.getStatus();
    }
  }

  /**
   * Repeats a change until it is confirmed. If only its answer was lost, the next attempt finds
   * nothing to change.
   */
  public void insistOn(ChangeRequest.Builder request) {
    AtomicReference<Status> last = new AtomicReference<>(Status.UNKNOWN);
    try {
      cluster.await(
          "a change",
          30,
          () -> {
            Status status = change(request);
            last.set(status);
            return status.isOk()
                || String.valueOf(status.getDescription()).contains("nothing to change");
          });
    } catch (NotInTimeException never) {
      throw new NotInTimeException(never.getMessage() + ": " + request + last);
    }
  }

  public void set(String setting, String value) {
    insistOn(
        ChangeRequest.newBuilder()
            .setSetSetting(SetSetting.newBuilder().setName(setting).setValue(value)));
  }

  /** True if all nodes are alive, in sync and ready, and know the same metadata. */
  public boolean isWell() {
    DescribeResponse view = newest;
    return view.getShardsCount() > 0
        && view.getNodesCount() >= cluster.ids().size()
        && failed(view).isEmpty()
        && view.getShardsList().stream().allMatch(this::isInSync)
        && cluster.members().stream()
            .map(Member::describe)
            .allMatch(own ->
                own.getVersion() == view.getVersion()
                    && own.getController() == view.getController())
        && cluster.members().stream().allMatch(member -> member.probe("/readyz?strict") == 200);
  }

  private boolean isInSync(ShardDescription shard) {
    return shard.getLeader() != 0
        && shard.getAdding() == 0
        && shard.getReplicasCount() >= Math.min(3, cluster.ids().size())
        && shard.getInSyncReplicasCount() == shard.getReplicasCount();
  }

  public void awaitWell() {
    Moment began = Moment.now();
    waits.add(began);
    try {
      cluster.await("a cluster that is well", WELL_SECONDS, this::isWell);
    } catch (NotInTimeException stuck) {
      throw new NotInTimeException(stuck.getMessage() + ": " + this);
    } finally {
      waits.remove(began);
    }
  }

  /** The time that the oldest running {@link #awaitWell} has taken so far; 0 if none runs. */
  public double awaitedSeconds() {
    return waits.stream().mapToDouble(Moment::ageSeconds).max().orElse(0);
  }

  @Override
  public String toString() {
    return summary(newest);
  }
}
