package io.cairn.replication.core.link;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport.Distant;
import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One node's picture of the links between all nodes, built from the newest {@link LinkReport} of
 * each. The stand-aside policy asks it whether a link is broken or slow. It separates a link's own
 * delay from the delay that stalled processes and the cluster's own traffic cause. A link about
 * which nobody reports counts as working. Time is in ticks of 50 ms. Not thread-safe.
 *
 * <p>Each node measures its links with <i>probes</i>, small messages that the peer echoes. A
 * <i>loss</i> is a probe that TCP had to retransmit, or a broken connection, in the last 15
 * seconds. A link is <i>backlogged</i> if log records have recently had to wait for it, and
 * <i>congested</i> if their sender also sends enough to explain that. The network is
 * <i>saturated</i> if the congestion comes from the cluster's load and not from a few faulty nodes.
 * For a while after that, each link is allowed some delay and losses for which nobody is blamed.
 */
public final class LinkView {

  /**
   * The time that the other members of the metadata quorum get to connect to a member that has
   * begun to vote in it.
   */
  private static final int VOTING_TICKS = 100;

  /**
   * The delay that each observed loss adds to a link. A loss stalls a connection for about 200 ms,
   * and the probes see only a sample of the losses.
   */
  private static final long MICROS_PER_LOSS = 5_000;

  /**
   * A link is lossy once the penalty for its losses exceeds its round trip by this much. The losses
   * of a good long-distance link stay below that.
   */
  private static final long LOSSY_MICROS = 10 * MICROS_PER_LOSS;

  /** The approximate number of times that an echo waits for a thread at each end of a link. */
  private static final int WAITS_PER_ECHO = 2;

  /** From this rate on, a node's own records may fill the queues of its network. */
  private static final long BULK_BYTES_PER_SECOND = 2 << 20;

  /** Below this rate, a node's backlog comes from a pause or a reconnection, and not from load. */
  private static final long LOAD_BYTES_PER_SECOND = 256 << 10;

  /** The queue of a saturated link makes its round trip at least this long. */
  private static final long QUEUE_MICROS = 5_000;

  /**
   * A node's newest report, with the tick of its arrival, and the tick since which the node has
   * voted in the metadata quorum.
   */
  private record Entry(LinkReport report, Map<Integer, Link> byPeer, long at, long votesSince) {}

  /** By node, the reports that have not expired. */
  private final SortedMap<Integer, Entry> entries = new TreeMap<>();

  /** The nodes to which a connection has broken since their last report. */
  private final Set<Integer> doubted = new TreeSet<>();

  /**
   * Each node's last report, even after it has expired from {@link #entries}. It is not kept for
   * ever, because the node may return with a release that sends none.
   */
  private final Map<Integer, Entry> lastEntries = new TreeMap<>();

  /** The nodes at either end of a link that was congested at the last tick. */
  private List<Integer> queueing = List.of();

  private final CongestionAllowance congestionAllowance = new CongestionAllowance();
  private long now;

  /** Takes the report of a node, which may be this one. */
  public void onReport(int nodeId, LinkReport report) {
    Map<Integer, Link> byPeer = new TreeMap<>();
    report.links().forEach(link -> byPeer.put(link.peer(), link));
    Entry before = entries.get(nodeId);
    long votesSince = before != null && before.report.votes() ? before.votesSince : now;
    Entry entry = new Entry(report, byPeer, now, votesSince);
    entries.put(nodeId, entry);
    doubted.remove(nodeId);
    lastEntries.put(nodeId, entry);
  }

  /** A connection to the node has broken, so its last report no longer vouches for its links. */
  public void onConnectionLost(int nodeId) {
    doubted.add(nodeId);
  }

  public void tick(int ticks) {
    now += ticks;
    entries.values().removeIf(entry -> now - entry.at > Timeouts.REPORT_EXPIRY_TICKS);
    lastEntries.values().removeIf(entry -> now - entry.at > 5 * Timeouts.REPORT_EXPIRY_TICKS);
    queueing = entries.keySet().stream().filter(node -> congestedLinks(node) > 0).toList();
    if (isSaturated()) {
      congestionAllowance.onSaturated(
          lowerQuartile(this::leastRoundTripMicros), lowerQuartile(this::losses));
    }
    congestionAllowance.tick(ticks);
  }

  /**
   * True if the cluster's own load congests the network. A faulty minority of the nodes would leave
   * a majority without congestion between them. So the load is the cause if there is no such
   * majority, or if a congested node {@link #saturatesOwnLink}.
   */
  private boolean isSaturated() {
    List<Integer> nodes = List.copyOf(entries.keySet());
    return !queueing.isEmpty()
        && (HealthySet.of(nodes, nodes, this::isCongested).isEmpty()
            || queueing.stream().anyMatch(this::saturatesOwnLink));
  }

