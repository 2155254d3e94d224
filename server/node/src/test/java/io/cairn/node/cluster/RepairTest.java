package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterators;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.files.DurableFiles;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.storage.KeyValueStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One cluster goes through damage in stores and logs, and loses nothing. */
@Timeout(240)
@Tag("cluster")
class RepairTest {
  private static final int KEYS = 400;

  @TempDir Path directory;
  @AutoClose private TestCluster cluster;

  @BeforeEach
  void fill() {
    cluster = TestCluster.started(directory, 3, Map.of("split-keys", "m"));
    try (CairnClient client = cluster.patientClient()) {
      IntStream.range(0, 2 * KEYS)
          .mapToObj(i -> client.async().put(i < KEYS ? key(i) : otherKey(i - KEYS), value(i)))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  @Test
  void damageNeverSpreadsAndHealsByItself() throws IOException {
    int first = cluster.leader();
    aReadAtADamagedLeaderIsAnsweredByAnother(first);
    aNewDiskGetsNoDamagedCopy(first);
    aNodeStartsWithADamagedLog();
    theLastCopiesAreKept();
  }

  private void aReadAtADamagedLeaderIsAnsweredByAnother(int leader) throws IOException {
    damageStore(leader, 0);
    assertAllIsRead(leader);
    awaitRepairs(leader);
  }

  private void aNewDiskGetsNoDamagedCopy(int repaired) throws IOException {
    int renewed = repaired % 3 + 1;
    cluster.stop(renewed);
    cluster.wipe(renewed);
    cluster.awaitInSync(2);
    leadWithoutALog(repaired);
    damageStore(repaired, 0);
    cluster.start(renewed);
    awaitRepairs(repaired);
  }

  /** Lets a repaired replica lead. Its log begins after the keys, so it must send its store. */
  private void leadWithoutALog(int repaired) {
    assertThat(shard(repaired).log().startOffset()).isPositive();
    await()
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> {
          cluster.propose(new IsrChange.Transfer(0, cluster.epoch(), repaired));
          return cluster.leader() == repaired;
        });
  }

  private void aNodeStartsWithADamagedLog() throws IOException {
    TestCalls.put(cluster, "a", "in the log");
    cluster.stop(1);
    flip(cluster.dataDirectory(1).resolve("shards/0/log/manifest"));
    flip(cluster.dataDirectory(1).resolve("shards/0/log/manifest.copy"));
    cluster.start(1);
    awaitRepairs(1);
  }

  /**
   * The replicas give way to each other in turn, and then serve what they can. All are stopped for
   * the damage: a running one may have the block in its cache, or be repaired before the next is
   * damaged.
   */
  private void theLastCopiesAreKept() throws IOException {
    for (int node = 1; node <= 3; node++) {
      flushStore(node, 1);
    }
    for (int node = 1; node <= 3; node++) {
      cluster.stop(node);
    }
    for (int node = 1; node <= 3; node++) {
      damageTables(node, 1);
    }
    cluster.startAll();
    List<byte[]> all = IntStream.range(0, KEYS).mapToObj(RepairTest::otherKey).toList();
    try (CairnClient client = cluster.patientClient()) {
      await()
          .ignoreExceptionsInstanceOf(CairnException.class)
          .untilAsserted(() -> {
            assertThatThrownBy(() -> client.multiGet(all))
                .hasMessageContaining("cannot read its data");
            for (int node = 1; node <= 3; node++) {
              assertThat(cluster.node(node).problems())
                  .anyMatch(each -> each.matches("Shard 1 is damaged.*It serves what it can.*"));
            }
            client.put(bytes("z"), bytes("still written"));
            assertThat(client.get(otherKey(KEYS - 1))).isNotNull();
          });
      assertThat(count(client)).isEqualTo(KEYS);
    }
  }

  private void awaitRepairs(int node) {
    await()
        .untilAsserted(() -> {
          for (int each = 1; each <= 3; each++) {
            assertThat(cluster.node(each).problems()).isEmpty();
            assertThat(shard(each).status().isr()).hasSize(3);
            KeyValueStore store = shard(each).store();
            assertThatCode(() -> store.tableFiles().forEach(store::verifyFile))
                .doesNotThrowAnyException();
            assertThat(shard(each).store().get(key(KEYS / 2))).isNotNull();
          }
        });
    assertAllIsRead(node);
  }

  private void assertAllIsRead(int node) {
    try (CairnClient client = cluster.patientClient(node)) {
      assertThat(count(client)).isEqualTo(KEYS);
    }
  }

  private static long count(CairnClient client) {
    try (CloseableIterator<KeyValue> all =
        client.scan(ScanOptions.in(KeyRange.prefix(bytes("key"))))) {
      return Iterators.size(all);
    }
  }

  private void damageStore(int node, int number) throws IOException {
    flushStore(node, number);
    damageTables(node, number);
  }

  private void flushStore(int node, int number) {
    await().until(() -> cluster.node(node).shards().size() == 2);
    KeyValueStore store = cluster.node(node).shards().get(number).store();
    await().until(() -> store.appliedOffset() > KEYS);
    store.flush();
  }

  /** Flips a bit in each table file that has the keys. A compaction may have left a second one. */
  private void damageTables(int node, int number) throws IOException {
    for (Path file :
        DurableFiles.list(cluster.dataDirectory(node).resolve("shards/" + number + "/store"))) {
      if (file.toString().endsWith(".sst") && file.toFile().length() > 100L * KEYS) {
        flip(file);
      }
    }
  }

  private static void flip(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int at = bytes.length / 3;
    while (at < bytes.length - 1 && bytes[at] == 0) { // zeros may be padding, which nothing reads
      at++;
    }
    TestFolders.flipBit(file, at);
  }

  private Shard shard(int node) {
    return cluster.node(node).shards().stream()
        .filter(shard -> shard.number() == 0)
        .findFirst()
        .orElseThrow(() -> new AssertionError("node " + node + " does not hold shard 0"));
  }

  private static byte[] key(int i) {
    return bytes("key" + (1000 + i));
  }

  private static byte[] otherKey(int i) {
    return bytes("other" + (1000 + i));
  }

  private static byte[] value(int i) {
    byte[] value = new byte[500];
    new Random(i).nextBytes(value);
    return value;
  }
}
