package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Distant;
import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.LinkReport.State;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes report their links. Node 1 is the controller. */
class BadLinkDetectorTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);

  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);
  private final FailureDetector detector = new FailureDetector(20, 4);
  private final StandAsidePolicy rule = detector.standAside();
  private final Map<Integer, Stalls> stalls = new HashMap<>();
  private final Map<Integer, Long> sentBytesPerSecond = new HashMap<>();
  private Distant thirdIsDistant = Distant.UNSET;

  /** The node that sends no reports. */
  private int silent;

  @BeforeEach
  void startTheCluster() {
    detector.onController(cluster.metadata);
    asideAfter(3, third(State.UP, 1, 0));
  }

  @Test
  void nobodyStandsAsideIfAllLinksAreEquallySlow() {
    assertThat(asideAfter(60, (from, to) -> new Link(to, State.UP, 200_000, 0, true))).isEmpty();
  }

  @Test
  void thePacketsThatASharedBurstHasLostAreNoFault() {
    send(1, 2, 3);
    assertThat(asideAfter(5, saturated(third(State.UP, 1, 3)))).isEmpty();
    send();
    assertNobodyAsideFor(15, third(State.UP, 1, 3));

    asideAfter(10, third(State.UP, 1, 0));
    assertThat(asideAfter(3, third(State.UP, 1, 3))).as("without a burst").containsExactly(3);
  }

  @Test
  void theLossesOfALongBurstAreNoFaultOfTheNodeThatForgetsThemLast() {
    send(1, 2, 3);
    asideAfter(15, saturated((from, to) -> new Link(to, State.UP, 1_000, 12, false)));
    send();
    asideAfter(10, (from, to) -> new Link(to, State.UP, 1_000, 12, false));
    assertNobodyAsideFor(5, third(State.UP, 1, 12));
  }

  @Test
  void theNodeWhoseQueueDrainsLastIsNotSlow() {
    send(1, 2, 3);
    asideAfter(3, saturated(third(State.UP, 1, 0)));
    assertNobodyAsideFor(10, onlyThirdSaturated());
  }

  @Test
  void aLeaderIsNotBlamedAfterItHasSaturatedItsOwnLink() {
    send(3);
    assertNobodyAsideFor(5, onlyThirdSaturated());
    send();
    assertNobodyAsideFor(15, third(State.UP, 1, 3));
  }

  @Test
  void frequentBurstsDoNotHideALinkThatStaysSlowBetweenThem() {
    for (int burst = 0; burst < 4; burst++) {
      send(3);
      asideAfter(1, third(State.UP, 200, 0));
      send();
      asideAfter(1, third(State.UP, 200, 0));
    }
    send(3);
    assertThat(asideAfter(30, third(State.UP, 200, 0))).containsExactly(3);
  }

  @Test
  void frequentBurstsDoNotAddUpIfTheirQueuesDrain() {
    for (int burst = 0; burst < 10; burst++) {
      send(3);
      assertNobodyAsideFor(1, onlyThirdSaturated());
      send();
      assertNobodyAsideFor(1, onlyThirdSaturated());
      assertNobodyAsideFor(1, third(State.UP, 1, 0));
    }
  }

  /** Records also back up behind lost packets, but then no queue lengthens the round trip. */
  @Test
  void aBurstDoesNotExcuseTheLossesThatHeldItUp() {
    send(3);
    asideAfter(3, (from, to) -> new Link(to, State.UP, 1_000, from == 3 ? 5 : 0, from == 3));
    send();
    assertThat(asideAfter(3, third(State.UP, 1, 4))).containsExactly(3);
  }

  @Test
  void aLinkThatAloneIsSaturatedIsSlow() {
    send(1, 2, 3);
    assertThat(asideAfter(3, onlyThirdSaturated())).containsExactly(3);
  }

  @Test
  void aSharedBurstDoesNotExcuseALongRoundTrip() {
    send(1, 2, 3);
    asideAfter(3, saturated(third(State.UP, 100, 0)));
    assertThat(asideAfter(3, third(State.UP, 100, 0))).containsExactly(3);
    assertThat(asideAfter(60, saturated(third(State.UP, 400, 0)))).containsExactly(3);
  }

  @Test
  void aSharedBurstDoesNotExcuseALossyLink() {
    send(1, 2, 3);
    asideAfter(3, saturated(third(State.UP, 1, 10)));
    assertThat(asideAfter(3, third(State.UP, 1, 10))).containsExactly(3);
    assertThat(asideAfter(60, saturated(third(State.UP, 1, 30)))).containsExactly(3);
  }

  /** Links also count as backlogged after a start, a pause or a broken connection. */
  @Test
  void aBacklogWithoutLoadExcusesNothing() {
    asideAfter(3, saturated(third(State.UP, 1, 0)));
    assertThat(asideAfter(3, third(State.UP, 1, 3))).containsExactly(3);
  }

  /** From now on these nodes send 30 Mbit/s, and the others nothing. */
  private void send(Integer... nodes) {
    sentBytesPerSecond.clear();
    List.of(nodes).forEach(node -> sentBytesPerSecond.put(node, 3_750_000L));
  }

  /** Adds a backlog, and 50 ms in the queue of a router, to each link. */
  private static BiFunction<Integer, Integer, Link> saturated(
      BiFunction<Integer, Integer, Link> network) {
    return network.andThen(link ->
        new Link(link.peer(), link.state(), link.roundTripMicros() + 50_000, link.losses(), true));
  }

  private static BiFunction<Integer, Integer, Link> onlyThirdSaturated() {
    BiFunction<Integer, Integer, Link> idle = third(State.UP, 1, 0);
    return (from, to) -> (from == 3 || to == 3 ? saturated(idle) : idle).apply(from, to);
  }

  private void assertNobodyAsideFor(int seconds, BiFunction<Integer, Integer, Link> network) {
    for (int second = 1; second <= seconds; second++) {
      assertThat(asideAfter(1, network)).as("after %d s", second).isEmpty();
    }
  }

  @Test
  void aFarNodeStandsAsideUnlessItIsMeantToBeDistant() {
    thirdIsDistant = Distant.TRUE;
    assertThat(asideAfter(60, third(State.UP, 100, 0))).isEmpty();
    thirdIsDistant = Distant.UNSET;
    assertThat(asideAfter(3, third(State.UP, 100, 0))).containsExactly(3);
  }

  @Test
  void latencyNeverLeavesTheInSyncReplicasInOneZoneUnlessTheOperatorSaysSo() {
    restartInZones("a", "a", "b");
    assertThat(asideAfter(60, third(State.UP, 100, 0))).isEmpty();
    assertThat(asideAfter(60, third(State.UP, 100, 2))).as("rare losses").isEmpty();
    thirdIsDistant = Distant.FALSE;
    assertThat(asideAfter(3, third(State.UP, 100, 0))).containsExactly(3);
  }

  @Test
  void aFarNodeStandsAsideOnlyWhileTwoZonesAreInSyncWithoutIt() {
    restartInZones("a", "b", "c");
    assertThat(asideAfter(3, third(State.UP, 100, 0))).containsExactly(3);

    cluster.apply(cluster.alterIsr(cluster.shard().leader()));
    detector.onMetadata(cluster.metadata);
    assertThat(asideAfter(6, third(State.UP, 100, 0))).isEmpty();
  }

  /** Otherwise it would get no replicas, and so never be needed. */
  @Test
  void theFirstNodeOfASecondZoneDoesNotStandAsideForLackOfReplicas() {
    cluster.metadata = MetadataFixture.ofNodes(3).metadata;
    cluster.apply(new ReplicaChange.CreateShard(MetadataFixture.SHARD, List.of(1, 2), 0));
    restartInZones("a", "a", "b");
    assertThat(asideAfter(60, third(State.UP, 100, 0))).isEmpty();
  }

  @Test
  void aZoneDoesNotExcuseALossyOrBrokenLink() {
    restartInZones("a", "a", "b");
    assertThat(asideAfter(3, third(State.UP, 1, 10))).containsExactly(3);
    assertThat(asideAfter(6, third(State.UP, 100, 0))).isEmpty();
    assertThat(asideAfter(2, third(State.UNREACHABLE, 100, 0))).containsExactly(3);
  }

  private void restartInZones(String... zones) {
    for (int id : NODES) {
      NodeChange.Register plain = cluster.register(id, id, 2);
      cluster.apply(
          new NodeChange.Register(
              new ProcessId(id, plain.process().storeId(), 2),
              plain.endpoints(),
              plain.seenVersion(),
              plain.release(),
              zones[id - 1],
              true));
      cluster.ready(id);
    }
    detector.onMetadata(cluster.metadata);
    aliveAfter(20, third(State.UP, 1, 0));
    cluster.apply(cluster.alterIsr(cluster.shard().replicas().toArray(Integer[]::new)));
    detector.onMetadata(cluster.metadata);
  }

  @Test
  void aPauseIsNoBrokenLink() {
    asideAfter(1, third(State.UP, 1, 0));
    silent = 3;
    asideAfter(3, third(State.UNREACHABLE, 1, 0));

    tick(third(State.UP, 1, 0));
    assertThat(rule.isKnownToRun(3)).as("it answers, but has not reported yet").isFalse();

    silent = 0;
    stalls.put(3, new Stalls(0, 4_000, 4_000));
    tick(third(State.UP, 1, 0));
    assertThat(rule.standsAside(3)).isFalse();
    assertThat(rule.isKnownToRun(3)).isTrue();
  }

  /**
   * A paused node keeps its last round trips, while those of the others may have become shorter.
   */
  @Test
  void theTimeInWhichALinkSeemedSlowDoesNotCountAsBroken() {
    assertThat(asideAfter(1, third(State.UP, 60, 0))).isEmpty();

    tick(third(State.UNREACHABLE, 60, 0));

    assertThat(rule.standsAside(3)).isFalse();
    assertThat(asideAfter(1, third(State.UNREACHABLE, 60, 0))).containsExactly(3);
  }

  @Test
  void aPauseDoesNotExcuseALinkThatBrokeBeforeIt() {
    assertThat(asideAfter(5, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
    stalls.put(3, new Stalls(0, 1_000, 1_000));
    assertThat(asideAfter(1, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
  }

  @Test
  void aStarvedNodeIsNotBlamedWhileItsReportsAreMissing() {
    stalls.put(3, new Stalls(0, 1_000, 1_000));
    asideAfter(1, third(State.UP, 1, 0));
    silent = 3;
    assertThat(asideAfter(4, third(State.UNHEARD, 1, 0))).isEmpty();
  }

  @Test
  void stallsDoNotExcuseALinkThatStaysBroken() {
    stalls.put(3, new Stalls(0, 600_000, 1_000));
    assertThat(asideAfter(5, third(State.UNREACHABLE, 1, 0))).isEmpty();
    assertThat(asideAfter(2, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
  }

  @Test
  void aDelayThatTheThreadsOfEitherEndExplainIsNoSlowLink() {
    stalls.put(3, new Stalls(45_000, 0, 0));
    assertThat(asideAfter(60, third(State.UP, 100, 0))).isEmpty();
    assertThat(asideAfter(3, third(State.UP, 200, 0))).containsExactly(3);
  }

  @Test
  void busyNodesDoNotMakeAnEqualLinkSeemSlow() {
    stalls.put(1, new Stalls(45_000, 0, 0));
    assertThat(asideAfter(60, (from, to) -> new Link(to, State.UP, 100_000, 0, false))).isEmpty();
  }

  /** A node at rest probes less often, and so notices a change later. */
  @Test
  void aNodeWithOldMeasurementsDoesNotMakeAnEqualLinkSeemSlow() {
    assertThat(
            asideAfter(6, (from, to) -> new Link(to, State.UP, from == 1 ? 300 : 60_000, 0, false)))
        .isEmpty();
  }

  @Test
  void aNodeThatIsStillConnectingAfterItsStartIsNotBlamedYet() {
    cluster.fail(3);
    cluster.apply(cluster.register(3, 3, 2));
    detector.onMetadata(cluster.metadata);

    assertThat(aliveAfter(5, third(State.UNREACHABLE, 1, 0))).containsExactly(1, 2);
    assertThat(rule.standsAside(3)).isFalse();
    assertThat(asideAfter(6, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
  }

  /** In a new cluster, or if a shard needs it, a node is ready before all others have connected. */
  @Test
  void aNodeThatIsStillConnectingWhenItIsReadyIsNotBlamedYet() {
    cluster.fail(3);
    cluster.apply(cluster.register(3, 3, 2));
    detector.onMetadata(cluster.metadata);
    asideAfter(1, third(State.UNREACHABLE, 1, 0));
    cluster.ready(3);
    detector.onMetadata(cluster.metadata);

    assertThat(asideAfter(2, third(State.UNREACHABLE, 1, 0))).isEmpty();
    assertThat(asideAfter(1, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
  }

  @Test
  void aNodeThatWasCloseEnoughBeforeItsLossesReturnsAfterThem() {
    assertThat(asideAfter(60, third(State.UP, 15, 0))).isEmpty();
    assertThat(asideAfter(15, third(State.UP, 15, 1))).containsExactly(3);
    assertThat(asideAfter(6, third(State.UP, 15, 0))).isEmpty();
  }

  @Test
  void aClosedClientPortCountsOnlyIfTheOthersAreOpen() {
    ShardMetadata before = cluster.shard();
    assertThat(aliveAfter(9, clientPorts((from, to) -> true))).isEqualTo(NODES);
    assertThat(aliveAfter(9, clientPorts((from, to) -> from == 3))).isEqualTo(NODES);
    assertThat(cluster.shard()).isEqualTo(before);
  }

  @Test
  void aClosedClientPortCostsTheLeadershipButNotThePlaceInTheIsr() {
    assertThat(aliveAfter(2, clientPorts((from, to) -> to == 1))).isEqualTo(NODES);
    assertThat(cluster.shard().leader()).isNotEqualTo(1);
    assertThat(cluster.isr()).containsExactlyInAnyOrderElementsOf(NODES);
    assertThat(asideAfter(9, clientPorts((from, to) -> to == 1))).isEmpty();
    assertThat(rule.yieldsControl(1)).isTrue();

    asideAfter(1, clientPorts((from, to) -> false));
    assertThat(rule.yieldsControl(1)).isFalse();
  }

  /** Its address may open only once it is ready, as that of a Kubernetes Service does. */
  @Test
  void aNodeThatRestartsBehindAClosedClientPortIsTakenIn() {
    cluster.fail(3);
    cluster.apply(cluster.register(3, 3, 2));
    detector.onMetadata(cluster.metadata);
    asideAfter(30, clientPorts((from, to) -> to == 3));

    assertThat(aliveAfter(1, clientPorts((from, to) -> to == 3))).isEqualTo(NODES);
  }

  private static BiFunction<Integer, Integer, Link> clientPorts(
      BiPredicate<Integer, Integer> isClosed) {
    return (from, to) ->
        new Link(
            to, isClosed.test(from, to) ? State.CLIENT_UNREACHABLE : State.UP, 1_000, 0, false);
  }

  @Test
  void aSlowNodeGivesUpItsShardsBeforeTheControllersRole() {
    assertThat(asideAfter(3, third(State.UP, 100, 0)))
        .containsExactly(3)
        .noneMatch(rule::yieldsControl);
    assertThat(asideAfter(2, third(State.UP, 100, 0))).anyMatch(rule::yieldsControl);
  }

  /** Otherwise the writes under way would be committed with one copy, and end with BELOW_LEVEL. */
  @Test
  void aLeaderWaitsAWhileForTheReplicaThatCanStepIn() {
    cluster.apply(cluster.alterIsr(1, 3));
    cluster.fail(3);
    rule.onMetadata(cluster.metadata);

    asideAfter(3, third(State.UNREACHABLE, 1, 0));
    assertThat(rule.keepMajorityOrNull(cluster.alterIsr(1))).isNull();
    assertThat(rule.keepMajorityOrNull(cluster.alterIsr(1, 2))).isNotNull();
    asideAfter(5, third(State.UNREACHABLE, 1, 0));
    assertThat(rule.keepMajorityOrNull(cluster.alterIsr(1))).isNotNull();
  }

  /** It is about to fail, and would leave a single replica in sync. */
  @Test
  void aLeaderThatReachesNoMajorityDropsNobody() {
    tick((from, to) -> new Link(to, from == 1 ? State.UNREACHABLE : State.UP, 1_000, 0, false));
    assertThat(rule.keepMajorityOrNull(cluster.alterIsr(1, 2))).isNull();

    tick(third(State.UNREACHABLE, 1, 0));
    assertThat(rule.keepMajorityOrNull(cluster.alterIsr(1, 2))).isNotNull();
  }

  @Test
  void aRelapseLengthensTheQuietPeriod() {
    assertThat(asideAfter(2, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
    assertThat(asideAfter(3, third(State.UP, 1, 0))).isEmpty();
    assertThat(asideAfter(2, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
    assertThat(asideAfter(9, third(State.UP, 1, 0))).containsExactly(3);
    assertThat(asideAfter(2, third(State.UP, 1, 0))).isEmpty();
  }

  @Test
  void aNodeThatStoodAsideIsNotTheFirstToReplaceTheController() {
    NodeMetadata far = MetadataFixture.node(cluster.metadata, 1);
    cluster.apply(
        new NodeChange.Failed(new ProcessId(1, far.storeId(), far.incarnation()), List.of()));
    rule.onMetadata(cluster.metadata);

    assertThat(asideAfter(1, third(State.UNREACHABLE, 1, 0))).containsExactly(3);
    assertThat(rule.successorOrNone(3)).isEqualTo(2);
    asideAfter(1, third(State.UNREACHABLE, 1, 0));
    assertThat(rule.successorOrNone(3)).isEqualTo(1);
  }

  /** Its own links may be the bad ones, and have come back only towards one member so far. */
  @Test
  void aNodeThatHearsNoMajorityDoesNotReplaceTheController() {
    asideAfter(1, third(State.UP, 1, 0));
    List<Link> links =
        List.of(
            new Link(1, State.UNREACHABLE, 1_000, 0, false),
            new Link(3, State.UP, 1_000, 0, false));
    LinkReport own = new LinkReport(links, true, Distant.UNSET, 0, Stalls.NONE);
    for (int tick = 0; tick < 100; tick++) {
      rule.view().onReport(2, own);
      rule.tick(1, new StandAsidePolicy.Quorum(1, NODES));
    }
    assertThat(rule.successorOrNone(1)).isEqualTo(NodeMetadata.NONE);

    List<Link> agreeing = List.of(links.getFirst(), new Link(2, State.UP, 1_000, 0, false));
    rule.view().onReport(3, new LinkReport(agreeing, true, Distant.UNSET, 0, Stalls.NONE));
    assertThat(rule.successorOrNone(1)).isIn(2, 3);
  }

  /** Otherwise a script could not forget a node right after it has stopped it. */
  @Test
  void aNodeThatHasJustStoppedDiffersFromOneBehindAClosedPort() {
    assertThat(seemsStopped(State.UNREACHABLE, State.UP)).isTrue();
    assertThat(seemsStopped(State.UNREACHABLE, State.UNHEARD)).isFalse();
    assertThat(seemsStopped(State.UP, State.UP)).isFalse();
  }

  @Test
  void aNodeDoesNotBlameItselfWhenTheOnlyMemberStops() {
    asideAfter(1, third(State.UP, 1, 0));
    StandAsidePolicy.Quorum alone = new StandAsidePolicy.Quorum(1, List.of(1));
    for (int tick = 0; tick < 200; tick++) {
      for (int node : List.of(2, 3)) {
        Link lost = new Link(1, State.UNREACHABLE, 1_000, 0, false);
        Link other = new Link(5 - node, State.UP, 1_000, 0, false);
        rule.view()
            .onReport(
                node, new LinkReport(List.of(lost, other), false, Distant.UNSET, 0, Stalls.NONE));
      }
      rule.tick(1, alone);
      assertThat(List.of(2, 3)).noneMatch(rule::standsAside);
    }
  }

  private boolean seemsStopped(State toNode, State fromNode) {
    asideAfter(
        1,
        (from, to) ->
            new Link(to, to == 3 ? toNode : from == 3 ? fromNode : State.UP, 1_000, 0, false));
    return rule.view().hasJustStopped(3);
  }

  /** The links of node 3 are like this, and the others are good. */
  private static BiFunction<Integer, Integer, Link> third(State state, long millis, int losses) {
    return (from, to) ->
        from == 3 || to == 3
            ? new Link(to, state, 1_000 * millis, losses, false)
            : new Link(to, State.UP, 1_000, 0, false);
  }

  private List<Integer> asideAfter(int seconds, BiFunction<Integer, Integer, Link> network) {
    for (int tick = 0; tick < 20 * seconds; tick++) {
      tick(network);
    }
    return NODES.stream().filter(rule::standsAside).toList();
  }

  /** Lets the controller act as well, and returns the nodes that count as alive afterwards. */
  private List<Integer> aliveAfter(int seconds, BiFunction<Integer, Integer, Link> network) {
    for (int tick = 0; tick < 20 * seconds; tick++) {
      tick(network);
      for (NodeMetadata node : cluster.metadata.nodes().values()) {
        detector.onHeartbeat(node.process(), true, List.of(), 0);
      }
      detector.tick(1).forEach(cluster::apply);
      detector.onMetadata(cluster.metadata);
    }
    return NODES.stream().filter(cluster.metadata::isAlive).toList();
  }

  private void tick(BiFunction<Integer, Integer, Link> network) {
    for (int from : NODES) {
      List<Link> links =
          NODES.stream().filter(to -> to != from).map(to -> network.apply(from, to)).toList();
      Distant distant = from == 3 ? thirdIsDistant : Distant.UNSET;
      if (from != silent) {
        rule.view()
            .onReport(
                from,
                new LinkReport(
                    links,
                    true,
                    distant,
                    sentBytesPerSecond.getOrDefault(from, 0L),
                    stalls.getOrDefault(from, Stalls.NONE)));
      }
    }
    rule.tick(1, new StandAsidePolicy.Quorum(1, NODES));
  }
}
