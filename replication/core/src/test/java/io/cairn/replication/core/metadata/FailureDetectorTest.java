package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.MetadataFixture.SHARD;
import static io.cairn.replication.core.metadata.MetadataFixture.disk;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Three nodes with one shard, watched tick by tick. */
class FailureDetectorTest {
  private static final int TIMEOUT_TICKS = 10;
  private static final int HINT_TICKS = 2;

  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);
  private final FailureDetector detector = new FailureDetector(TIMEOUT_TICKS, HINT_TICKS);

  FailureDetectorTest() {
    detector.onController(cluster.metadata);
  }

  @Test
  void whoIsHeardOfHasNotFailed() {
    for (int i = 0; i < 3 * TIMEOUT_TICKS; i++) {
      assertThat(ticksWith(1, 1, 2, 3)).isEmpty();
    }
  }

  @Test
  void silenceForAllTheTimeIsAFailureAndTheLongestKnownLogIsToLead() {
    heard(2, new LogEnd(SHARD, 2, 1, 90));
    heard(3, new LogEnd(SHARD, 3, 1, 95));
    assertThat(ticks(TIMEOUT_TICKS - 1)).isEmpty();
    heard(2, new LogEnd(SHARD, 2, 1, 91));
    heard(3, new LogEnd(SHARD, 3, 1, 96), new LogEnd(SHARD, 1, 7, 7));
    assertThat(ticks(1))
        .containsExactly(failed(1, new LogEnd(SHARD, 2, 1, 91), new LogEnd(SHARD, 3, 1, 96)));
    applyAll(failed(1, new LogEnd(SHARD, 2, 1, 91), new LogEnd(SHARD, 3, 1, 96)));
    assertThat(cluster.shard().leader()).isEqualTo(3);
  }

  @Test
  void twoThatFailTogetherAreNotPreferredAsLeaders() {
    heard(2, new LogEnd(SHARD, 2, 1, 95));
    ticks(TIMEOUT_TICKS - 1);
    heard(3, new LogEnd(SHARD, 3, 1, 90));
    LogEnd known = new LogEnd(SHARD, 3, 1, 90);
    assertThat(ticks(1)).containsExactly(failed(1, known), failed(2, known));
  }

  @Test
  void aHintShortensTheTimeUnlessTheNodeIsHeardOf() {
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    assertThat(ticks(HINT_TICKS - 1)).isEmpty();
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    assertThat(ticks(1)).containsExactly(failed(2));

    detector.onHint(1, new ProcessId(3, disk(3), 1));
    assertThat(ticks(HINT_TICKS - 1)).isEmpty();
    heard(3);
    assertThat(ticks(HINT_TICKS)).isEmpty();
  }

  @Test
  void otherMessagesStandInForHeartbeatsForAWhile() {
    int ticks = 0;
    do {
      detector.onSignOfLife(new ProcessId(1, disk(1), 1));
      ticks++;
    } while (ticksWith(1, 2, 3).isEmpty() && ticks < 100 * TIMEOUT_TICKS);

    assertThat(ticks).isBetween(5 * TIMEOUT_TICKS, 6 * TIMEOUT_TICKS);
  }

  @Test
  void aNodeWithManyReplicasMayBeSilentForLonger() {
    for (byte shard = 1; shard < 100; shard++) {
      applyAll(
          new ReplicaChange.CreateShard(shard, Key.of(new byte[] {shard}), List.of(1, 2, 3), 0));
    }

    assertThat(ticksWith(3 * TIMEOUT_TICKS - 1, 2, 3)).isEmpty();
    assertThat(ticksWith(1, 2, 3)).containsExactly(failed(1));
  }

  @Test
  void whatAllOthersSayNeedsNoTime() {
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    detector.onHint(3, new ProcessId(2, disk(2), 1));
    assertThat(ticks(1)).containsExactly(failed(2));
  }

  @Test
  void itWasHeardOfAfterWhatOneOfTheOthersSaid() {
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    heard(2);
    detector.onHint(3, new ProcessId(2, disk(2), 1));
    assertThat(ticks(1)).isEmpty();
  }

  @Test
  void theOnlyOtherOneIsNotEnough() {
    applyAll(failed(3));
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    assertThat(ticks(HINT_TICKS - 1)).isEmpty();
    assertThat(ticks(1)).contains(failed(2));
  }

  /** If nodes report each other as failed, one is cut off, but the detector cannot tell which. */
  @Test
  void whoIsInDoubtIsNotNeededAndTwoOthersAre() {
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    detector.onHint(1, new ProcessId(3, disk(3), 1));
    detector.onHint(3, new ProcessId(2, disk(2), 1));
    assertThat(ticks(HINT_TICKS - 1)).isEmpty();
  }

  @Test
  void otherProcessesThanTheRegisteredOneDoNotCount() {
    cluster.start(2, 2, 2);
    detector.onMetadata(cluster.metadata);
    ticksWith(TIMEOUT_TICKS - 1, 1, 3);
    detector.onHeartbeat(new ProcessId(2, disk(2), 1), true, List.of(), 0);
    detector.onHeartbeat(new ProcessId(2, disk(9), 2), true, List.of(), 0);
    detector.onHeartbeat(new ProcessId(9, disk(9), 1), true, List.of(), 0);
    detector.onHint(1, new ProcessId(3, disk(3), 2));
    detector.onLeaving(new ProcessId(3, disk(9), 1));
    assertThat(ticks(1)).containsExactly(failed(2));
  }

  @Test
  void whoSaysThatItStopsHasFailedAtOnceAndDoesNotComeBack() {
    heard(2);
    detector.onLeaving(new ProcessId(2, disk(2), 1));
    assertThat(ticks(1)).containsExactly(failed(2));
    applyAll(failed(2));
    heard(2);
    assertThat(ticks(1)).isEmpty();

    cluster.apply(cluster.register(2, 2, 2));
    detector.onMetadata(cluster.metadata);
    heard(2);
    assertThat(ticks(1)).containsExactly(ready(2));
  }

  @Test
  void aNodeIsReadyWhenItSaysSoAndNoHintContradicts() {
    cluster.apply(cluster.register(2, 2, 2));
    detector.onMetadata(cluster.metadata);
    detector.onHeartbeat(new ProcessId(2, disk(2), 2), false, List.of(), 0);
    assertThat(ticks(1)).isEmpty();
    heard(2);
    detector.onHint(1, new ProcessId(2, disk(2), 2));
    assertThat(ticks(1)).isEmpty();
    heard(2, new LogEnd(SHARD, 2, 1, 5));
    assertThat(ticks(1)).containsExactly(ready(2, new LogEnd(SHARD, 2, 1, 5)));
  }

  @Test
  void oneThatHadFailedAndIsHeardOfAgainIsReady() {
    applyAll(failed(2));
    assertThat(ticksWith(TIMEOUT_TICKS, 1, 3)).isEmpty();
    heard(2);
    assertThat(ticks(1)).containsExactly(ready(2));
  }

  @Test
  void aChangeWithoutEffectIsProposedAgainAfterAWhile() {
    detector.onLeaving(new ProcessId(2, disk(2), 1));
    assertThat(ticksWith(1, 1, 3)).containsExactly(failed(2));
    assertThat(ticksWith(TIMEOUT_TICKS / 2 - 1, 1, 3)).isEmpty();
    assertThat(ticksWith(1, 1, 3)).containsExactly(failed(2));
    applyAll(failed(2));
    assertThat(ticksWith(2 * TIMEOUT_TICKS, 1, 3)).isEmpty();
  }

  @Test
  void aPauseOfTheControllerIsNobodysFailure() {
    detector.onHint(1, new ProcessId(2, disk(2), 1));
    ticks(1);
    assertThat(detector.tick(5 * TIMEOUT_TICKS)).isEmpty();
    assertThat(ticks(TIMEOUT_TICKS - 1)).isEmpty();
    assertThat(ticks(1)).containsExactly(failed(1), failed(2), failed(3));
  }

  @Test
  void fewMissedTicksAreOrdinaryTime() {
    assertThat(detector.tick(TIMEOUT_TICKS / 2)).isEmpty();
    assertThat(detector.tick(TIMEOUT_TICKS / 2)).containsExactly(failed(1), failed(2), failed(3));
  }

  @Test
  void aNewControllerGivesEveryoneTheFullTimeAndBelievesNobodyFromBefore() {
    cluster.apply(cluster.register(2, 2, 2));
    detector.onMetadata(cluster.metadata);
    heard(2);
    ticksWith(1, 1);
    detector.onController(cluster.metadata);
    assertThat(ticks(TIMEOUT_TICKS - 1)).isEmpty();
    assertThat(ticks(1)).containsExactly(failed(1), failed(3));
  }

  @Test
  void aHintFromBeforeTheControllerIsOneOfNow() {
    detector.onHint(1, new ProcessId(3, disk(3), 1));
    ticks(HINT_TICKS - 1);
    detector.onController(cluster.metadata);
    assertThat(ticks(HINT_TICKS - 1)).isEmpty();
    assertThat(ticks(1)).containsExactly(failed(3));
  }

  @Test
  void whomAllOthersLostBeforeTheControllerHasFailedWithItsFirstTick() {
    detector.onHint(1, new ProcessId(3, disk(3), 1));
    detector.onHint(2, new ProcessId(3, disk(3), 1));
    detector.onController(cluster.metadata);
    assertThat(ticks(1)).containsExactly(failed(3));
  }

  @Test
  void theFirstMemberStandsForElectionWhenAllOthersHaveLostTheController() {
    List<Integer> members = List.of(1, 2, 3);
    assertThat(detector.candidateOrNone(1, members)).isEqualTo(NodeMetadata.NONE);
    detector.onHint(3, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(1, members)).isEqualTo(NodeMetadata.NONE);
    detector.onHint(2, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(1, members)).isEqualTo(2);
    assertThat(detector.candidateOrNone(1, List.of(1, 3))).isEqualTo(3);
    assertThat(detector.candidateOrNone(1, List.of(1))).isEqualTo(NodeMetadata.NONE);
    assertThat(detector.candidateOrNone(2, members)).isEqualTo(NodeMetadata.NONE);
    heard(1);
    assertThat(detector.candidateOrNone(1, members)).isEqualTo(NodeMetadata.NONE);
  }

  /** They cannot register while their killed predecessors count as alive elsewhere. */
  @Test
  void membersThatAllReturnAtNewAddressesAreAMajority() {
    detector.standAside().tick(1, new StandAsidePolicy.Quorum(1, List.of(1, 2, 3)));
    assertThat(ticks(TIMEOUT_TICKS)).isEmpty();
    for (int node = 1; node <= 3; node++) {
      detector.onHeartbeat(new ProcessId(node, disk(node), 2), false, List.of(), 0);
    }
    assertThat(ticks(1)).containsExactly(failed(1), failed(2), failed(3));
  }

  /** Behind a wrong MTU, the controller still gets the small messages of some nodes. */
  @Test
  void aControllerThatMissesMostReportsFailsNobody() {
    StandAsidePolicy links = detector.standAside();
    LinkReport report =
        new LinkReport(List.of(), true, LinkReport.Distant.UNSET, 0, LinkReport.Stalls.NONE);
    links.view().onReport(2, report);
    links.tick(60, new StandAsidePolicy.Quorum(1, List.of(1, 2, 3)));
    assertThat(ticksWith(2 * TIMEOUT_TICKS, 1, 2)).isEmpty();

    links.view().onReport(2, report);
    assertThat(ticksWith(1, 1, 2)).containsExactly(failed(3));
  }

  @Test
  void aNodeThatStandsAsideIsAWitnessButNoCandidate() {
    applyAll(failed(2));
    detector.onHint(3, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(1, List.of(1, 2, 3))).isEqualTo(NodeMetadata.NONE);

    detector.onHint(2, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(1, List.of(1, 2, 3))).isEqualTo(3);
  }

  @Test
  void whoIsInDoubtDoesNotStandForElection() {
    cluster.start(4, 4, 1);
    detector.onMetadata(cluster.metadata);
    detector.onHint(4, new ProcessId(2, disk(2), 1));
    detector.onHint(3, new ProcessId(1, disk(1), 1));
    detector.onHint(4, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(1, List.of(1, 2, 3))).isEqualTo(3);
  }

  @Test
  void whenThereIsNoControllerTheQuorumElectsOneByItself() {
    detector.onHint(2, new ProcessId(1, disk(1), 1));
    detector.onHint(3, new ProcessId(1, disk(1), 1));
    assertThat(detector.candidateOrNone(NodeMetadata.NONE, List.of(1, 2, 3)))
        .isEqualTo(NodeMetadata.NONE);
  }

  @Test
  void aLeaderWhoseDiskIsFullHandsOverToTheLongestLogThatHasRoom() {
    heard(1);
    heard(2, new LogEnd(SHARD, 2, 1, 90));
    heard(3, new LogEnd(SHARD, 3, 1, 95));
    assertThat(ticks(1)).isEmpty();
    full(1, true);
    assertThat(ticks(1)).containsExactly(handOver(3));
    assertThat(ticksWith(TIMEOUT_TICKS / 2 - 1, 1, 2, 3)).isEmpty();
    assertThat(ticksWith(1, 1, 2, 3)).containsExactly(handOver(2));
    applyAll(handOver(2));
    assertThat(ticksWith(TIMEOUT_TICKS, 1, 2, 3)).isEmpty();
  }

  @Test
  void aShardWithoutALeaderWaitsForItsInSyncReplicasButNotForEver() {
    applyAll(cluster.register(3, 3, 2));
    applyAll(failed(1));
    applyAll(failed(2));
    LogEnd end = new LogEnd(SHARD, 3, 1, 95);
    heard(3, end);
    applyAll(ready(3, end));
    assertThat(cluster.shard().hasLeader()).isFalse();
    for (int i = 0; i < 10 * TIMEOUT_TICKS; i++) {
      heard(3, end);
      assertThat(ticks(1)).isEmpty();
    }
    assertThat(ticks(1))
        .containsExactly(new IsrChange.Elect(SHARD, cluster.shard().epoch(), List.of(end)));
  }

  @Test
  void anOldCopyDoesNotWinAgainstWhatANewcomerReportedBeforeItCaughtUp() {
    setIsr(process(1), process(3));
    restart(2);
    restart(3);
    long before = cluster.metadata.version();
    heard(2, new LogEnd(SHARD, 2, 0, 0));
    setIsr(process(1), process(2), new ProcessId(3, disk(3), IsrChange.AlterIsr.NOT_SEEN));
    assertNode2LeadsOnceItReportsAgain(before);
  }

  @Test
  void anOldCopyDoesNotWinAgainstWhatWasReportedBeforeItStarted() {
    restart(2);
    long before = cluster.metadata.version();
    restart(3);
    assertNode2LeadsOnceItReportsAgain(before);
  }

  @Test
  void theEndOfAReplicaThatMayYetEnterTheIsrIsNotPassedOn() {
    setIsr(process(1), process(3));
    LogEnd inSync = new LogEnd(SHARD, 3, 1, 12);
    heard(2, new LogEnd(SHARD, 2, 0, 0));
    heard(3, inSync);
    detector.onLeaving(new ProcessId(1, disk(1), 1));
    assertThat(ticks(1)).containsExactly(failed(1, inSync));
  }

  /** The leader fails. Node 3 is an old copy, and node 2 was last heard at an older version. */
  private void assertNode2LeadsOnceItReportsAgain(long olderVersion) {
    LogEnd oldCopy = new LogEnd(SHARD, 3, 1, 12);
    detector.onLeaving(new ProcessId(1, disk(1), 1));
    for (int i = 0; i < 3; i++) {
      heardAt(olderVersion, 2, new LogEnd(SHARD, 2, 1, 5));
      heard(3, oldCopy);
      ticks(1).forEach(this::applyAll);
      assertThat(cluster.shard().hasLeader()).isFalse();
    }
    heard(2, new LogEnd(SHARD, 2, 1, 27));
    ticks(1).forEach(this::applyAll);
    assertThat(cluster.shard().leader()).isEqualTo(2);
  }

  private void restart(int nodeId) {
    applyAll(cluster.register(nodeId, nodeId, 2));
    applyAll(new NodeChange.Ready(new ProcessId(nodeId, disk(nodeId), 2), List.of()));
  }

  private ProcessId process(int nodeId) {
    return MetadataFixture.node(cluster.metadata, nodeId).process();
  }

  private void setIsr(ProcessId... isr) {
    ShardMetadata shard = cluster.shard();
    applyAll(new IsrChange.AlterIsr(SHARD, 1, shard.epoch(), shard.version(), List.of(isr)));
  }

  @Test
  void nobodyTakesOverWhoIsFullTooOrInDoubtOrNotReady() {
    heard(1);
    full(1, true);
    assertThat(ticks(1)).isEmpty();
    heard(2);
    full(2, true);
    heard(3);
    detector.onHint(1, new ProcessId(3, disk(3), 1));
    assertThat(ticks(1)).isEmpty();
    full(1, false);
    full(2, false);
    assertThat(ticksWith(TIMEOUT_TICKS, 1, 2, 3)).isEmpty();
  }

  @Test
  void aFullDiskOfAFollowerIsItsOwnAffair() {
    full(2, true);
    detector.onDiskFull(new ProcessId(1, disk(9), 1), true);
    assertThat(ticksWith(TIMEOUT_TICKS, 1, 2, 3)).isEmpty();
  }

  @Test
  void aNodeThatWasRemovedIsForgotten() {
    cluster.start(4, 4, 1);
    detector.onMetadata(cluster.metadata);
    applyAll(failed(4));
    applyAll(new NodeChange.Remove(4));
    detector.onLeaving(new ProcessId(4, disk(4), 1));
    assertThat(ticks(1)).isEmpty();
  }

  private void heard(int nodeId, LogEnd... ends) {
    heardAt(cluster.metadata.version(), nodeId, ends);
  }

  private void heardAt(long knownVersion, int nodeId, LogEnd... ends) {
    NodeMetadata node = MetadataFixture.node(cluster.metadata, nodeId);
    detector.onHeartbeat(node.process(), true, List.of(ends), knownVersion);
  }

  private void full(int nodeId, boolean full) {
    NodeMetadata node = MetadataFixture.node(cluster.metadata, nodeId);
    detector.onDiskFull(node.process(), full);
  }

  private IsrChange.Transfer handOver(int target) {
    return new IsrChange.Transfer(SHARD, cluster.shard().epoch(), target);
  }

  private List<MetadataChange> ticks(int count) {
    return ticksWith(count);
  }

  /** Runs this many ticks, each after a heartbeat from each of these nodes. */
  private List<MetadataChange> ticksWith(int count, int... nodeIds) {
    List<MetadataChange> changes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      for (int nodeId : nodeIds) {
        heard(nodeId);
      }
      changes.addAll(detector.tick(1));
    }
    return changes;
  }

  private void applyAll(MetadataChange change) {
    cluster.apply(change);
    detector.onMetadata(cluster.metadata);
  }

  private NodeChange.Failed failed(int nodeId, LogEnd... ends) {
    NodeMetadata node = MetadataFixture.node(cluster.metadata, nodeId);
    return new NodeChange.Failed(node.process(), List.of(ends));
  }

  private NodeChange.Ready ready(int nodeId, LogEnd... ends) {
    NodeMetadata node = MetadataFixture.node(cluster.metadata, nodeId);
    return new NodeChange.Ready(node.process(), List.of(ends));
  }
}
