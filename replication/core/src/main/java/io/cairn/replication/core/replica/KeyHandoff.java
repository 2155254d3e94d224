package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part in handing keys to another shard: some of them in a split, all of them in a
 * merge. A merge begins with an {@link OutgoingCopy}. In both cases the leader pauses new writes
 * until all earlier writes are committed and answered. At that point every in-sync replica has the
 * whole log, so both parts of a split can start from it. Only then does the leader propose the
 * {@link SplitChange.Split} or the {@link MergeChange.Merge}.
 *
 * <p>Once sent, the proposal may be agreed at any time. So the leader accepts no write until the
 * metadata shows a new epoch, or a new version of the shard, which makes the proposal void.
 */
final class KeyHandoff {

  /**
   * How many ticks pass between planning a split and pausing writes. The nodes flush their stores
   * meanwhile, so that less is left to flush while calls wait.
   */
  private static final int NOTICE_TICKS = 20;

  /** The longest wait for the writes in flight, before the pause is given up. */
  private static final int PAUSE_TICKS = 10;

  /**
   * The ticks to wait before pausing writes again, if the writes in flight did not finish during
   * the last pause.
   */
  private static final int AGAIN_TICKS = 40;

  private final ReplicaContext context;
  private boolean pausing;

  /** The version of the shard's metadata in the newest proposal; 0 for none. */
  private long proposedVersion;

  /** The ticks since the last pause began or ended, or since the last proposal. */
  private int ticks = AGAIN_TICKS;

  /** How long the split has been planned, or the copy for the merge has been complete. */
  private int plannedTicks;

  /** Null unless the shard is to be merged. */
  private @Nullable OutgoingCopy copy;

  KeyHandoff(ReplicaContext context) {
    this.context = context;
  }

  /** True while new writes must wait. */
  boolean isPausing() {
    return pausing;
  }

  /**
   * True once the split or merge has been proposed. It may be agreed at any time, so nothing more
   * may be appended to the log.
   */
  boolean isSealed() {
    return pausing && proposedVersion > 0;
  }

  /** Begins copying the keys for a new merge plan, or drops the copy for an old plan. */
  void onMetadata(ClusterMetadata metadata, ShardMetadata agreed) {
    MergePlan plan = agreed.keys().mergePlan();
    ShardMetadata heir = plan == null ? null : metadata.heirOrNull(plan);
    NodeMetadata node = heir == null ? null : metadata.nodes().get(heir.leader());
    if (plan == null || node == null || plan.epoch() != agreed.epoch()) {
      copy = null;
    } else if (copy == null || !copy.plan().equals(plan)) {
      copy =
          new OutgoingCopy(context, plan, node.process(), metadata.keysOf(agreed).ranges().get(0));
    }
  }

  void onKeysRead(Input.KeysRead keys, Consumer<Effect> effects) {
    if (copy != null) {
      copy.onKeysRead(keys, effects);
    }
  }

  void onSliceAck(PeerMessage.SliceAck ack, Consumer<Effect> effects) {
    if (copy != null) {
      copy.onAck(ack, effects);
    }
  }

  private boolean isCopied() {
    return copy != null && copy.isComplete();
  }

  /** Call it with each tick, and whenever the metadata or the log may allow the next step. */
  void onTick(ShardMetadata agreed, boolean isTick, Consumer<Effect> effects) {
    if (copy != null && isTick) {
      copy.onTick(effects);
    }
    ticks += isTick ? 1 : 0;
    ShardKeys keys = agreed.keys();
    boolean isPlanned = (keys.splitAt() != null || isCopied()) && agreed.pending() == null;
    plannedTicks = isPlanned ? plannedTicks + (isTick ? 1 : 0) : 0;
    boolean isProposalOpen = proposedVersion == agreed.version();
    if (pausing) {
      boolean tooLong = ticks >= PAUSE_TICKS;
      if (!isProposalOpen && (!isPlanned || tooLong || proposedVersion > 0)) {
        pausing = false;
        proposedVersion = 0;
        ticks = 0;
      }
    } else if (isPlanned && (isCopied() || plannedTicks >= NOTICE_TICKS) && ticks >= AGAIN_TICKS) {
      pausing = true;
      ticks = 0;
    }
  }

  /**
   * Returns the change to propose now, or null.
   *
   * @param isAtRest true if everything in the log is committed and answered, and no accepted write,
   *     open transaction or {@link IncomingOffer} can add to the log
   */
  @Nullable MetadataChange nextOrNull(ShardMetadata agreed, boolean isAtRest) {
    boolean mayRepeat = ticks >= context.options().replication().proposalTicks();
    boolean isMerge = agreed.keys().mergePlan() != null;
    if (isMerge && (copy == null || copy.hasFailed()) && mayRepeat) {
      ticks = 0;
      return new MergeChange.PlanMerge(context.shard(), null);
    }
    boolean isDue = proposedVersion != agreed.version() || mayRepeat;
    ReplicaStatus status = context.status();

    if (!pausing || !isAtRest || !isDue || (isMerge && !isCopied())) {
      return null;
    }
    proposedVersion = agreed.version();
    ticks = 0;
    int self = context.self().nodeId();
    long lastEpoch = context.log().lastEpoch();
    return isMerge
        ? new MergeChange.Merge(
            context.shard(),
            self,
            status.epoch(),
            agreed.version(),
            lastEpoch,
            status.logEndOffset())
        : new SplitChange.Split(
            context.shard(),
            self,
            status.epoch(),
            agreed.version(),
            lastEpoch,
            status.logEndOffset(),
            context.log().lastRecordCrc());
  }
}
