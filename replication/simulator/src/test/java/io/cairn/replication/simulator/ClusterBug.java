package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.PlantedBug.RESHAPED;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CRASHES;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.FORCED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Failed;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Snapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Bugs in the in-sync replicas, in the rules of the metadata, and in snapshots. */
final class ClusterBug {
  /** Trap 6: the leader commits with the proposed ISR alone, before that ISR is agreed. */
  static final PlantedBug WATERMARK_OF_THE_PROPOSED =
      new PlantedBug(
          "I4: node ",
          PLAIN,
          MutantMachine.parts(setup ->
              new ProposingMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.ProposeIsr propose) {
                    pretend(
                        propose.change().isr().stream().map(ProcessId::member).toList(), effects);
                  }
                }
              }));

  /** A replica that is being added does not count for a commit until the new ISR is agreed. */
  static final PlantedBug WATERMARK_OF_THE_AGREED =
      new PlantedBug(
          "I4: node ",
          PLAIN.with(DELAYS, REPLICAS_COME_BACK).without(FEW_CLIENTS),
          MutantMachine.parts(setup ->
              new ProposingMachine(setup) {
                private final Map<ProcessId, PeerMessage.Ack> acks = new HashMap<>();
                private List<ProcessId> proposed = List.of();

                @Override
                void onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {
                  acks.put(from, ack);
                  for (ProcessId added : proposed) {
                    PeerMessage.Ack last = acks.get(added);
                    if (last != null
                        && last.epoch() == ack.epoch()
                        && !status().isr().contains(added.nodeId())) {
                      long end = ack.durableEndOffset();
                      real.step(
                          new Input.Received(
                              added,
                              new PeerMessage.Ack(
                                  last.epoch(),
                                  end,
                                  end,
                                  last.round(),
                                  last.tickNanos(),
                                  last.reopened())),
                          effects);
                    }
                  }
                }

                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.ProposeIsr propose) {
                    proposed = propose.change().isr();
                  }
                }
              }));

  /**
   * A leader that has proposed to split its shard accepts writes before the proposal is decided.
   */
  static final PlantedBug WRITES_WHILE_SPLITTING =
      new PlantedBug(
          "I13: ",
          RESHAPED,
          MutantMachine.parts(setup ->
              new ProposingMachine(setup) {
                @Override
                void onEffect(Effect effect, Consumer<Effect> effects) {
                  effects.accept(effect);
                  if (effect instanceof Effect.ProposeKeys) {
                    pretend(agreedIsr(), effects);
                  }
                }
              }));

  /** Trap 7: a node with a new disk still counts as an in-sync replica. */
  static final PlantedBug WIPED_DISK_COUNTS_AS_THE_MEMBER =
      new PlantedBug(
          "I4: node ",
          PLAIN.with(OPERATOR_FAULTS),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              ChangeResult result = metadata.apply(change);
              if (change instanceof Register register
                  && result instanceof ChangeResult.Applied applied) {
                return new ChangeResult.Applied(
                    withShards(
                        applied.metadata(),
                        shard -> {
                          List<IsrMember> isr = new ArrayList<>();
                          for (IsrMember member : shard.isr()) {
                            boolean same = member.nodeId() == register.process().nodeId();
                            isr.add(
                                same
                                    ? new IsrMember(member.nodeId(), register.process().storeId())
                                    : member);
                          }
                          return with(shard, shard.leader(), shard.epoch(), isr);
                        }));
              }
              return result;
            }
          });

  /** If no in-sync replica is running, an out-of-sync replica is elected. */
  static final PlantedBug LEADER_FROM_ANYWHERE =
      new PlantedBug(
          "I4: node ",
          PLAIN,
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              ChangeResult result = metadata.apply(change);
              if ((change instanceof Failed || change instanceof Register)
                  && result instanceof ChangeResult.Applied applied) {
                ClusterMetadata after = applied.metadata();
                return new ChangeResult.Applied(withShards(after, shard -> led(after, shard)));
              }
              return result;
            }

            private ShardMetadata led(ClusterMetadata metadata, ShardMetadata shard) {
              if (shard.hasLeader()) {
                return shard;
              }
              for (int nodeId : shard.replicas()) {
                NodeMetadata node = metadata.nodes().get(nodeId);
                if (node != null && node.alive()) {
                  List<IsrMember> isr = new ArrayList<>(shard.isr());
                  isr.removeIf(member -> member.nodeId() == nodeId);
                  isr.add(node.process().member());
                  return with(shard, nodeId, shard.epoch() + 1, isr);
                }
              }
              return shard;
            }
          });

  /** A leader that restarts continues to lead in the same epoch. */
  static final PlantedBug RESTART_LEADS_ON =
      new PlantedBug(
          "I3: ",
          PLAIN,
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              ChangeResult result = metadata.apply(change);
              if (change instanceof Register register
                  && result instanceof ChangeResult.Applied applied
                  && metadata.nodes().containsKey(register.process().nodeId())) {
                ShardMetadata before = metadata.shards().get(0);
                if (before != null && before.leader() == register.process().nodeId()) {
                  ClusterMetadata after = applied.metadata();
                  TreeMap<Integer, NodeMetadata> nodes = new TreeMap<>(after.nodes());
                  NodeMetadata node = node(after, register.process().nodeId());
                  nodes.put(
                      node.nodeId(),
                      new NodeMetadata(
                          node.nodeId(),
                          node.storeId(),
                          node.incarnation(),
                          node.endpoints(),
                          true,
                          node.registeredAtVersion(),
                          node.release(),
                          node.place()));
                  boolean sameDisk = before.isr().contains(node.process().member());
                  if (sameDisk) {
                    return new ChangeResult.Applied(
                        new ClusterMetadata(
                            after.version(),
                            after.level(),
                            after.settings(),
                            nodes,
                            metadata.shards(),
                            after.forgotten(),
                            after.former()));
                  }
                }
              }
              return result;
            }
          });

  /** Trap 7: a proposal is accepted although its version or epoch is out of date. */
  static final PlantedBug ISR_CHANGED_WITHOUT_COMPARING =
      new PlantedBug(
          "I4: node ",
          PLAIN.with(DELAYS, RESTLESS_OPERATOR),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              ShardMetadata shard = metadata.shards().get(0);
              MetadataChange single =
                  change instanceof IsrBatch batch && batch.changes().size() == 1
                      ? batch.changes().get(0)
                      : change;
              if (single instanceof AlterIsr alter && shard != null && shard.hasLeader()) {
                return metadata.apply(
                    new AlterIsr(
                        alter.shard(),
                        shard.leader(),
                        shard.epoch(),
                        shard.version(),
                        alter.isr()));
              }
              return metadata.apply(change);
            }
          });

  /** A replica does not notice that a leader was forced, and trusts its commit mark. */
  static final PlantedBug FORCED_LEADER_NOT_NOTICED =
      seeing(shard -> withEpochs(shard, 0, shard.blindEpoch()));

  /** A replica trusts its commit mark although its leader may have run on a disk snapshot. */
  static final PlantedBug BLIND_ELECTION_NOT_NOTICED =
      seeing(shard -> withEpochs(shard, shard.forcedEpoch(), 0));

  private static PlantedBug seeing(UnaryOperator<ShardMetadata> view) {
    return new PlantedBug(
        "I5: a replica cuts off acknowledged writes without a report",
        PLAIN.with(FORCED_LEADERS),
        MutantMachine.parts(setup ->
            new MutantMachine(setup) {
              @Override
              public void step(Input input, Consumer<Effect> effects) {
                super.step(
                    input instanceof Input.MetadataChanged changed
                        ? new Input.MetadataChanged(withShards(changed.metadata(), view), 0, 0, 0)
                        : input,
                    effects);
              }
            }));
  }

  /**
   * Incarnations are counted instead of random, so a process on an old copy of a disk gets the
   * incarnation of another process.
   */
  static final PlantedBug STARTS_COUNTED_ON_THE_DISK =
      new PlantedBug(
          "two logs differ in what is committed",
          PLAIN.with(OLD_COPIES, CRASHES),
          new Parts() {
            @Override
            public long incarnation(long random, Set<Long> earlier) {
              return earlier.size() + 1L;
            }
          });

  /** An in-sync replica that has restarted may lead before any leader has seen its log. */
  static final PlantedBug RESTARTED_DISK_TRUSTED =
      new PlantedBug(
          "two logs differ in what is committed",
          PLAIN.with(OLD_COPIES, CRASHES),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              return withShards(metadata, shard -> checkedAt(shard, metadata.version() + 1))
                  .apply(change);
            }
          });

  /** Trap 16: a snapshot claims to have one record more than it has. */
  static final PlantedBug SNAPSHOT_WITH_A_GAP =
      new PlantedBug(
          "the store holds ",
          PLAIN.with(DELAYS, REPLICAS_COME_BACK, CALM),
          new Parts() {
            @Override
            public Snapshot snapshot(SimulatedStore store, SimulatedLog log) {
              Snapshot whole = super.snapshot(store, log);
              if (log.endOffset() == whole.offset()) {
                return whole;
              }
              var next = log.endingAtOrAfter(whole.offset() + 1);
              return new Snapshot(
                  whole.entries(), whole.clock(), next.endOffset(), next.crc(), next.epoch());
            }
          });

  private ClusterBug() {}

  static NodeMetadata node(ClusterMetadata metadata, int nodeId) {
    return Invariant.checkPresent(metadata.nodes().get(nodeId), "a node");
  }

  private static ClusterMetadata withShards(
      ClusterMetadata metadata, java.util.function.UnaryOperator<ShardMetadata> rule) {
    TreeMap<Integer, ShardMetadata> shards = new TreeMap<>(metadata.shards());
    shards.replaceAll((number, shard) -> rule.apply(shard));
    return new ClusterMetadata(
        metadata.version(),
        metadata.level(),
        metadata.settings(),
        metadata.nodes(),
        shards,
        metadata.forgotten(),
        metadata.former());
  }

  private static ShardMetadata checkedAt(ShardMetadata shard, long version) {
    return new ShardMetadata(
        shard.shard(),
        shard.keys(),
        shard.replicas(),
        shard.pending(),
        shard.leader(),
        shard.epoch(),
        shard.isr(),
        shard.forcedEpoch(),
        shard.blindEpoch(),
        version,
        shard.version());
  }

  private static ShardMetadata withEpochs(ShardMetadata shard, long forcedEpoch, long blindEpoch) {
    return new ShardMetadata(
        shard.shard(),
        shard.keys(),
        shard.replicas(),
        shard.pending(),
        shard.leader(),
        shard.epoch(),
        shard.isr(),
        forcedEpoch,
        blindEpoch,
        shard.checkedAtVersion(),
        shard.version());
  }

  private static ShardMetadata with(
      ShardMetadata shard, int leader, long epoch, List<IsrMember> isr) {
    return new ShardMetadata(
        shard.shard(),
        shard.keys(),
        shard.replicas(),
        shard.pending(),
        leader,
        epoch,
        isr,
        shard.forcedEpoch(),
        shard.blindEpoch(),
        shard.checkedAtVersion(),
        shard.version());
  }
}