  /**
   * True if the node's own traffic fills its network connection: it {@link #sendsMost}, several of
   * its links are congested, and its probes wait in a queue on the way to more than half of the
   * nodes, which a faulty minority cannot explain. A backlog alone proves nothing, because records
   * also wait for the packets that a bad cable loses.
   */
  private boolean saturatesOwnLink(int nodeId) {
    long queues =
        entries.keySet().stream()
            .filter(other -> roundTripMicros(nodeId, other) >= QUEUE_MICROS)
            .count();
    return queues > entries.size() / 2 && congestedLinks(nodeId) > 1 && sendsMost(nodeId);
  }

  private long congestedLinks(int nodeId) {
    return entries.keySet().stream().filter(other -> isCongested(nodeId, other)).count();
  }

  private boolean isCongested(int a, int b) {
    return (isBacklogged(linkOrNull(a, b)) && sentBytesPerSecond(a) >= LOAD_BYTES_PER_SECOND)
        || (isBacklogged(linkOrNull(b, a)) && sentBytesPerSecond(b) >= LOAD_BYTES_PER_SECOND);
  }

  /** True while a recent saturation of the network excuses some delay and losses on each link. */
  public boolean allowsForLoad() {
    return congestionAllowance.allowedLosses() > 0;
  }

  /**
   * Returns the lower quartile over all links. A median would not do, because most links may touch
   * a faulty minority of the nodes.
   */
  private long lowerQuartile(ToLongBiFunction<Integer, Integer> figure) {
    List<Long> figures = new ArrayList<>();
    for (int a : entries.keySet()) {
      entries.headMap(a).keySet().forEach(b -> figures.add(figure.applyAsLong(a, b)));
    }
    figures.sort(null);
    return figures.get((figures.size() - 1) / 4);
  }

  /** Returns the reports of the last two seconds, by node. */
  public SortedMap<Integer, LinkReport> reports() {
    SortedMap<Integer, LinkReport> reports = new TreeMap<>();
    entries.forEach((nodeId, entry) -> reports.put(nodeId, entry.report));
    return reports;
  }

  public boolean hasReport(int nodeId) {
    return entries.containsKey(nodeId);
  }

  public Distant distant(int nodeId) {
    Entry entry = entries.get(nodeId);
    return entry == null ? Distant.UNSET : entry.report.distant();
  }

  /**
   * Returns the time since the node's process began to stall; 0 unless it was stalled when it last
   * reported. A starved node reports only now and then.
   */
  public long stalledTicks(int nodeId) {
    Entry entry = lastEntries.get(nodeId);
    return entry == null || !entry.report.stalls().isStalled()
        ? 0
        : entry.report.stalls().stalledMillis() / Timeouts.TICK_MILLIS + now - entry.at;
  }

  /** Returns the longest recent pause of the node's process. */
  public long pauseTicks(int nodeId) {
    Entry entry = lastEntries.get(nodeId);
    return entry == null ? 0 : entry.report.stalls().pauseMillis() / Timeouts.TICK_MILLIS;
  }

  /** True if the node reported until some seconds ago, and its next report should have come. */
  public boolean isOverdue(int nodeId) {
    Entry last = lastEntries.get(nodeId);
    return last != null && now - last.at > Timeouts.REPORT_OVERDUE_TICKS;
  }

  /**
   * True if the node has been a voting member of the metadata quorum for so long that it is the
   * network's fault if its Raft port does not answer.
   */
  public boolean isVoter(int nodeId) {
    Entry entry = entries.get(nodeId);
    return entry != null && entry.report.votes() && now - entry.votesSince >= VOTING_TICKS;
  }

  /** True if the node reports, or answers a node that does. */
  public boolean isRunning(int nodeId) {
    return hasReport(nodeId) || isReached(nodeId);
  }

  private boolean isReached(int nodeId) {
    return entries.values().stream()
        .map(entry -> entry.byPeer.get(nodeId))
        .anyMatch(link -> link != null && link.state() != State.UNREACHABLE);
  }

  /**
   * True if the node has probably stopped since its last report. Nobody reaches it, and that report
   * names no peer whose probes fail to arrive. A running node behind a blocked port would name
   * them.
   */
  public boolean hasJustStopped(int nodeId) {
    Entry last = entries.get(nodeId);
    return last != null
        && last.report.links().stream().noneMatch(link -> link.state() == State.UNHEARD)
        && !isReached(nodeId);
  }

  /**
   * True unless the two nodes reach each other in both directions, on the peer and metadata ports.
   */
  public boolean isBroken(int a, int b) {
    return isDown(linkOrNull(a, b)) || isDown(linkOrNull(b, a));
  }

  private static boolean isDown(@Nullable Link link) {
    return link != null && link.state() != State.UP && link.state() != State.CLIENT_UNREACHABLE;
  }

  /**
   * True if records and acknowledgements are known to cross the link promptly, so that the network
   * does not explain why a replica lags.
   */
  public boolean isClear(int self, int peer) {
    return isConfirmed(self, peer)
        && !isBacklogged(linkOrNull(self, peer))
        && !isBacklogged(linkOrNull(peer, self));
  }

