package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Positions;
import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import io.cairn.client.Txn;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.position.Frontier;
import io.cairn.v1.Condition;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.KvGrpc.KvBlockingStub;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.Seen;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.WriteId;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard is split while a transaction runs, or between two attempts of one. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class TransactionsAcrossSplitsTest {

  @TempDir Path directory;
  private TestCluster cluster;
  private CairnClient client;

  @BeforeEach
  void start() {
    cluster = TestCluster.started(directory, 1, Map.of());
    client = TestNodes.clientOf(cluster.node(1)).build();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  private static ByteString wire(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Returns when both halves take writes. */
  private void split(int shard, String at) {
    cluster.split(shard, at);
    client.txn(new Txn().delete(at).delete("0"));
  }

  /** Calls the node without a client, and as often as it refuses for the moment. */
  private <T> T call(Function<KvBlockingStub, T> call) {
    return await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(failed ->
            failed instanceof StatusRuntimeException refused
                && refused.getStatus().getCode() == io.grpc.Status.Code.UNAVAILABLE)
        .until(() -> TestCalls.withStub(cluster.node(1), call), Objects::nonNull);
  }

  private List<Long> versionsOf(String... keys) {
    return Stream.of(keys)
        .map(key -> Objects.requireNonNull(client.get(bytes(key))).version())
        .toList();
  }

  private static TxnRequest.Builder puts(String... keys) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (String key : keys) {
      request.addWritesBuilder().getPutBuilder().setKey(wire(key));
    }
    return request;
  }

  private static WriteId id(int sequence, int attempt) {
    return WriteId.newBuilder().setClientId(7).setSequence(sequence).setAttempt(attempt).build();
  }

  private List<Long> send(TxnRequest.Builder request, int sequence, int attempt) {
    return call(kv -> kv.txn(request.setWriteId(id(sequence, attempt)).build())).getVersionsList();
  }

  @Test
  void everyAttemptReturnsTheVersionsOfTheKeys() {
    IncrementRequest.Builder increment =
        IncrementRequest.newBuilder().setKey(wire("y")).setDelta(5);
    call(kv -> kv.increment(increment.setWriteId(id(0, 1)).build()));
    assertThat(send(puts("a", "z", "b"), 1, 1)).isEqualTo(versionsOf("a", "z", "b"));
    assertThat(send(puts("x", "c"), 2, 1)).isEqualTo(versionsOf("x", "c"));

    split(0, "m");
    assertThat(send(puts("a", "z", "b"), 1, 2)).isEqualTo(versionsOf("a", "z", "b"));
    assertThat(send(puts("x", "c"), 2, 2)).isEqualTo(versionsOf("x", "c"));
    assertThat(call(kv -> kv.increment(increment.setWriteId(id(0, 2)).build())).getValue())
        .isEqualTo(5);

    List<Long> versions = send(puts("d", "w", "e", "n"), 3, 1);
    assertThat(versions).isEqualTo(versionsOf("d", "w", "e", "n"));
    assertThat(send(puts("d", "w", "e", "n"), 3, 2)).isEqualTo(versions);

    split(1, "t");
    client.put(bytes("w"), bytes("newer"));
    assertThat(send(puts("d", "w", "e", "n"), 3, 3)).isEqualTo(versions);
  }

  @Test
  void anAnswerNamesThePositionOfEveryShard() {
    split(0, "m");
    List<Long> versions = send(puts("a", "z"), 1, 1);
    TxnRequest.Builder notMet = puts("z");
    notMet
        .addChecksBuilder()
        .setKey(wire("a"))
        .setCondition(Condition.newBuilder().setAbsent(true));
    TxnRequest reads = TxnRequest.newBuilder().addGets(wire("a")).addGets(wire("z")).build();

    for (TxnRequest request : List.of(notMet.build(), reads)) {
      TxnResponse answer = call(kv -> kv.txn(request));
      for (int shard = 0; shard < 2; shard++) {
        int number = shard;
        assertThat(answer.getSeenList())
            .anySatisfy(seen -> {
              assertThat(seen.getShard()).isEqualTo(number);
              assertThat(seen.getStart()).isEqualTo(wire(number == 0 ? "a" : "z"));
              assertThat(seen.getOffset()).isGreaterThan(versions.get(number));
            });
      }
    }
  }

  @Test
  void aWriteBetweenAScanAndASplitIsNoticed() {
    AtomicInteger runs = new AtomicInteger();
    int found =
        client.transact(tx -> {
          int keys = tx.scan(KeyRange.prefix(bytes("x/"))).size();
          if (runs.incrementAndGet() == 1) {
            client.put(bytes("x/1"), bytes(""));
            split(0, "m");
          }
          tx.scan(KeyRange.prefix(bytes("y/")));
          tx.put(bytes("y/1"), bytes(""));
          return keys;
        });
    assertThat(found).isEqualTo(1);
  }

  @Test
  void aWriteBeforeTheScanOfItsRangeIsNoConflict() {
    AtomicInteger runs = new AtomicInteger();
    client.transact(tx -> {
      tx.scan(KeyRange.prefix(bytes("x/")));
      if (runs.incrementAndGet() == 1) {
        client.put(bytes("y/1"), bytes(""));
      }
      return tx.scan(KeyRange.prefix(bytes("y/")));
    });
    assertThat(runs).hasValue(1);
  }

  private static io.cairn.v1.KeyRange prefix(String prefix) {
    return io.cairn.v1.KeyRange.newBuilder().setPrefix(wire(prefix)).build();
  }

  private ScanResponse firstMessage(ScanRequest.Builder scan) {
    return call(kv -> {
      List<ScanResponse> all = new ArrayList<>();
      kv.scan(scan.build()).forEachRemaining(all::add);
      return all.getFirst();
    });
  }

  /** Returns the request that checks a scan which was resumed after "x/5". */
  private static TxnRequest resumed(Seen first, Seen rest) {
    Frontier read =
        Frontier.of(List.of(Positions.span(first)))
            .with(Frontier.of(List.of(Positions.span(rest))));
    return puts("y")
        .addUnchanged(prefix("x/"))
        .addAllRead(read.spans().stream().map(Positions::toWire).toList())
        .build();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriteBehindAResumedScanIsNoticed(boolean reverse) {
    ScanRequest.Builder scan = ScanRequest.newBuilder().setRange(prefix("x/")).setReverse(reverse);
    Seen first = firstMessage(scan).getRead();
    scan.setAfter(wire("x/5"));
    client.put(bytes(reverse ? "x/1" : "x/9"), bytes("ahead"));
    TxnRequest fresh = resumed(first, firstMessage(scan).getRead());
    assertThat(call(kv -> kv.txn(fresh)).getNotMet()).isFalse();

    client.put(bytes(reverse ? "x/9" : "x/1"), bytes("behind"));
    split(0, "m");
    TxnRequest stale = resumed(first, firstMessage(scan).getRead());
    assertThat(call(kv -> kv.txn(stale)).getNotMet()).isTrue();
  }

  @Test
  void offsetsByShardAreIgnoredBesideTheReadAndRefusedInItsPlace() {
    Seen read = firstMessage(ScanRequest.newBuilder().setRange(prefix("x/"))).getRead();
    TxnRequest.Builder txn =
        puts("y/1").addUnchanged(prefix("x/")).addUnchangedSinceShards(Seen.getDefaultInstance());
    assertThatThrownBy(() -> call(kv -> kv.txn(txn.build())))
        .hasMessageContaining("copy each ScanResponse.read");
    assertThat(call(kv -> kv.txn(txn.clone().addRead(read).build())).getNotMet()).isFalse();

    // A coordinator of release 0.7 sends this to a shard in which nothing was read.
    txn.setUnchangedSinceShards(0, Seen.newBuilder().setOffset(-1));
    assertThat(call(kv -> kv.txn(txn.build())).getNotMet()).isTrue();
  }
}
