package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReadLease;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The promises that this replica gave to leaders. With each acknowledgement it promises that, if it
 * becomes leader, it confirms nothing while the earlier leader's read lease may be valid.
 *
 * <p>A promise counts from the next tick on. So it may end late, but never early. The node's
 * previous process may also have given a promise, so every process assumes one at its start.
 */
final class LeasePromises {
  private static final ProcessId UNKNOWN = new ProcessId(NodeMetadata.NONE, new UUID(0, 0), 0);

  private record Promise(ProcessId leader, long sinceNanos) {}

  /** The leaders that got a promise since the last tick. */
  private final List<ProcessId> fresh = new ArrayList<>(List.of(UNKNOWN));

  private final List<Promise> promises = new ArrayList<>();
  private long nowNanos;

  void give(ProcessId leader) {
    if (!fresh.contains(leader)) {
      fresh.add(leader);
    }
  }

  void onTick(long now) {
    nowNanos = now;
    promises.removeIf(promise ->
        fresh.contains(promise.leader()) || now - promise.sinceNanos() > ReadLease.maxWaitNanos());
    fresh.forEach(leader -> promises.add(new Promise(leader, now)));
    fresh.clear();
  }

  /**
   * Ends the promise to a former leader that is now a follower, and so no longer uses its read
   * lease. Earlier leaders without a promise from this replica have no valid lease either: this
   * replica entered the ISR after their epochs, and a leader admits no replica before the earlier
   * leases have expired.
   */
  void release(ProcessId leader) {
    fresh.remove(leader);
    promises.removeIf(promise -> promise.leader().equals(leader));
  }

  /**
   * @param waitNanos how long a promise lasts; 0 if there never was a lease
   */
  boolean areOver(long waitNanos) {
    return waitNanos == 0
        || (fresh.isEmpty()
            && promises.stream().allMatch(each -> nowNanos - each.sinceNanos() >= waitNanos));
  }
}
