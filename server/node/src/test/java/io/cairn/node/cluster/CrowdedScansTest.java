package io.cairn.node.cluster;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.TestNodes;
import io.cairn.v1.Consistency;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** More scans of large values than fit into a node's memory, from plain stubs that never resume. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("cluster")
@Tag("drawn")
@Timeout(240)
class CrowdedScansTest {
  private static final List<String> KEYS = IntStream.range(10, 26).mapToObj(i -> "a" + i).toList();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private TestCluster cluster;
  private ManagedChannel toLeader;
  private ManagedChannel toFollower;

  @BeforeAll
  void start(@TempDir Path directory) {
    Map<String, String> settings = Map.of("limits.max-in-flight", "12MiB");
    cluster = TestCluster.started(directory, 3, TestCluster.withLongTimeouts(settings));
    int leader = cluster.metadataOf(0).leader();
    toLeader = TestNodes.channel(cluster.node(leader));
    toFollower = TestNodes.channel(cluster.node(leader % 3 + 1));
    for (int i = 0; i < KEYS.size(); i++) {
      put(KEYS.get(i), i % 4 == 0 ? 10 : 500_000);
    }
    put("small", 100_000);
  }

  @AfterAll
  void stop() {
    threads.shutdownNow();
    toLeader.shutdownNow();
    toFollower.shutdownNow();
    cluster.close();
  }

  @Test
  void forwardedScansTakeTurnsAndReturnEachKeyOnce() throws Exception {
    crowd(toFollower, 24, Consistency.CONSISTENCY_STRONG);
  }

  @Test
  void soDoScansOfTheNodesOwnShards() throws Exception {
    crowd(toLeader, 48, Consistency.CONSISTENCY_EVENTUAL);
  }

  @Test
  void aSmallScanDoesNotWaitBehindThem() {
    ManagedChannel narrow = TestNodes.narrowChannel(cluster.node(cluster.metadataOf(0).leader()));
    try {
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(narrow);
      ScanRequest large = prefix("a").setAfter(bytes(KEYS.getFirst())).build();
      for (int unread = 0; unread < 48; unread++) {
        assertThat(kv.scan(large).next().hasHeader()).isTrue();
      }

      List<ScanResponse> messages = new ArrayList<>();
      kv.scan(prefix("small").build()).forEachRemaining(messages::add);

      assertThat(messages).extracting(ScanResponse::getEntriesCount).containsExactly(0, 1);
    } finally {
      narrow.shutdownNow();
    }
  }

  private void crowd(ManagedChannel channel, int scans, Consistency level) throws Exception {
    List<Future<?>> running = new ArrayList<>();
    for (int i = 0; i < scans; i++) {
      ScanRequest request =
          prefix("a").setConsistency(level).setReverse(i % 2 == 1).setLimit(14 + i % 3).build();
      running.add(threads.submit(() -> check(channel, request)));
    }
    for (Future<?> scan : running) {
      scan.get();
    }
  }

  private static void check(ManagedChannel channel, ScanRequest request) {
    List<String> keys = new ArrayList<>();
    KvGrpc.newBlockingStub(channel)
        .scan(request)
        .forEachRemaining(
            chunk -> chunk.getEntriesList().forEach(it -> keys.add(it.getKey().toStringUtf8())));
    Comparator<String> order =
        request.getReverse() ? Comparator.reverseOrder() : Comparator.naturalOrder();
    assertThat(keys).isEqualTo(KEYS.stream().sorted(order).limit(request.getLimit()).toList());
  }

  private static ScanRequest.Builder prefix(String prefix) {
    return ScanRequest.newBuilder().setRange(KeyRange.newBuilder().setPrefix(bytes(prefix)));
  }

  private void put(String key, int valueBytes) {
    KvGrpc.newBlockingStub(toLeader)
        .put(
            PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes("v".repeat(valueBytes)))
                .build());
  }
}
