package io.cairn.node.access;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.Forwarding;
import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.PutAllException;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.Change;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.FeedCursor;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.RemoveNode;
import io.cairn.v1.SampleRequest;
import io.cairn.v1.SampleResponse;
import io.cairn.v1.SampledCall;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status.Code;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** One node with users. The token of a user is its name after "token-of-". */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class RightsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final List<String> LOGGERS = List.of("io.cairn.audit", "io.cairn.slow");

  private final List<Runnable> toClose = new ArrayList<>();
  private final List<String> log = new CopyOnWriteArrayList<>();
  private Path file;
  private CairnNode node;
  private CairnClient root;

  @BeforeAll
  void start(@TempDir Path folder) throws IOException {
    LOGGERS.forEach(this::listenTo);
    file = folder.resolve("access.yaml");
    writeUsers("[kept/, lost/]");
    node =
        TestNodes.start(
            folder.resolve("data"),
            Map.of("access.file", file.toString(), "slow-call", "1ms", "shown-key-bytes", "100"));
    root = client("root");
    for (String key : List.of("customers/anna", "orders/1", "users/bert")) {
      root.put(bytes(key), bytes("value of " + key));
    }
  }

  private void listenTo(String name) {
    Logger logger = (Logger) LoggerFactory.getLogger(name);
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            log.add(event.getFormattedMessage());
          }
        };
    appender.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(appender);
    toClose.add(() -> logger.setLevel(null));
    toClose.add(() -> logger.detachAppender(appender));
  }

  private void writeUsers(String prefixesOfTemp) throws IOException {
    StringBuilder text = new StringBuilder("roles:\n  orders: {write: [orders/]}\n");
    text.append("  temp: {write: ").append(prefixesOfTemp).append("}\nusers:\n");
    for (String role : List.of("orders", "temp", "monitor", "operator", "backup", "admin")) {
      String name = role.equals("admin") ? "root" : role;
      text.append(
          "  %s: {roles: [%s], tokens: ['%s']}\n"
              .formatted(name, role, Tokens.hash("token-of-" + name)));
    }
    Files.writeString(file, text);
  }

  @AfterAll
  void stop() {
    toClose.forEach(Runnable::run);
    node.close();
    assertThat(log).noneMatch(line -> line.contains("token-of") || line.contains("value of"));
  }

  private CairnClient client(String user) {
    CairnClient client = TestNodes.clientOf(node).token("token-of-" + user + "\n").build();
    toClose.add(client::close);
    return client;
  }

  private ManagedChannel channel(@Nullable String user) {
    ChannelCredentials plain = InsecureChannelCredentials.create();
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1",
                node.ports().client(),
                user == null ? plain : Tokens.add(plain, "token-of-" + user))
            .build();
    toClose.add(channel::shutdownNow);
    return channel;
  }

  private static KeyRange prefix(String prefix) {
    return KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).build();
  }

  private static RawCall<WatchRequest, WatchResponse> watch(
      ManagedChannel channel, WatchRequest.Builder request) {
    return new RawCall<>(channel, ChangeFeedGrpc.getWatchMethod(), request.build(), 1);
  }

  private static void assertDenied(ThrowingCallable call, String message) {
    assertThatThrownBy(call)
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            CairnException.class,
            denied -> {
              assertThat(denied.reason()).isEqualTo(Failure.PERMISSION_DENIED);
              assertThat(denied.outcomeUnknown()).isFalse();
            });
  }

  @Test
  void aForbiddenEntryOfPutAllFailsAlone() {
    List<Map.Entry<byte[], byte[]>> entries =
        Stream.of("kept/a", "users/bert", "kept/b")
            .map(key -> Map.entry(bytes(key), bytes("")))
            .toList();
    assertThatThrownBy(() -> client("temp").putAll(entries))
        .isInstanceOfSatisfying(
            PutAllException.class,
            failed -> {
              assertThat(failed.reason()).isEqualTo(Failure.PERMISSION_DENIED);
              assertThat(failed.failures()).containsOnlyKeys(1L);
            });
    assertThat(root.getAndDelete(bytes("kept/a"))).isNotNull();
    assertThat(root.getAndDelete(bytes("kept/b"))).isNotNull();
  }

  @Test
  void noCallReachesAnotherKey() throws Exception {
    RawCall.assertOutOfReach(channel("orders"), "users/bert", "orders/none");
    RawCall.assertOutOfReach(channel("orders"), "", "orders/none");
    assertThat(watch(channel("orders"), WatchRequest.newBuilder()).end().getCode())
        .isEqualTo(Code.PERMISSION_DENIED);
    assertThat(root.exists(bytes("users/bert"))).isTrue();
    assertThat(log).anyMatch(line -> line.matches("orders at 127.0.0.1:\\d+ may not .*"));
  }

  @Test
  void theJavaClientWorksWithinItsPrefix() {
    CairnClient orders = client("orders");
    orders.lock(bytes("orders/lock"), PATIENCE).close();
    orders.watch(WatchOptions.prefix("orders/").cursorIn("orders/cursor")).close();
    assertThat(orders.increment(bytes("orders/count"), 2)).isEqualTo(2);
    assertDenied(
        () -> orders.put(bytes("users/\033[2J"), bytes("x")),
        "The user orders may not write the key \"users/#05704e8a\".");
    assertDenied(orders::clear, "may not clear all keys.");
    assertDenied(() -> orders.transact(txn -> txn.get(bytes("users/bert"))), "users/#32987c4b");
    assertDenied(orders::status, "needs the role monitor");
  }

  @Test
  void strangersMayOnlyAskForHealth() throws Exception {
    for (ManagedChannel channel : List.of(channel(null), channel("nobody"))) {
      for (MethodDescriptor<?, ?> method : AccessRulesTest.methods().toList()) {
        assertThat(RawCall.code(channel, method, Probe.empty(method)))
            .isEqualTo(Code.UNAUTHENTICATED);
      }
      assertThat(
              RawCall.code(
                  channel, HealthGrpc.getCheckMethod(), HealthCheckRequest.getDefaultInstance()))
          .isEqualTo(Code.OK);
    }
  }

  @Test
  void eachBuiltInRoleHasItsCallsAndNoOthers() throws Exception {
    Map<String, List<String>> allowed =
        Map.of(
            "orders", List.of("Describe", "Backups"), // a user may restore their own keys
            "monitor", List.of("Describe", "Backups", "Status"),
            "operator", List.of("Describe", "Backups", "Status", "Change", "Digest"),
            "backup", List.of("Describe", "Backups", "Status", "Cut"));
    for (var user : allowed.entrySet()) {
      ManagedChannel channel = channel(user.getKey());
      for (MethodDescriptor<?, ?> method : ClusterGrpc.getServiceDescriptor().getMethods()) {
        assertThat(RawCall.code(channel, method, Probe.empty(method)) != Code.PERMISSION_DENIED)
            .as("%s calls %s", user.getKey(), method.getBareMethodName())
            .isEqualTo(user.getValue().contains(method.getBareMethodName()));
      }
    }
    RawCall.assertOutOfReach(channel("operator"), "users/bert", "orders/none");
    CairnClient backup = client("backup");
    assertThat(backup.exists(bytes("users/bert"))).isTrue();
    assertDenied(() -> backup.delete(bytes("users/bert")), "may not write");
  }

  @Test
  void positionsOutsideTheRangeSelectNoOtherKeys() throws Exception {
    ManagedChannel orders = channel("orders");
    WatchRequest.Builder all = WatchRequest.newBuilder().setSnapshot(true);
    FeedCursor.Builder cursor =
        FeedCursor.parseFrom(watch(channel("root"), all).next().getCursor()).toBuilder();
    cursor.getPlacesBuilder(0).setCopyFrom(ByteString.EMPTY);
    var feed =
        watch(
            orders,
            WatchRequest.newBuilder()
                .addRanges(prefix("orders/"))
                .setCursor(cursor.build().toByteString()));
    List<String> keys = new ArrayList<>();
    WatchResponse response;
    do {
      response = feed.next();
      response.getChangesList().forEach(change -> keys.add(change.getKey().toStringUtf8()));
    } while (response.getCopying());
    for (boolean reverse : new boolean[] {false, true}) {
      KvGrpc.newBlockingStub(orders)
          .scan(
              ScanRequest.newBuilder()
                  .setRange(prefix("orders/"))
                  .setReverse(reverse)
                  .setAfter(ByteString.copyFromUtf8(reverse ? "z" : "a"))
                  .build())
          .forEachRemaining(part ->
              part.getEntriesList().forEach(entry -> keys.add(entry.getKey().toStringUtf8())));
    }
    assertThat(keys).allMatch(key -> key.startsWith("orders/"));
    assertThat(keys).filteredOn("orders/1"::equals).hasSize(3);
  }

  @Test
  void theEndsOfAWiderClearAreHiddenAndTheClearIsLogged() throws Exception {
    var feed = watch(channel("temp"), WatchRequest.newBuilder().addRanges(prefix("kept/")));
    feed.next();
    root.clear(
        io.cairn.client.KeyRange.between(bytes("invoices/carl"), bytes("letters/dora")),
        ConsistencyLevel.STRONG);
    Change cleared = feed.nextChange();
    assertThat(cleared.getKey().toStringUtf8()).isEqualTo("kept/");
    assertThat(cleared.getEnd().toStringUtf8()).isEqualTo("kept0");
    assertThat(log)
        .anyMatch(line ->
            line.matches("root at \\S+ asked to clear all keys from \"invoices/carl.*: OK"));
  }

  @Test
  void theStartABackupAndEachRangeOfATransactionAreLogged() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 10; i < 40; i++) {
      txn.addWritesBuilder().setClear(prefix("orders/of-customer-" + i + "/"));
    }
    assertThat(RawCall.code(channel("orders"), KvGrpc.getTxnMethod(), txn.build()))
        .isEqualTo(Code.OK);
    watch(channel("backup"), WatchRequest.newBuilder().setSnapshot(true)).next();
    BackupsRequest.Builder note = BackupsRequest.newBuilder();
    note.getStoredCutBuilder().setRun("first").setCut(7);
    assertThat(RawCall.code(channel("backup"), ClusterGrpc.getBackupsMethod(), note.build()))
        .isEqualTo(Code.OK);

    assertThat(log.getFirst()).matches("The node starts with the access file of SHA-256 \\w{12}");
    assertThat(log)
        .filteredOn(line -> line.matches("orders .*of-customer.* of 30\\): OK"))
        .hasSize(30);
    assertThat(log)
        .anyMatch(line -> line.matches("backup at \\S+ asks to copy and watch all keys"))
        .anyMatch(line -> line.endsWith("record cut 7 of the backup \"first\": OK"));
  }

  @Test
  void aChangeOfTheClusterIsLoggedWithItsOutcome() {
    ChangeRequest forget =
        ChangeRequest.newBuilder().setRemoveNode(RemoveNode.newBuilder().setNodeId(1)).build();
    assertThatThrownBy(() -> client("operator").change(forget)).isInstanceOf(CairnException.class);
    assertThat(log)
        .anyMatch(
            line -> line.matches("operator at \\S+ asks to change the cluster, remove_node.*"))
        .anyMatch(
            line -> line.matches("operator at \\S+ asked .*node_id: 1.*: FAILED_PRECONDITION"));
  }

  @Test
  void slowCallsAreLoggedWithShardAndUser() {
    CairnClient orders = client("orders");
    for (int size : new int[] {4_000, 1 << 20}) { // on the pipelined stream, and as a single call
      await()
          .until(() -> {
            int before = log.size();
            List<CompletableFuture<Long>> puts = new ArrayList<>();
            for (int bytes = 0; bytes < 1 << 20; bytes += size) {
              puts.add(orders.async().put(bytes("orders/slow"), new byte[size]));
            }
            puts.forEach(CompletableFuture::join);
            return log.stream()
                .skip(before)
                .anyMatch(line ->
                    line.matches("Slow call: Put on shard 0 by orders at \\S+ took \\d+ ms: OK.*"));
          });
    }
    orders.delete(bytes("orders/slow"));
  }

  @Test
  void anAdministratorMaySampleForUpToAMinute() throws Exception {
    for (int millis : List.of(0, -1, 60_001)) {
      assertThat(sample("root", millis).end().getCode()).isEqualTo(Code.INVALID_ARGUMENT);
    }
    assertThat(sample("root", 1).end().getCode()).isEqualTo(Code.OK);
    assertThat(TestNodes.sampler(node).isOn()).isFalse();
  }

  @Test
  void aFewOperatorsSampleAtOnceAndSamplingEndsWithTheirConnection() throws Exception {
    ManagedChannel operators = channel("root");
    SampleRequest request = SampleRequest.newBuilder().setMillis(60_000).build();
    for (int i = 0; i < 4; i++) {
      new RawCall<>(operators, ClusterGrpc.getSampleMethod(), request, 1).next();
    }
    assertThat(sample("root", 1).end().getDescription()).contains("Too many samples");

    operators.shutdownNow();

    Awaitility.await().atMost(PATIENCE.dividedBy(2)).until(() -> !TestNodes.sampler(node).isOn());
  }

  @Test
  void aSampleNamesAUserWhoClaimsToBeANodeAndTheEmbeddingProgram() throws Throwable {
    Metadata claim = new Metadata();
    claim.put(Forwarding.RELAYED, Forwarding.ON);
    ManagedChannel own = TestNodes.ownChannel(node);
    toClose.add(own::shutdownNow);
    GetRequest get = GetRequest.newBuilder().setKey(ByteString.copyFromUtf8("orders/-")).build();
    ScanRequest scan = ScanRequest.newBuilder().setRange(prefix("users/bert")).build();

    List<SampledCall> calls =
        SampledCalls.during(
            List.of(node),
            () -> {
              KvGrpc.newBlockingStub(channel("orders"))
                  .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(claim))
                  .get(get);
              KvGrpc.newBlockingStub(own).get(get);
              KvGrpc.newBlockingStub(own).scan(scan).forEachRemaining(chunk -> {});
            });

    assertThat(calls)
        .map(SampledCalls::text)
        .containsExactly(
            "read orders/- 1 8",
            "read orders/- 1 8",
            "read users/bert 1 0",
            "read users/bert 0 29");
    assertThat(calls.get(0).getUser()).isEqualTo("orders");
    assertThat(calls.get(1).getAddress()).startsWith("the process of node");
  }

  private RawCall<SampleRequest, SampleResponse> sample(String user, int millis) {
    SampleRequest request = SampleRequest.newBuilder().setMillis(millis).build();
    return new RawCall<>(channel(user), ClusterGrpc.getSampleMethod(), request, 1);
  }

  @Test
  void aWithdrawnRightEndsItsStreamsAndNoOthers() throws Exception {
    CairnClient temp = client("temp");
    for (int i = 0; i < 24; i++) { // more than the network buffers of a scan that nobody reads
      temp.put(bytes("lost/" + i), new byte[1 << 20]);
    }
    temp.put(bytes("lost/small"), bytes("x"));
    ManagedChannel channel = channel("temp");
    var kept = watch(channel, WatchRequest.newBuilder().addRanges(prefix("kept/")));
    var lost = watch(channel, WatchRequest.newBuilder().addRanges(prefix("lost/")));
    RawCall<ScanRequest, ScanResponse> scan =
        new RawCall<>(
            channel("temp"),
            KvGrpc.getScanMethod(),
            ScanRequest.newBuilder().setRange(prefix("lost/")).build(),
            1);
    kept.next();
    lost.next();
    scan.next();

    Files.writeString(file, "users: [");
    await().until(() -> node.problems().toString().contains("not valid YAML"));
    Files.writeString(file, "users:\n  anonymous:\n    roles: admin");
    await().until(() -> node.problems().toString().contains("may be cut short"));
    assertThat(temp.exists(bytes("lost/small"))).isTrue();

    writeUsers("[kept/]");
    assertThat(lost.end().getDescription())
        .isEqualTo("The user temp may not read all keys with the prefix \"lost/\".");
    assertThat(scan.end().getCode()).isEqualTo(Code.PERMISSION_DENIED);
    assertDenied(() -> temp.exists(bytes("lost/small")), "may not read");
    temp.put(bytes("kept/1"), bytes("x"));
    assertThat(kept.nextChange().getKey().toStringUtf8()).isEqualTo("kept/1");
    await()
        .untilAsserted(() -> {
          assertThat(node.problems()).noneMatch(problem -> problem.contains("access file"));
          assertThat(TestNodes.inFlightBytes(node)).isZero();
        });
  }
}
