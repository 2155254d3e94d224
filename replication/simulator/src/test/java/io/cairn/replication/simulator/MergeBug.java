package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.MERGED;
import static io.cairn.replication.simulator.PlantedBug.RESHAPED;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.EXPIRY;
import static io.cairn.replication.simulator.world.Trait.MERGING;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.READERS;
import static io.cairn.replication.simulator.world.Trait.STRIKES_AT_RESHAPING;
import static org.assertj.core.api.Assertions.fail;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in merges. */
final class MergeBug {
  /** The leader answers reads while its shard may already be merged into a neighbour. */
  static final PlantedBug READS_GO_ON_IN_A_MERGE =
      new PlantedBug(
          "a shard has answered a read ",
          MERGED.with(READERS, STRIKES_AT_RESHAPING).without(ONE_REPLICA),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(
                      effect instanceof Effect.FailRead fail
                              && fail.reason() == WriteResult.Refusal.NOT_SERVING
                              && status().role() == Role.LEADER
                          ? new Effect.CompleteRead(fail.barrier())
                          : effect);
                }
              }));

  /** Copying a shard for a merge counts as complete after the first slice of keys. */
  static final PlantedBug MERGE_OF_AN_UNFINISHED_COPY =
      new PlantedBug(
          "a merge has copied ",
          MERGED.with(ONE_REPLICA),
          MutantMachine.inputs(input ->
              input instanceof Input.KeysRead keys && keys.read().range().start().length() > 1
                  ? new Input.KeysRead(keys.read(), List.of())
                  : input));

  /** A shard is merged although it was written while it was copied. */
  static final PlantedBug MERGE_OF_A_STALE_COPY =
      new PlantedBug(
          "a merge has copied ",
          RESHAPED.with(MERGING, ONE_REPLICA),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata known, MetadataChange change) {
              ShardMetadata shard =
                  change instanceof MergeChange.PlanMerge plan && plan.plan() == null
                      ? known.shards().get(plan.shard())
                      : null;
              return known.apply(shard == null ? change : merge(shard));
            }
          });

  /** A shard is merged although the neighbour has begun another epoch, and dropped the copy. */
  static final PlantedBug MERGE_OF_A_DROPPED_COPY =
      new PlantedBug(
          "a merge has copied ",
          MERGED.with(STRIKES_AT_RESHAPING).without(ONE_REPLICA),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata known, MetadataChange change) {
              ShardMetadata shard =
                  change instanceof MergeChange.Merge merge
                      ? known.shards().get(merge.shard())
                      : null;
              MergePlan plan = shard == null ? null : shard.keys().mergePlan();
              ShardMetadata heir = plan == null ? null : known.shards().get(plan.into());
              if (shard == null || plan == null || heir == null) {
                return known.apply(change);
              }
              ShardKeys keys =
                  new ShardKeys(
                      shard.start(),
                      null,
                      MergePlan.of(shard, heir, plan.endOffset()),
                      shard.keys().origin(),
                      shard.keys().mergedEpoch());
              return SplitBug.with(known, shard, keys, shard.epoch()).apply(change);
            }
          });

  /** A replica reads merged keys before its store has them. */
  static final PlantedBug READ_BEFORE_THE_COPY_IS_APPLIED =
      new PlantedBug(
          "a read missed a key ",
          MERGED.with(READERS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public WriteResult.@Nullable Refusal readRefusalOrNull(Consistency level) {
                  return level == Consistency.EVENTUAL
                          && status().holdsShard()
                          && !status().role().isOver()
                      ? null
                      : super.readRefusalOrNull(level);
                }
              }));

  /** A copied key gets another version. */
  static final PlantedBug COPY_WITHOUT_VERSIONS =
      new PlantedBug(
          "a merge has copied ",
          MERGED.with(ONE_REPLICA),
          new Parts() {
            @Override
            public byte[] imported(String key, Versioned entry, long ttlMillis) {
              return super.imported(key, new Versioned(entry.value(), 0, 0), ttlMillis);
            }
          });

  /** A copied key no longer expires. */
  static final PlantedBug COPY_WITHOUT_EXPIRY =
      new PlantedBug(
          "60 s after the last fault: some keys have not expired",
          MERGED.with(EXPIRY, ONE_REPLICA),
          new Parts() {
            @Override
            public byte[] imported(String key, Versioned entry, long ttlMillis) {
              return super.imported(key, entry, 0);
            }
          });

  /** The neighbour repeats a write that the merged shard has applied. */
  static final PlantedBug MERGE_FORGOTTEN_BY_RETRIES =
      new PlantedBug(
          "a write is in the log twice",
          MERGED.with(ONE_REPLICA).without(CONDITIONS),
          SplitBug.metadata(known ->
              SplitBug.with(
                  known, known.shards(), new FormerShards(known.former().numbers(), List.of()))));

  private MergeBug() {}

  private static MetadataChange merge(ShardMetadata shard) {
    return new MergeChange.Merge(
        shard.shard(), shard.leader(), shard.epoch(), shard.version(), shard.epoch(), 0);
  }
}
