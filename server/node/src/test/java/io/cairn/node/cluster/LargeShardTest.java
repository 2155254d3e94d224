package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.files.DurableFiles;
import io.cairn.node.TestNodes;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.storage.KeyValueStore;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.ForceLeader;
import io.cairn.v1.KvGrpc;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shard that takes much of its disks is repaired, copied and split while clients write. */
@Timeout(300)
@Tag("cluster")
@Tag("system")
@Tag("soak")
class LargeShardTest {
  private static final long DISK_BYTES = 512L << 20;
  private static final int KEYS_PER_MIB = 32;
  private static final int DATA_MIB = 96;
  private static final long LESS_THAN_TWICE_BYTES = (long) (1.85 * (DATA_MIB << 20));
  private static final Map<String, String> SETTINGS =
      Map.of(
          "log.retention", "0B",
          "retry-window-bytes", "1MiB",
          "storage.write-buffer", "4MiB",
          "storage.flush-after", "4MiB",
          "replication.snapshot-rate", "16MiB");

  @TempDir Path directory;
  private final SmallDisks disks = new SmallDisks();
  private TestCluster cluster;
  private CairnClient client;
  private boolean isScattered;
  private int loadedMib;
  private int writes;

  @BeforeEach
  void start() throws Exception {
    for (int node = 1; node <= 4; node++) {
      disks.mount(directory.resolve("node-" + node), DISK_BYTES);
    }
    cluster = TestCluster.started(directory, 3, SETTINGS);
    client = cluster.patientClient();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
    disks.unmountAll();
  }

  @Test
  void aDamagedReplicaHealsOnAFullDisk() throws Exception {
    loadOneShard();
    int node = follower();
    cluster.stop(node);
    Path table = largestTable(node, "store");
    TestFolders.flipBit(table, Files.size(table) - 1);
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    cluster.start(node);

    writeUntil(() -> Files.exists(folder(node).resolve("snapshot")));
    assertHeals(node);
  }

  @Test
  void aReplicaThatFellOffTheLogHealsOnAFullDisk() throws Exception {
    int node = leaveBehind();
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    cluster.start(node);
    assertHeals(node);
  }

  @Test
  void theOldStoreStaysIfTheCopyFitsBesideIt() throws Exception {
    int node = leaveBehind();
    cluster.start(node);
    writeUntil(() -> receivedMib(node) > DATA_MIB / 2);
    assertThat(largestTable(node, "store")).exists();
    assertHeals(node);
  }

  @Test
  void theOldStoreStaysWhileOnlyOneOtherReplicaRuns() throws Exception {
    int node = leaveBehind();
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    Path table = largestTable(node, "store");
    int other = 6 - node - cluster.leader();
    cluster.stop(other);
    cluster.start(node);
    await().until(() -> cluster.node(node).problems().toString().contains("two other replicas"));
    assertThat(table).exists();

    cluster.start(other);
    assertHeals(node);
  }

  /** The old store is gone when the receiver stops, and its source no longer leads afterwards. */
  @Test
  void aCopyResumesAfterRestartsOfBothSides() throws Exception {
    int node = leaveBehind();
    int source = cluster.leader();
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    cluster.start(node);
    writeUntil(() -> receivedMib(node) > DATA_MIB * 2 / 3);
    cluster.stop(node);
    assertThat(folder(node).resolve("store")).doesNotExist();
    Path table = largestTable(node, "snapshot/store");
    Object file = identity(table);

    cluster.start(node, "replication.snapshot-rate", "1MiB"); // so it waits long for its source
    cluster.stop(source);
    waitUntil(() -> cluster.leader() != source && cluster.leader() != 0);
    cluster.start(source);
    assertHeals(node);
    assertThat(identity(folder(node).resolve("store").resolve(table.getFileName())))
        .isEqualTo(file);
  }

  @Test
  void anotherReplicaTakesOverFromASourceThatDies() throws Exception {
    int node = leaveBehind();
    int source = cluster.leader();
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    cluster.start(node);
    writeUntil(() -> receivedMib(node) > DATA_MIB / 4);
    cluster.stop(source);
    waitUntil(() -> cluster.metadataOf(0).memberOrNull(node) != null);
    assertHasAll(node);
  }

