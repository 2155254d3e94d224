package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.InvalidRequestException;
import io.cairn.client.KeyRange;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.TestFolders;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.FeedPlace;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Change feeds of a real node, mostly through the Java client. */
@Timeout(120)
class ChangeFeedTest extends OwnNodeTest {

  /** Returns the next changes as text. */
  private static List<String> read(Changes changes, int count) {
    List<String> read = new ArrayList<>();
    while (read.size() < count) {
      for (Change change : changes.next().changes()) {
        byte[] value = change.value();
        read.add(
            change.type()
                + " "
                + new String(change.key(), StandardCharsets.UTF_8)
                + (value == null ? "" : "=" + new String(value, StandardCharsets.UTF_8)));
      }
    }
    return read;
  }

  @Test
  void itHasEachCommittedChangeOfItsKeys() {
    start(Map.of("split-keys", "b,c,d"));
    client.put(bytes("a"), bytes("before"));
    try (Changes all = client.watch(WatchOptions.all());
        Changes one = client.watch(WatchOptions.key("b"));
        Changes some = client.watch(WatchOptions.in(KeyRange.prefix(bytes("c"))).keysOnly())) {
      client.put(bytes("a"), bytes("1"));
      client.put(bytes("b"), bytes("2"));
      client.delete(bytes("b"));
      client.put(bytes("c1"), bytes("3"));

      assertThat(read(all, 4))
          .containsExactlyInAnyOrder("PUT a=1", "PUT b=2", "DELETE b", "PUT c1=3");
      assertThat(read(one, 2)).containsExactly("PUT b=2", "DELETE b");
      assertThat(read(some, 1)).containsExactly("PUT c1=");
      client.clear();
      assertThat(read(all, 4))
          .containsExactlyInAnyOrder(
              "RANGE_DELETE ", "RANGE_DELETE b", "RANGE_DELETE c", "RANGE_DELETE d");
    }
  }

