package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the votes of the quorum's members on one question. Thread-safe. */
public final class MemberPoll {

  private final Set<Integer> members;
  private final AtomicInteger untilAgreed;
  private final AtomicInteger untilRefused;
  private final Runnable onAgreed;
  private final Runnable onRefused;

  /**
   * Exactly one callback runs, as soon as the result is certain. Without members that is at once.
   */
  public MemberPoll(Set<Integer> members, Runnable onAgreed, Runnable onRefused) {
    this.members = members;
    this.onAgreed = onAgreed;
    this.onRefused = onRefused;
    untilAgreed = new AtomicInteger(ShardMetadata.majority(members.size()));
    untilRefused = new AtomicInteger(members.size() - untilAgreed.get() + 1);
    if (members.isEmpty()) {
      onRefused.run();
    }
  }

  /** Call it once for each node. The vote of a node outside the quorum does not count. */
  public void onVote(int nodeId, boolean agrees) {
    if (members.contains(nodeId) && (agrees ? untilAgreed : untilRefused).decrementAndGet() == 0) {
      (agrees ? onAgreed : onRefused).run();
    }
  }
}
