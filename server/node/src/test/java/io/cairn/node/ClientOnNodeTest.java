package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.replication.core.TestJvm;
import io.grpc.ConnectivityState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the Java client with a node, over the network and embedded. */
class ClientOnNodeTest extends OwnNodeTest {

  /**
   * A program that never closes its store and still writes when the JVM ends, as Spring beans may
   * do while they are destroyed.
   */
  static final class Sample {
    public static void main(String[] args) {
      DistributedKVStore store = new DistributedKVStore();
      store.put("key1", "value1", ConsistencyLevel.STRONG);
      String value = store.get("key1");
      store.delete("key1", ConsistencyLevel.EVENTUAL);
      store.put("key2", value + "!");
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(() -> {
                for (int i = 1; i <= 100; i++) {
                  store.put("key3", "written " + i + " times");
                }
              }));
    }
  }

  @Test
  void aThreadOfTheClientsOwnEndsWithTheClient() {
    start();
    try (CairnClient client = TestNodes.clientOf(node).ownThread(true).build()) {
      client.put(new byte[] {1}, new byte[] {2});
      assertThat(threadNames()).anyMatch(ClientOnNodeTest::isOwnThread);
    }
    await().until(() -> threadNames().stream().noneMatch(ClientOnNodeTest::isOwnThread));
  }

  /**
   * False for the timer threads that all clients share, such as cairn-client-retry: they remain.
   */
  private static boolean isOwnThread(String name) {
    return name.matches("cairn-client-[0-9]+-[0-9]+");
  }

  private static List<String> threadNames() {
    return Thread.getAllStackTraces().keySet().stream().map(Thread::getName).toList();
  }

  @Test
  void theSampleEndsByItselfAndLosesNothing() throws Exception {
    ProcessBuilder sample =
        TestJvm.command(TestJvm.ownFlags("-Dcairn.data.dir=" + directory), Sample.class);
    sample.environment().remove("CAIRN_DATA_DIR");
    TestJvm.run(sample, 60).assertSucceeded();

    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      assertThat(store.get("key1")).isNull();
      assertThat(store.get("key2")).isEqualTo("value1!");
      assertThat(store.get("key3")).isEqualTo("written 100 times");
      assertThat(store.keys()).containsExactly("key2", "key3");
      store.clear();
      assertThat(store.keys()).isEmpty();
    }
  }

  @Test
  void writesGoOnOverARestartOfTheNode() {
    start();
    int port = node.ports().client();
    client.put(bytes("before"), bytes("1"));
    node.close();
    CompletableFuture<Long> meanwhile = client.async().put(bytes("meanwhile"), bytes("2"));
    node = TestNodes.start(directory, Map.of("listen", "127.0.0.1:" + port));

    assertThat(meanwhile.join()).isPositive();
    client.put(bytes("after"), bytes("3"), ConsistencyLevel.EVENTUAL);
    assertThat(client.multiGet(List.of(bytes("before"), bytes("meanwhile"), bytes("after"))))
        .extracting(found -> Objects.requireNonNull(found).text())
        .containsExactly("1", "2", "3");
  }

  @Test
  void writesBegunWhileTheNodeIsAwayAreNotTakenForOldOnes() {
    Map<String, String> settings = Map.of("retry-window", "100");
    start(settings);
    int port = node.ports().client();
    use(CairnClient.builder().channel(() -> channel));
    for (int i = 0; i < 300; i++) {
      client.put(bytes("key"), bytes("before"), ConsistencyLevel.EVENTUAL);
    }
    List<CompletableFuture<Long>> writes = new ArrayList<>();
    for (int i = 0; i < 25; i++) {
      writes.add(client.async().put(bytes("under way " + i), bytes("1")));
    }
    node.close();
    await().until(() -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
    for (int i = 0; i < 25; i++) {
      writes.add(client.async().put(bytes("begun meanwhile " + i), bytes("2")));
    }
    Map<String, String> samePlace = new HashMap<>(settings);
    samePlace.put("listen", "127.0.0.1:" + port);
    node = TestNodes.start(directory, samePlace);

    assertThat(writes).allSatisfy(write -> assertThat(write.join()).isGreaterThanOrEqualTo(300));
  }

  @Test
  void aScanOverAllShardsIsInOrderFromWhereverItStarts() {
    start(Map.of("split-keys", "0300,0600"));
    List<CompletableFuture<Long>> puts = new ArrayList<>();
    for (int i = 0; i < 900; i++) {
      puts.add(client.async().put(bytes(String.format(Locale.ROOT, "%04d", i)), new byte[1000]));
    }
    puts.forEach(CompletableFuture::join);

    assertThat(keys(client, ScanOptions.all())).hasSize(900).isSorted();
    assertThat(keys(client, ScanOptions.all().after(bytes("0890")))).hasSize(9).isSorted();
    assertThat(keys(client, ScanOptions.all().reversed().after(bytes("0002"))))
        .containsExactly("0001", "0000");
    assertThat(keys(client, ScanOptions.all().reversed()))
        .hasSize(900)
        .isSortedAccordingTo(Comparator.reverseOrder());
    assertThat(keys(client, ScanOptions.in(KeyRange.prefix(bytes("02"))))).hasSize(100);
    assertThat(keys(client, ScanOptions.in(KeyRange.prefix(bytes("02"))).reversed().limit(1)))
        .containsExactly("0299");
  }

  @Test
  void aScanGoesOnThatLostItsPlaceToAnotherOne() {
    start(Map.of("limits.max-scans", "1"));
    for (int i = 10; i < 60; i++) { // more than fits in the network's buffers
      client.put(bytes("key" + i), new byte[100_000]);
    }
    List<CloseableIterator<KeyValue>> scans = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      CloseableIterator<KeyValue> scan = client.scan(ScanOptions.all());
      assertThat(scan.next().key()).isEqualTo(bytes("key10"));
      scans.add(scan);
    }

    for (CloseableIterator<KeyValue> scan : scans) {
      List<String> keys = new ArrayList<>();
      scan.forEachRemaining(entry -> keys.add(new String(entry.key(), StandardCharsets.UTF_8)));
      assertThat(keys).hasSize(49).isSorted().doesNotHaveDuplicates();
    }
  }

  private static List<String> keys(CairnClient client, ScanOptions options) {
    List<String> keys = new ArrayList<>();
    try (CloseableIterator<byte[]> scan = client.keys(options)) {
      scan.forEachRemaining(key -> keys.add(new String(key, StandardCharsets.UTF_8)));
    }
    return keys;
  }
}
