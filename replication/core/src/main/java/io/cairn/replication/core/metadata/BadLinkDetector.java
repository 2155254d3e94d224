package io.cairn.replication.core.metadata;

import io.cairn.replication.core.link.HealthySet;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkView;
import io.cairn.replication.core.metadata.StandAsidePolicy.Reason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the nodes whose network links are bad, for {@link StandAsidePolicy}, as {@link
 * SlowDiskDetector} does for disks. With each tick it computes two {@link HealthySet}s: the
 * <i>connected</i> nodes have no broken link between them, and the <i>quick</i> nodes have no slow
 * link either.
 *
 * <p>A node is <i>at fault</i> once it has been <i>outside</i> one of these sets for a while. It is
 * cleared after a quiet period inside, which grows each time that its process relapses. A node is
 * not blamed for trouble that its own startup or a process pause explains. Not thread-safe.
 *
 * <p>Each set must include a majority of the <i>members</i> of the metadata quorum, and is empty if
 * there is no such set. A node is <i>cut off</i> while a connected set exists without it. A
 * <i>distant</i> node is one at another site, which is not blamed for slow links. A node is
 * <i>alive</i> if the metadata does not count it as failed. Times are in ticks of 50 ms.
 */
final class BadLinkDetector {

  /**
   * A link is slow from this delay on, if it is also {@link #TIMES_SLOWER} times slower than the
   * links within the fastest majority.
   */
  private static final long SLOW_MICROS = 20_000;

  private static final int TIMES_SLOWER = 4;

  /** The quiet period after the first fault, the second, and so on: from a second to a minute. */
  private static final List<Integer> QUIET_TICKS = List.of(20, 200, 400, 800, 1_200);

  /**
   * The quiet period also lasts at least as long as the node was outside, up to this limit. A
   * flapping link is likely to fail again within that time.
   */
  private static final int LONG_FAULT_TICKS = 100;

  /** A fault after two good minutes is no relapse. */
  private static final int RELAPSE_TICKS = 2_400;

  /** The least time for which a link must be slow before its node is at fault. */
  private static final int SLOW_AFTER_TICKS = 40;

  /** The time that a new process may take to connect. */
  private static final int STARTING_TICKS = 200;

  /**
   * The most that remains of {@link #STARTING_TICKS} once the metadata marks the process as alive.
   * It is not 0, because a node that a shard needs is marked at once, and the others may only then
   * learn of it, connect, and report that.
   */
  private static final int CONNECTING_TICKS = 60;

  /**
   * A pause of a process excuses its links only until they have been bad, without a break, for this
   * much longer than its longest recent pause.
   */
  private static final int EXCUSED_TICKS = 100;

  private final LinkView view;
  private final SlowDiskDetector disks;
  private final Map<Integer, Probation> probations = new TreeMap<>();

  /** The largest set without a broken link; empty if no majority of the members is connected. */
  private SortedSet<Integer> connected = new TreeSet<>();

  BadLinkDetector(LinkView view, SlowDiskDetector disks) {
    this.view = view;
    this.disks = disks;
  }

