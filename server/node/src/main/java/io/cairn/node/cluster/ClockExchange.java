package io.cairn.node.cluster;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.ClockAnswer;
import io.cairn.peer.v1.ClockQuestion;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.grpc.Channel;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Reads the other nodes' wall clocks for the {@link ClusterClock}, on the cluster's thread. */
final class ClockExchange {
  private static final long ASK_EVERY_MILLIS = 5_000;
  private static final long DEADLINE_SECONDS = 5;

  /** How long a start waits for more clocks, once the metadata quorum works. */
  private static final long PATIENCE_MILLIS = 5_000;

  private final ClusterClock clock =
      new ClusterClock(System::currentTimeMillis, ClockExchange::monotonicMillis);
  private final NodeIdentity self;
  private final List<Integer> members;
  private final MetadataQuorum quorum;
  private final PeerNetwork network;
  private final Set<Integer> asked = ConcurrentHashMap.newKeySet();

  /** Includes nodes of older releases, which do not tell their time. */
  private final Set<Integer> answered = ConcurrentHashMap.newKeySet();

  private @Nullable Long patientUntilMillis;

  /**
   * @param members the configured members of the metadata quorum
   */
  ClockExchange(
      NodeIdentity self, List<Integer> members, MetadataQuorum quorum, PeerNetwork network) {
    this.self = self;
    this.members = members;
    this.quorum = quorum;
    this.network = network;
    answered.add(self.nodeId());
  }

  private static long monotonicMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  /** Any thread may use it. */
  ClusterClock clock() {
    return clock;
  }

  void start(NodeThread timer) {
    timer.every(
        ASK_EVERY_MILLIS,
        () -> {
          Set<Integer> others = others();
          clock.onNodes(others);
          others.forEach(this::ask);
        });
  }

  /**
   * True if the shards may start their clocks: a majority of the members has answered, and no
   * further answer is needed to break a tie. Asks those that have not answered yet.
   */
  boolean isSettled() {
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
      patientUntilMillis = monotonicMillis() + PATIENCE_MILLIS;
    }
    return monotonicMillis() - patientUntilMillis >= 0;
  }

  /** Asks the nodes that have not answered yet, so that they vote before a shard gets a leader. */
  void askNewNodes() {
    others().stream().filter(nodeId -> !answered.contains(nodeId)).forEach(this::ask);
  }

  private Set<Integer> others() {
    Set<Integer> others = new HashSet<>(members);
    others.addAll(quorum.current().nodes().keySet());
    others.remove(self.nodeId());
    return others;
  }

  private void ask(int nodeId) {
    Channel channel = network.channelOrNull(nodeId);
    if (channel == null || !asked.add(nodeId)) {
      return;
    }
    long askedMillis = monotonicMillis();
    Futures.addCallback(
        PeerGrpc.newFutureStub(channel)
            .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
            .readClock(ClockQuestion.newBuilder().setClusterId(self.clusterId()).build()),
        new FutureCallback<ClockAnswer>() {
          @Override
          public void onSuccess(@Nullable ClockAnswer answer) {
            if (answer != null && answer.getNodeId() == nodeId) {
              clock.onAnswer(nodeId, answer.getWallMillis(), askedMillis);
              answered.add(nodeId);
            }
            asked.remove(nodeId);
          }

          @Override
          public void onFailure(Throwable failed) {
            if (Status.fromThrowable(failed).getCode() == Status.Code.UNIMPLEMENTED) {
              answered.add(nodeId);
            }
            asked.remove(nodeId);
          }
        },
        Runnable::run);
  }
}
