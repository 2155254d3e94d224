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
 * Polls the other nodes' wall clocks and passes the readings to the {@link ClusterClock}. It also
 * tells a starting node when it has enough readings to trust the cluster's time ({@link
 * #isSettled}). One thread calls it, but the answers may arrive on any thread.
 */
public final class ClockExchange {
  /** The period of {@link #askAll}. */
  public static final long ASK_EVERY_MILLIS = 5_000;

  private static final long TIMEOUT_MILLIS = 5_000;

  /** How long a starting node waits for more readings, once the metadata quorum works. */
  private static final long PATIENCE_MILLIS = 5_000;

  /** The network call that the node provides. */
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

  /** The nodes with an outstanding request. Each gets one request at a time. */
  private final Set<Integer> inFlight = new ConcurrentSkipListSet<>();

  /** The nodes that have answered at least once, and this node. */
  private final Set<Integer> answered = new ConcurrentSkipListSet<>();

  /** When {@link #isSettled} stops waiting for more answers; null while there is no controller. */
  private @Nullable Long waitDeadlineMillis;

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
   * True if this node has enough readings to trust the cluster's time, so that its shards may start
   * their clocks. That is so if all members have answered, or if a majority has and their clocks
   * are not evenly split between two times. The node also stops waiting once the metadata quorum
   * has worked for {@link #PATIENCE_MILLIS}. Each call asks the nodes that have not answered yet.
   */
  public boolean isSettled() {
    askNewNodes();
    long heard = members.stream().filter(answered::contains).count();
    if (heard == members.size() || (2 * heard > members.size() && !clock.isTied())) {
      return true;
    }
    if (quorum.controllerOrNone() == NodeMetadata.NONE) {
      waitDeadlineMillis = null;
      return false;
    }
    if (waitDeadlineMillis == null) {
      waitDeadlineMillis = clock.monotonicMillis.getAsLong() + PATIENCE_MILLIS;
    }
    return clock.monotonicMillis.getAsLong() - waitDeadlineMillis >= 0;
  }

  /**
   * Asks the nodes that have not answered yet, so that their clocks count towards the cluster's
   * time before a shard gets a leader.
   */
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
    if (!inFlight.add(nodeId)) {
      return;
    }
    long askedMillis = clock.monotonicMillis.getAsLong();
    host.readClock(
        nodeId,
        TIMEOUT_MILLIS,
        wallMillis -> {
          clock.onAnswer(nodeId, wallMillis, askedMillis);
          answered.add(nodeId);
          inFlight.remove(nodeId);
        },
        () -> inFlight.remove(nodeId));
  }
}
