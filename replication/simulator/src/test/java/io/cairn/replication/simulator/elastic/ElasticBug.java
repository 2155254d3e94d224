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
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.Proposal;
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
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in divisions and merges. */
public enum ElasticBug implements PlantedBug {
  /** The old shard begins its next epoch before the new shard is created from it. */
  NEW_EPOCH_BEFORE_THE_FORK(
      "I13: ",
      new ElasticParts() {
        @Override
        boolean forksFirst() {
          return false;
        }
      }),

  /** After a division, the new shard gets the old shard's store but not its pending tail. */
  FORK_WITHOUT_THE_TAIL(
      "a replica holds ",
      new ElasticParts() {
        @Override
        Snapshot forkOrNull(Snapshot parent, ShardKeys.Origin origin) {
          return new Snapshot(
              parent.entries(), parent.clock(), origin.endOffset(), origin.crc(), origin.epoch());
        }
      }),

  /** After a division, an in-sync replica opens the new shard with an empty store. */
  NEW_SHARD_OPENED_EMPTY(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        Snapshot forkOrNull(Snapshot parent, ShardKeys.Origin origin) {
          return Snapshot.EMPTY;
        }
      }),

  /** The new shard repeats a write that the old one has applied. */
  FORK_WITHOUT_THE_RETRY_WINDOW(
      "a write was applied twice",
      inputs(
          input -> {
            if (!(input instanceof Input.Inherited earlier)) {
              return input;
            }
            RetryWindow blank = new RetryWindow(200, earlier.window().startOffset());
            while (blank.endOffset() < earlier.window().endOffset()) {
              blank.add(Operation.NO_CLIENT, 0);
            }
            return new Input.Inherited(blank, earlier.clock());
          })),

  /**
   * A read checks that the shard has its key only before the lookup, and misses that a division
   * drops the key meanwhile.
   */
  RANGE_CHECKED_BEFORE_THE_DATA(
      "a read missed a key ",
      new ElasticParts() {
        @Override
        boolean stillHas(int shard, int owner) {
          return true;
        }
      }),

  /** The first shard does not notice that some of its keys now belong to other shards. */
  LEADER_WITHOUT_A_RANGE(
      "I11: ",
      metadata(
          known -> {
            ShardMetadata first = known.shards().get(0);
            return first == null ? known : with(known, Map.of(0, first), known.former());
          })),

  /** The old shard continues in its epoch. */
  OLD_SHARD_KEEPS_ITS_EPOCH(
      "I11: ",
      new ElasticParts() {
        @Override
        ChangeResult apply(ClusterMetadata known, MetadataChange change) {
          ChangeResult result = known.apply(change);
          if (change instanceof SplitChange.Split split
              && result instanceof ChangeResult.Applied applied) {
            ShardMetadata old =
                Objects.requireNonNull(applied.metadata().shards().get(split.shard()));
            return new ChangeResult.Applied(
                with(applied.metadata(), old, old.keys(), split.epoch()));
          }
          return result;
        }
      }),

  /** The leader divides its shard while a write is on its way to the followers. */
  DIVISION_WITH_A_WRITE_IN_FLIGHT("I13: ", dividing(Role.LEADER)),

  /** The leader divides its shard before the followers have joined its epoch. */
  DIVISION_BEFORE_THE_EPOCH_IS_OPEN("I13: ", dividing(Role.OPENING_EPOCH)),

  /** The new shard does not wait for the read lease of the old one. */
  LEASE_FORGOTTEN_IN_A_FORK(
      "a divided shard has answered a read ",
      new ElasticParts() {
        @Override
        void step(Replica replica, Input input, Consumer<Effect> effects) {
          replica.step(input, effects);
          if (input instanceof Input.Inherited) {
            replica.step(new Input.Tick(0), effects); // backdates the lease promise
          }
        }
      }),

  /**
   * A leader accepts a {@code WriteId.seen_offset} beyond the end of its log. The client got that
   * offset from the other half of a divided shard.
   */
  OFFSET_OF_THE_OTHER_PART_ACCEPTED(
      "a write lies before its seen offset ",
      new ElasticParts() {
        @Override
        void step(Replica replica, Input input, Consumer<Effect> effects) {
          replica.step(
              input instanceof Input.Propose propose
                  ? seenAtMost(replica.status().logEndOffset(), propose)
                  : input,
              effects);
        }
      }),

  /**
   * A follower offers its truncated writes to the leader of a shard that no longer has their keys.
   */
  CUT_OFF_WRITES_OFFERED_TO_THE_WRONG_PART(
      "I11: ",
      new ElasticParts() {
        @Override
        void step(Replica replica, Input input, Consumer<Effect> effects) {
          replica.step(input, effects);
          if (replica.status().role() == Role.FOLLOWER && input instanceof Input.MetadataChanged) {
            LEADER_WITHOUT_A_RANGE.parts.step(replica, input, effects);
          }
        }
      }),

  /**
   * A scan continues at the shard's end according to the client's outdated metadata, instead of
   * where the node stopped reading.
   */
  SCAN_CONTINUES_AT_THE_OLD_END(
      "a scan has missed or repeated ",
      new ElasticParts() {
        @Override
        Key continuation(Key lookedUntil, Key knownEnd) {
          return knownEnd;
        }
      }),

  /**
   * A node reports a range as scanned, although a division dropped some of its keys before the node
   * read them.
   */
  SCAN_COVERS_MORE_THAN_IT_SAW(
      "a scan has missed or repeated ",
      new ElasticParts() {
        @Override
        boolean stillHasAll(KeySelection shard, KeySelection part) {
          return true;
        }
      }),

  /**
   * A replica that was removed and added again counts as in sync because of data that it is about
   * to delete.
   */
  REMOVED_REPLICA_COUNTS_WITH_WHAT_IT_HAD(
      "I4: node ",
      inputs(
          input ->
              input instanceof Input.Received received
                      && received.message() instanceof PeerMessage.Join join
                  ? new Input.Received(
                      received.from(),
                      new PeerMessage.Join(
                          join.epoch(),
                          join.number(),
                          join.history(),
                          join.logEndOffset(),
                          join.highWatermark(),
                          Long.MAX_VALUE))
                  : input)),

  /** The leader answers reads while its shard may already be merged into a neighbour. */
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

  /** Copying a shard for a merge counts as complete after the first slice of keys. */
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
          return with(known, shard, keys, shard.epoch()).apply(change);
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

  /** The neighbour repeats a write that the merged shard has applied. */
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

  /**
   * Returns the default {@link Parts}, because these bugs do not apply to the single-shard
   * simulation.
   */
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

  /** A leader in this role proposes a planned division after each record that it appends. */
  private static ElasticParts dividing(Role role) {
    return new ElasticParts() {
      @Override
      void step(Replica replica, Input input, Consumer<Effect> effects) {
        replica.step(
            input,
            effect -> {
              effects.accept(effect);
              if (effect instanceof Effect.Append append && replica.status().role() == role) {
                LogRecord last = append.record();
                effects.accept(
                    new Effect.ProposeKeys(
                        new SplitChange.Split(
                            0,
                            replica.status().leader(),
                            last.epoch(),
                            0,
                            last.epoch(),
                            last.endOffset(),
                            last.crc())));
              }
            });
      }

      /**
       * Fills in the shard version that the proposal lacks, as long as shard 0 is the only shard.
       */
      @Override
      ChangeResult apply(ClusterMetadata known, MetadataChange change) {
        return known.apply(
            change instanceof SplitChange.Split split
                    && split.expectedVersion() == 0
                    && known.nextNumber() == 1
                ? new SplitChange.Split(
                    0,
                    split.leader(),
                    split.epoch(),
                    known.shardsByKey().get(0).version(),
                    split.lastEpoch(),
                    split.endOffset(),
                    split.lastCrc())
                : change);
      }
    };
  }

  private static Input seenAtMost(long offset, Input.Propose propose) {
    Proposal one = propose.proposals().get(0);
    return one.seenOffset() <= offset
        ? propose
        : new Input.Propose(
            List.of(
                new Proposal(
                    one.operation(),
                    one.consistency(),
                    one.clientId(),
                    one.sequence(),
                    offset,
                    one.firstAttempt(),
                    one.context())),
            propose.nowMillis(),
            propose.nowNanos());
  }

  private static ClusterMetadata with(
      ClusterMetadata known, ShardMetadata shard, ShardKeys keys, long epoch) {
    Map<Integer, ShardMetadata> shards = new TreeMap<>(known.shards());
    shards.put(
        shard.shard(),
        new ShardMetadata(
            shard.shard(),
            keys,
            shard.replicas(),
            shard.pending(),
            shard.leader(),
            epoch,
            shard.isr(),
            shard.forcedEpoch(),
            shard.checkedAtVersion(),
            shard.version()));
    return with(known, shards, known.former());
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
