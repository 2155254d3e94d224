package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Streams;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.cairn.api.Tokens;
import io.cairn.client.Changes;
import io.cairn.client.Codec;
import io.cairn.client.Txn;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SplitShard;
import io.cairn.v1.UnfinishedRestore;
import io.cairn.v1.WriteId;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Session ids are keys, and shard boundaries. The callers without a token may use orders/ and
 * users/, which lie between those boundaries, and have the role operator.
 */
@Timeout(60)
class SecretKeysTest extends OwnNodeTest {
  private static final String ID = "Zq3vN8xK1pR7tYw0bLm5Ag";
  private static final List<String> BOUNDARIES =
      List.of(
          ID, "carts/" + ID, "orders/5", "sessions/" + ID, "sessions/" + ID + "/user", "z" + ID);

  @AutoClose private final LogLines log = LogLines.of("io.cairn");

  @BeforeEach
  void startWithSecrets(@TempDir Path folder) throws Exception {
    Path users =
        Files.writeString(
            folder.resolve("access.yaml"),
            """
            roles: {shop: {write: [orders/, users/]}}
            users:
              root: {roles: admin, tokens: '%s'}
              anonymous: {roles: [shop, operator]}
            """
                .formatted(Tokens.hash("token")));
    start(Map.of("split-keys", String.join(",", BOUNDARIES), "access.file", users.toString()));
  }

  @Test
  void noAnswerHasAKeyOutsideTheRights() throws Exception {
    KeyRange restored = KeyRange.newBuilder().setPrefix(bytes("sessions/" + ID)).build();
    beginRestore(restored, "--prefix 'sessions/" + ID + "'");
    beginRestore(
        KeyRange.newBuilder().setPrefix(bytes("users/")).build(),
        "--prefix 'carts/" + ID + "' --into 'users/'");
    beginRestore(
        KeyRange.newBuilder().setStart(bytes("carts/" + ID)).setEnd(bytes("orders/3")).build(), "");
    String range = "range {prefix: 'orders/'}";

    List<Message> answers = new ArrayList<>();
    answers.addAll(call(ClusterGrpc.getDescribeMethod(), "", 1));
    answers.addAll(call(ClusterGrpc.getStatusMethod(), "", 1));
    answers.addAll(call(ClusterGrpc.getBackupsMethod(), "", 1));
    answers.addAll(call(ChangeFeedGrpc.getWatchMethod(), "ranges {prefix: 'orders/'}", 1));
    answers.addAll(
        call(ChangeFeedGrpc.getWatchMethod(), "ranges {prefix: 'users/'} snapshot: true", 1));
    answers.addAll(call(KvGrpc.getMultiGetMethod(), "keys: ['orders/1', 'users/1']", 1));
    answers.addAll(call(KvGrpc.getClearMethod(), range + " partial: true", 1));
    for (String more : List.of("", "partial: true", "consistency: CONSISTENCY_ONE_MOMENT")) {
      answers.addAll(call(KvGrpc.getScanMethod(), range + " after: 'a' " + more, 9));
      answers.addAll(call(KvGrpc.getKeysMethod(), range + " reverse: true " + more, 9));
    }
    for (String read :
        List.of(
            "read {start: '' offset: 99}",
            "read {start: '' offset: 99} unchanged_since_shards {shard: 2 offset: 99}")) {
      answers.addAll(
          call(
              KvGrpc.getTxnMethod(),
              "writes {put {key: 'users/1'}} unchanged {prefix: 'orders/'} " + read,
              1));
    }

    assertThat(answers)
        .filteredOn(answer -> new String(answer.toByteArray(), UTF_8).contains(ID.substring(0, 6)))
        .map(answer -> answer.getClass().getSimpleName())
        .isEmpty();
    assertThat(client.backups(BackupsRequest.getDefaultInstance()).getUnfinishedRestoresCount())
        .isEqualTo(3);
  }

  @Test
  void whoMayReadEveryKeySeesTheBoundaries() {
    assertThat(
            ClusterGrpc.newBlockingStub(root())
                .describe(DescribeRequest.getDefaultInstance())
                .getShardsList())
        .map(shard -> shard.getStart().toStringUtf8())
        .containsAll(BOUNDARIES);
  }

