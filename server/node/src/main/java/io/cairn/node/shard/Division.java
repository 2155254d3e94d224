package io.cairn.node.shard;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the new shard of a division. The old and the new shard begin with the same log. So if a
 * node's log of the old shard ends exactly at the division, the node copies the old store. That
 * takes little time and no space, because the two stores share their files. Any other node fetches
 * the data later, like a replica that has fallen behind.
 */
final class Division {
  private static final Logger LOG = LoggerFactory.getLogger(Division.class);
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final Shard divided;
  private final ShardKeys.Origin place;
  private final Engines engines;
  private final BooleanSupplier stopping;

  /**
   * @param divided the old shard, which does not know of the division yet
   * @param place the point in the old shard's log at which it was divided
   */
  Division(Shard divided, ShardKeys.Origin place, Engines engines, BooleanSupplier stopping) {
    this.divided = divided;
    this.place = place;
    this.engines = engines;
    this.stopping = stopping;
  }

  /**
   * Prepares the data of the new shard, if this node has it.
   *
   * @param isMember true if the cluster counts on this node for the data
   */
  void prepare(int shard, boolean isMember) throws IOException {
    if (!place.isEndOf(divided.log())) {
      // A disk restored from an old copy lacks records. The new shard's leader notices that.
      Invariant.check(
          !isMember || divided.status().role() == ReplicaStatus.Role.RECOVERING,
          "an in-sync replica has the log up to the division; place, log end",
          place,
          divided.log().endOffset());
      LOG.info("Shard {} was divided from shard {}, and will be copied", shard, divided.number());
      return;
    }
    await(() -> divided.status().durableEndOffset() >= place.endOffset(), stopping);
    divided.onCommitted(place.endOffset());
    await(() -> divided.status().appliedOffset() >= place.endOffset(), stopping);
    engines.prepareSnapshot(shard, divided::copyStore);
    LOG.info(
        "Shard {} was divided from shard {} at offset {}",
        shard,
        divided.number(),
        place.endOffset());
  }

  /**
   * @throws IllegalStateException if the node stops meanwhile
   */
  static void await(BooleanSupplier condition, BooleanSupplier stopping) {
    while (!condition.getAsBoolean()) {
      if (stopping.getAsBoolean()) {
        throw new IllegalStateException("the node stops");
      }
      LockSupport.parkNanos(Division.class, CHECK_NANOS);
    }
  }
}
