package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Failed;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.FolderCheck;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.node.Parts;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in the protection against mistakes of operators. */
final class OperatorBug {
  /**
   * The last process that registers with a node's id replaces that node, even if it is still
   * running.
   */
  static final PlantedBug RUNNING_NODE_REPLACED =
      new PlantedBug(
          "a copy has taken the place of node",
          PLAIN.with(OPERATOR_FAULTS),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              if (change instanceof Register register) {
                NodeMetadata known = metadata.nodes().get(register.process().nodeId());
                if (known != null
                    && known.alive()
                    && metadata.apply(new Failed(known.process(), List.of()))
                        instanceof ChangeResult.Applied failed) {
                  return failed.metadata().apply(change);
                }
              }
              return metadata.apply(change);
            }
          });

  /** A node with a new address is refused for ever, because the cluster knows the old one. */
  static final PlantedBug MOVED_NODE_REFUSED =
      new PlantedBug(
          "60 s after the last fault: ",
          PLAIN.with(OPERATOR_FAULTS),
          new Parts() {
            @Override
            public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
              if (change instanceof Register register) {
                NodeMetadata known = metadata.nodes().get(register.process().nodeId());
                if (known != null && !known.endpoints().equals(register.endpoints())) {
                  return new ChangeResult.Refused(ChangeResult.Refusal.NODE_RUNS, "it moved");
                }
              }
              return metadata.apply(change);
            }
          });

  /** A node creates a missing folder of a shard again, and keeps its identity. */
  static final PlantedBug MISSING_FOLDER_MADE_ANEW =
      new PlantedBug(
          "I5: fsynced records are missing after a restart",
          PLAIN.with(OPERATOR_FAULTS),
          new Parts() {
            @Override
            public FolderCheck folder(@Nullable String owner, String self, boolean heldData) {
              return FolderCheck.of(owner, self, false);
            }
          });

  /** A follower refuses records that are larger than its own limit. */
  static final PlantedBug LARGER_RECORD_NOT_TAKEN =
      new PlantedBug(
          "60 s after the last fault: ",
          PLAIN.with(OPERATOR_FAULTS),
          MutantMachine.parts(setup ->
              new MutantMachine(setup) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  boolean tooLarge =
                      input instanceof Input.Received received
                          && received.message() instanceof PeerMessage.Append append
                          && append.records().stream()
                              .mapToInt(LogRecord::lengthBytes)
                              .anyMatch(length -> length > setup.options().maxRecordBytes());
                  if (!tooLarge) {
                    super.step(input, effects);
                  }
                }
              }));

  private OperatorBug() {}
}
