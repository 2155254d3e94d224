package io.cairn.replication.simulator.node;

import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.ArrayList;
import java.util.List;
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
   * @param onRefused runs for each shard that refuses a step
   */
  public CutStream(SimulatedProcess process, long cut, Runnable onRefused) {
    this.process = process;
    this.cut = cut;
    this.onRefused = onRefused;
    leaders =
        process.shards().replicas().stream()
            .filter(replica -> replica.status().role() == Role.LEADER)
            .toList();
  }

  /** Calls back with the bounds, if all shards name theirs. */
  public void pause(Consumer<List<Span>> then) {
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
