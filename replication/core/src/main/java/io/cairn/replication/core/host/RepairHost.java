package io.cairn.replication.core.host;

import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operations that {@link ReplicaRepairs} needs from its node. No method blocks.
 *
 * <p>{@link #stop}, {@link #copy}, {@link #reopen} and {@link #discard} only begin a job. When it
 * has ended, the node calls {@link ReplicaRepairs#onJobEnded}, but not from within these methods.
 */
public interface RepairHost {

  /** The result of a job. */
  enum Outcome {
    DONE,
    /** It may succeed later. */
    FAILED,
    /** The files that the job needs are damaged: the leader's for a copy, else this node's. */
    DAMAGED
  }

  /** Returns the shards in which this node has found damage, held or not, in order. */
  List<Integer> damaged();

  /** Returns null unless the shard is held. */
  @Nullable ReplicaStatus statusOrNull(int shard);

  /**
   * Passes {@link Input.Damaged} to the replica and closes it. Its files stay. Fails if the replica
   * had already stopped for another reason.
   */
  void stop(int shard);

  /**
   * Fetches a copy of the shard's store, verifies it, and keeps it beside the damaged files. The
   * copy must contain all that the leader's log had when the job began, and be of this epoch.
   */
  void copy(ShardMetadata shard);

  /** Opens a stopped replica: on its copy if it has one, else on its own files. */
  void reopen(int shard);

  /** Deletes the files of a stopped replica. */
  void discard(int shard);

  /** Proposes a change whose result will show in the metadata. */
  void propose(IsrChange change);

  /** Asks a process whether it runs, and proposes the change only if it answers. */
  void proposeIfRunning(ProcessId process, IsrChange change);
}
