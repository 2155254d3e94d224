package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.PlantedBug.RESHAPED;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.DEPOSED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.EXPIRY;
import static io.cairn.replication.simulator.world.Trait.FIVE_REPLICAS;
import static io.cairn.replication.simulator.world.Trait.LOCKS;
import static io.cairn.replication.simulator.world.Trait.LONG_READ_LEASE;
import static io.cairn.replication.simulator.world.Trait.MERGING;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.READERS;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESHAPING;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;
import static io.cairn.replication.simulator.world.Trait.STRIKES_AT_RESHAPING;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;
import static io.cairn.replication.simulator.world.Trait.WALL_CLOCK_JUMPS;

import io.cairn.replication.core.host.ReconcilerHost;
import io.cairn.replication.core.log.RetryWindow;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.World;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in splits and moves. */
final class SplitBug {
  /** The old shard begins its next epoch before the new shard is created from it. */
  static final PlantedBug NEW_EPOCH_BEFORE_THE_FORK =
      new PlantedBug(
          "the store holds ",
          RESHAPED,
          new Parts() {
            @Override
            public void beforeReconciling(ReconcilerHost host, ClusterMetadata metadata) {
              if (metadata.nextNumber() > 1) {
                host.held().forEach(shard -> host.tell(shard, metadata));
              }
            }
          });

  /** After a split, the new shard gets the old shard's flushed files but not its newest records. */
  static final PlantedBug FORK_WITHOUT_THE_TAIL =
      new PlantedBug(
          "the store holds ",
          RESHAPED,
          new Parts() {
            @Override
            public Snapshot fork(SimulatedStore store, SimulatedLog log) {
              Snapshot whole = super.fork(store, log);
              SimulatedStore flushed = new SimulatedStore();
              store.copyTo(flushed);
              return new Snapshot(
                  flushed.entries(),
                  whole.clock(),
                  whole.offset(),
                  whole.previousCrc(),
                  whole.previousEpoch());
            }
          });

  /** After a split, an in-sync replica opens the new shard with an empty store. */
  static final PlantedBug NEW_SHARD_OPENED_EMPTY =
      new PlantedBug(
          "I4: node ",
          RESHAPED,
          new Parts() {
            @Override
            public Snapshot fork(SimulatedStore store, SimulatedLog log) {
              return Snapshot.EMPTY;
            }
          });

  /** A node that has missed a split opens the new shard empty, and is then forced to lead it. */
  static final PlantedBug MISSED_SPLIT_BEGINS_EMPTY =
      new PlantedBug("I17: a forced leader ", PlantedBug.FORCED_AFTER_SPLITS, emptyUnlessAtSplit());

  /** A node on files from before a split opens the new shard empty, and counts as in sync. */
  static final PlantedBug SPLIT_OF_OLD_FILES_BEGINS_EMPTY =
      new PlantedBug(
          "I17: an old copy ",
          Bias.NONE.with(RESHAPING, OLD_COPIES).without(ONE_REPLICA, FIVE_REPLICAS),
          emptyUnlessAtSplit());

  /** The new shard repeats a write that the old one has applied. */
  static final PlantedBug FORK_WITHOUT_THE_RETRY_WINDOW =
      new PlantedBug(
          "a write is in the log twice",
          RESHAPED,
          MutantMachine.inputs(input -> {
            if (!(input instanceof Input.Inherited earlier)) {
              return input;
            }
            RetryWindow blank = new RetryWindow(200, earlier.window().startOffset());
            while (blank.endOffset() < earlier.window().endOffset()) {
              blank.add(Operation.NO_CLIENT, 0);
            }
            return new Input.Inherited(blank, earlier.clock());
          }));

  /**
   * A read checks that the shard has its key only before the lookup, and misses that a split drops
   * the key meanwhile.
   */
  static final PlantedBug RANGE_CHECKED_BEFORE_THE_DATA =
      new PlantedBug(
          "a read missed a key ",
          RESHAPED.with(DELAYS, READERS, CALM, ONE_REPLICA),
          new Parts() {
            @Override
            public boolean stillHas(KeySelection shard, KeySelection.Range keys) {
              return keys.isSingleKey() || super.stillHas(shard, keys);
            }
          });

