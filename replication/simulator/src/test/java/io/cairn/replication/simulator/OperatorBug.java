package io.cairn.replication.simulator;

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
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in the protection against mistakes of operators. */
enum OperatorBug implements PlantedBug {
  /**
   * The last process that registers with a node's id replaces that node, even if it is still
   * running.
   */
  RUNNING_NODE_REPLACED(
      100,
      "a copy has taken the place of node",
      new Parts() {
        @Override
        public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
          if (change instanceof Register register) {
            NodeMetadata known = metadata.nodes().get(register.nodeId());
            if (known != null
                && known.alive()
                && metadata.apply(
                        new Failed(known.nodeId(), known.storeId(), known.incarnation(), List.of()))
                    instanceof ChangeResult.Applied failed) {
              return failed.metadata().apply(change);
            }
          }
          return metadata.apply(change);
        }
      }),
  /** A node with a new address is refused for ever, because the cluster knows the old one. */
  MOVED_NODE_REFUSED(
      100,
      "60 s after the last fault: ",
      new Parts() {
        @Override
        public ChangeResult apply(ClusterMetadata metadata, MetadataChange change) {
          if (change instanceof Register register) {
            NodeMetadata known = metadata.nodes().get(register.nodeId());
            if (known != null && !known.endpoints().equals(register.endpoints())) {
              return new ChangeResult.Refused(ChangeResult.Refusal.NODE_RUNS, "it moved");
            }
          }
          return metadata.apply(change);
        }
      }),
  /** A node creates a missing folder of a shard again, and keeps its identity. */
  MISSING_FOLDER_MADE_ANEW(
      100,
      "I5: forced records are missing after a restart",
      new Parts() {
        @Override
        FolderCheck folder(@Nullable String owner, String self, boolean heldData) {
          return FolderCheck.of(owner, self, false);
        }
      }),
  /** A follower refuses records that are larger than its own limit. */
  LARGER_RECORD_NOT_TAKEN(
      200,
      "60 s after the last fault: ",
      MutantMachine.parts(
          (self, options, start) ->
              new MutantMachine(self, options, start) {
                @Override
                public void step(Input input, Consumer<Effect> effects) {
                  boolean tooLarge =
                      input instanceof Input.Received received
                          && received.message() instanceof PeerMessage.Append append
                          && append.records().stream()
                              .mapToInt(LogRecord::lengthBytes)
                              .anyMatch(length -> length > options.maxRecordBytes());
                  if (!tooLarge) {
                    super.step(input, effects);
                  }
                }
              }));

  private final int seeds;
  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  OperatorBug(int seeds, String expected, Parts parts) {
    this.seeds = seeds;
    this.expected = expected;
    this.parts = parts;
  }

  @Override
  public int seeds() {
    return seeds;
  }

  @Override
  public String expected() {
    return expected;
  }

  @Override
  public Parts parts() {
    return parts;
  }
}
