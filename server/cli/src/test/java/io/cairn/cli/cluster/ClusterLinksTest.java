package io.cairn.cli.cluster;

import static io.cairn.v1.AsideReason.ASIDE_REASON_BROKEN_LINK;
import static io.cairn.v1.AsideReason.ASIDE_REASON_SLOW_LINK;
import static io.cairn.v1.LinkState.LINK_STATE_METADATA_UNREACHABLE;
import static io.cairn.v1.LinkState.LINK_STATE_UNHEARD;
import static io.cairn.v1.LinkState.LINK_STATE_UNREACHABLE;
import static io.cairn.v1.LinkState.LINK_STATE_UP;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.AsideReason;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.NodeLink;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The status of a cluster with faults in its network. */
class ClusterLinksTest extends DescribedCluster {

  private void start(int nodes) {
    agreed.addShardsBuilder().setLeader(1).addReplicas(1).addInSyncReplicas(1);
    for (int id = 1; id <= nodes; id++) {
      agreed
          .addNodesBuilder()
          .setNodeId(id)
          .setAlive(true)
          .setClientAddress(Integer.toString(id))
          .setPeerAddress("n" + id + ":7401");
      running.put(id, StatusResponse.newBuilder().setHealth(NodeHealth.NODE_HEALTH_SERVING));
      for (int peer = 1; peer <= nodes; peer++) {
        if (peer != id) {
          node(id)
              .getNetworkBuilder()
              .addLinksBuilder()
              .setPeer(peer)
              .setState(LINK_STATE_UP)
              .setRoundTripMicros(400)
              .setMetadataPort(7402);
        }
      }
    }
    node(1).addShardsBuilder().setRole("LEADER");
  }

  private StatusResponse.Builder node(int nodeId) {
    return Objects.requireNonNull(running.get(nodeId));
  }

  private NodeLink.Builder link(int from, int to) {
    return node(from).getNetworkBuilder().getLinksBuilder(to < from ? to - 1 : to - 2);
  }

  private void block(int from, int to) {
    String sentence = "Node " + to + " at n" + to + ":7401 cannot be reached: timed out";
    node(from).addProblems(sentence).putUnreachable(sentence, to);
    link(from, to).setState(LINK_STATE_UNREACHABLE).setRoundTripMicros(0);
    if (link(to, from).getState() == LINK_STATE_UP) {
      link(to, from).setState(LINK_STATE_UNHEARD);
    }
  }

  private void isolateThird() {
    for (int other = 1; other <= 2; other++) {
      block(other, 3);
      block(3, other);
    }
    node(3).getNetworkBuilder().setCutOff(true);
  }

  private void standAside(int nodeId, AsideReason reason) {
    agreed.getNodesBuilder(nodeId - 1).setAlive(false);
    running.values().forEach(status -> status.getNetworkBuilder().putAside(nodeId, reason));
  }

  private void silence(int nodeId) {
    running.remove(nodeId);
    silent.put(nodeId, "No route.");
  }

  private String problem() {
    List<String> problems = ClusterProblems.of(view()).sentences();
    assertThat(problems).hasSize(1);
    return problems.getFirst();
  }

  @Test
  void aDistantNodeOrASingleLossIsNoProblem() {
    start(3);
    link(1, 3).setRoundTripMicros(60_000).setLosses(1);
    assertThat(status(false))
        .startsWith("All is well.")
        .containsPattern("from node 1 +- +0.4 ms +60 ms");
  }

  @Test
  void aBrokenLinkIsNamedOnceWithItsCure() {
    start(3);
    block(2, 3);
    standAside(3, ASIDE_REASON_BROKEN_LINK);
    assertThat(problem())
        .startsWith(
            "Node 2 cannot reach node 3 on port 7401. Node 2 last tried at n3:7401: timed out."
                + " Node 3 stands aside because of a broken link. Check firewalls");
    assertThat(status(false)).contains("stands aside (broken link)", "Check firewalls");
  }

  @Test
  void theMetadataPortIsNamed() {
    start(3);
    link(1, 2).setState(LINK_STATE_METADATA_UNREACHABLE);
    link(3, 2).setState(LINK_STATE_METADATA_UNREACHABLE);
    assertThat(problem()).startsWith("Nodes 1, 3 cannot reach node 2 on port 7402. Check");
  }

  @Test
  void slowAndLossyLinksAreNamed() {
    start(3);
    link(1, 3).setLosses(8);
    assertThat(problem()).startsWith("Packets are lost between node 3 and node 1.");
    link(1, 3).setLosses(0).setRoundTripMicros(100_000);
    link(3, 2).setRoundTripMicros(101_000);
    standAside(3, ASIDE_REASON_SLOW_LINK);
    assertThat(problem())
        .startsWith("A round trip between node 3 and nodes 1, 2 takes up to 101 ms.")
        .contains("cluster.distant");
  }