  /** The first shard does not notice that some of its keys now belong to other shards. */
  static final PlantedBug LEADER_WITHOUT_A_RANGE =
      new PlantedBug(
          "I11: ",
          RESHAPED.with(ONE_REPLICA),
          MutantMachine.parts(setup ->
              setup.shard() == 0
                  ? metadata(SplitBug::onlyFirst).machine(setup)
                  : new Machine(setup)));

  /** The old shard continues in its epoch. */
  static final PlantedBug OLD_SHARD_KEEPS_ITS_EPOCH =
      new PlantedBug(
          "a write was committed at offset",
          RESHAPED,
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata known, MetadataChange change) {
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
          });

  /** The leader splits its shard while a write is on its way to the followers. */
  static final PlantedBug SPLIT_WITH_A_WRITE_IN_FLIGHT =
      new PlantedBug("the shard was split at offset", RESHAPED, splitting(Role.LEADER));

  /** The leader splits its shard before the followers have joined its epoch. */
  static final PlantedBug SPLIT_BEFORE_THE_EPOCH_IS_OPEN =
      new PlantedBug("the shard was split at offset", RESHAPED, splitting(Role.OPENING_EPOCH));

  /** The new shard does not wait for the read lease of the old one. */
  static final PlantedBug LEASE_FORGOTTEN_IN_A_FORK =
      new PlantedBug(
          "a split shard has answered a read ",
          RESHAPED
              .with(LONG_READ_LEASE, READERS, STRIKES_AT_RESHAPING, CALM)
              .without(ONE_REPLICA, MERGING, SPARE_NODES),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(input, effects);
                  if (input instanceof Input.Inherited) {
                    super.step(
                        new Input.Tick(-100_000_000_000L), effects); // backdates the lease promise
                  }
                }
              }));

  /**
   * A leader accepts a {@code WriteId.seen_offset} beyond the end of its log. The client got that
   * offset from the other half of a split shard.
   */
  static final PlantedBug OFFSET_OF_THE_OTHER_PART_ACCEPTED =
      new PlantedBug(
          "a write lies before its seen offset ",
          RESHAPED,
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      ReplicaBug.withSeenOffset(
                          input, seen -> Math.min(seen, status().logEndOffset())),
                      effects);
                }
              }));

  /**
   * A follower offers its truncated writes to the leader of a shard that no longer has their keys.
   */
  static final PlantedBug CUT_OFF_WRITES_OFFERED_TO_THE_WRONG_PART =
      new PlantedBug(
          "I11: ",
          RESHAPED
              .with(DEPOSED_LEADERS)
              .without(
                  ONE_REPLICA, SPARE_NODES, MERGING, TRANSACTIONS, CONDITIONS, LONG_READ_LEASE),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(input, effects);
                  if (setup.shard() == 0
                      && status().role() == Role.FOLLOWER
                      && input instanceof Input.MetadataChanged changed) {
                    super.step(
                        new Input.MetadataChanged(
                            onlyFirst(changed.metadata()),
                            changed.nowMillis(),
                            changed.nowMillis(),
                            changed.nowNanos()),
                        effects);
                  }
                }
              }));

  /**
   * A scan continues at the shard's end according to the client's outdated metadata, instead of
   * where the node stopped reading.
   */
  static final PlantedBug SCAN_CONTINUES_AT_THE_OLD_END =
      new PlantedBug(
          "a scan has missed or repeated ",
          RESHAPED,
          new Parts() {
            @Override
            public Key continuation(Key lookedUntil, Key knownEnd) {
              return knownEnd;
            }
          });

  /**
   * A node reports a range as scanned, although a split dropped some of its keys before the node
   * read them.
   */
  static final PlantedBug SCAN_COVERS_MORE_THAN_IT_SAW =
      new PlantedBug(
          "a read missed a key ",
          RESHAPED.with(DELAYS, READERS, CALM, ONE_REPLICA),
          new Parts() {
            @Override
            public boolean stillHas(KeySelection shard, KeySelection.Range keys) {
              return !keys.isSingleKey() || super.stillHas(shard, keys);
            }
          });

  /**
   * A replica that was removed and added again counts as in sync because of data that it is about
   * to delete.
   */
  static final PlantedBug REMOVED_REPLICA_COUNTS_WITH_WHAT_IT_HAD =
      new PlantedBug(
          "I4: node ",
          PLAIN.with(REPLICAS_COME_BACK, DELAYS, RESTLESS_OPERATOR, CALM),
          MutantMachine.inputs(input ->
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
                          Long.MAX_VALUE,
                          join.clockMillis()))
                  : input));

  /**
   * The new shard of a split does not inherit the running clock, and goes by a wall clock that was
   * set.
   */
  static final PlantedBug FORK_WITHOUT_THE_CLOCK =
      new PlantedBug(
          "a key expired too early",
          RESHAPED.with(LOCKS, EXPIRY, WALL_CLOCK_JUMPS, CALM, ONE_REPLICA).without(SPARE_NODES),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  super.step(
                      input instanceof Input.Inherited inherited
                          ? new Input.Inherited(inherited.window(), replica.clock())
                          : input,
                      effects);
                }
              }));

  private SplitBug() {}

  /** A parent whose log does not end at the split gives the new shard nothing. */
  private static Parts emptyUnlessAtSplit() {
    return new Parts() {
      @Override
      public boolean forks(boolean isAtSplit, World world) {
        // The node repeats the split of an empty replica, so a run would never end.
        return isAtSplit || world.isLiveness();
      }
    };
  }

  static Parts metadata(UnaryOperator<ClusterMetadata> bug) {
    return MutantMachine.inputs(input ->
        input instanceof Input.MetadataChanged changed
            ? new Input.MetadataChanged(
                bug.apply(changed.metadata()),
                changed.nowMillis(),
                changed.nowMillis(),
                changed.nowNanos())
            : input);
  }

  /** A leader in this role proposes a planned split after each record that it appends. */
  private static Parts splitting(Role role) {
    return new Parts() {
      @Override
      public Machine machine(Machine.Setup setup) {
        return new MutantMachine(setup) {
          @Override
          void onEffect(Effect effect, Consumer<Effect> effects) {
            effects.accept(effect);
            if (effect instanceof Effect.Append append && status().role() == role) {
              LogRecord last = append.record();
              effects.accept(
                  new Effect.ProposeKeys(
                      new SplitChange.Split(
                          setup.shard(),
                          status().leader(),
                          last.epoch(),
                          0,
                          last.epoch(),
                          last.endOffset(),
                          last.crc())));
            }
          }
        };
      }

      // Fills in the version of the shard, which the proposal lacks.
      @Override
      public ChangeResult apply(ClusterMetadata known, MetadataChange change) {
        if (change instanceof SplitChange.Split split && split.expectedVersion() == 0) {
          ShardMetadata shard = known.shards().get(split.shard());
          long version = shard == null ? 0 : shard.version();
          return known.apply(
              new SplitChange.Split(
                  split.shard(),
                  split.leader(),
                  split.epoch(),
                  version,
                  split.lastEpoch(),
                  split.endOffset(),
                  split.lastCrc()));
        }
        return known.apply(change);
      }
    };
  }

  static ClusterMetadata with(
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
            shard.blindEpoch(),
            shard.checkedAtVersion(),
            shard.version()));
    return with(known, shards, known.former());
  }

  static ClusterMetadata with(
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

  private static ClusterMetadata onlyFirst(ClusterMetadata known) {
    ShardMetadata first = known.shards().get(0);
    return first == null ? known : with(known, Map.of(0, first), known.former());
  }
}