  /** The receiver has no room to drop the other half's keys from a copy of the whole shard. */
  @Test
  void bothHalvesHealIfTheShardIsSplitDuringItsCopy() throws Exception {
    isScattered = true;
    int node = leaveBehind();
    SmallDisks.makeFull(cluster.dataDirectory(node), 0.7);
    cluster.start(node);
    writeUntil(() -> receivedMib(node) > DATA_MIB / 4);
    assertRefused(forcing(node), "Node " + node + " cannot lead shard 0");
    cluster.split(0, "key 8");
    waitUntil(() -> cluster.metadataOf(0).isr().size() + cluster.metadataOf(1).isr().size() == 6);
    assertRefused(forcing(node), "without loss of data");
  }

  /** With a rule for larger clusters, this data would be in three or more shards. */
  @Test
  void oneShardStaysUntilADiskFillsAndSpreadsWhenANodeIsAdded() throws Exception {
    load(DATA_MIB);
    await()
        .during(Duration.ofSeconds(12))
        .until(() -> write() && cluster.metadata().shards().size() == 1);

    SmallDisks.leaveFree(cluster.dataDirectory(follower()), LESS_THAN_TWICE_BYTES);
    writeUntil(() -> cluster.metadata().shards().size() > 1);

    cluster.startNew(4);
    writeUntil(() ->
        cluster.metadata().shards().size() >= 4
            && cluster.metadata().shards().values().stream()
                    .filter(shard -> shard.memberOrNull(4) != null)
                    .count()
                >= 2);
    try (CloseableIterator<byte[]> keys = client.keys(ScanOptions.in(KeyRange.all()))) {
      assertThat(Iterators.size(keys)).isEqualTo(DATA_MIB * KEYS_PER_MIB + 2 * writes);
    }
  }

  @Test
  void aShardWhoseFilesOverlapSplitsWithLessFreeSpaceThanTwiceItsSize() throws Exception {
    isScattered = true;
    loadOneShard();
    for (int node = 1; node <= 3; node++) {
      SmallDisks.leaveFree(cluster.dataDirectory(node), LESS_THAN_TWICE_BYTES);
    }
    cluster.propose(new ChangeSetting(ClusterSetting.SPLIT_SIZE, DATA_MIB));
    writeUntil(() -> cluster.metadata().shards().size() == 2);
    writeUntil(() -> shard(1).store().statistics().diskBytes() >> 20 < DATA_MIB * 3 / 4);
  }

  @Test
  void aShardWithoutRoomToSplitSaysSoUntilTheDisksGrow() throws Exception {
    isScattered = true;
    loadOneShard();
    int full = follower();
    Path disk = cluster.dataDirectory(full);
    awaitSteadyUse(disk);
    // The files that the split rewrites would fit, but not beside the reserve.
    SmallDisks.leaveFree(disk, shard(full).store().bytesAcross(bytes("key 8")));
    ChangeRequest.Builder split = ChangeRequest.newBuilder();
    split.getSplitShardBuilder().setAt(TestNodes.bytes("key 8"));
    assertRefused(split, "the disk of node " + full + " lacks");

    for (int node = 1; node <= 3; node++) {
      SmallDisks.leaveFree(cluster.dataDirectory(node), DATA_MIB << 20);
    }
    cluster.propose(new ChangeSetting(ClusterSetting.SPLIT_SIZE, DATA_MIB));
    waitUntil(this::lacksRoomToSplit);
    for (int node = 1; node <= 3; node++) {
      SmallDisks.leaveFree(cluster.dataDirectory(node), DISK_BYTES);
    }
    waitUntil(() -> cluster.metadata().shards().size() == 2 && !lacksRoomToSplit());
  }

  // Steps

  private void loadOneShard() {
    cluster.propose(new ChangeSetting(ClusterSetting.SPLIT_SIZE, 1024));
    load(DATA_MIB);
  }

  /** Returns a stopped node whose log ends before those of the others begin. */
  private int leaveBehind() {
    loadOneShard();
    int node = follower();
    long end = shard(node).log().endOffset();
    cluster.stop(node);
    await()
        .until(() -> {
          load(2);
          return IntStream.rangeClosed(1, 3)
              .allMatch(other -> other == node || shard(other).log().startOffset() > end + 1);
        });
    return node;
  }