  /**
   * Recomputes the sets from the newest reports, and updates the fault of each node.
   *
   * @param timeoutTicks how long a node must be outside the set before it is at fault. Reports
   *     arrive one by one, and the first may point to the wrong end of a link.
   */
  void tick(int ticks, int timeoutTicks, ClusterMetadata metadata, StandAsidePolicy.Quorum quorum) {
    probations.keySet().retainAll(metadata.nodes().keySet());
    for (NodeMetadata node : metadata.nodes().values()) {
      Probation known = probations.get(node.nodeId());
      if (known == null || !known.process.equals(node.process())) {
        probations.put(node.nodeId(), new Probation(node.process()));
      }
    }
    // Of two equally large sets, the one with the earlier node in this list wins: first the nodes
    // with a good disk, then the controller, then those that are alive. All nodes share these
    // facts, so they agree, and little has to move.
    List<Integer> running =
        metadata.nodes().values().stream()
            .filter(node -> view.isRunning(node.nodeId()))
            .sorted(
                Comparator.comparing((NodeMetadata node) -> disks.isAtFault(node.nodeId()))
                    .thenComparing(node -> node.nodeId() != quorum.controller())
                    .thenComparing(node -> !node.alive()))
            .map(NodeMetadata::nodeId)
            .toList();
    Set<Integer> quick = quickOf(running, metadata, quorum.members());
    // Lossy links break now and then. While they are broken, the nodes behind them must not form
    // the connected set and push a quick node out of it. So a node with a broken link to a quick
    // node is no candidate.
    List<Integer> candidates = new ArrayList<>(running);
    quick.forEach(kept -> candidates.removeIf(other -> view.isBroken(kept, other)));
    connected = choose(candidates, metadata, quorum.members(), view::isBroken);
    if (connected.size() < running.size() && connected.stream().allMatch(view::hasJustStopped)) {
      connected = new TreeSet<>(); // the last reports of a stopped majority blame nobody
    }
    Set<Integer> closed = closedToClients(quorum.members());
    int slowTicks = Math.max(SLOW_AFTER_TICKS, 2 * timeoutTicks);
    List<Integer> outvoted = running.stream().filter(this::isOutvotedByFaulty).toList();
    probations.forEach((nodeId, probation) -> {
      boolean isQuick = quick.isEmpty() || quick.contains(nodeId);
      probation.tick(ticks, metadata.isAlive(nodeId));
      probation.closedTicks = closed.contains(nodeId) ? probation.closedTicks + ticks : 0;
      boolean runs = view.isRunning(nodeId) && !view.hasJustStopped(nodeId);
      probation.runningTicks = runs ? probation.runningTicks + ticks : 0;
      probation.isDistant =
          switch (view.distant(nodeId)) {
            case TRUE -> true;
            case FALSE -> false;
            case UNSET -> !isQuick && isSecondZone(nodeId, quick, metadata);
          };
      probation.onStalled(view.stalledTicks(nodeId), view.pauseTicks(nodeId));
      probation.cutOffTicks = isCutOff(nodeId) ? probation.cutOffTicks + ticks : 0;
      if (isCutOff(nodeId) && !outvoted.contains(nodeId)) {
        // The short limit applies only once the link has been broken for that long. Time in which
        // it only seemed slow counts towards the longer limit.
        int limitTicks = probation.cutOffTicks >= timeoutTicks ? timeoutTicks : slowTicks;
        probation.onOutside(Reason.BROKEN_LINK, ticks, limitTicks);
      } else if (isQuick || probation.isDistant) {
        probation.onInside(ticks);
      } else if (!view.sendsMost(nodeId)) { // its own burst neither blames nor clears a node
        probation.onOutside(Reason.SLOW_LINK, ticks, slowTicks);
      }
    });
    clearFaultsForMajority(quorum.members());
  }

  /**
   * True if a node without a fault is cut off only from nodes that still have one. Flapping links
   * do not all return at once, so those nodes must first get through their quiet period.
   */
  private boolean isOutvotedByFaulty(int nodeId) {
    List<Integer> unreached =
        connected.stream().filter(other -> view.isBroken(nodeId, other)).toList();
    return faultOrNull(nodeId) == null
        && !unreached.isEmpty()
        && unreached.stream().allMatch(other -> faultOrNull(other) != null);
  }

  /**
   * True if a slow node should count as distant although no setting says so. Its links must be
   * merely long, not lossy, and the quick nodes must all be in one other zone, so that a write that
   * waited only for them would not survive the loss of that zone.
   *
   * <p>It is enough if that holds for the quick in-sync replicas of one of the node's shards. The
   * whole cluster is looked at too, because a node that is at fault gets no replicas, and so may
   * have no shard.
   */
  private boolean isSecondZone(int nodeId, Set<Integer> quick, ClusterMetadata metadata) {
    if (quick.stream().anyMatch(other -> view.isLossy(nodeId, other))) {
      return false;
    }
    Set<String> own = zones(Stream.of(nodeId), metadata);
    Predicate<Stream<Integer>> areInOneOtherZone =
        nodes -> {
          Set<String> zones = zones(nodes.filter(quick::contains), metadata);
          return zones.size() == 1 && !zones.equals(own);
        };
    return areInOneOtherZone.test(quick.stream())
        || metadata.shards().values().stream()
            .filter(shard -> shard.involves(nodeId))
            .anyMatch(shard -> areInOneOtherZone.test(shard.isr().stream().map(IsrMember::nodeId)));
  }

