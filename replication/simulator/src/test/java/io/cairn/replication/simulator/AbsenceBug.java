package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CRASHES;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.FORCED_LEADERS;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.simulator.node.Parts;
import java.util.List;
import java.util.function.Consumer;

/** Bugs of a leader whose ISR would be too small without its absent members. */
final class AbsenceBug {
  /** The leader takes them out at once, so that only it can lead after an outage. */
  static final PlantedBug LAST_REPLICA_STANDS_ALONE =
      new PlantedBug(
          "60 s after the last fault: most replicas run",
          PLAIN.with(CALM, FEW_CLIENTS).without(FORCED_LEADERS),
          whileKeeping((machine, shard, effects) -> {
            ProcessId self = machine.setup.self();
            effects.accept(
                new Effect.ProposeIsr(
                    new AlterIsr(
                        shard.shard(),
                        self.nodeId(),
                        shard.epoch(),
                        shard.version(),
                        List.of(self))));
          }));

  /** They may still lead, but the leader commits without them. */
  static final PlantedBug COMMITS_WITHOUT_THE_ABSENT =
      new PlantedBug(
          "I4: node ",
          PLAIN.with(CRASHES),
          whileKeeping((machine, shard, effects) ->
              machine.pretend(List.of(machine.setup.self().member()), effects)));

  private interface Mistake {
    void make(ProposingMachine machine, ShardMetadata shard, Consumer<Effect> effects);
  }

  /** Makes the mistake with each tick at which the leader is the only running member. */
  private static Parts whileKeeping(Mistake mistake) {
    return MutantMachine.parts(setup ->
        new ProposingMachine(setup) {
          @Override
          public void step(Input input, Consumer<Effect> effects) {
            super.step(input, effects);
            ClusterMetadata known = metadata;
            ShardMetadata shard = known == null ? null : known.shards().get(setup.shard());
            if (input instanceof Input.Tick
                && shard != null
                && leads()
                && status().isr().size() == 1
                && shard.isr().size() > 1) {
              mistake.make(this, shard, effects);
            }
          }
        });
  }

  private AbsenceBug() {}
}