  private static boolean isBacklogged(@Nullable Link link) {
    return link != null && link.backlogged();
  }

  /** True if both ends have just reported that the link works. Silence does not count here. */
  public boolean isConfirmed(int self, int peer) {
    Link out = linkOrNull(self, peer);
    if (out == null || isBroken(self, peer)) {
      return false;
    }
    Entry entry = entries.get(peer);
    if (entry == null) {
      return out.roundTripMicros() == 0; // the link is too new to be measured or reported
    }
    return !isOverdue(peer) && entry.byPeer.containsKey(self) && !doubted.contains(peer);
  }

  /**
   * Returns the delay for which the network between two nodes is certainly to blame: their round
   * trip without the waits for their own threads, plus a penalty for losses, each less what {@link
   * CongestionAllowance} allows. 0 if it is unknown.
   */
  public long delayMicros(int a, int b) {
    return ownRoundTripMicros(a, b) + ownLosses(a, b) * MICROS_PER_LOSS;
  }

  /**
   * Like {@link #delayMicros}, but weighs losses half as much again. It is for a link whose node is
   * to be trusted again: the count of losses varies, and a lucky moment must not clear a bad link.
   */
  public long cautiousDelayMicros(int a, int b) {
    return ownRoundTripMicros(a, b) + ownLosses(a, b) * MICROS_PER_LOSS * 3 / 2;
  }

  /** True if losses delay the link far more than its length does. */
  public boolean isLossy(int a, int b) {
    return ownLosses(a, b) * MICROS_PER_LOSS >= leastRoundTripMicros(a, b) + LOSSY_MICROS;
  }

  /** Returns the part of the round trip that neither thread waits nor congestion explain. */
  private long ownRoundTripMicros(int a, int b) {
    long allowed =
        queueing.contains(a) || queueing.contains(b) ? congestionAllowance.allowedMicros() : 0;
    return Math.max(0, leastRoundTripMicros(a, b) - allowed);
  }

  /** Returns the losses that congestion does not explain. */
  private long ownLosses(int a, int b) {
    return Math.max(0, losses(a, b) - congestionAllowance.allowedLosses());
  }

  /** Returns the shorter of the two directions' round trips, less both ends' waits for a thread. */
  private long leastRoundTripMicros(int a, int b) {
    long out = roundTripMicros(a, b);
    long back = roundTripMicros(b, a);
    long measured = out == 0 || back == 0 ? out + back : Math.min(out, back);
    return Math.max(0, measured - WAITS_PER_ECHO * (waitMicros(a) + waitMicros(b)));
  }

  private long roundTripMicros(int from, int to) {
    Link link = linkOrNull(from, to);
    return link == null ? 0 : link.roundTripMicros();
  }

  private long waitMicros(int nodeId) {
    Entry entry = entries.get(nodeId);
    return entry == null ? 0 : entry.report.stalls().waitMicros();
  }

  private int losses(int a, int b) {
    return losses(linkOrNull(a, b)) + losses(linkOrNull(b, a));
  }

  private static int losses(@Nullable Link link) {
    return link == null || link.roundTripMicros() == 0 ? 0 : link.losses();
  }

  /**
   * Returns the delay within which a node reaches enough others to form a majority of these nodes
   * with them. Of five nodes, for example, that is the delay of its second fastest link. Returns
   * {@link Long#MAX_VALUE} if too few of its links are measured.
   *
   * <p>A link counts as slow by comparison with this delay. To blame no link wrongly, this delay
   * errs on the long side, as {@link #delayMicros} errs on the short one.
   */
  public long majorityDelayMicros(int nodeId, Collection<Integer> nodes) {
    return nodes.stream()
        .filter(other -> other != nodeId && !isBroken(nodeId, other))
        .mapToLong(other -> longestDelayMicros(nodeId, other))
        .filter(delay -> delay > 0)
        .sorted()
        .skip(Math.max(0, nodes.size() / 2 - 1))
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }

  private long longestDelayMicros(int a, int b) {
    return Math.max(roundTripMicros(a, b), roundTripMicros(b, a)) + losses(a, b) * MICROS_PER_LOSS;
  }

  /**
   * True if the node sends far more than any other. The delay of its links is then probably caused
   * by its own traffic. Moving its leaders would not help, because that traffic would move with
   * them.
   */
  public boolean sendsMost(int nodeId) {
    long sent = sentBytesPerSecond(nodeId);
    return sent >= BULK_BYTES_PER_SECOND
        && entries.values().stream()
                .filter(other -> 2 * other.report.sentBytesPerSecond() > sent)
                .count()
            == 1;
  }

  private long sentBytesPerSecond(int nodeId) {
    Entry entry = entries.get(nodeId);
    return entry == null ? 0 : entry.report.sentBytesPerSecond();
  }

  private @Nullable Link linkOrNull(int from, int to) {
    Entry entry = entries.get(from);
    return entry == null ? null : entry.byPeer.get(to);
  }
}
