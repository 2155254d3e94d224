package io.cairn.node.quorum;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingAnswer.Founding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the members that answer on their peer port but not on their metadata port, while that may
 * be what keeps the cluster from working. Used only by the quorum's thread.
 */
final class ClosedPorts {
  private static final Logger LOG = LoggerFactory.getLogger(ClosedPorts.class);

  /**
   * The rounds in a row in which a member must run and be silent. Its silence may have begun while
   * it was down, and a busy member may answer late.
   */
  private static final int ROUNDS = 4;

  private final List<NodeConfig.Member> others;
  private final Set<Integer> running = new HashSet<>();
  private final Map<Integer, Integer> silentRounds = new HashMap<>();
  private volatile List<String> problems = List.of();

  ClosedPorts(List<NodeConfig.Member> others) {
    this.others = others;
  }

  /**
   * Notes a member's answer on its peer port. A restarted member answers there long before it opens
   * its metadata port.
   */
  void onAnswer(int nodeId, FoundingAnswer answer) {
    if (answer.getStarting() || answer.getFounding() == Founding.FOUNDING_NOT_BEGUN) {
      running.remove(nodeId);
    } else {
      running.add(nodeId);
    }
  }

  void onNoAnswer(int nodeId) {
    running.remove(nodeId);
  }

  /** Called instead of {@link #onRound} while the cluster works. */
  void reset() {
    running.clear();
    silentRounds.clear();
    problems = List.of();
  }

  /** Called each second with the members whose metadata port does not answer. */
  void onRound(Set<Integer> unreached) {
    // Without a majority the cause lies elsewhere, and a member may not have opened its port yet.
    boolean majorityRuns = 2 * (running.size() + 1) > others.size() + 1;
    List<String> found = new ArrayList<>();
    for (NodeConfig.Member other : others) {
      int nodeId = other.nodeId();
      if (!majorityRuns || !running.contains(nodeId) || !unreached.contains(nodeId)) {
        silentRounds.remove(nodeId);
      } else if (silentRounds.merge(nodeId, 1, Integer::sum) >= ROUNDS) {
        found.add(sentence(other));
      }
    }
    found.stream().filter(problem -> !problems.contains(problem)).forEach(LOG::warn);
    problems = List.copyOf(found);
  }

  private static String sentence(NodeConfig.Member other) {
    return "Node "
        + other.nodeId()
        + " runs, but does not answer on its metadata port ("
        + new Address(other.peer().host(), other.metadataPort())
        + "). Open TCP port "
        + other.metadataPort()
        + " between all members, in both directions. If it is open, see that node's log.";
  }

  /** May be called from any thread. */
  List<String> problems() {
    return problems;
  }
}
