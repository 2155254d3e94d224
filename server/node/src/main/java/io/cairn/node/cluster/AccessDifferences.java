package io.cairn.node.cluster;

import io.cairn.peer.v1.AccessAnswer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the other nodes whose access file has differed from this node's for too long. Thread-safe.
 */
final class AccessDifferences {
  private static final Logger LOG = LoggerFactory.getLogger(AccessDifferences.class);

  /** Files differ for a while when they are replaced on one node after the other. */
  static final int TOLERATED_COMPARISONS = 5;

  private final int self;
  private final Map<Integer, Integer> timesInARow = new HashMap<>();
  private final Map<Integer, String> problems = new TreeMap<>();

  AccessDifferences(int self) {
    this.self = self;
  }

  /**
   * @param theirs null if the node has not reported its file
   */
  synchronized void onCompared(int nodeId, AccessAnswer own, @Nullable AccessAnswer theirs) {
    if (theirs == null || agree(own, theirs)) {
      timesInARow.remove(nodeId);
      problems.remove(nodeId);
    } else if (own.getDigest().isEmpty() || theirs.getDigest().isEmpty()) {
      report(
          nodeId,
          "Node "
              + (own.getDigest().isEmpty() ? self : nodeId)
              + " has no access file, unlike others, so anybody can use the shards that it has: set"
              + " access.file there, and restart it.");
    } else if (timesInARow.merge(nodeId, 1, Integer::sum) > TOLERATED_COMPARISONS) {
      report(
          nodeId,
          "Nodes "
              + Math.min(self, nodeId)
              + " and "
              + Math.max(self, nodeId)
              + " use different access files, so rights depend on the shard: give all nodes the"
              + " same file.");
    } else {
      problems.remove(nodeId);
    }
  }

  /**
   * While an open cluster gets its first file, that file allows everything, as having none does.
   */
  private static boolean agree(AccessAnswer own, AccessAnswer theirs) {
    return (own.getDigest().isEmpty() || theirs.getDigest().isEmpty())
        ? own.getOpen() && theirs.getOpen()
        : own.getDigest().equals(theirs.getDigest());
  }

  private void report(int nodeId, String problem) {
    if (!problems.containsValue(problem)) {
      LOG.warn("{}", problem);
    }
    problems.put(nodeId, problem);
  }

  synchronized void forgetAllBut(Collection<Integer> nodeIds) {
    timesInARow.keySet().retainAll(nodeIds);
    problems.keySet().retainAll(nodeIds);
  }

  synchronized List<String> problems() {
    return problems.values().stream().distinct().toList();
  }
}
