package io.cairn.node.cluster;

import io.cairn.node.access.Access;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.SecurityMarkers;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.AccessAnswer;
import io.cairn.peer.v1.AccessQuestion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node that has no access file or client CA from serving the data of a secured
 * (<i>closed</i>) cluster. An empty data directory cannot remember that the cluster is secured, so
 * a new node polls the members of the metadata quorum. It serves no client until a majority of them
 * has answered, and stops if any is stricter than itself.
 *
 * <p>A node that has passed this check stops only for a {@link StricterMajority} of the members, so
 * that one stray configuration file cannot stop a cluster. A node with an access file is checked
 * only once, so that a cluster can add a client CA node by node.
 *
 * <p>Runs on a thread of its own.
 */
public final class OpenNodeCheck implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OpenNodeCheck.class);
  private static final String ACCESS_FILE = "access.file";
  private static final long WAITING_PAUSE_MILLIS = 50;
  private static final long SERVING_PAUSE_MILLIS = 1_000;

  private final NodeConfig config;
  private final SecurityMarkers securityMarkers;
  private final Access access;
  private final ClusterNode cluster;
  private final FailStop failStop;
  private final NodeThread thread;
  private final StricterMajority majority = new StricterMajority();

  /** The answers of the current poll, by node id. Empty for a member that has failed to answer. */
  private final Map<Integer, CompletableFuture<Optional<AccessAnswer>>> poll = new TreeMap<>();

  /**
   * True once a majority was found to be no stricter than this node, also by an earlier process.
   */
  private boolean hasPassed;

  /**
   * True for a node of a cluster with TLS that lacks an access file or a client CA, unless its
   * configuration says that this is intended.
   */
  public static boolean isNeeded(NodeConfig config) {
    NodeConfig.Network network = config.network();
    return config.cluster() != null
        && network.tls() != null
        && (network.accessFile() == null
            || !(network.requiresCertificate() || network.tls().isClientOptional()))
        && !network.insecure();
  }

  /** True if the node must serve no client until the check has passed. */
  public static boolean holdsBack(NodeConfig config, SecurityMarkers securityMarkers) {
    return isNeeded(config) && !securityMarkers.isClusterOpen();
  }

  /** Starts the check, on a node that has joined its cluster. */
  public OpenNodeCheck(
      NodeConfig config,
      SecurityMarkers securityMarkers,
      Access access,
      ClusterNode cluster,
      FailStop failStop) {
    this.config = config;
    this.securityMarkers = securityMarkers;
    this.access = access;
    this.cluster = cluster;
    this.failStop = failStop;
    hasPassed = securityMarkers.isClusterOpen();
    thread = new NodeThread("cairn-open-check", failStop);
    thread.execute(this::turn);
  }

  private void turn() {
    if (hasPassed && hasUsers()) {
      return;
    }
    if (poll.values().stream().allMatch(CompletableFuture::isDone)) {
      List<Integer> members = cluster.quorum().memberIds();
      evaluatePoll(members);
      startPoll(members);
    }
    thread.after(hasPassed ? SERVING_PAUSE_MILLIS : WAITING_PAUSE_MILLIS, this::turn);
  }

  /**
   * Evaluates the finished poll: stops the node, lets it serve, or leaves the question open.
   *
   * @param members empty until the node has found its metadata quorum
   */
  private void evaluatePoll(List<Integer> members) {
    int open = members.contains(config.nodeId()) ? 1 : 0;
    List<Integer> closed = new ArrayList<>();
    int withUsers = 0;
    String lacking = "";
    for (var asked : poll.entrySet()) {
      AccessAnswer answer = asked.getValue().join().orElse(null);
      String setting = answer == null ? null : lackingOrNull(answer);
      if (setting != null) {
        closed.add(asked.getKey());
        withUsers += setting.equals(ACCESS_FILE) ? 1 : 0;
        lacking = setting;
      } else if (answer != null && members.contains(asked.getKey())) {
        open++;
      }
    }
    if (hasPassed
        ? majority.mustStop(members.size(), open, closed.size(), withUsers, System.nanoTime())
        : !closed.isEmpty()) {
      access.holdBack(true);
      record(false);
      failStop.fail(
          "It would open a closed cluster",
          new IllegalStateException(
              "nodes %s have %s, and this node has not. Set it here too, or set %s."
                  .formatted(
                      closed,
                      lacking,
                      hasUsers()
                          ? "tls.client-certificate-optional: true to admit clients without a certificate"
                          : "insecure: true if everybody may read and change this node's data")));
    } else if (!hasPassed && 2 * open > members.size() && failStop.failureOrNull() == null) {
      hasPassed = true;
      record(true);
      access.holdBack(false);
    }
  }

  private boolean hasUsers() {
    return config.network().accessFile() != null;
  }

  /** Returns the setting by which a member keeps out callers whom this node would serve. */
  private @Nullable String lackingOrNull(AccessAnswer member) {
    if (!member.getOpen() && !hasUsers()) {
      return ACCESS_FILE;
    }
    return member.getRequiresCertificate() && !config.network().requiresCertificate()
        ? "tls.client-ca"
        : null;
  }

  private void record(boolean isOpen) {
    try {
      securityMarkers.recordClusterOpen(isOpen);
    } catch (IOException failed) {
      LOG.warn("Whether the cluster is open cannot be recorded: {}", failed.toString());
    }
  }

  private void startPoll(List<Integer> members) {
    Set<Integer> others = new TreeSet<>(members);
    if (others.isEmpty() && config.cluster() != null) {
      config.cluster().members().forEach(member -> others.add(member.nodeId()));
    }
    others.remove(config.nodeId());
    poll.clear();
    for (int nodeId : others) {
      CompletableFuture<Optional<AccessAnswer>> end = new CompletableFuture<>();
      poll.put(nodeId, end);
      cluster
          .accessFiles()
          .ask(
              nodeId,
              AccessQuestion.getDefaultInstance(),
              (answer, _) -> end.complete(Optional.ofNullable(answer)));
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
