package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.world.Network;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The wiring of the search for safety bugs. The {@link Authority} is the controller, and the {@link
 * Network} loses, repeats and reorders messages. Nodes do not measure their links.
 */
final class CentralWiring implements Wiring {
  private final SimulatedProcess process;
  private final Cluster cluster;
  private final Network network;
  private final int place;

  CentralWiring(SimulatedProcess process) {
    this.process = process;
    cluster = process.cluster;
    network = process.world.network;
    place = process.node().place();
  }

  @Override
  public void tick() {
    sendHeartbeat();
    if (process.isListening()) {
      cluster.connections.dial(process);
    }
  }

  @Override
  public void askForMetadata() {
    sendHeartbeat();
  }

  private void sendHeartbeat() {
    Heartbeat heartbeat = process.agent().heartbeat();
    toAuthority(() -> cluster.authority.onHeartbeat(process, heartbeat));
  }

  @Override
  public void onMetadata(ClusterMetadata metadata) {}

  @Override
  public void propose(MetadataChange change) {
    toAuthority(() -> cluster.authority.onProposal(change, result -> {}));
  }

  @Override
  public void propose(MetadataChange change, Consumer<@Nullable ChangeResult> onAnswer) {
    Consumer<ChangeResult> answer =
        result ->
            network.deliver(
                Network.AUTHORITY, place, () -> process.schedule(0, () -> onAnswer.accept(result)));
    toAuthority(() -> cluster.authority.onProposal(change, answer));
  }

  private void toAuthority(Runnable arrival) {
    network.deliver(place, Network.AUTHORITY, arrival);
  }

  @Override
  public void proposeIsr(int shard, @Nullable AlterIsr change) {
    if (change != null) {
      cluster.truth.shard(shard).onProposal(change);
      process.moves.prepare(
          change,
          () -> propose(process.chance.coin() ? change : new IsrBatch(List.of(change), List.of())));
    }
  }

  @Override
  public void leave() {
    toAuthority(() -> cluster.authority.onLeaving(process.self()));
  }

  @Override
  public void send(ProcessId to, int shard, PeerMessage message) {
    cluster.connections.send(process, to, shard, message);
  }

  @Override
  public void sendOnce(SimulatedNode to, Runnable arrival) {
    network.deliverOnce(place, to.place(), arrival);
  }

  @Override
  public void call(SimulatedNode to, Consumer<Executor> request) {
    Executor back = answer -> network.deliver(to.place(), place, answer);
    network.deliver(place, to.place(), () -> request.accept(back));
  }
}