  /**
   * A program that mirrors the store needs one line of code, and misses nothing from the first key
   * on.
   */
  @Test
  void aMirrorIsTheStore() {
    start(Map.of("split-keys", "key3,key6"));
    for (int i = 0; i < 2_000; i++) {
      store.client().async().put(bytes("key" + i % 700), bytes("old" + i)).join();
    }
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          for (int i = 0; i < 2_000; i++) {
            if (i == 1_000) {
              store.client().clear();
            } else if (i % 5 == 0) {
              store.delete("key" + i % 700);
            } else {
              store.put("key" + i % 700, "new" + i);
            }
          }
        });
    Map<String, String> mirror = new ConcurrentHashMap<>();
    try (Watch watch =
        store.watch(WatchOptions.all().snapshotFirst(), change -> change.applyTo(mirror))) {
      writer.join();
      Map<String, String> expected = new HashMap<>();
      store.keys().forEach(key -> expected.put(key, Objects.requireNonNull(store.get(key))));
      await().untilAsserted(() -> assertThat(mirror).isEqualTo(expected));
      assertThat(watch.ended()).isNotDone();
    }
  }

  @Test
  void aCursorContinuesAfterARestart() {
    byte[] cursor;
    start();
    try (Changes changes = client.watch(WatchOptions.all())) {
      client.put(bytes("a"), bytes("1"));
      ChangeBatch batch = changes.next();
      while (batch.changes().isEmpty()) {
        batch = changes.next();
      }
      cursor = batch.cursor();
      client.put(bytes("b"), bytes("2"));
    }
    stop();
    start();
    try (Changes changes = client.watch(WatchOptions.all().from(cursor))) {
      client.put(bytes("c"), bytes("3"));
      assertThat(read(changes, 2)).containsExactly("PUT b=2", "PUT c=3");
    }
  }

  /** A node on a backup gives out the same epochs and offsets again, for other changes. */
  @ParameterizedTest
  @ValueSource(ints = {0, 10, 15})
  void aCursorFromAfterABackupDivergesOnThatBackup(int otherWrites) throws IOException {
    Path original = directory.resolve("original");
    Path backup = directory.resolve("backup");
    TestNodes.start(original).close();
    TestFolders.copy(original, backup);
    byte[] cursor = {};
    use(TestNodes.start(original));
    try (Changes changes = client.watch(WatchOptions.all())) {
      for (int i = 0; i < 10; i++) {
        client.put(bytes("lost" + i), bytes("1"));
      }
      for (int read = 0; read < 10; ) {
        ChangeBatch batch = changes.next();
        read += batch.changes().size();
        cursor = batch.cursor();
      }
    }
    stop();
    WatchOptions from = WatchOptions.all().from(cursor);
    use(TestNodes.start(backup));
    for (int i = 0; i < otherWrites; i++) {
      client.put(bytes("other" + i), bytes("1"));
    }
    assertThatThrownBy(() -> client.watch(from))
        .isInstanceOfSatisfying(
            CairnException.class,
            thrown -> assertThat(thrown.reason()).isEqualTo(Failure.FEED_DIVERGED));
  }

  /** Each of these cursors has the cluster's id, and one field that no node would write. */
  @Test
  void aCursorThatWasTamperedWithIsRefused() throws Exception {
    start(Map.of("split-keys", "m"));
    ChangeFeedGrpc.ChangeFeedBlockingStub feed = ChangeFeedGrpc.newBlockingStub(channel);
    FeedCursor real;
    try (Changes changes = client.watch(WatchOptions.all())) {
      client.put(bytes("a"), bytes("1"));
      real = FeedCursor.parseFrom(changes.next().cursor());
    }
    FeedPlace first = real.getPlaces(0);
    Map<FeedPlace.Builder, Failure> tampered =
        Map.of(
            first.toBuilder().setShard(7), Failure.INVALID_CURSOR,
            first.toBuilder().setShard(-1), Failure.INVALID_CURSOR,
            first.toBuilder().setOffset(-1), Failure.INVALID_CURSOR,
            first.toBuilder().setStart(TestNodes.bytes("b")), Failure.INVALID_CURSOR,
            first.toBuilder().setStart(TestNodes.bytes("x")), Failure.INVALID_CURSOR,
            first.toBuilder().setEnd(TestNodes.bytes("x")), Failure.INVALID_CURSOR,
            first.toBuilder().setCrc(first.getCrc() + 1), Failure.FEED_DIVERGED,
            first.toBuilder().setEpoch(Long.MAX_VALUE).setOffset(Long.MAX_VALUE),
                Failure.FEED_DIVERGED);
    tampered.forEach((place, expected) -> {
      ByteString cursor = real.toBuilder().setPlaces(0, place).build().toByteString();
      WatchRequest request = WatchRequest.newBuilder().setCursor(cursor).build();
      assertThat(TestNodes.failureOf(() -> feed.watch(request).next()).failure())
          .as("%s", place)
          .isEqualTo(expected);
    });
  }

  /** A cursor must advance even if its keys do not change, or it would fall behind the log. */
  @Test
  void theCursorOfAQuietKeyMovesOn() throws Exception {
    start();
    Iterator<WatchResponse> quiet =
        ChangeFeedGrpc.newBlockingStub(channel)
            .watch(
                WatchRequest.newBuilder()
                    .setHeartbeatMillis(100)
                    .addRanges(
                        io.cairn.v1.KeyRange.newBuilder()
                            .setPrefix(ByteString.copyFromUtf8("quiet")))
                    .build());
    ByteString first = quiet.next().getCursor();
    client.put(bytes("other"), bytes("1"));
    WatchResponse later = quiet.next();
    while (later.getCursor().equals(first)) {
      later = quiet.next();
    }
    assertThat(later.getChangesList()).isEmpty();
  }

  @Test
  void trimmedChangesAreReportedAndNeverSkipped() {
    Map<String, String> small =
        Map.of(
            "log.retention", "0B",
            "storage.flush-after", "1MiB",
            "retry-window-bytes", "1MiB",
            "retry-window", "10");
    start(small);
    byte[] cursor;
    try (Changes changes = client.watch(WatchOptions.all())) {
      client.put(bytes("a"), bytes("1"));
      cursor = changes.next().cursor();
    }
    byte[] large = new byte[500_000];
    for (int i = 0; i < 60; i++) {
      client.put(bytes("large" + i % 3), large);
    }
    await().until(() -> node.shards().get(0).log().startOffset() > 5);

    assertThatThrownBy(() -> client.watch(WatchOptions.all().from(cursor)))
        .isInstanceOfSatisfying(
            CairnException.class,
            thrown -> assertThat(thrown.reason()).isEqualTo(Failure.FEED_TRIMMED))
        .hasMessageContaining("begin again with a snapshot");
    try (Changes again = client.watch(WatchOptions.all().snapshotFirst())) {
      assertThat(read(again, 4)).contains("ENTRY a=1");
    }
  }

  /**
   * A client that does not read holds the memory of one message. Its feed is ended only if other
   * feeds need that memory.
   */
  @Test
  void aClientThatDoesNotReadHoldsUpNobody() throws Exception {
    start(Map.of("feed.max-unsent", "1MiB"));
    for (int i = 0; i < 3; i++) {
      watchWithoutReading(channel);
    }
    await().until(() -> TestNodes.metric(node, "cairn_feeds_open") == 3);
    writeAndWatch(client, 20);
    // The three unread feeds may get stuck only after that watch has ended. So further watches
    // are opened, which need memory.
    await()
        .until(() -> {
          if (TestNodes.metric(node, "cairn_feeds_open") < 3) {
            return true;
          }
          writeAndWatch(client, 1);
          return false;
        });
    TestNodes.close(channel);
    await().until(() -> TestNodes.metric(node, "cairn_feeds_unsent_bytes") == 0);
  }

  /** Writes large values, and returns when a new watch has reported them all. */
  private static void writeAndWatch(CairnClient client, int values) {
    try (Changes reader = client.watch(WatchOptions.all())) {
      for (int i = 0; i < values; i++) {
        client.put(bytes("k" + i), new byte[900_000]);
      }
      int seen = 0;
      while (seen < values) {
        seen += reader.next().changes().size();
      }
    }
  }

  private static void watchWithoutReading(ManagedChannel channel) {
    ClientCall<WatchRequest, WatchResponse> call =
        channel.newCall(ChangeFeedGrpc.getWatchMethod(), io.grpc.CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.request(1);
    call.sendMessage(WatchRequest.getDefaultInstance());
    call.halfClose();
  }

  @Test
  void whatANodeCannotDoIsRefused() {
    Map<String, String> few = Map.of("feed.max-subscriptions", "1", "feed.max-ranges", "2");
    start(few);
    try (CairnClient impatient =
        TestNodes.clientOf(node).deadline(Duration.ofMillis(300)).build()) {
      byte[] cursor;
      try (Changes first = client.watch(WatchOptions.all())) {
        cursor = first.next().cursor();
        await() // its first attempts may run out of time before the node answers
            .untilAsserted(() ->
                assertThatThrownBy(() -> impatient.watch(WatchOptions.all()))
                    .hasMessageContaining("feed.max-subscriptions"));
      }
      assertThatThrownBy(() -> client.watch(WatchOptions.key("a", "c", "e")))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("feed.max-ranges of this node is 2");
      byte[] foreign = cursor.clone();
      foreign[5]++; // changes the cluster id in the cursor
      assertThatThrownBy(() -> client.watch(WatchOptions.all().from(foreign)))
          .isInstanceOf(InvalidRequestException.class)
          .hasMessageContaining("another cluster");
    }
  }

  @Test
  void anEmbeddedStoreTellsItsChangesToo() {
    try (DistributedKVStore store = DistributedKVStore.open(directory)) {
      Map<String, String> carts = new ConcurrentHashMap<>();
      Watch watch = store.watch("cart/", change -> change.applyTo(carts));
      store.put("cart/1", "apple");
      store.put("other", "x");
      store.put("cart/2", "plum");
      await()
          .untilAsserted(
              () -> assertThat(carts).isEqualTo(Map.of("cart/1", "apple", "cart/2", "plum")));
      watch.close();
      assertThat(watch.ended()).succeedsWithin(Duration.ofSeconds(10));
    }
  }
}
