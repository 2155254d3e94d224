package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.log.RetryWindow;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.Parts;
import io.cairn.replication.simulator.PlantedBug;
import io.cairn.replication.simulator.SimulatedStore.Versioned;
import io.cairn.replication.simulator.Snapshot;
import io.cairn.replication.simulator.Transcript;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in divisions and merges. */
public enum ElasticBug implements PlantedBug {
  /** The old shard begins its next epoch before the new one is made of it. */
  NEW_EPOCH_BEFORE_THE_FORK(
      "I13: ",
      new ElasticParts() {
        @Override
        boolean forksFirst() {
          return false;
        }
      }),

  /** The new shard gets the store as it is, without what is only in the log. */
  FORK_WITHOUT_THE_TAIL(
      "a replica holds ",
      new ElasticParts() {
        @Override
        Snapshot forkOrNull(Snapshot parent, ShardKeys.Origin origin) {
          return new Snapshot(
              parent.entries(), parent.clock(), origin.endOffset(), origin.crc(), origin.epoch());
        }
      }),

  /** An in-sync replica opens the new shard empty. */
  NEW_SHARD_OPENED_EMPTY(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        Snapshot forkOrNull(Snapshot parent, ShardKeys.Origin origin) {
          return Snapshot.EMPTY;
        }
      }),

  /** The new shard takes a write for new that the old one has applied. */
  FORK_WITHOUT_THE_RETRY_WINDOW(
      "a write was applied twice",
      inputs(
          input -> {
            if (!(input instanceof Input.EarlierWrites earlier)) {
              return input;
            }
            RetryWindow blank = new RetryWindow(200, earlier.window().startOffset());
            while (blank.endOffset() < earlier.window().endOffset()) {
              blank.add(Operation.NO_CLIENT, 0);
            }
            return new Input.EarlierWrites(blank);
          })),

  /** A read checks the range only before it looks, and the key is dropped meanwhile. */
  RANGE_CHECKED_BEFORE_THE_DATA(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        boolean stillHas(int shard, int owner) {
          return true;
        }
      }),

  /** The first shard does not notice that others have got keys of it. */
  LEADER_WITHOUT_A_RANGE(
      "I11: ",
      metadata(
          known -> {
            ShardMetadata first = known.shards().get(0);
            return first == null ? known : with(known, Map.of(0, first), known.former());
          })),

  /** The leader answers reads while its shard may be gone already. */
  READS_GO_ON_IN_A_MERGE(
      "a shard has answered a read ",
      new ElasticParts() {
        @Override
        void step(Replica replica, Input input, Consumer<Effect> effects) {
          replica.step(
              input,
              effect ->
                  effects.accept(
                      effect instanceof Effect.FailRead fail
                              && fail.reason() == WriteResult.Refusal.NOT_SERVING
                              && replica.status().role() == Role.LEADER
                          ? new Effect.CompleteRead(fail.barrier())
                          : effect));
        }
      }),

  /** The copy counts as complete after its first slice. */
  MERGE_OF_AN_UNFINISHED_COPY(
      "a replica holds ",
      inputs(
          input ->
              input instanceof Input.KeysRead keys && keys.read().range().start().length() > 1
                  ? new Input.KeysRead(keys.read(), List.of())
                  : input)),

  /** A shard is merged although it was written while it was copied. */
  MERGE_OF_A_STALE_COPY(
      "a replica holds ",
      new ElasticParts() {
        @Override
        ChangeResult apply(ClusterMetadata known, MetadataChange change) {
          ShardMetadata shard =
              change instanceof MergeChange.PlanMerge plan && plan.plan() == null
                  ? known.shards().get(plan.shard())
                  : null;
          return known.apply(shard == null ? change : merge(shard));
        }
      }),

  /** A shard is merged although the neighbour has begun another epoch, and dropped the copy. */
  MERGE_OF_A_DROPPED_COPY(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        ChangeResult apply(ClusterMetadata known, MetadataChange change) {
          ShardMetadata shard =
              change instanceof MergeChange.Merge merge ? known.shards().get(merge.shard()) : null;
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
          Map<Integer, ShardMetadata> shards = new TreeMap<>(known.shards());
          shards.put(
              shard.shard(),
              new ShardMetadata(
                  shard.shard(),
                  keys,
                  shard.replicas(),
                  shard.pending(),
                  shard.leader(),
                  shard.epoch(),
                  shard.isr(),
                  shard.forcedEpoch(),
                  shard.checkedAtVersion(),
                  shard.version()));
          return with(known, shards, known.former()).apply(change);
        }
      }),

  /** A replica reads merged keys before its store has them. */
  READ_BEFORE_THE_COPY_IS_APPLIED(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        boolean mayRead(ReplicaStatus status, Consistency level) {
          return super.mayRead(status, level)
              || (level == Consistency.EVENTUAL && status.holdsShard());
        }
      }),

  /** A copied key gets another version. */
  COPY_WITHOUT_VERSIONS(
      "a value has version ",
      new ElasticParts() {
        @Override
        byte[] imported(String key, Versioned entry, long ttlMillis) {
          return super.imported(key, new Versioned(entry.value(), 0, 0), ttlMillis);
        }
      }),

  /** A copied key no longer expires. */
  COPY_WITHOUT_EXPIRY(
      "60 s after the last fault: some keys have not expired",
      new ElasticParts() {
        @Override
        byte[] imported(String key, Versioned entry, long ttlMillis) {
          return super.imported(key, entry, 0);
        }
      }),

  /** A write that the merged shard has applied is taken for new by its neighbour. */
  MERGE_FORGOTTEN_BY_RETRIES(
      "a write was applied twice",
      metadata(
          known ->
              with(known, known.shards(), new FormerShards(known.former().numbers(), List.of()))));

  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it has no state
  private final ElasticParts parts;

  ElasticBug(String expected, ElasticParts parts) {
    this.expected = expected;
    this.parts = parts;
  }

  @Override
  public int seeds() {
    return 3_000;
  }

  @Override
  public String expected() {
    return expected;
  }

  /** A cluster with one shard does not have the bug. */
  @Override
  public Parts parts() {
    return new Parts();
  }

  @Override
  public void run(int seed) {
    new ElasticSimulation(seed, parts, Transcript.none()).run();
  }

  private static ElasticParts inputs(UnaryOperator<Input> bug) {
    return new ElasticParts() {
      @Override
      void step(Replica replica, Input input, Consumer<Effect> effects) {
        replica.step(bug.apply(input), effects);
      }
    };
  }

  private static ElasticParts metadata(UnaryOperator<ClusterMetadata> bug) {
    return inputs(
        input ->
            input instanceof Input.MetadataChanged changed
                ? new Input.MetadataChanged(
                    bug.apply(changed.metadata()), changed.nowMillis(), changed.nowNanos())
                : input);
  }

  private static ClusterMetadata with(
      ClusterMetadata known, Map<Integer, ShardMetadata> shards, FormerShards former) {
    return new ClusterMetadata(
        known.version(),
        known.level(),
        known.settings(),
        known.nodes(),
        new TreeMap<>(shards),
        known.forgotten(),
        former);
  }

  private static MetadataChange merge(ShardMetadata shard) {
    return new MergeChange.Merge(
        shard.shard(), shard.leader(), shard.epoch(), shard.version(), shard.epoch(), 0);
  }
}
