package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.files.DurableFiles;
import io.cairn.node.shard.CommitMarks;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The files of a replica are deleted only if another replica has all that they held. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class LastCopyTest {
  private static final String LATE = "confirmed by two nodes";
  private static final Map<String, String> SHORT_LOGS =
      Map.of(
          "log.segment-size", "1MiB",
          "log.max-record", "256KiB",
          "log.retention", "0B",
          "limits.max-value", "64KiB",
          "limits.max-unapplied", "1MiB",
          "retry-window-bytes", "1MiB",
          "storage.flush-after", "1MiB");

  @TempDir Path directory;
  @AutoClose private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = TestCluster.started(directory, 3, Map.of("cluster.failure-timeout", "500ms"));
    TestCalls.put(cluster, "early", "on all nodes");
  }

  @Test
  void aRepairFromAnOlderCopyKeepsTheFilesUntilTheOperatorRemovesThem() throws IOException {
    leaveTheLastCopyOnNode2();
    damageStore(2);
    startStrandedNode2();
    Path folder = awaitSetAside();
    cluster.awaitInSync(3);

    cluster.stop(2);
    cluster.start(2);
    assertThat(awaitSetAside()).isEqualTo(folder);
    DurableFiles.delete(folder);
    awaitNoProblem(2);
  }

  @Test
  void aMoveKeepsADamagedLastCopy() throws IOException {
    leaveTheLastCopyOnNode2();
    damageStore(2);
    moveFrom(2);
    startStrandedNode2();
    awaitSetAside();
  }

  @Test
  void anIntactReplicaKeepsWhatItHadConfirmedBeforeItCrashed() throws IOException {
    Path older = copyNode1AndWriteOn(() -> {});
    long end = cluster.shard(cluster.node(2)).status().logEndOffset();
    await()
        .until(() ->
            new CommitMarks(cluster.dataDirectory(2), List.of(0), 1).of(0).endOffset() >= end);
    Path crashed = cluster.copy(2);
    cluster.stopAll();
    putBack(crashed, 2);
    continueWithout2(older);

    cluster.start(2);
    awaitSetAside();
    cluster.awaitInSync(3);
  }

  /** Node 2 has lost its commit mark in a power cut, and the leader has trimmed its log since. */
  @Test
  void aSnapshotDoesNotReplaceWritesThatMayBeAcknowledged() throws IOException {
    Path older = copyNode1AndWriteOn(() -> {});
    Path crashed = cluster.copy(2);
    cluster.stopAll();
    Files.deleteIfExists(crashed.resolve("committed.0"));
    Files.deleteIfExists(crashed.resolve("committed.1"));
    putBack(crashed, 2);
    putBack(older, 1);
    List.of(1, 3).forEach(node -> cluster.start(node, SHORT_LOGS));
    await().until(() -> leads(1) || leads(3));
    trimLogsOf(1, 3);
    cluster.start(2);
    awaitSetAside();
  }

  @Test
  @Tag("soak")
  void aMoveKeepsAnIntactLastCopy() throws IOException {
    leaveTheLastCopyOnNode2();
    moveFrom(2);
    startStrandedNode2();
    awaitSetAside();
  }

  @Test
  @Tag("soak")
  void anIntactReplicaKeepsTheEpochsThatTheMetadataHasForgotten() throws IOException {
    Path older = copyNode1AndWriteOn(() -> List.of(1, 2, 1, 2, 1, 2).forEach(this::makeLeader));
    cluster.stopAll();
    continueWithout2(older);

    startStrandedNode2();
    awaitSetAside();
    cluster.awaitInSync(3);
    TestCalls.put(cluster, "key", "on all nodes again");
  }

  @Test
  void ordinaryRepairsAndMovesLeaveNothing() throws IOException {
    for (String part : List.of("store", "log", "log")) {
      stopAsLeader(2);
      if (part.equals("log")) {
        DurableFiles.delete(shards(2).resolve("0/log"));
      } else {
        damageStore(2);
      }
      cluster.start(2);
      cluster.awaitInSync(3);
      awaitNoProblem(2);
      assertThat(DurableFiles.list(shards(2))).containsExactly(shards(2).resolve("0"));
    }
    stopAsLeader(2);
    damageStore(2);
    moveFrom(2);
    cluster.start(2);
    await().until(() -> DurableFiles.list(shards(2)).isEmpty());
    awaitNoProblem(2);
  }

  /** The leader knows where node 2's epoch ended only from a snapshot. */
  @Test
  void aRepairLeavesNothingAfterLogsWereTrimmed() throws IOException {
    cluster.stopAll();
    List.of(1, 2, 3).forEach(node -> cluster.start(node, SHORT_LOGS));
    cluster.awaitInSync(3);
    stopAsLeader(2);
    damageStore(2);
    makeLeader(4 - cluster.leader()); // node 2 may have followed its successor before it stopped
    trimLogsOf(1, 3);
    moveFrom(3);
    makeLeader(4);

    cluster.start(2);

    cluster.awaitInSync(3);
    assertThat(DurableFiles.list(shards(2))).containsExactly(shards(2).resolve("0"));
    awaitNoProblem(2);
  }

  @Test
  void aShardThatWasMovedAndMergedLeavesNothing() throws IOException {
    cluster.split(0, "m");
    cluster.awaitInSync(3);
    cluster.stop(2);
    cluster.awaitInSync(2);
    damageStore(2, 1);
    for (int shard : List.of(0, 1)) {
      cluster.propose(new ReplicaChange.RemoveReplica(shard, 2));
    }
    cluster.transfer(1, 4 - cluster.metadataOf(1).leader());
    for (int i = 0; i < 30; i++) { // the neighbour's log must be the longer one
      TestCalls.put(cluster, "key", "in shard 0");
    }
    long committed = cluster.shard(cluster.node(cluster.leader())).status().highWatermark();
    MergePlan plan = MergePlan.of(cluster.metadataOf(1), cluster.metadataOf(0), committed);
    cluster.propose(new MergeChange.PlanMerge(1, plan));
    await().until(() -> cluster.metadata().isMerged(1));

    cluster.start(2);

    await().until(() -> Files.notExists(shards(2).resolve("1")));
    assertThat(shards(2).resolve("1.set-aside-1")).doesNotExist();
  }

  /** Writes until these logs begin in the present epoch. */
  private void trimLogsOf(Integer... nodes) {
    await()
        .until(() -> {
          for (int i = 0; i < 10; i++) {
            TestCalls.put(cluster, "filler", "x".repeat(60 << 10));
          }
          return Stream.of(nodes)
              .allMatch(node -> cluster.shard(cluster.node(node)).log().epochHistory().size() == 1);
        });
  }

  /** The others then continue in a newer epoch. */
  private void stopAsLeader(int node) {
    makeLeader(node);
    TestCalls.put(cluster, "key", "before");
    cluster.stop(node);
    cluster.awaitInSync(2);
    TestCalls.put(cluster, "key", "after");
  }

  private void makeLeader(int node) {
    await()
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> {
          cluster.transfer(0, node);
          return cluster.leader() == node;
        });
  }

  /**
   * Node 1 leads from an older copy of its disk, which has forgotten changes of the metadata too.
   */
  private void leaveTheLastCopyOnNode2() throws IOException {
    Path older = copyNode1AndWriteOn(this::changeMetadata);
    cluster.stop(2);
    cluster.stop(1);
    continueWithout2(older);
  }

  private void changeMetadata() {
    for (int hold : List.of(1, 0, 1, 0)) {
      cluster.propose(new ChangeSetting(ClusterSetting.UPGRADE_HOLD, hold));
    }
  }

  private Path copyNode1AndWriteOn(Runnable afterTheCopy) throws IOException {
    cluster.stop(3);
    cluster.awaitInSync(2);
    TestCalls.put(cluster, "early", "on two nodes");
    Path older = cluster.copy(1);
    afterTheCopy.run();
    TestCalls.put(cluster, "late", LATE);
    // A follower learns of the commit with the next heartbeat. Until then it would only cut it off.
    long end = cluster.shard(cluster.node(2)).status().logEndOffset();
    await().until(() -> cluster.shard(cluster.node(2)).status().highWatermark() >= end);
    return older;
  }

  /** The offsets of the new leader pass those of node 2. */
  private void continueWithout2(Path olderOf1) throws IOException {
    putBack(olderOf1, 1);
    cluster.start(1);
    cluster.start(3);
    await().until(() -> leads(1) || leads(3));
    for (int i = 0; i < 20; i++) {
      TestCalls.put(cluster, "newer" + i, "in another epoch");
    }
  }

  private boolean leads(int node) {
    return cluster.leader() == node
        && cluster.shard(cluster.node(node)).status().role() == ReplicaStatus.Role.LEADER;
  }

  private void putBack(Path copy, int node) throws IOException {
    cluster.wipe(node);
    Files.move(copy, cluster.dataDirectory(node));
  }

  /** Node 2 names the cause, and returns as docs/run/troubleshooting.md says. */
  private void startStrandedNode2() throws IOException {
    Path quorum = cluster.dataDirectory(2).resolve("metadata-quorum");
    cluster.start(2);
    await()
        .untilAsserted(() ->
            assertThat(String.valueOf(cluster.node(2).failureOrNull()))
                .contains("old copy of its disk", "metadata-quorum"));
    cluster.stop(2);
    Files.move(quorum, directory.resolve("forked-quorum"));
    cluster.start(2);
  }

  private void moveFrom(int node) {
    cluster.startNew(4);
    cluster.awaitAlive(4, true);
    if (cluster.replicas().contains(node)) {
      cluster.propose(new ReplicaChange.AddReplica(0, 4, node));
    }
    await().until(() -> !cluster.replicas().contains(node));
  }

  private void damageStore(int node) throws IOException {
    damageStore(node, 0);
  }

  private void damageStore(int node, int shard) throws IOException {
    for (Path file : DurableFiles.list(shards(node).resolve(shard + "/store"))) {
      if (file.toFile().getName().startsWith("MANIFEST-")) {
        Files.writeString(file, "not a manifest");
      }
    }
  }

  private Path awaitSetAside() throws IOException {
    Path folder = shards(2).resolve("0.set-aside-1");
    await()
        .untilAsserted(() ->
            assertThat(cluster.node(2).problems())
                .singleElement()
                .asString()
                .contains("cairn backup salvage", "--data-dir " + folder));
    assertThat(TestFolders.files(folder, ".*\\.cq4"))
        .anySatisfy(file -> assertThat(file).content(ISO_8859_1).contains(LATE));
    return folder;
  }

  private void awaitNoProblem(int node) {
    await().untilAsserted(() -> assertThat(cluster.node(node).problems()).isEmpty());
  }

  private Path shards(int node) {
    return cluster.dataDirectory(node).resolve("shards");
  }
}
