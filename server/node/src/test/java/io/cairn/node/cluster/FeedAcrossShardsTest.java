package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.Mirror;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A watch has every change once, or fails, while shards split, move and merge. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class FeedAcrossShardsTest {

  /** A watch that sends this many batches in a row without a change makes no progress. */
  private static final int EMPTY_BATCHES = 30;

  @TempDir Path directory;

  /** The new replica's log begins after the merge, so it cannot tell what came in between. */
  @Test
  void aReplicaThatCameAfterAMergeDoesNotContinueFromBeforeIt() throws Exception {
    try (TestCluster cluster = start(1);
        CairnClient client = cluster.patientClient()) {
      cluster.split(0, "f"); // the log of shard 2 lacks its beginning, so learners copy its store
      WatchOptions keys = WatchOptions.prefix("z");
      byte[] cursor = cursorAfterPut(client, keys, "z0");
      merge(cluster, client, 1, 2, "g");
      List.of("z1", "z2", "z3").forEach(key -> put(client, key));
      cluster.startNew(2);
      cluster.awaitAlive(2, true);
      cluster.propose(new ReplicaChange.AddReplica(2, 2, 1));
      await().until(() -> cluster.metadataOf(2).replicas().equals(List.of(2)));
      put(client, "z4");

      assertTrimmed(client, keys.from(cursor));
      assertTrimmed(client, keys.from(withoutRanges(cursor)));
    }
  }

  @Test
  void aClientWhoseMapIsOlderThanAMergeHasEveryChangeOnce() {
    try (TestCluster cluster = start(3);
        CairnClient writer = cluster.patientClient()) {
      int other = cluster.leader() % 3 + 1;
      cluster.transfer(1, other);
      put(writer, "z");
      try (CairnClient stale = cluster.patientClient()) {
        put(stale, "z");
        merge(cluster, writer, 1, 0, "a");
        put(writer, "z");
        for (int id = 1; id <= 3; id++) { // a refusal would make the client fetch the map
          int nodeId = id;
          ReplicaStatus status = cluster.shard(cluster.node(id)).status();
          long end = put(writer, "a");
          await().until(() -> status.appliedOffset() > end);
          await().until(() -> status.feedRefusalOrNull(nodeId) == null);
        }
        try (Changes changes = stale.watch(WatchOptions.all())) {
          List<String> written = List.of("z1", "a1", "z2", "a2", "z3", "a3");
          written.forEach(key -> put(writer, key));
          ChangeBatch first = nextChanges(changes);
          List<String> resumed = keysOf(first);
          try (Changes rest = writer.watch(WatchOptions.all().from(first.cursor()))) {
            resumed.addAll(read(rest, written.size() - resumed.size()));
          }
          assertThat(resumed).isEqualTo(written);

          cluster.stop(other);
          put(writer, "z4");
          assertThat(read(changes, written.size() + 1 - first.changes().size())).endsWith("z4");
        }
      }
    }
  }

  /** The first keys of the watch pass through a shard that is gone before the watch continues. */
  @Test
  void keysThatWentThroughAShardThatIsGoneEndTheWatch() throws Exception {
    try (TestCluster cluster = start(1);
        CairnClient client = cluster.patientClient()) {
      WatchOptions keys = WatchOptions.in(KeyRange.between(bytes("g"), bytes("zz")));
      byte[] cursor = cursorAfterPut(client, keys, "g");
      cluster.split(0, "f");
      put(client, "h");
      merge(cluster, client, 2, 1, "zzz");

      for (byte[] saved : List.of(cursor, withoutRanges(cursor))) {
        try (CairnClient later = cluster.patientClient()) {
          assertTrimmed(later, keys.from(saved));
        }
      }
    }
  }

  @Test
  void aMirrorIsAsCurrentAsItsAgeSays() {
    try (TestCluster cluster = start(1);
        CairnClient client = cluster.patientClient()) {
      DistributedKVStore store = DistributedKVStore.over(client);
      Mirror<String, String> mirror = store.mirror("z", Codec.TEXT, Codec.TEXT);
      List<Runnable> steps =
          List.of(() -> cluster.split(1, "z5"), () -> merge(cluster, client, 2, 1, "z1"));
      for (Runnable step : steps) {
        step.run();
        String low = Long.toString(store.increment("z1", 1));
        String high = Long.toString(store.increment("z9", 1));
        long writtenNanos = System.nanoTime();
        await().until(() -> System.nanoTime() - writtenNanos > mirror.age().toNanos());
        assertThat(mirror).isEqualTo(Map.of("1", low, "9", high));
      }
    }
  }

  /** The streams of two leaders become one. */
  @Test
  void aWatchFollowsTheMergeOfShardsWithDifferentLeaders() {
    try (TestCluster cluster = start(3);
        CairnClient client = cluster.patientClient()) {
      int other = cluster.leader() % 3 + 1;
      cluster.transfer(1, other);
      put(client, "z");
      try (Changes changes = client.watch(WatchOptions.in(KeyRange.from(bytes("b"))))) {
        put(client, "z1");
        assertThat(read(changes, 1)).containsExactly("z1");
        merge(cluster, client, 1, 0, "a");
        put(client, "z2");
        put(client, "b");
        assertThat(read(changes, 2)).containsExactly("z2", "b");
      }
    }
  }

  private TestCluster start(int nodes) {
    TestCluster cluster = TestCluster.started(directory, nodes, Map.of("split-keys", "m"));
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    return cluster;
  }

  /** Writes a key of the neighbour first, because its log must be the longer one. */
  private static void merge(
      TestCluster cluster, CairnClient client, int shard, int into, String keyOfNeighbour) {
    long committed = 0;
    while (committed < 30) {
      committed = put(client, keyOfNeighbour);
    }
    MergePlan plan = MergePlan.of(cluster.metadataOf(shard), cluster.metadataOf(into), committed);
    cluster.propose(new MergeChange.PlanMerge(shard, plan));
    await().until(() -> cluster.metadata().isMerged(shard));
  }

  private static byte[] cursorAfterPut(CairnClient client, WatchOptions keys, String key) {
    try (Changes changes = client.watch(keys)) {
      put(client, key);
      return nextChanges(changes).cursor();
    }
  }

  /** Returns the cursor as release 0.2 wrote it. */
  private static byte[] withoutRanges(byte[] cursor) throws InvalidProtocolBufferException {
    FeedCursor.Builder old = FeedCursor.parseFrom(cursor).toBuilder();
    for (FeedPlace.Builder place : old.getPlacesBuilderList()) {
      FeedPlace.getDescriptor().getFields().stream()
          .filter(field -> field.getNumber() > FeedPlace.BEHIND_DIVISION_FIELD_NUMBER)
          .forEach(place::clearField);
    }
    return old.build().toByteArray();
  }

  private static void assertTrimmed(CairnClient client, WatchOptions from) {
    assertThatExceptionOfType(CairnException.class)
        .isThrownBy(() -> {
          try (Changes changes = client.watch(from)) {
            nextChanges(changes);
          }
        })
        .satisfies(failed -> assertThat(failed.reason()).isEqualTo(Failure.FEED_TRIMMED));
  }

  private static ChangeBatch nextChanges(Changes changes) {
    for (int i = 0; i < EMPTY_BATCHES; i++) {
      ChangeBatch batch = changes.next();
      if (!batch.changes().isEmpty()) {
        return batch;
      }
    }
    throw new AssertionError("the watch has only empty batches");
  }

  private static List<String> read(Changes changes, int count) {
    List<String> keys = new ArrayList<>();
    while (keys.size() < count) {
      keys.addAll(keysOf(nextChanges(changes)));
    }
    return keys;
  }

  private static List<String> keysOf(ChangeBatch batch) {
    return batch.changes().stream()
        .map(change -> new String(change.key(), UTF_8))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static long put(CairnClient client, String key) {
    return client.put(bytes(key), bytes("1"));
  }
}
