package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static io.cairn.replication.core.Utf8.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.WriteOption;
import io.cairn.replication.core.Utf8;
import io.cairn.v1.Consistency;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ScanRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Snapshot reads on a standalone node with three shards. */
@Timeout(120)
class SnapshotReadTest extends ClassNodeTest {
  private static final ScanOptions ALL = ScanOptions.all().atOneMoment();
  private static final List<String> KEYS = List.of("a", "b", "h", "p", "z");
  private static final int MAX_SCANS = 2;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(
        TestNodes.start(
            directory,
            Map.of("split-keys", "g,p", "limits.max-scans", Integer.toString(MAX_SCANS))));
  }

  @BeforeEach
  void fill() {
    client.clear();
    KEYS.forEach(key -> client.put(bytes(key), bytes("old")));
  }

  @AfterEach
  void nothingStaysOpen() {
    await().until(() -> heldCursors() == 0 && TestNodes.inFlightBytes(node) == 0);
  }

  @Test
  void everySelectionFindsTheKeysOfAPlainScan() {
    for (String range : List.of("-", "b-q", "g-p", "h-i", "h-h", "c-", "-g")) {
      String[] ends = range.split("-", -1);
      ScanOptions forward = ScanOptions.in(KeyRange.between(bytes(ends[0]), bytes(ends[1])));
      for (ScanOptions each : List.of(forward, forward.reversed())) {
        for (ScanOptions plain : List.of(each, each.limit(3), each.after(bytes("p")))) {
          List<String> expected = client.keys(plain).stream().map(Utf8::text).toList();
          List<String> found = new ArrayList<>();
          assertThat(client.async().keys(plain.atOneMoment(), key -> found.add(text(key))).join())
              .isEqualTo(expected.size());
          assertThat(found).as("%s", plain).isEqualTo(expected);
        }
      }
    }
    ScanRequest.Builder request =
        request().setReverse(true).setLimit(3).setAfter(ByteString.copyFromUtf8("z"));
    assertThat(scan(request)).containsExactly("p", "h", "b");
  }

  @Test
  void laterWritesAndExpiriesAreNotSeen() {
    client.put(bytes("y"), bytes("old"), WriteOption.expireAfter(Duration.ofHours(1)));
    try (CloseableIterator<KeyValue> scan = client.scan(ALL)) {
      scan.next();
      long ttlAfterTheSnapshot = Objects.requireNonNull(client.get(bytes("y"))).ttlMillis();
      client.txn(new Txn().put("h", "new").put("i", "new").delete("z"));
      client.put(bytes("y"), bytes("new"), WriteOption.expireAfter(Duration.ofMillis(1)));
      await().until(() -> !client.exists(bytes("y")));

      List<KeyValue> rest = scan.stream().toList();
      assertThat(rest)
          .map(entry -> text(entry.key()) + "=" + entry.value().text())
          .containsExactly("b=old", "h=old", "p=old", "y=old", "z=old");
      assertThat(rest.get(3).value().ttlMillis()).isGreaterThanOrEqualTo(ttlAfterTheSnapshot);
    }
  }

  @Test
  void anUnreadScanLosesItsSnapshotToANewOne() {
    try (CloseableIterator<KeyValue> first = client.scan(ALL);
        CloseableIterator<KeyValue> second = client.scan(ALL)) {
      first.next();
      second.next();
      assertThat(client.scan(ALL).stream()).hasSameSizeAs(KEYS);
      await().until(() -> heldCursors() == 2);
      assertThatThrownBy(() -> first.forEachRemaining(entry -> {}))
          .isInstanceOfSatisfying(
              CairnException.class,
              lost -> assertThat(lost.reason()).isEqualTo(Failure.MOMENT_LOST));
      assertThat(second.stream()).hasSize(KEYS.size() - 1);
    }
  }

  @Test
  void aReaderThatVanishesOrThrowsLeavesNoCursor() {
    try (CairnClient other = CairnClient.connect(TestNodes.address(node))) {
      other.scan(ALL).next();
    }
    assertThatThrownBy(() ->
            client
                .async()
                .scan(
                    ALL,
                    entry -> {
                      throw new ArithmeticException();
                    })
                .join())
        .hasCauseInstanceOf(ArithmeticException.class);
  }

  @Test
  void aClientBehindALoadBalancerLetsTheNodeTakeTheSnapshot() {
    try (CairnClient behind = TestNodes.clientOf(node).onlyEndpoints(true).build()) {
      assertThat(behind.keys(ALL).stream().map(Utf8::text)).isEqualTo(KEYS);
    }
  }

  @Test
  void badRequestsAreRefused() {
    assertThatThrownBy(() -> ALL.at(ConsistencyLevel.EVENTUAL))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> scan(request().setMoment(7))).hasMessageContaining("lost its moment");
    assertThatThrownBy(() -> scan(request().setPartial(true)))
        .hasMessageContaining("several shards");
    assertThatThrownBy(() -> scan(request().setMaxStalenessMillis(1)))
        .hasMessageContaining("Only SESSION");
    assertThatThrownBy(() -> scan(request().clearConsistency().setMoment(7)))
        .hasMessageContaining("needs the level");
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setConsistency(Consistency.CONSISTENCY_ONE_MOMENT)
            .build();
    assertThatThrownBy(() -> kv.put(put)).hasMessageContaining("a level of Scan and Keys");
  }

  @Test
  void anEmbeddedStoreHasItToo(@TempDir Path directory) {
    TestNodes.start(directory, Map.of("split-keys", "k/m")).close();
    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      assertThat(store.client().describe().getShardsCount()).isEqualTo(2);
      store.put("k/a", "old");
      store.put("k/z", "old");
      try (var entries = store.entryStreamAtOneMoment("k/")) {
        assertThat(entries.peek(entry -> store.put("k/z", "new")).map(Map.Entry::getValue))
            .containsExactly("old", "old");
      }
    }
  }

  private static ScanRequest.Builder request() {
    return ScanRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_ONE_MOMENT);
  }

  private List<String> scan(ScanRequest.Builder request) {
    List<String> keys = new ArrayList<>();
    kv.scan(request.build())
        .forEachRemaining(chunk ->
            chunk.getEntriesList().forEach(entry -> keys.add(entry.getKey().toStringUtf8())));
    return keys;
  }

  private double heldCursors() throws Exception {
    return TestNodes.metric(node, "cairn_moment_cursors");
  }
}