  private static Set<String> zones(Stream<Integer> nodes, ClusterMetadata metadata) {
    return nodes
        .flatMap(nodeId -> Stream.ofNullable(metadata.nodes().get(nodeId)))
        .map(node -> node.place().zone())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the nodes whose client port nobody reaches. If that is true of most members, their
   * addresses are probably meant only for clients, as behind a NAT, and nobody is blamed.
   */
  private Set<Integer> closedToClients(List<Integer> members) {
    Collection<LinkReport> reports = view.reports().values();
    Set<Integer> closed = new TreeSet<>(connected);
    closed.removeIf(node -> !LinkReport.isClosedToClients(node, reports));
    long open =
        members.stream().filter(node -> connected.contains(node) && !closed.contains(node)).count();
    return 2 * open > members.size() ? closed : Set.of();
  }

  /**
   * Returns the largest set without a slow or broken link; empty if no link is slow, or every
   * majority has such a link.
   */
  private Set<Integer> quickOf(
      List<Integer> nodes, ClusterMetadata metadata, List<Integer> members) {
    if (!anyMayBeSlow(nodes)) {
      return Set.of();
    }
    // For each node, the delay within which it reaches a majority. The best of them is the
    // yardstick for a slow link.
    Map<Integer, Long> delays = new TreeMap<>();
    nodes.forEach(node -> delays.put(node, view.majorityDelayMicros(node, nodes)));
    long best = delays.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
    if (best == Long.MAX_VALUE) {
      return Set.of();
    }
    long limit = Math.max(SLOW_MICROS, TIMES_SLOWER * best);
    // Of a slow link's two ends, the one whose other links are worse is more likely its cause. So a
    // node loses ties if its delay exceeds the best by a fifth of the limit.
    List<Integer> preferred =
        nodes.stream()
            .sorted(
                Comparator.comparingInt((Integer node) -> metadata.isAlive(node) ? 0 : 1)
                    .thenComparing(node -> delays.getOrDefault(node, best) - best >= limit / 5))
            .toList();
    return choose(
        preferred,
        metadata,
        members,
        (a, b) -> view.isBroken(a, b) || isTooSlow(a, b, limit, metadata));
  }

  /**
   * True if the link's delay reaches the limit. The test is stricter for a node that has to earn
   * its way back: losses weigh more unless both ends are alive and free of a slow-link fault, and
   * after such a fault the limit is lower too.
   */
  private boolean isTooSlow(int a, int b, long limit, ClusterMetadata metadata) {
    if (isSlow(a) || isSlow(b)) {
      return view.cautiousDelayMicros(a, b) >= recoveryLimit(limit);
    }
    boolean isInUse = metadata.isAlive(a) && metadata.isAlive(b);
    return (isInUse ? view.delayMicros(a, b) : view.cautiousDelayMicros(a, b)) >= limit;
  }

  /**
   * Returns the {@link HealthySet}, or an equally large one in which more shards have a majority.
   */
  private SortedSet<Integer> choose(
      List<Integer> nodes,
      ClusterMetadata metadata,
      List<Integer> members,
      BiPredicate<Integer, Integer> isBad) {
    SortedSet<Integer> best = HealthySet.of(nodes, members, isBad);
    for (Integer node : nodes) {
      if (!best.contains(node) && !disks.isAtFault(node) && strandedShards(best, metadata) > 0) {
        List<Integer> reordered = new ArrayList<>(nodes);
        reordered.remove(/* element */ node);
        reordered.add(0, node);
        SortedSet<Integer> other = HealthySet.of(reordered, members, isBad);
        best = strandedShards(other, metadata) < strandedShards(best, metadata) ? other : best;
      }
    }
    return best;
  }

  /** Counts the shards that have no majority of their replicas on these nodes. */
  private static long strandedShards(Set<Integer> nodes, ClusterMetadata metadata) {
    return metadata.shards().values().stream()
        .map(ShardMetadata::replicas)
        .filter(
            replicas -> 2 * replicas.stream().filter(nodes::contains).count() <= replicas.size())
        .count();
  }

  /** A slow link must get clearly below the limit, so that one near it does not come and go. */
  private static long recoveryLimit(long limitMicros) {
    return limitMicros * 9 / 10;
  }

  private boolean anyMayBeSlow(List<Integer> nodes) {
    for (int a : nodes) {
      for (int b : nodes) {
        if (a < b && view.cautiousDelayMicros(a, b) >= recoveryLimit(SLOW_MICROS)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean isSlow(int nodeId) {
    return faultOrNull(nodeId) == Reason.SLOW_LINK;
  }

  /** Ends quiet periods early if the remaining members would not form a majority. */
  private void clearFaultsForMajority(List<Integer> members) {
    long sound = members.stream().filter(member -> faultOrNull(member) == null).count();
    for (int member : members) {
      Probation probation = probations.get(member);
      if (2 * sound <= members.size()
          && probation != null
          && probation.fault != null
          && probation.outsideTicks == 0) {
        probation.fault = null;
        sound++;
      }
    }
  }

  @Nullable Reason faultOrNull(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation == null ? null : probation.fault;
  }

  /** Returns how long the node has been at fault; 0 if it is not. */
  long faultTicks(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation == null || probation.fault == null ? 0 : probation.faultTicks;
  }

  /** True if the node stays in sync however slow its links are. */
  boolean isDistant(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation != null && probation.isDistant;
  }

  /** Returns how long the node has reported or answered without a break. */
  long runningTicks(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation == null ? 0 : probation.runningTicks;
  }

  /** Returns how long nobody has reached the client port of the node; 0 if somebody does. */
  long closedTicks(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation == null ? 0 : probation.closedTicks;
  }

  /** True if the node is outside the set right now, if only for a moment so far. */
  boolean isOutside(int nodeId) {
    return outsideTicks(nodeId) > 0;
  }

  long outsideTicks(int nodeId) {
    Probation probation = probations.get(nodeId);
    return probation == null ? 0 : probation.outsideTicks;
  }

  boolean isConnected(int nodeId) {
    return connected.contains(nodeId);
  }

  /** True if a majority is connected right now, but without this node. */
  boolean isCutOff(int nodeId) {
    return !connected.isEmpty() && !connected.contains(nodeId);
  }

  /** The recent faults of one process, and how long it has been in each condition. */
  private static final class Probation {
    private final ProcessId process;

    /** Null unless the process is at fault. */
    private @Nullable Reason fault;

    /** The number of recent faults, which selects the entry of {@link #QUIET_TICKS}. */
    private int faults;

    /** How long the node has been outside the connected or the quick set; 0 while it is inside. */
    private long outsideTicks;

    /** How long it has been outside the connected set, without a break. */
    private long cutOffTicks;

    /** How long it has been inside since it was last outside with a fault. */
    private long insideTicks;

    /**
     * The least length of its quiet period: the longest time that it was outside in a recent fault,
     * up to {@link #LONG_FAULT_TICKS}.
     */
    private long minQuietTicks;

    /** How long it has been at fault. */
    private long faultTicks;

    /** How long nobody has reached its client port. */
    private long closedTicks;

    /** How long it has reported or answered without a break. */
    private long runningTicks;

    private boolean isDistant;

    /** The time since the process was last inside the set and without a fault. */
    private long troubleTicks;

    /** The time that the process still has to connect, before it can be at fault. */
    private long startingTicks = STARTING_TICKS;

    /** True if a pause of the process explains its trouble. */
    private boolean isExcused;

    Probation(ProcessId process) {
      this.process = process;
    }

    void tick(int ticks, boolean isAlive) {
      faultTicks = fault == null ? 0 : faultTicks + ticks;
      troubleTicks = fault == null && outsideTicks == 0 ? 0 : troubleTicks + ticks;
      long remaining = isAlive ? Math.min(startingTicks, CONNECTING_TICKS) : startingTicks;
      startingTicks = Math.max(0, remaining - ticks);
    }

    /**
     * Excuses a process whose stall began before its trouble did, and takes back a fault that it
     * got meanwhile. A paused process looks cut off, until it resumes and says since when it was
     * paused.
     *
     * @param stalledTicks the time since its current or just ended stall began; 0 if there is none
     * @param pauseTicks its longest recent pause
     */
    void onStalled(long stalledTicks, long pauseTicks) {
      isExcused = stalledTicks > troubleTicks && outsideTicks < pauseTicks + EXCUSED_TICKS;
      if (isExcused && fault != null) {
        fault = null;
        faults--;
        minQuietTicks = 0;
      }
    }

    void onOutside(Reason reason, int ticks, int limitTicks) {
      outsideTicks += ticks;
      if (outsideTicks >= limitTicks && startingTicks == 0 && !isExcused) {
        faults = fault == null ? Math.min(faults + 1, QUIET_TICKS.size()) : faults;
        fault = reason;
        minQuietTicks = Math.max(minQuietTicks, Math.min(outsideTicks, LONG_FAULT_TICKS));
      }
      if (fault != null) {
        insideTicks = 0;
      }
    }

    void onInside(int ticks) {
      outsideTicks = 0;
      insideTicks += ticks;
      if (fault != null && insideTicks >= Math.max(minQuietTicks, QUIET_TICKS.get(faults - 1))) {
        fault = null;
      }
      if (insideTicks >= RELAPSE_TICKS) {
        faults = 0;
        minQuietTicks = 0;
      }
    }
  }
}