  @Test
  void aFarNodeIsAProblemUntilTheOperatorHasChosen() {
    start(3);
    agreed.getShardsBuilder(0).addReplicas(3);
    node(3).addShardsBuilder().setRole("FOLLOWER");
    FollowerStatus.Builder follower =
        node(1).getShardsBuilder(0).addFollowersBuilder().setNodeId(3).setConnected(true);
    link(1, 3).setRoundTripMicros(100_000);
    standAside(3, ASIDE_REASON_SLOW_LINK);
    assertThat(problem()).contains("cluster.distant: true", "cluster.distant: false");

    node(3).getNetworkBuilder().setNotDistant(true);
    link(1, 3).setLosses(1);
    assertThat(status(false))
        .startsWith("All is well.")
        .contains("Node 3 replicates asynchronously");

    follower.setLagMillis(60_000);
    assertThat(problem()).contains("node 3 is not in sync");
    follower.setLagMillis(0);
    link(3, 1).setLosses(8);
    assertThat(problem()).startsWith("Packets are lost");
  }

  @Test
  void aPauseIsNamedInsteadOfTheLinks() {
    start(3);
    link(1, 3).setState(LINK_STATE_UNREACHABLE);
    link(2, 3).setState(LINK_STATE_UNHEARD);
    agreed.getNodesBuilder(2).setAlive(false);
    node(3).getNetworkBuilder().setStalled(true).setPauseMillis(3_000);
    assertThat(problem()).startsWith("Node 3 was paused for 3");
    assertThat(status(false)).doesNotContain("broken", "firewalls");
  }

  @Test
  void aSilentNodeThatAnswersOnlyOnePeerInTimeHasNoBrokenLink() {
    start(3);
    link(2, 3).setState(LINK_STATE_UNREACHABLE);
    agreed.getNodesBuilder(2).setAlive(false);
    silence(3);
    assertThat(problem()).isEqualTo("Node 3 is not alive.");
    standAside(3, ASIDE_REASON_BROKEN_LINK);
    assertThat(problem()).startsWith("Node 2 cannot reach node 3");
  }

  @Test
  void aPastPauseAndAShortageOfCpuAreAdvice() {
    start(3);
    node(1).getNetworkBuilder().setThreadWaitMicros(5_000).setPauseMillis(600);
    node(2).getNetworkBuilder().setThreadWaitMicros(80_000);
    node(3).getNetworkBuilder().setPauseMillis(3_000);
    assertThat(status(false))
        .startsWith("All is well.")
        .contains("Node 2 is short of CPU", "Node 3 was paused for 3")
        .doesNotContain("Node 1 ");
  }

  @Test
  void aNodeThatStandsAsideIsNotDownEvenIfOnlyOtherNodesHearIt() {
    start(3);
    standAside(3, ASIDE_REASON_SLOW_LINK);
    silence(3);
    assertThat(status(false))
        .contains("stands aside (slow link)", "Leave it running.")
        .doesNotContain("down", "not alive");
  }

  @Test
  void anIsolatedNodeHasBrokenLinksButADeadOneHasNone() {
    start(3);
    isolateThird();
    agreed.getNodesBuilder(2).setAlive(false);
    assertThat(problem()).contains("Node 3 cannot reach nodes 1, 2 on port 7401.", "stands aside");
    silence(3);
    assertThat(problem()).isEqualTo("Node 3 is not alive.");
  }

  @Test
  void theViewOfAMinorityIsMarkedAsOutdated() {
    start(3);
    isolateThird();
    silence(1);
    silence(2);
    assertThat(status(false)).contains("this view may be outdated");
  }

  @Test
  void oneBadHostAmongThirtyIsOneProblem() {
    start(30);
    for (int from = 1; from < 30; from++) {
      block(from, 30);
    }
    standAside(30, ASIDE_REASON_BROKEN_LINK);
    assertThat(problem())
        .startsWith("29 nodes (1, 2, 3, 4, 5, ...) cannot reach node 30 on port 7401.");
    assertThat(status(false)).contains("median 0.4 ms", "stands aside (broken link)");
    assertThat(status(false).lines()).hasSizeLessThan(30);
    assertThat(status(true)).containsPattern("from node 17 to node 30 +broken");
    assertThat(ClusterReport.of(view()).links()).hasSize(30 * 29);
  }

  @Test
  void aRoundTakesTheNewestMetadataAndDoesNotWaitForANodeThatNobodyReaches() {
    start(3);
    isolateThird();
    DescribeResponse outdated = agreed.setVersion(5).build();
    node(2).getNetworkBuilder().setMetadataVersion(7);

    ClusterView view =
        new StatusRound(
                address ->
                    address.equals("3")
                        ? new CompletableFuture<>()
                        : completedFuture(node(Integer.parseInt(address)).build()),
                address ->
                    completedFuture(address.equals("2") ? agreed.setVersion(7).build() : outdated))
            .ask(outdated);

    assertThat(view.agreed().getVersion()).isEqualTo(7);
    assertThat(view.silent()).containsOnlyKeys(3);
  }
}
