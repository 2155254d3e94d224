package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSettings;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeLocation;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the readiness of node 1 in a cluster of three. */
class ReadinessTest {
  private static final String NOT_TAKEN_IN = "The cluster has not taken this node in yet.";
  private static final String NOT_IN_SYNC = "Shard 0: this node is not in sync yet.";

  /** Metadata with the second start of node 1 and the first starts of the others. */
  static ClusterMetadata metadata(boolean alive, ShardMetadata... shards) {
    TreeMap<Integer, NodeMetadata> nodes = new TreeMap<>();
    for (int id = 1; id <= 3; id++) {
      boolean isSelf = id == 1;
      nodes.put(
          id,
          new NodeMetadata(
              id,
              store(id),
              isSelf ? 2 : 1,
              List.of(),
              alive || !isSelf,
              1,
              Release.UNKNOWN,
              NodeLocation.ANY));
    }
    TreeMap<Integer, ShardMetadata> byNumber = new TreeMap<>();
    Arrays.stream(shards).forEach(shard -> byNumber.put(shard.shard(), shard));
    return new ClusterMetadata(
        9, 1, ClusterSettings.DEFAULTS, nodes, byNumber, new TreeSet<>(), FormerShards.NONE);
  }

  private static UUID store(int nodeId) {
    return new UUID(0, nodeId);
  }

  static ShardMetadata shard(int leader, Integer... inSync) {
    return checkedAt(1, leader, inSync);
  }

  private static ShardMetadata checkedAt(long version, int leader, Integer... inSync) {
    List<IsrMember> isr = Arrays.stream(inSync).map(id -> new IsrMember(id, store(id))).toList();
    return new ShardMetadata(
        0, ShardKeys.ALL, List.of(1, 2, 3), null, leader, 5, isr, 0, 0, version, 1);
  }

  private static List<String> problems(
      long start, boolean isFounded, ClusterMetadata metadata, Integer... absent) {
    return Readiness.problems(
        new ProcessId(1, store(1), start),
        isFounded,
        metadata,
        List.of(1, 2, 3),
        Set.of(absent),
        List.of(),
        null,
        shard -> true);
  }

  @Test
  void aNodeIsReadyWhenItIsInSync() {
    assertThat(problems(2, true, metadata(true, shard(2, 2, 3)))).containsExactly(NOT_IN_SYNC);
    assertThat(problems(2, true, metadata(true, shard(2, 1, 2, 3)))).isEmpty();
    // The node is still in the ISR, but its leader has not checked its log since the start.
    assertThat(problems(2, true, metadata(true, checkedAt(0, 2, 1, 2, 3))))
        .containsExactly(NOT_IN_SYNC);
  }

  /** The metadata on the node's disk dates from before the node's latest start. */
  @Test
  void whatWasAgreedOfAnEarlierStartDoesNotCount() {
    assertThat(problems(3, true, metadata(true, shard(2, 1, 2, 3)))).containsExactly(NOT_TAKEN_IN);
    assertThat(problems(2, true, metadata(false, shard(2, 1, 2, 3)))).containsExactly(NOT_TAKEN_IN);
    assertThat(problems(3, true, ClusterMetadata.empty())).containsExactly(NOT_TAKEN_IN);
  }

  @Test
  void whatIsWrongWithAnotherNodeDoesNotMatter() {
    assertThat(problems(2, true, metadata(true, shard(1, 1, 2)), 3)).isEmpty();
  }

  /** A script that starts each node once the previous one is ready must not hang. */
  @Test
  void aNodeIsReadyWhenOthersHaveToStartFirst() {
    // A new cluster begins when all members run.
    assertThat(problems(1, false, ClusterMetadata.empty(), 3)).isEmpty();
    assertThat(problems(1, false, ClusterMetadata.empty())).containsExactly(NOT_TAKEN_IN);
    assertThat(problems(2, true, metadata(true), 3)).isEmpty();
    // After a stop of all nodes, a majority has to run, and so does a replica that was in sync.
    assertThat(problems(3, true, metadata(true, shard(2, 1, 2, 3)), 2, 3)).isEmpty();
    assertThat(problems(3, true, metadata(true, shard(2, 1, 2, 3)), 3))
        .containsExactly(NOT_TAKEN_IN);
    assertThat(problems(2, true, metadata(true, shard(NodeMetadata.NONE, 3)), 3)).isEmpty();
  }

  @Test
  void outdatedMetadataDoesNotMakeANodeReady() {
    assertThat(whenCutOff(true, null)).containsExactly("Cut off.");
    assertThat(whenCutOff(true, null, 2, 3)).as("the others must be started").isEmpty();
  }

  @Test
  void aNodeThatStandsAsideSaysWhy() {
    assertThat(whenCutOff(false, StandAsidePolicy.Reason.BROKEN_LINK))
        .containsExactly("This node stands aside because of a broken link.");
  }

  /** Otherwise a rolling restart would wait for it for ever. */
  @Test
  void aDistantNodeIsReadyWhileItKeepsUp() {
    assertThat(whenDistant(true)).isEmpty();
    assertThat(whenDistant(false))
        .containsExactly("This node stands aside because of slow or lossy links.");
    assertThat(whenCutOff(false, StandAsidePolicy.Reason.SLOW_LINK)).containsExactly("Cut off.");
  }

  private static List<String> whenDistant(boolean keepsUp) {
    return Readiness.problems(
        new ProcessId(1, store(1), 2),
        true,
        metadata(false, shard(2, 2, 3)),
        List.of(1, 2, 3),
        Set.of(),
        List.of(),
        StandAsidePolicy.Reason.SLOW_LINK,
        shard -> keepsUp);
  }

  private static List<String> whenCutOff(
      boolean alive, StandAsidePolicy.@Nullable Reason aside, Integer... absent) {
    return Readiness.problems(
        new ProcessId(1, store(1), 2),
        true,
        metadata(alive, shard(2, 1, 2, 3)),
        List.of(1, 2, 3),
        Set.of(absent),
        List.of("Cut off."),
        aside,
        shard -> true);
  }
}
