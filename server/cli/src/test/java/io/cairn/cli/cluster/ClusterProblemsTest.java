package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.FollowerStatus;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ClusterProblemsTest {

  private static final StatusResponse WELL =
      StatusResponse.newBuilder()
          .setHealth(NodeHealth.NODE_HEALTH_SERVING)
          .addAllConfiguredMembers(List.of(1, 2, 3))
          .addShards(ShardStatus.newBuilder().setRole("LEADER"))
          .build();

  private static final Map<Integer, StatusResponse> ALL_WELL = Map.of(1, WELL, 2, WELL, 3, WELL);

  private static DescribeResponse.Builder nodes(boolean thirdIsAlive) {
    return DescribeResponse.newBuilder()
        .setHeader(ResponseHeader.newBuilder().setNodeId("1"))
        .setController(2)
        .addAllMetadataMembers(List.of(1, 2, 3))
        .addNodes(NodeDescription.newBuilder().setNodeId(1).setAlive(true))
        .addNodes(NodeDescription.newBuilder().setNodeId(2).setAlive(true))
        .addNodes(NodeDescription.newBuilder().setNodeId(3).setAlive(thirdIsAlive));
  }

  private static ShardDescription.Builder shard() {
    return ShardDescription.newBuilder()
        .setLeader(1)
        .addAllReplicas(List.of(1, 2, 3))
        .addAllInSyncReplicas(List.of(1, 2, 3))
        .setNeededInSync(2);
  }

  private static List<String> problems(
      DescribeResponse.Builder agreed, Map<Integer, StatusResponse> statuses) {
    Map<Integer, String> silent =
        statuses.containsKey(3) ? Map.of() : Map.of(3, "Cannot reach c:7400.");
    return ClusterProblems.of(new ClusterView(agreed.build(), statuses, silent)).sentences();
  }

  @Test
  void noneWhenAllIsWell() {
    assertThat(problems(nodes(true).addShards(shard()), Map.of(1, WELL, 2, WELL, 3, WELL)))
        .isEmpty();
  }

  @Test
  void aClusterThatIsFormingHasNothingToSalvage() {
    assertThat(problems(nodes(true).setController(0), Map.of()))
        .anyMatch(it -> it.contains("no controller yet"))
        .noneMatch(it -> it.contains("salvage"));
  }

  @Test
  void filesThatDifferAndACertificateThatEndsAreAdvice() {
    StatusResponse.Builder before = WELL.toBuilder();
    before.getSecurityBuilder().getTlsBuilder().addAuthorities("CN=old");
    StatusResponse.Builder after = before.build().toBuilder();
    after
        .getSecurityBuilder()
        .setAccessDigest("9f2c")
        .addAdvice("It ends.")
        .getTlsBuilder()
        .addAuthorities("CN=new");
    Diagnosis diagnosis =
        ClusterProblems.of(
            new ClusterView(
                nodes(true).addShards(shard()).build(),
                Map.of(1, after.build(), 2, before.build(), 3, before.build()),
                Map.of()));
    assertThat(diagnosis.sentences()).isEmpty();
    assertThat(diagnosis.advice())
        .containsExactly(
            "Node 1: It ends.",
            "The nodes use different access files: 9f2c on 1; none (open to all) on 2, 3.",
            "The nodes trust different authorities: [CN=new, CN=old] on 1; [CN=old] on 2, 3.");
  }

  @Test
  void aStalledReplicaStopsWritesWhileItIsInSync() {
    StatusResponse.Builder sick = WELL.toBuilder().addProblems("The disk is sick.");
    sick.getShardsBuilder(0).setStalled(true);
    ShardDescription.Builder without =
        shard().clearInSyncReplicas().addAllInSyncReplicas(List.of(1, 2));
    StatusResponse.Builder waiting = WELL.toBuilder();
    waiting.getShardsBuilder(0).addFollowersBuilder().setNodeId(3).setLagMillis(9_000);

    assertThat(unwritable(shard(), Map.of(1, sick.build()))).containsExactly(0);
    assertThat(unwritable(shard(), Map.of(1, WELL, 3, sick.build()))).containsExactly(0);
    assertThat(unwritable(shard(), Map.of(1, waiting.build()))).containsExactly(0);
    assertThat(unwritable(without, Map.of(1, waiting.build(), 3, sick.build()))).isEmpty();
  }

  private static Set<Integer> unwritable(
      ShardDescription.Builder shard, Map<Integer, StatusResponse> statuses) {
    return ClusterProblems.of(
            new ClusterView(nodes(true).addShards(shard).build(), statuses, Map.of()))
        .unwritable();
  }

  @Test
  void nodesThatAreGoneOrSilentOrTroubled() {
    assertThat(problems(nodes(false).addShards(shard()), Map.of(1, WELL, 2, WELL)))
        .containsExactly("Node 3 is not alive.");
    assertThat(problems(nodes(true).addShards(shard()), Map.of(1, WELL, 2, WELL)))
        .containsExactly("Node 3 does not answer: Cannot reach c:7400.");
    StatusResponse full =
        WELL.toBuilder()
            .setHealth(NodeHealth.NODE_HEALTH_READ_ONLY)
            .addProblems("The disk is full.")
            .build();
    assertThat(problems(nodes(true).addShards(shard()), Map.of(1, WELL, 2, WELL, 3, full)))
        .containsExactly("Node 3: The disk is full. Node 3 is read only.");
  }

  @Test
  void aNodeWithoutMetadataClaimsNothingAboutItsCluster() {
    assertThat(problems(nodes(true).clearNodes().setController(0), Map.of(1, with(1, 2, 3))))
        .singleElement()
        .asString()
        .contains("nodes and shards are unknown");
  }

  @Test
  void shardsWithoutLeaderOrWithTooFewInSync() {
    Map<Integer, StatusResponse> well = Map.of(1, WELL, 2, WELL, 3, WELL);
    assertThat(
            problems(
                nodes(true)
                    .addShards(shard().setLeader(0).clearInSyncReplicas().addInSyncReplicas(1)),
                well))
        .containsExactly(
            "Shard 0: no leader yet, although an in-sync replica runs (1). Unless it has lost its"
                + " disk, it is elected within ten failure timeouts.");
    assertThat(
            problems(
                nodes(false)
                    .addShards(shard().setLeader(0).clearInSyncReplicas().addInSyncReplicas(3)),
                Map.of(1, WELL, 2, WELL)))
        .containsExactly(
            "Node 3 is not alive. Shard 0: no leader, because no in-sync replica runs (3): start"
                + " one. Only if none comes back, see `cairn cluster force-leader --help`.");
    assertThat(
            problems(
                nodes(true).addShards(shard().clearInSyncReplicas().addInSyncReplicas(1)), well))
        .containsExactly(
            "Shard 0: node 2 is not in sync. Shard 0: STRONG writes are refused. They need 2 in-sync"
                + " replicas, not 1.",
            "Shard 0: node 3 is not in sync.");
    assertThat(problems(nodes(true).addShards(shard().setNeededInSync(3)), well)).isEmpty();
    assertThat(problems(nodes(true), well)).hasSize(1);
  }

  @Test
  void aReplacementThatWaits() {
    Map<Integer, StatusResponse> well = Map.of(1, WELL, 2, WELL, 3, WELL);
    ShardDescription.Builder replacing =
        shard().clearInSyncReplicas().addInSyncReplicas(1).setAdding(4).setRemoving(1);
    String waits = "Shard 0: node 4 replaces node 1 as soon as 2 replicas are in sync (now 1).";
    assertThat(problems(nodes(true).addShards(replacing), well).toString()).contains(waits);
    assertThat(problems(nodes(true).addShards(replacing.addInSyncReplicas(2)), well).toString())
        .doesNotContain(waits);
    assertThat(problems(nodes(true).addShards(replacing.setRemoving(3)), well).toString())
        .doesNotContain(waits);
  }

  @Test
  void howFarAReplicaIsBehind() {
    StatusResponse leader =
        WELL.toBuilder()
            .setShards(
                0,
                ShardStatus.newBuilder()
                    .setRole("LEADER")
                    .setLogEndOffset(1_500)
                    .addFollowers(
                        FollowerStatus.newBuilder()
                            .setNodeId(3)
                            .setAckedOffset(300)
                            .setLagMillis(2_000)))
            .build();
    assertThat(
            problems(
                nodes(true)
                    .addShards(shard().clearInSyncReplicas().addAllInSyncReplicas(List.of(1, 2))),
                Map.of(1, leader, 2, WELL, 3, WELL)))
        .containsExactly("Shard 0: node 3 is not in sync: 1,200 operations, 2000 ms behind.");
  }

  private static StatusResponse with(String role) {
    return WELL.toBuilder().setShards(0, ShardStatus.newBuilder().setRole(role)).build();
  }

  private static StatusResponse with(Integer... configuredMembers) {
    return WELL.toBuilder()
        .clearConfiguredMembers()
        .addAllConfiguredMembers(List.of(configuredMembers))
        .build();
  }

  /** Returns clusters with exactly one problem each. */
  private static Stream<Arguments> conditions() {
    return Stream.of(
        arguments(
            "a node has not all shards",
            nodes(true).addShards(shard()).addShards(shard().setShard(1).setLeader(2)),
            Map.of(
                1,
                WELL.toBuilder().addShards(ShardStatus.newBuilder().setShard(1)).build(),
                2,
                WELL.toBuilder()
                    .addShards(ShardStatus.newBuilder().setShard(1).setRole("LEADER"))
                    .build(),
                3,
                WELL),
            "Node 3 serves only 1 of its 2 shards. It is opening the others, or its log says why"
                + " not."),
        arguments(
            "a leader does not serve",
            nodes(true).addShards(shard()),
            Map.of(1, with("OPENING_EPOCH"), 2, WELL, 3, WELL),
            "Shard 0: node 1 leads, but does not serve yet."),
        arguments(
            "a replica is copied",
            nodes(true)
                .addShards(shard().clearInSyncReplicas().addAllInSyncReplicas(List.of(1, 2))),
            Map.of(1, WELL, 2, WELL, 3, with("REBUILDING")),
            "Shard 0: node 3 is not in sync and is copying the whole shard."),
        arguments(
            "the metadata has lost its majority",
            nodes(true).addShards(shard()).setController(0),
            ALL_WELL,
            "There is no controller, so nobody replaces a leader that fails. A majority of the nodes"
                + " 1, 2, 3 must run and reach each other. If they are lost for good, `cairn backup"
                + " salvage` reads the others."),
        arguments(
            "a member was never seen",
            nodes(true).addShards(shard()),
            Map.of(1, WELL, 2, WELL, 3, with(1, 2, 5)),
            "Node 5 is one of cluster.members, but has never joined. Start it; if it runs, its log"
                + " says why it cannot join."),
        arguments(
            "a member was forgotten and nobody has its place",
            nodes(true)
                .addShards(shard())
                .clearMetadataMembers()
                .addAllMetadataMembers(List.of(1, 2))
                .addForgottenNodes(4),
            Map.of(1, WELL, 2, with(1, 2, 4), 3, WELL),
            "Only nodes 1, 2 agree on the metadata, but cluster.members names 3. Start the missing"
                + " node, or name another one in its place."));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("conditions")
  void whatIsWrongHasASentence(
      String condition,
      DescribeResponse.Builder agreed,
      Map<Integer, StatusResponse> statuses,
      String sentence) {
    assertThat(problems(agreed, statuses)).containsExactly(sentence);
  }

  @Test
  void aSingleNodeTellsOfItselfFirstAndDoesNotMissWhoWasNotAsked() {
    StatusResponse troubled = WELL.toBuilder().addProblems("The disk is slow.").build();
    assertThat(ClusterProblems.of(nodes(true).addShards(shard()).build(), WELL).sentences())
        .isEmpty();
    assertThat(ClusterProblems.of(nodes(false).addShards(shard()).build(), troubled).sentences())
        .containsExactly("The disk is slow.", "Node 3 is not alive.");
  }

  /**
   * If an outdated configuration file counted as a problem, an operator could not wait for "no
   * problems" between the restarts that correct it.
   */
  @Test
  void aFileThatIsOutOfDateIsNoProblem() {
    DescribeResponse.Builder agreed =
        nodes(true)
            .addShards(shard())
            .clearMetadataMembers()
            .addAllMetadataMembers(List.of(1, 2, 3))
            .addForgottenNodes(4);
    Map<Integer, StatusResponse> statuses = Map.of(1, with(1, 2, 4), 2, WELL, 3, WELL);
    assertThat(problems(agreed, statuses)).isEmpty();
    assertThat(ClusterAdvice.of(new ClusterView(agreed.build(), statuses, Map.of())))
        .containsExactly(
            "Node 1 is configured with the cluster.members 1, 2, 4, but nodes 1, 2, 3 agree on the"
                + " metadata. Correct its file, and restart it when convenient.");
  }
}
