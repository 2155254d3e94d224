package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.client.internal.Network;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.Nodes;
import io.cairn.client.internal.SystemTimer;
import io.cairn.client.internal.Timer;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Session;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@SuppressWarnings("NullAway.Init") // each test begins with connect()
class WatchTest {

  private final List<AutoCloseable> open = new ArrayList<>();
  private FakeCluster cluster;
  private ClientState state;
  private CairnClient client;

  /** Connects with a cluster whose first node leads all shards. */
  private void connect(int nodes, int shards) throws IOException {
    cluster = ClientFixture.cluster(nodes, shards);
    SystemTimer timer = new SystemTimer();
    List<Node> known = cluster.nodes.stream().map(node -> target(node, timer)).toList();
    state =
        new ClientState(
            new Nodes(
                known,
                address ->
                    known.stream()
                        .filter(node -> node.name().equals(address))
                        .findFirst()
                        .orElse(null),
                Network.shared()),
            new ClientOptions(
                ConsistencyLevel.STRONG,
                Duration.ofSeconds(5),
                Duration.ofSeconds(1),
                Integer.MAX_VALUE,
                100,
                true,
                Duration.ZERO),
            timer,
            () -> 0.5,
            7,
            CallReports.byDefault());
    client = new CairnClient(state);
    open.add(client);
    open.addAll(cluster.nodes);
  }

  private static Node target(FakeNode node, Timer timer) {
    return new Node(node.address, node::channel, timer);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
  }

  private void write(String key, String value) {
    cluster.change(ByteString.copyFromUtf8(key), FakeNode.value(ByteString.copyFromUtf8(value), 1));
  }

  private static String text(Change change) {
    byte[] value = change.value();
    return new String(change.key(), StandardCharsets.UTF_8)
        + (value == null ? " gone" : "=" + new String(value, StandardCharsets.UTF_8));
  }

  private static List<String> read(Changes changes, int count) {
    List<String> read = new ArrayList<>();
    while (read.size() < count) {
      changes.next().changes().forEach(change -> read.add(text(change)));
    }
    return read;
  }

