package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.world.SimulatedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** One cut on one process. It pauses and resumes the shards that the process believes to lead. */
public final class CutStream {

  /** The context of a PAUSE barrier. */
  record Pause(Consumer<Span> onPaused, Runnable onRefused) {}

  private final SimulatedProcess process;
  private final long cut;
  private final Runnable onRefused;
  private final List<RunningReplica> leaders;

  /**
   * @param keys only shards that have some of these are paused
   * @param onRefused runs for each shard that refuses a step
   */
  public CutStream(SimulatedProcess process, long cut, KeySelection keys, Runnable onRefused) {
    this.process = process;
    this.cut = cut;
    this.onRefused = onRefused;
    leaders =
        process.shards().replicas().stream()
            .filter(replica -> replica.status().role() == Role.LEADER)
            .filter(replica -> mayHave(replica, keys))
            .toList();
  }

  private boolean mayHave(RunningReplica replica, KeySelection keys) {
    ClusterMetadata table = process.shards().table();
    ShardMetadata agreed = table.shards().get(replica.shard());
    return agreed == null || table.keysOf(agreed).overlaps(keys);
  }

  /**
   * Calls back with the bounds, if all shards name theirs.
   *
   * @param atBound gets each store when it has reached its bound
   */
  public void pause(BiConsumer<Span, SimulatedStore> atBound, Consumer<List<Span>> then) {
    List<Span> bounds = new ArrayList<>();
    Runnable maybeAnswer =
        () -> {
          if (bounds.size() == leaders.size()) {
            then.accept(bounds);
          }
        };
    maybeAnswer.run();
    for (RunningReplica leader : leaders) {
      Consumer<Span> onPaused =
          bound -> {
            bounds.add(bound);
            leader.applier.haltAt(
                bound.bound().offset(), () -> atBound.accept(bound, leader.held.folder.store));
            maybeAnswer.run();
          };
      leader.requests().await(ReadBarrier.pause(cut, new Pause(onPaused, onRefused)));
    }
  }

  /** Calls back once for each shard that confirms its bound. */
  public void resume(Runnable onConfirmed) {
    process.schedule(
        0,
        () -> {
          for (RunningReplica leader : leaders) {
            PendingRead read = new PendingRead(false, onConfirmed, reason -> onRefused.run());
            leader.requests().await(ReadBarrier.resume(cut, read));
          }
        });
  }
}
