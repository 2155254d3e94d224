package io.cairn.replication.metadata;

import io.cairn.replication.metadata.RatisOptions.Peer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out which other members of the metadata quorum this node can reach. It runs a {@link
 * MemberMonitor} for each of them, which probes that member's connections, on a thread that never
 * waits for the disk. Any thread may read the results, without blocking.
 */
final class QuorumMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumMonitor.class);
  private static final long TICK_MILLIS = 1_000 / MemberMonitor.TICKS_PER_SECOND;

  private final int self;
  private final Map<Peer, MemberMonitor> watches = new HashMap<>(); // guarded by this
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(RatisSupervisor.daemon("cairn-metadata-watch"));

  /**
   * The number of ticks in a row at which this node was in the list of members. A node that joins
   * is not in that list until it has been added.
   */
  private long ticksAsMember; // guarded by this

  private volatile boolean voting;
  private volatile boolean cutOff;
  private volatile Set<Integer> unreached = Set.of();

  QuorumMonitor(int self) {
    this.self = self;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the task handles its own failure
  void start(Supplier<List<Peer>> members, Function<Peer, MemberMonitor.Connections> connections) {
    thread.scheduleWithFixedDelay(
        () -> {
          try {
            tick(members.get(), connections);
          } catch (RuntimeException failed) {
            LOG.warn("the connections of the metadata quorum were not checked", failed);
          }
        },
        0,
        TICK_MILLIS,
        TimeUnit.MILLISECONDS);
  }

  private synchronized void tick(
      List<Peer> members, Function<Peer, MemberMonitor.Connections> connections) {
    if (thread.isShutdown()) {
      return;
    }
    watches.forEach((member, watch) -> {
      if (!members.contains(member)) {
        watch.close();
      }
    });
    watches.keySet().retainAll(members);
    Set<Integer> silent = new HashSet<>();
    for (Peer member : members) {
      if (member.nodeId() != self) {
        MemberMonitor watch =
            watches.computeIfAbsent(member, connections.andThen(MemberMonitor::new));
        watch.tick();
        if (watch.isUnreached()) {
          silent.add(member.nodeId());
        }
      }
    }
    unreached = Set.copyOf(silent);
    cutOff = !silent.isEmpty() && 2 * silent.size() >= members.size();
    // Every member but this node has a watch, so the sizes differ if the list has this node.
    boolean isMember = watches.size() < members.size();
    ticksAsMember = isMember ? ticksAsMember + 1 : 0;
    voting = ticksAsMember > MemberMonitor.UNREACHED_TICKS;
  }

  /**
   * True once this node has run as a member for 3 s, which gives the other members time to notice
   * it.
   */
  boolean isVoting() {
    return voting;
  }

  /** True if at least half of all members do not answer, so that this one cannot be elected. */
  boolean isCutOff() {
    return cutOff;
  }

  /** Returns the node ids of the members that have not answered for several seconds. */
  Set<Integer> unreached() {
    return unreached;
  }

  @Override
  public synchronized void close() {
    thread.shutdown();
    watches.values().forEach(MemberMonitor::close);
    voting = false;
    unreached = Set.of();
  }
}
