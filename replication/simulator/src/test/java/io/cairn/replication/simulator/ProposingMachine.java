package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link MutantMachine} that can pass made-up metadata to the real replica, as if it were agreed.
 */
class ProposingMachine extends MutantMachine {

  @Nullable ClusterMetadata metadata;

  ProposingMachine(Setup setup) {
    super(setup);
  }

  @Override
  public void step(Input input, Consumer<Effect> effects) {
    if (input instanceof Input.MetadataChanged changed) {
      metadata = changed.metadata();
    }
    super.step(input, effects);
    if (input instanceof Input.Received received
        && received.message() instanceof PeerMessage.Ack ack
        && ack.epoch() == status().epoch()
        && leads()) {
      onAck(received.from(), ack, effects);
    }
  }

  void onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {}

  private @Nullable ShardMetadata shardOrNull() {
    return metadata == null ? null : metadata.shards().get(setup.shard());
  }

  /** Proposes the agreed ISR plus one more member. */
  void proposeAlso(ProcessId added, Consumer<Effect> effects) {
    ShardMetadata shard = shardOrNull();
    if (shard == null || metadata == null || shard.epoch() != status().epoch()) {
      return;
    }
    List<ProcessId> isr = new ArrayList<>();
    for (IsrMember member : shard.isr()) {
      isr.add(ClusterBug.node(metadata, member.nodeId()).process());
    }
    isr.add(added);
    effects.accept(
        new Effect.ProposeIsr(
            new AlterIsr(
                setup.shard(), setup.self().nodeId(), shard.epoch(), shard.version(), isr)));
  }

  /** Shows the replica this ISR as if it were agreed, with the next version. */
  void pretend(List<IsrMember> isr, Consumer<Effect> effects) {
    ShardMetadata shard = shardOrNull();
    if (shard == null || metadata == null || shard.epoch() != status().epoch()) {
      return;
    }
    ShardMetadata other =
        new ShardMetadata(
            shard.shard(),
            shard.keys(),
            shard.replicas(),
            shard.pending(),
            shard.leader(),
            shard.epoch(),
            isr,
            shard.forcedEpoch(),
            shard.blindEpoch(),
            shard.checkedAtVersion(),
            shard.version() + 1);
    TreeMap<Integer, ShardMetadata> shards = new TreeMap<>(metadata.shards());
    shards.put(setup.shard(), other);
    super.step(
        new Input.MetadataChanged(
            new ClusterMetadata(
                metadata.version(),
                metadata.level(),
                metadata.settings(),
                metadata.nodes(),
                shards,
                metadata.forgotten(),
                metadata.former()),
            0,
            0,
            0),
        effects);
  }

  List<IsrMember> agreedIsr() {
    ShardMetadata shard = shardOrNull();
    return shard == null ? List.of() : shard.isr();
  }
}