  @Test
  void aWatchContinuesAtItsCursorThroughSplits() throws Exception {
    WatchOptions orders = WatchOptions.prefix("orders/");
    byte[] cursor;
    try (Changes changes = client.watch(orders)) {
      store.put("orders/1", "before");
      cursor = changes.next().cursor();
    }
    for (String key : List.of("d" + ID, "orders/2", "p" + ID)) {
      split(key);
    }
    List<String> written = List.of("orders/1", "orders/3", "orders/7");
    written.forEach(key -> store.put(key, "after"));

    List<String> seen = new ArrayList<>();
    try (Changes changes = client.watch(orders.from(cursor))) {
      while (seen.size() < written.size()) {
        var batch = changes.next();
        assertThat(new String(batch.cursor(), UTF_8)).doesNotContain(ID);
        batch.changes().forEach(change -> seen.add(new String(change.key(), UTF_8)));
      }
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(written);
  }

  @Test
  void noLogLineOrErrorHasAWholeKey() throws Exception {
    for (String key : List.of("sessions/" + ID, ID, ID + "/cart")) {
      assertThatThrownBy(() -> store.get(key)).message().contains("may not").doesNotContain(ID);
      ClearRequest.Builder clear = ClearRequest.newBuilder();
      clear.getRangeBuilder().setPrefix(bytes(key));
      KvGrpc.newBlockingStub(root()).clear(clear.build());
      beginRestore(clear.getRange(), "--prefix '" + key + "'");
    }
    split("tokens/" + ID);
    assertThatThrownBy(() -> split("tokens/" + ID)).message().doesNotContain(ID);
    store.put("users/" + ID, "text");
    assertThatThrownBy(() -> client.txn(new Txn().increment("users/" + ID, 1)))
        .message()
        .doesNotContain(ID);
    assertThatThrownBy(() -> store.mirror("users/" + ID, Codec.TEXT, Codec.TEXT, 1))
        .message()
        .contains("mirror")
        .doesNotContain(ID);

    assertThat(log.lines())
        .noneMatch(line -> line.contains(ID.substring(0, 6)))
        .anyMatch(line -> line.matches(".* may not read the key \"sessions/#\\p{XDigit}{8}\""))
        .anyMatch(line -> line.matches(".* split_shard .*\"tokens/#\\p{XDigit}{8}\".*"));
    for (String path : List.of("/metrics", "/livez", "/servez", "/readyz")) {
      assertThat(TestNodes.http(node, path).body()).doesNotContain(ID, "sessions/");
    }
  }

  /** A part of a transaction commits under a write id, which no other user must be able to take. */
  @Test
  void theWriteIdOfATransactionsPartCannotBePredicted() {
    ResponseHeader decider = kv.put(TestNodes.put("orders/1", "old")).getHeader();
    long clientId = new TransactionId(decider.getShard(), decider.getEpoch(), 1).clientId();
    WriteId taken = WriteId.newBuilder().setClientId(clientId).setSequence(1).setAttempt(1).build();
    kv.put(TestNodes.put("users/2", "other").toBuilder().setWriteId(taken).build());

    client.txn(new Txn().put("orders/1", "new").put("users/1", "new"));

    assertThat(store.get("users/1")).isEqualTo("new");
  }

  private void split(String key) {
    int before = client.describe().getShardsCount();
    client.change(
        ChangeRequest.newBuilder()
            .setSplitShard(SplitShard.newBuilder().setAt(bytes(key)))
            .build());
    await().until(() -> client.describe().getShardsCount() > before);
  }

  private void beginRestore(KeyRange keys, String options) {
    UnfinishedRestore.Builder note = UnfinishedRestore.newBuilder().setKeys(keys);
    var _ =
        ClusterGrpc.newBlockingStub(root())
            .backups(BackupsRequest.newBuilder().setBeginRestore(note.setOptions(options)).build());
  }

  private Channel root() {
    Metadata headers = new Metadata();
    headers.put(Tokens.HEADER, "Bearer token");
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Returns the first answers to a request in protobuf's text format. */
  @SuppressWarnings("unchecked") // the prototype is that of the method's request
  private <Q extends Message, R> List<R> call(MethodDescriptor<Q, R> method, String text, int most)
      throws Exception {
    Message.Builder request =
        Objects.requireNonNull(
                ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype())
            .newBuilderForType();
    TextFormat.merge(text, request);
    return Streams.stream(
            ClientCalls.blockingServerStreamingCall(
                channel, method, CallOptions.DEFAULT, (Q) request.build()))
        .limit(most)
        .toList();
  }
}
