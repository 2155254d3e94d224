package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.QuorumView;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the other nodes' wall clocks for the {@link ClusterClock}. One thread calls it, but the
 * answers may arrive on any.
 */
public final class ClockExchange {
  /** The period of {@link #askAll}. */
  public static final long ASK_EVERY_MILLIS = 5_000;

  private static final long TIMEOUT_MILLIS = 5_000;

  /** How long a start waits for more clocks, once the metadata quorum works. */
  private static final long PATIENCE_MILLIS = 5_000;

  /** The node's calls. */
  @FunctionalInterface
  public interface Host {
    /** Asks a node for its wall clock in milliseconds, and calls one of the two callbacks. */
    void readClock(int nodeId, long timeoutMillis, LongConsumer then, Runnable otherwise);
  }

  private final ClusterClock clock;
  private final int self;
  private final List<Integer> members;
  private final QuorumView quorum;
  private final Host host;
  private final Set<Integer> asked = new ConcurrentSkipListSet<>();
  private final Set<Integer> answered = new ConcurrentSkipListSet<>();

  private @Nullable Long patientUntilMillis;

  /**
   * @param members the configured members of the metadata quorum
   */
  public ClockExchange(
      ClusterClock clock, int self, List<Integer> members, QuorumView quorum, Host host) {
    this.clock = clock;
    this.self = self;
    this.members = members;
    this.quorum = quorum;
    this.host = host;
    answered.add(self);
  }

  public void askAll() {
    Set<Integer> others = others();
    clock.onNodes(others);
    others.forEach(this::ask);
  }

  /**
   * True if the shards may start their clocks: a majority of the members has answered, and no
   * further answer is needed to break a tie. Asks those that have not answered yet.
   */
  public boolean isSettled() {
    askNewNodes();
    long heard = members.stream().filter(answered::contains).count();
    if (heard == members.size() || (2 * heard > members.size() && !clock.isTied())) {
      return true;
    }
    if (quorum.controllerOrNone() == NodeMetadata.NONE) {
      patientUntilMillis = null;
      return false;
    }
    if (patientUntilMillis == null) {
      patientUntilMillis = clock.monotonicMillis.getAsLong() + PATIENCE_MILLIS;
    }
    return clock.monotonicMillis.getAsLong() - patientUntilMillis >= 0;
  }

  /** Asks the nodes that have not answered yet, so that they vote before a shard gets a leader. */
  public void askNewNodes() {
    others().stream().filter(nodeId -> !answered.contains(nodeId)).forEach(this::ask);
  }

  private Set<Integer> others() {
    Set<Integer> others = new TreeSet<>(members);
    others.addAll(quorum.current().nodes().keySet());
    others.remove(self);
    return others;
  }

  private void ask(int nodeId) {
    if (!asked.add(nodeId)) {
      return;
    }
    long askedMillis = clock.monotonicMillis.getAsLong();
    host.readClock(
        nodeId,
        TIMEOUT_MILLIS,
        wallMillis -> {
          clock.onAnswer(nodeId, wallMillis, askedMillis);
          answered.add(nodeId);
          asked.remove(nodeId);
        },
        () -> asked.remove(nodeId));
  }
}
