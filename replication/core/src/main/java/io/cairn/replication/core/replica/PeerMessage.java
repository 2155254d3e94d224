package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.LogRecord;
import java.util.List;

/**
 * A message between two replicas of a shard; see docs/internals/cluster-protocol.md. Messages may
 * be lost, duplicated and reordered. The connection knows the sender.
 */
public sealed interface PeerMessage {

  /** The newest epoch that the sender knows. An answer repeats the epoch of its question. */
  long epoch();

  /**
   * A message to a leader, from a follower or, during a merge, from the leader of an adjacent
   * shard.
   */
  sealed interface ToLeader extends PeerMessage {}

  /** A message from the leader to a follower. */
  sealed interface ToFollower extends PeerMessage {}

  /**
   * A follower asks up to where its log is the same as the leader's.
   *
   * @param number the sequence number of this Join. The follower ignores the answer if its log or
   *     its leader has changed since this Join, because that answer could cut off what the follower
   *     has acknowledged since.
   * @param highWatermark the follower's high watermark. If the logs differ below it, the leader
   *     lacks something that was committed.
   * @param metadataVersion the newest version of the cluster metadata that the follower knows. An
   *     older version can no longer make the follower delete its replica.
   * @param clockMillis the time on the follower's {@link ShardClock}; 0 if it does not know it
   */
  record Join(
      long epoch,
      long number,
      List<EpochStart> history,
      long logEndOffset,
      long highWatermark,
      long metadataVersion,
      long clockMillis)
      implements ToLeader {
    /**
     * The number of low bits that count Joins or offers. The higher bits count how often the
     * process has reopened the replica. So an answer to an earlier replica, which had another log,
     * is never mistaken for an answer to the current replica.
     */
    static final int NUMBER_BITS = 40;

    public Join {
      history = List.copyOf(history);
    }

    /** Returns {@link RecoveredState#reopened} of the sender. */
    int reopened() {
      return (int) (number >>> NUMBER_BITS);
    }
  }

  /**
   * The answer to a {@link Join}.
   *
   * @param number the number of the Join
   * @param commonEndOffset the follower cuts off its log from here on
   * @param snapshotNeeded true if the leader has already trimmed the next records that the follower
   *     needs
   */
  record JoinAnswer(long epoch, long number, long commonEndOffset, boolean snapshotNeeded)
      implements ToFollower {}

  /**
   * Consecutive records of the leader's log. A heartbeat has none.
   *
   * @param highWatermark the leader's high watermark
   * @param round the number of the newest heartbeat round, by which the leader checks that it still
   *     leads
   * @param clockMillis the time on the {@link ShardClock} at the leader's last tick; 0 if the
   *     leader runs an older version, which does not send it
   * @param freshNanos the {@link Ack#tickNanos} of an earlier Ack from this follower. Everything
   *     committed by that time is below the high watermark. 0 if the leader does not know.
   * @param restTicks how long the leader may be silent because the shard is idle
   */
  record Append(
      long epoch,
      List<LogRecord> records,
      long highWatermark,
      long round,
      long clockMillis,
      long freshNanos,
      int restTicks)
      implements ToFollower {}

  /**
   * A promise: the sender has everything below the durable end on its disk, and will not cut it off
   * in this epoch.
   *
   * @param logEndOffset the end of the sender's log, from which the leader continues sending
   * @param round the newest {@link Append#round} that the sender has seen
   * @param tickNanos the time of the sender's last tick, on its own clock; 0 if the sender does not
   *     report it
   * @param reopened {@link RecoveredState#reopened} of the sender. The promise ends when the node
   *     deletes its replica.
   */
  record Ack(
      long epoch,
      long durableEndOffset,
      long logEndOffset,
      long round,
      long tickNanos,
      int reopened)
      implements ToLeader {}

  /**
   * A follower that has joined asks the leader to redo the writes that were cut off from the
   * follower's log. Any newer write of the same key wins over an offered write.
   *
   * @param number counts the offers of this follower. An offer that is repeated keeps its number.
   * @param cutOffset the follower's log was the same as the leader's up to here. A change of a key
   *     in the leader's log from here on is newer than the offer.
   * @param writes whole transactions. The writes of one key are in their original order.
   */
  record Offer(long epoch, long number, long cutOffset, List<OfferedWrite> writes)
      implements ToLeader {
    public Offer {
      writes = List.copyOf(writes);
    }
  }

  /**
   * The answer to an {@link Offer}. It lists the offered writes that the leader has placed, that
   * is, written again.
   *
   * @param number the number of the offer
   * @param outOfReach true if the leader no longer has the log to check for newer writes, and so
   *     places nothing
   * @param placedOffsets offsets, as in the offer, of the writes that have no newer value. They are
   *     committed as writes of the leader.
   */
  record OfferAnswer(long epoch, long number, boolean outOfReach, List<Long> placedOffsets)
      implements ToFollower {
    public OfferAnswer {
      placedOffsets = List.copyOf(placedOffsets);
    }
  }

  /**
   * Some keys of a shard that is being merged, sent by its leader to the leader of the adjacent
   * shard that receives them.
   *
   * @param epoch the epoch of the receiving shard
   * @param shard the shard that is being merged
   * @param shardEpoch its epoch
   * @param number counts the slices of the copy. A slice that is repeated keeps its number.
   * @param operations one IMPORT for each key, or one NO_OP if the shard has no keys
   */
  record Slice(long epoch, int shard, long shardEpoch, long number, List<byte[]> operations)
      implements ToLeader {
    public Slice {
      operations = List.copyOf(operations);
    }
  }

  /**
   * The shard that receives the keys in a merge has committed a {@link Slice}.
   *
   * @param epoch the epoch of the shard that is being merged
   * @param shard the receiving shard
   * @param shardEpoch its epoch
   */
  record SliceAck(long epoch, int shard, long shardEpoch, long number) implements ToLeader {}

  /** The answer to a message from an older epoch. It only carries the newer epoch. */
  record StaleEpoch(long epoch) implements PeerMessage {}
}