  @Test
  void itContinuesAtAnotherNodeWithoutAGapOrARepetition() throws IOException {
    connect(3, 1);
    List<String> expected = new ArrayList<>();
    try (Changes changes = client.watch(WatchOptions.prefix("k"))) {
      List<String> read = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        write("k" + i, "v");
        write("other", "v");
        expected.add("k" + i + "=v");
        if (i % 7 == 0) {
          read.addAll(read(changes, 1));
        }
        if (i % 10 == 5) {
          cluster.nodes.forEach(node -> node.feed.breakAll());
        }
      }
      read.addAll(read(changes, 30 - read.size()));
      assertThat(read).isEqualTo(expected);
    }
    assertThat(cluster.nodes)
        .anySatisfy(node -> assertThat(node.feed.requests).hasSizeGreaterThan(0));
  }

  @Test
  void oneCursorCoversTheShardsOfSeveralLeaders() throws IOException {
    connect(2, 4);
    cluster.lead(1, 1);
    cluster.lead(3, 1);
    byte[] cursor;
    List<String> read = new ArrayList<>();
    try (Changes changes = client.watch(WatchOptions.all())) {
      assertThat(cluster.nodes).allSatisfy(node -> assertThat(node.feed.open()).isEqualTo(1));
      for (int i = 0; i < 20; i++) {
        write("k" + i, "v");
      }
      ChangeBatch batch;
      do {
        batch = changes.next();
        batch.changes().forEach(change -> read.add(text(change)));
      } while (read.size() < 9);
      cursor = batch.cursor();
    }
    try (Changes rest = client.watch(WatchOptions.all().from(cursor))) {
      read.addAll(read(rest, 20 - read.size()));
    }
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      expected.add("k" + i + "=v");
    }
    assertThat(read).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void whatOneNodeHasTrimmedAnotherMayHave() throws IOException {
    connect(3, 1);
    cluster.nodes.get(0).feed.refusals.add(FakeNode.status(Failure.FEED_TRIMMED));
    cluster.nodes.get(1).feed.refusals.add(FakeNode.status(Failure.FEED_TRIMMED));
    try (Changes changes = client.watch(WatchOptions.all())) {
      write("a", "1");
      assertThat(read(changes, 1)).containsExactly("a=1");
    }
    cluster.nodes.forEach(node -> node.feed.refusals.add(FakeNode.status(Failure.FEED_TRIMMED)));
    assertThatThrownBy(() -> client.watch(WatchOptions.all()))
        .isInstanceOfSatisfying(
            CairnException.class,
            thrown -> assertThat(thrown.reason()).isEqualTo(Failure.FEED_TRIMMED));
  }

  @Test
  void aKeyNeedsOnlyTheLeaderOfItsShard() throws IOException {
    connect(2, 2);
    cluster.lead(1, 1);
    byte[] key = bytes("a");
    int shard = cluster.shardOf(ByteString.copyFrom(key));
    try (Changes changes = client.watch(WatchOptions.key(key))) {
      assertThat(cluster.nodes.get(shard).feed.open()).isEqualTo(1);
      assertThat(cluster.nodes.get(1 - shard).feed.open()).isZero();
      assertThat(changes.next(Duration.ofMillis(1))).isNull();
    }
  }

  /** A session read that follows a change must not be older than it. */
  @Test
  void aChangeAdvancesTheSession() throws IOException {
    connect(1, 1);
    try (Changes changes = client.watch(WatchOptions.all())) {
      write("a", "1");
      read(changes, 1);
      Session session = Objects.requireNonNull(state.cluster().mapOrNull()).session();
      Bound seen = session.seen(KeySelection.ALL).boundOrNull(Key.of(bytes("a")));
      assertThat(Objects.requireNonNull(seen).offset()).isEqualTo(cluster.log.size());
    }
  }

  @Test
  void aMapIsKeptEqual() throws IOException {
    connect(1, 1);
    write("cart/1", "apple");
    write("cart/2", "plum");
    DistributedKVStore store = DistributedKVStore.over(client);
    Map<String, String> copy = new TreeMap<>();
    List<String> order = new CopyOnWriteArrayList<>();
    Watch watch =
        store.watch(
            WatchOptions.prefix("cart/").snapshotFirst(),
            change -> {
              change.applyTo(copy);
              order.add(change.type() + " " + change.key());
            });
    store.put("cart/2", "fig");
    store.delete("cart/1");
    await()
        .untilAsserted(() ->
            assertThat(order)
                .containsExactly("ENTRY cart/1", "ENTRY cart/2", "PUT cart/2", "DELETE cart/1"));
    assertThat(copy).isEqualTo(Map.of("cart/2", "fig"));
    watch.close();
    assertThat(watch.ended()).succeedsWithin(Duration.ofSeconds(10));
  }

  @Test
  void aFailureOfTheListenerEndsTheWatch() throws IOException {
    connect(1, 1);
    Watch watch =
        client.watch(
            WatchOptions.all(),
            batch -> {
              if (!batch.changes().isEmpty()) {
                throw new IllegalStateException("planted");
              }
            });
    var ended = watch.ended();
    write("a", "1");
    assertThat(ended)
        .failsWithin(Duration.ofSeconds(10))
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("planted");
    await().until(() -> cluster.nodes.get(0).feed.open() == 0);
  }

  @Test
  void aReaderWithoutAnyNodeIsTold() throws IOException {
    connect(1, 1);
    try (Changes changes = client.watch(WatchOptions.all())) {
      cluster.nodes.get(0).close();
      assertThatThrownBy(() -> changes.next(Duration.ofSeconds(30)))
          .isInstanceOf(UnavailableException.class);
    }
  }

  @Test
  void bytesThatAreNoCursorAreRefused() throws IOException {
    connect(1, 1);
    assertThatThrownBy(() -> client.watch(WatchOptions.all().from(bytes("no cursor"))))
        .isInstanceOf(InvalidRequestException.class);
    assertThatThrownBy(() -> client.watch(WatchOptions.all().from(new byte[0])))
        .isInstanceOf(InvalidRequestException.class);
  }
}
