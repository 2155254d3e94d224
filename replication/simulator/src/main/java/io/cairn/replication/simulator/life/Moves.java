package io.cairn.replication.simulator.life;

import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.simulator.node.Authority;
import io.cairn.replication.simulator.world.Failure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the moves that the controller plans, and fails if they are too many or undo each other.
 * Moves in the aftermath of a restart, a fault or a new node have wider bounds.
 */
final class Moves {
  private static final int HOUR_SECONDS = 3_600;

  /** Gathering and spreading move a leader once a day each, and changes of load may add to that. */
  private static final int MAX_A_DAY_PER_LEADER = 4;

  /**
   * @param weight 1, or less for a shard below the average size. Splits for load leave slivers, and
   *     it takes several of them to make up for one move of a large shard.
   */
  private record Copy(long seconds, double weight) {}

  private final Service service;

  /** The times of the moves that nothing but load and growth explains, oldest first. */
  private final Deque<Long> leaders = new ArrayDeque<>();

  private final Deque<Copy> replicas = new ArrayDeque<>();
  private final Map<Integer, Deque<Long>> byLeader = new TreeMap<>();

  /** By shard and node, when a replica was moved away. */
  private final Map<List<Integer>, Long> leftAt = new HashMap<>();

  private long aftermathUntil;
  private int aftermathMoves;

  int mostLeadersAnHour;
  int mostReplicasAnHour;

  Moves(Service service) {
    this.service = service;
  }

  /** Something has happened to a node, after which placement gets an hour. */
  void onDisturbed() {
    aftermathUntil = service.seconds() + HOUR_SECONDS;
    aftermathMoves = 0;
    leftAt.clear();
  }

  void onAgreed(MetadataChange change, int shards) {
    long now = service.seconds();
    for (MetadataChange part : Authority.partsOf(change)) {
      switch (part) {
        case IsrChange.Transfer _, ReplicaChange.AddReplica _ when now < aftermathUntil ->
            Failure.require(
                ++aftermathMoves <= 2 * Placement.DEFAULT_FACTOR * shards,
                "placement does not settle: {} moves",
                aftermathMoves);
        case IsrChange.Transfer move -> {
          mostLeadersAnHour = Math.max(mostLeadersAnHour, count(leaders, HOUR_SECONDS));
          Failure.require(
              leaders.size() <= shards, "{} leaders have moved in an hour", leaders.size());
          Deque<Long> times = byLeader.computeIfAbsent(move.shard(), shard -> new ArrayDeque<>());
          if (count(times, Service.DAY_SECONDS) > MAX_A_DAY_PER_LEADER) {
            throw new Failure(
                "the leader of shard " + move.shard() + " oscillates, at seconds " + times);
          }
        }
        case ReplicaChange.AddReplica move -> {
          replicas.removeIf(copy -> now - copy.seconds >= HOUR_SECONDS);
          replicas.add(new Copy(now, Math.min(1, shards * service.dataShare(move.shard()))));
          mostReplicasAnHour = Math.max(mostReplicasAnHour, replicas.size());
          Failure.require(
              replicas.stream().mapToDouble(Copy::weight).sum() <= 3 + shards / 4,
              "{} replicas have moved in an hour",
              replicas.size());
          Long left = leftAt.get(List.of(move.shard(), move.adding()));
          Failure.require(
              left == null || now - left > Service.DAY_SECONDS,
              "a replica of shard {} oscillates",
              move.shard());
          leftAt.put(List.of(move.shard(), move.removing()), now);
        }
        default -> {}
      }
    }
  }

  /** Adds a move, and returns how many there were in the last seconds. */
  private int count(Deque<Long> times, int seconds) {
    long now = service.seconds();
    times.removeIf(time -> now - time >= seconds);
    times.add(now);
    return times.size();
  }
}
