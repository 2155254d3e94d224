package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** How a process reaches the other nodes and the metadata quorum. Any message may get lost. */
sealed interface Wiring permits CentralWiring, MemberWiring {
  void tick();

  /** A replica has got an input other than a tick. */
  default void onInput(Input input) {}

  /** Called while the process waits for its first metadata. */
  void askForMetadata();

  void onMetadata(ClusterMetadata metadata);

  /** Proposes a change whose result the caller will see in the metadata. */
  default void propose(MetadataChange change) {
    propose(change, result -> {});
  }

  /** Proposes a change. The answer may be null, or never come. */
  void propose(MetadataChange change, Consumer<@Nullable ChangeResult> onAnswer);

  /** Proposes the ISR that a leader asks for; null if nothing of it remains. */
  void proposeIsr(int shard, @Nullable AlterIsr change);

  /** Announces that the process is stopping. */
  void leave();

  void send(ProcessId to, int shard, PeerMessage message);

  /** Sends a message of a two-phase commit, which never arrives twice. */
  void sendOnce(SimulatedNode to, Runnable arrival);

  /** Calls another node. The request runs there, and gets the way back for its answer. */
  void call(SimulatedNode to, Consumer<Executor> request);
}
