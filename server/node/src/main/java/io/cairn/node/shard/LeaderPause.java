package io.cairn.node.shard;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult.Refusal;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Pauses the writes of the shards that this node leads, so that their log ends form a consistent
 * point in time, called a <i>cut</i>. A backup ({@code CutCall}) or a snapshot read ({@code
 * HoldCall}) owns an instance, and calls {@link #pause} and then {@link #resume}. All methods and
 * callbacks run on the owner's executor.
 */
public final class LeaderPause {

  private final long cut;
  private final ReplyLane lane;
  private final Timer pauses;
  private final Executor events;
  private final BiConsumer<Shard, String> onObstacle;

  private List<Shard> paused = List.of();
  private long beganNanos;

  /**
   * @param cut a number that no other pause has in this process
   * @param pauses the metric that records how long writes were paused
   * @param events runs one task at a time, and never one inside another
   * @param onObstacle gets a shard that has refused, and a reason such as "has another leader"
   */
  public LeaderPause(
      long cut,
      ReplyLane lane,
      Timer pauses,
      Executor events,
      BiConsumer<Shard, String> onObstacle) {
    this.cut = cut;
    this.lane = lane;
    this.pauses = pauses;
    this.events = events;
    this.onObstacle = onObstacle;
  }

  /** Pauses the leaders among these shards. Each reports where its log ends. */
  public void pause(List<Shard> shards, BiConsumer<Shard, Span> onBound) {
    paused = shards.stream().filter(shard -> shard.status().role() == Role.LEADER).toList();
    beganNanos = System.nanoTime();
    for (Shard shard : paused) {
      shard.pause(
          cut,
          new PendingPause(lane, beganNanos) {
            @Override
            protected void onPaused(Span end) {
              events.execute(() -> onBound.accept(shard, end));
            }

            @Override
            protected void onRefused(Refusal reason) {
              reportObstacle(
                  shard,
                  switch (reason) {
                    case PAUSED -> "is paused by a backup, a scan or a move";
                    case LOCKED -> "has a transaction that has not ended";
                    default -> "is being split or merged, or gets another leader";
                  });
            }
          });
    }
  }

  /** The number of shards that were asked to pause, and not yet to resume. */
  public int size() {
    return paused.size();
  }

  public long beganNanos() {
    return beganNanos;
  }

  /**
   * Lets the writes continue. Returns how long they were paused, or 0 if none were.
   *
   * @param onConfirmed runs for each shard that has stayed paused, and still leads
   */
  public long resume(Runnable onConfirmed) {
    long nowNanos = System.nanoTime();
    for (Shard shard : paused) {
      Consumer<Refusal> onRefused =
          reason ->
              reportObstacle(
                  shard,
                  switch (reason) {
                    case NOT_LEADER -> "has another leader";
                    case OVERLOADED -> "is overloaded";
                    default -> "did not stay paused until all nodes had answered";
                  });
      shard.resume(
          cut,
          PendingRead.of(lane, nowNanos, () -> events.execute(onConfirmed), onRefused, () -> {}));
    }
    long pausedNanos = paused.isEmpty() ? 0 : nowNanos - beganNanos;
    if (pausedNanos > 0) {
      pauses.record(pausedNanos, TimeUnit.NANOSECONDS);
    }
    paused = List.of();
    return pausedNanos;
  }

  private void reportObstacle(Shard shard, String why) {
    events.execute(() -> onObstacle.accept(shard, why));
  }
}