  private void load(int mib) {
    for (int i = 0; i < mib; i++, loadedMib++) {
      IntStream.range(loadedMib * KEYS_PER_MIB, (loadedMib + 1) * KEYS_PER_MIB)
          .mapToObj(number -> client.async().put(key(number), value(number)))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  /** After a load, compactions and the trimming of the log still change the files. */
  private static void awaitSteadyUse(Path disk) {
    AtomicLong before = new AtomicLong();
    await()
        .during(Duration.ofSeconds(3))
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          long used = SmallDisks.usedBytes(disk) >> 20;
          return before.getAndSet(used) == used;
        });
  }

  private void writeUntil(Callable<Boolean> condition) {
    waitUntil(() -> write() && condition.call());
  }

  /** Writes with the client, and with a stub that does not retry. Neither may fail. */
  private boolean write() {
    client.put(bytes("by the client " + writes), value(writes));
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.endpoints(cluster.leader()))
            .usePlaintext()
            .disableRetry()
            .build();
    try {
      KvGrpc.newBlockingStub(channel).put(TestNodes.put("by a stub " + writes, "written"));
    } finally {
      channel.shutdownNow();
    }
    writes++;
    return true;
  }

  private static void waitUntil(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(200)).until(condition);
  }

  private void assertHeals(int node) throws IOException {
    waitUntil(() -> cluster.metadata().nodesInSync(cluster.metadataOf(0)).size() > 1);
    writeUntil(() -> cluster.metadataOf(0).isr().size() == 3);
    assertHasAll(node);
  }

  private void assertHasAll(int node) throws IOException {
    long end = shard(cluster.leader()).status().highWatermark();
    KeyValueStore store = shard(node).store();
    await().until(() -> store.appliedOffset() >= end);
    for (int number = 0; number < loadedMib * KEYS_PER_MIB; number++) {
      assertThat(store.get(key(number))).isNotNull();
    }
    for (int i = 0; i < writes; i++) {
      assertThat(store.get(bytes("by the client " + i))).isNotNull();
      assertThat(store.get(bytes("by a stub " + i))).isNotNull();
    }
    assertThat(DurableFiles.list(cluster.dataDirectory(node).resolve("shards")))
        .as("nothing is set aside")
        .containsExactly(folder(node));
    assertThat(folder(node).resolve("snapshot")).doesNotExist();
  }

  private static ChangeRequest.Builder forcing(int node) {
    return ChangeRequest.newBuilder()
        .setForceLeader(ForceLeader.newBuilder().setNodeId(node).setAcceptDataLoss(true));
  }

  /** Calls the leader, which has to ask the other nodes. */
  private void assertRefused(ChangeRequest.Builder change, String reason) {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.endpoints(cluster.leader())).usePlaintext().build();
    try {
      assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(channel).change(change.build()))
          .hasMessageContaining(reason);
    } finally {
      channel.shutdownNow();
    }
  }

  // Facts

  private boolean lacksRoomToSplit() {
    return cluster.node(cluster.leader()).problems().toString().contains("its split needs");
  }

  private int follower() {
    return cluster.leader() % 3 + 1;
  }

  private Shard shard(int node) {
    return cluster.shard(cluster.node(node));
  }

  private Path folder(int node) {
    return cluster.dataDirectory(node).resolve("shards/0");
  }

  private long receivedMib(int node) throws IOException {
    Path received = folder(node).resolve("snapshot/store");
    return Files.notExists(received)
        ? 0
        : DurableFiles.list(received).stream().mapToLong(file -> file.toFile().length()).sum()
            >> 20;
  }

  private Path largestTable(int node, String store) throws IOException {
    return DurableFiles.list(folder(node).resolve(store)).stream()
        .max(Comparator.comparingLong(file -> file.toFile().length()))
        .orElseThrow();
  }

  /** The inodes of a tmpfs are not used again. */
  private static Object identity(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  /** Scattered keys make table files that overlap, which a split must rewrite. */
  private byte[] key(int number) {
    return bytes(
        "key " + HexFormat.of().toHexDigits(isScattered ? Integer.reverse(number) : number));
  }

  private static byte[] value(int number) {
    byte[] value = new byte[(1 << 20) / KEYS_PER_MIB];
    new Random(number).nextBytes(value);
    return value;
  }
}
