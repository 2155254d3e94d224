package io.cairn.node.quorum;

import io.cairn.node.config.NodeConfig;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.metadata.RatisMetadata;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renews this node's membership (its "seat") in the metadata quorum after its disk has lost its
 * Raft state, such as its votes. The controller, which is one of the other members, removes this
 * member from the metadata quorum and adds it again.
 *
 * <p>Everything runs on the quorum's thread.
 */
final class QuorumSeat {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumSeat.class);
  private static final long AGAIN_MILLIS = 900;

  /**
   * The timeout of a request to remove or add this member. It is long, because adding a member
   * waits until that member has caught up.
   */
  private static final long ANSWER_SECONDS = 20;

  private final QuorumPeers peers;
  private final RatisMetadata metadata;

  /**
   * The number of unanswered requests to remove this node from the quorum. Only one round of them
   * runs at a time.
   */
  private int vacating;

  QuorumSeat(QuorumPeers peers, RatisMetadata metadata) {
    this.peers = peers;
    this.metadata = metadata;
  }

  /**
   * Asks each other member once to remove this node from the quorum, unless earlier requests are
   * still unanswered. Only the controller agrees.
   *
   * @param whenVacated gets the cluster's random id; empty if it has none
   */
  void maybeVacate(Consumer<String> whenVacated) {
    if (vacating > 0) {
      return;
    }
    vacating = peers.others().size();
    for (NodeConfig.Member other : peers.others()) {
      peers
          .stub(other, ANSWER_SECONDS)
          .vacateSeat(
              SeatRequest.newBuilder().setFrom(peers.helloTo(other)).build(),
              peers.<SeatAnswer>answer(
                  vacated -> {
                    vacating = 0;
                    whenVacated.accept(vacated.getRandomId());
                  },
                  () -> vacating = Math.max(0, vacating - 1)));
    }
  }

  /** Asks the others to add this node, again and again until it is a member or must not be. */
  void take(BooleanSupplier isWanted) {
    if (!isWanted.getAsBoolean()) {
      return;
    }
    NodeConfig.Member self = peers.self();
    if (metadata.members().stream().anyMatch(member -> member.nodeId() == self.nodeId())) {
      LOG.info("This node is a member of the metadata quorum");
      peers.close();
      return;
    }
    for (NodeConfig.Member other : peers.others()) {
      peers
          .stub(other, ANSWER_SECONDS)
          .takeSeat(
              SeatRequest.newBuilder()
                  .setFrom(peers.helloTo(other))
                  .setHost(self.peer().host())
                  .setPort(self.metadataPort())
                  .build(),
              peers.<SeatAnswer>answer(taken -> {}, () -> {}));
    }
    peers.later(() -> take(isWanted), AGAIN_MILLIS);
  }
}
