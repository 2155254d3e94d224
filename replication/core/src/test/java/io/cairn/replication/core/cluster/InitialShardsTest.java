package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.record.Key;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class InitialShardsTest {
  private static final List<Integer> MEMBERS = List.of(1, 2, 3);
  private static final List<Key> STARTS =
      List.of(Key.EMPTY, Key.of(new byte[] {1}), Key.of(new byte[] {2}), Key.of(new byte[] {3}));

  private final Map<Integer, Map<Integer, LogEnd>> logEnds = new HashMap<>();

  @Test
  void theControllerLeadsLast() {
    MEMBERS.forEach(member -> logEnds(member, 0, 0, 0, 0));
    assertThat(create(2))
        .containsExactly(
            new CreateShard(0, STARTS.get(0), List.of(3, 1, 2), 0),
            new CreateShard(1, STARTS.get(1), List.of(1, 2, 3), 0),
            new CreateShard(2, STARTS.get(2), List.of(2, 3, 1), 0),
            new CreateShard(3, STARTS.get(3), List.of(3, 1, 2), 0));
  }

  @Test
  void aNodeByItselfIsItsController() {
    logEnds(7, 0);
    assertThat(InitialShards.create(List.of(7), 7, logEnds, starts()).shards())
        .containsExactly(new CreateShard(0, STARTS.get(0), List.of(7), 0));
  }

  /** The other nodes' shards do not matter. */
  @Test
  void whoHasDataLeadsAllItsShardsAndThereAreNoOthers() {
    logEnds(1, 0);
    logEnds(2, 4, 5);
    logEnds(3, 0, 0, 0);
    assertThat(create(1))
        .containsExactly(
            new CreateShard(0, STARTS.get(0), List.of(2, 3, 1), 4),
            new CreateShard(1, STARTS.get(1), List.of(2, 3, 1), 5));
  }

  @Test
  void withoutDataThereAreAsManyAsAnyMemberWasConfiguredWith() {
    logEnds(1, 0);
    logEnds(2, 0, 0);
    logEnds(3, 0);
    assertThat(create(1)).hasSize(2);
  }

  @Test
  void twoWithDataAreNoCluster() {
    logEnds(1, 4);
    logEnds(2, 0);
    logEnds(3, 0, 1);
    assertThatThrownBy(() -> create(1))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("nodes [1, 3] have data of their own: only one of a new cluster's nodes may");
  }

  private void logEnds(int member, long... lastEpochs) {
    Map<Integer, LogEnd> ends = new HashMap<>();
    for (int shard = 0; shard < lastEpochs.length; shard++) {
      ends.put(shard, new LogEnd(shard, member, lastEpochs[shard], lastEpochs[shard] * 10));
    }
    logEnds.put(member, ends);
  }

  private Map<Integer, List<Key>> starts() {
    Map<Integer, List<Key>> starts = new HashMap<>();
    logEnds.forEach((member, ends) -> starts.put(member, STARTS.subList(0, ends.size())));
    return starts;
  }

  private List<CreateShard> create(int controller) {
    return InitialShards.create(MEMBERS, controller, logEnds, starts()).shards();
  }
}
