package io.cairn.cli.cluster;

import io.cairn.v1.AsideReason;
import io.cairn.v1.LinkState;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.NodeLink;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Rates the network links between the nodes for {@code cairn cluster status}, from the measurements
 * in the status of each node that answers. Also tells which nodes <i>stand aside</i>: they keep
 * replicating, but lead no shards and are not in sync, because of a bad link or disk.
 */
record ClusterLinks(ClusterView view) {

  /** Every network loses a packet now and then. This many losses in 15 s are a problem. */
  private static final int MANY_LOSSES = 5;

  /** Among the links of a node that is slow, those with a shorter round trip are not the cause. */
  private static final long SLOW_MICROS = 5_000;

  /** An asynchronous replica keeps up while it lags by less than this, as for /readyz. */
  private static final long LAG_MILLIS = 20_000;

  /** The condition of a link, the worst last. */
  enum Quality {
    UP,
    /** One of the nodes does not seem to run, or was paused, which is not the link's fault. */
    DOWN,
    SLOW,
    LOSSY,
    BROKEN;

    boolean isTrouble() {
      return this != UP && this != DOWN;
    }
  }

  /** A link, as the node {@code from} has measured it. */
  record Link(int from, NodeLink measured, Quality quality) {
    int to() {
      return measured.getPeer();
    }

    long micros() {
      return measured.getRoundTripMicros();
    }

    /** Returns for example "0.4 ms", "101 ms, slow" or "broken". */
    String text() {
      return switch (quality) {
        case UP -> roundTrip(micros());
        case DOWN -> "no answer";
        case SLOW -> roundTrip(micros()) + ", slow";
        case LOSSY -> roundTrip(micros()) + ", lossy";
        case BROKEN -> "broken";
      };
    }
  }

  static String roundTrip(long micros) {
    return micros == 0
        ? "not measured"
        : String.format(
            Locale.ROOT, micros < 9_950 ? "%.1f ms" : "%.0f ms", Math.max(0.1, micros / 1e3));
  }

  /** True if a status says that its node cannot reach the other node. */
  static boolean misses(StatusResponse status, int other) {
    return status.getUnreachableMap().containsValue(other)
        || status.getNetwork().getLinksList().stream()
            .anyMatch(link -> link.getPeer() == other && isUnreachable(link));
  }

  private static boolean isUnreachable(NodeLink link) {
    return link.getState() == LinkState.LINK_STATE_UNREACHABLE;
  }

  List<Link> all() {
    return view.statuses().keySet().stream()
        .sorted()
        .flatMap(nodeId -> from(nodeId).stream())
        .toList();
  }

  List<Link> from(int nodeId) {
    StatusResponse status =
        view.statuses().getOrDefault(nodeId, StatusResponse.getDefaultInstance());
    return status.getNetwork().getLinksList().stream()
        .map(link -> new Link(nodeId, link, quality(nodeId, link)))
        .toList();
  }

  /**
   * Rates one link. It counts as slow only if one of its ends stands aside for a slow link: the
   * nodes decide what is slow, because that depends on the other links and on settings.
   */
  private Quality quality(int from, NodeLink link) {
    if (link.getState() != LinkState.LINK_STATE_UP) {
      return runs(from) && runs(link.getPeer()) ? Quality.BROKEN : Quality.DOWN;
    }
    boolean hasSlowEnd = isSlowByAccident(from) || isSlowByAccident(link.getPeer());
    if (hasSlowEnd && link.getRoundTripMicros() >= SLOW_MICROS && link.getLosses() < MANY_LOSSES) {
      return Quality.SLOW;
    }
    return link.getLosses() >= (hasSlowEnd ? 1 : MANY_LOSSES) ? Quality.LOSSY : Quality.UP;
  }

  /** True if the node stands aside for a slow link, and not as an intended asynchronous replica. */
  private boolean isSlowByAccident(int nodeId) {
    return asideOrNull(nodeId) == AsideReason.ASIDE_REASON_SLOW_LINK && !isAsynchronous(nodeId);
  }

  /**
   * True if the node stands aside for its distance, as the operator has chosen, and keeps up with
   * its leaders.
   */
  boolean isAsynchronous(int nodeId) {
    StatusResponse own = view.statuses().get(nodeId);
    return own != null
        && own.getNetwork().getNotDistant()
        && asideOrNull(nodeId) == AsideReason.ASIDE_REASON_SLOW_LINK
        && own.getNetwork().getLinksList().stream().allMatch(link -> link.getLosses() < MANY_LOSSES)
        && view.followers().stream()
            .map(ClusterView.Follower::status)
            .filter(follower -> follower.getNodeId() == nodeId)
            .allMatch(follower -> follower.getConnected() && follower.getLagMillis() < LAG_MILLIS);
  }

  /** True if this command or another node hears the node, unless it starts, stops or stalls. */
  private boolean runs(int nodeId) {
    StatusResponse own = view.statuses().get(nodeId);
    if (own != null) {
      return (own.getHealth() == NodeHealth.NODE_HEALTH_SERVING
              || own.getHealth() == NodeHealth.NODE_HEALTH_READ_ONLY)
          && (!own.getNetwork().getStalled() || asideOrNull(nodeId) != null);
    }
    if (view.silent().containsKey(nodeId)
        && view.agreed().getNodesList().stream()
            .allMatch(node -> asideOrNull(node.getNodeId()) == null)) {
      return false; // a starved node answers only some callers in time, and no link is blamed
    }
    return asideOrNull(nodeId) != null
        || view.statuses().values().stream()
            .flatMap(status -> status.getNetwork().getLinksList().stream())
            .anyMatch(link -> link.getPeer() == nodeId && !isUnreachable(link));
  }

  /** Returns why a node should stand aside, or null. The controller's opinion comes first. */
  @Nullable AsideReason asideOrNull(int nodeId) {
    StatusResponse controller = view.statuses().get(view.agreed().getController());
    if (controller != null && controller.hasNetwork() && !controller.getNetwork().getCutOff()) {
      return controller.getNetwork().getAsideMap().get(nodeId);
    }
    return view.statuses().entrySet().stream()
        .filter(one -> one.getKey() == nodeId || !isCutOff(one.getKey()))
        .map(one -> one.getValue().getNetwork().getAsideMap().get(nodeId))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  /** True if the node says that it reaches no majority of the members. */
  private boolean isCutOff(int nodeId) {
    StatusResponse status = view.statuses().get(nodeId);
    return status != null && status.getNetwork().getCutOff();
  }

  /** True if no node that answers reaches a majority, so that all they say may be outdated. */
  boolean areAllCutOff() {
    return !view.statuses().isEmpty() && view.statuses().keySet().stream().allMatch(this::isCutOff);
  }

  /** True if the node is cut off from nodes that run. */
  boolean isIsolated(int nodeId) {
    return isCutOff(nodeId)
        && from(nodeId).stream().anyMatch(link -> link.quality() == Quality.BROKEN);
  }

  static String words(AsideReason reason) {
    return switch (reason) {
      case ASIDE_REASON_BROKEN_LINK -> "broken link";
      case ASIDE_REASON_SLOW_LINK -> "slow link";
      case ASIDE_REASON_SICK_DISK -> "sick disk";
      case ASIDE_REASON_UNSPECIFIED, UNRECOGNIZED -> "fault";
    };
  }
}
