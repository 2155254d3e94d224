package io.cairn.reliability;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A node with the heap that it gets in 512 MiB refuses what would not fit, and runs on. */
@Tag("system")
@Timeout(120)
class RequestMemoryIT {
  private static final int LARGEST_BYTES = (4 << 20) - 100;
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final String WATCH = "cairn.v1.ChangeFeed/Watch";
  private static final String PIPELINE = "cairn.v1.Kv/Pipeline";
  private static final String PUT = "cairn.v1.Kv/Put";
  private static final String HEALTH = "grpc.health.v1.Health/Watch";

  /** Sends bytes as they are, and drops the answers. */
  private static final MethodDescriptor.Marshaller<ByteString> RAW =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString bytes) {
          return bytes.newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
          return ByteString.EMPTY;
        }
      };

  @TempDir static Path directory;
  private static LocalNode node;
  private final List<ManagedChannel> channels = new ArrayList<>();

  @BeforeAll
  static void create() {
    Program small =
        Program.cairn(Path.of("../cli/target/cairn/bin/cairn").toAbsolutePath())
            .with(Map.of("CAIRN_HEAP", "128m", "CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1"));
    node =
        new LocalNode(
            small,
            LocalNodes.single(1, directory.resolve("data"), LocalNodes.freeAddress()),
            directory.resolve("log"));
  }

  @BeforeEach
  void start() {
    if (!node.isRunning()) {
      node.start();
      node.awaitServing(KEY);
    }
    connect();
  }

  private void connect() {
    channels.add(NettyChannelBuilder.forTarget("dns:///" + node.address()).usePlaintext().build());
  }

  /** Ends the test's calls. All their memory must come back, so a large put succeeds. */
  @AfterEach
  void theNodeServesAgain() {
    channels.forEach(ManagedChannel::shutdownNow);
    channels.clear();
    connect();
    ByteString put = field(1, KEY).concat(field(2, zeros(1 << 20)));
    boolean ended =
        Waits.until(Duration.ofMinutes(1), 20, () -> !node.isRunning() || call(PUT, put).isOk());
    channels.forEach(ManagedChannel::shutdownNow);
    assertThat(ended && node.isRunning()).as(node::log).isTrue();
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  static Stream<Arguments> smallItems() {
    ByteString empty = ByteString.EMPTY;
    ByteString get = field(1, KEY);
    ByteString unknownFields =
        ByteString.copyFrom(
            IntStream.range(100, 800_000).mapToObj(number -> field(number, empty)).toList());
    return Stream.of(
        row("ranges", WATCH, many(field(1, empty)), "feed.max-ranges"),
        row("operations", PIPELINE, many(field(1, empty)), "100000 items"),
        row("nested", PIPELINE, field(1, field(10, many(field(4, empty)))), "100000 items"),
        row("writes", "cairn.v1.Kv/Txn", many(field(4, empty)), "limits.max-keys"),
        row("keys", "cairn.v1.Kv/MultiGet", many(field(1, KEY)), "limits.max-keys"),
        row("positions", "cairn.v1.Kv/Get", get.concat(many(field(3, empty))), "100000 items"),
        row("packed", "cairn.v1.Kv/Scan", field(6, zeros(LARGEST_BYTES)), "100000 items"),
        row("unknown", "cairn.v1.Cluster/Status", unknownFields, "100000 items"),
        row("health", "grpc.health.v1.Health/Check", unknownFields, "100000 items"),
        row("cursor", WATCH, field(4, get.concat(many(field(2, empty)))), "not a cursor"));
  }

  private static Arguments row(String name, String method, ByteString request, String limit) {
    return Arguments.argumentSet(name, method, request, limit);
  }

  @ParameterizedTest
  @MethodSource("smallItems")
  void millionsOfSmallItemsAreRefused(String method, ByteString request, String limit) {
    Status status = call(method, request);
    assertThat(status.getCode()).as("%s", status).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(status.getDescription()).contains(limit);
  }

  @Test
  void aCompressedRequestHasTheSameLimit() {
    CallOptions gzip = CallOptions.DEFAULT.withCompression("gzip");
    for (int bytes : List.of(10, 64 << 10, 1 << 20)) {
      ByteString put = field(1, KEY).concat(field(2, zeros(bytes)));
      assertThat(begin(PUT, put, gzip, true).join().getCode()).isEqualTo(Status.Code.OK);
    }
    ByteString bomb = field(1, KEY).concat(field(2, zeros(200 << 20)));
    Status status = begin(PUT, bomb, gzip, true).join();
    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(status.getDescription()).contains("limits.max-message");
  }

  static Stream<Arguments> requestsThatStay() {
    ByteString name = ByteString.copyFromUtf8("s".repeat(3 << 20));
    return Stream.of(
        Arguments.argumentSet("health", HEALTH, field(1, name), "a quarter of this node's heap"),
        Arguments.argumentSet(
            "types", WATCH, field(6, repeat(ByteString.copyFromUtf8("\1"), 90_000)), "a third"));
  }

  /** Compression makes each request so small on the wire that only the heap is short. */
  @ParameterizedTest
  @MethodSource("requestsThatStay")
  void manyRequestsThatStayAreRefused(String method, ByteString request, String limit) {
    CallOptions gzip = CallOptions.DEFAULT.withCompression("gzip");
    assertOneIsRefused(
        Stream.generate(() -> begin(method, request, gzip, true)).limit(60).toList(), limit);
  }

  @Test
  void requestsThatTheirClientDoesNotEndAreRefused() {
    ByteString put = field(1, KEY).concat(field(2, zeros(1 << 20)));
    List<CompletableFuture<Status>> calls = new ArrayList<>();
    while (calls.size() < 200 && calls.stream().noneMatch(CompletableFuture::isDone)) {
      calls.add(begin(PUT, put, CallOptions.DEFAULT, false));
      call(PUT, put); // so that they arrive one after the other
    }
    assertOneIsRefused(calls, "Too many large requests");
  }

  @Test
  void idleCallsOfManyConnectionsAreRefused() {
    List<CompletableFuture<Status>> calls = new ArrayList<>();
    while (calls.size() < 80_000 && calls.stream().noneMatch(CompletableFuture::isDone)) {
      connect();
      for (int i = 0; i < 4_000; i++) {
        calls.add(begin(PIPELINE, ByteString.EMPTY, CallOptions.DEFAULT, false));
      }
      call(PUT, field(1, KEY)); // waits until the node has seen them
    }
    assertOneIsRefused(calls, "a quarter of this node's heap");
  }

  private static void assertOneIsRefused(List<CompletableFuture<Status>> calls, String limit) {
    Status first =
        (Status) CompletableFuture.anyOf(calls.toArray(CompletableFuture<?>[]::new)).join();
    assertThat(first.getCode()).as("%s", first).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(first.getDescription()).contains(limit);
  }

  private Status call(String method, ByteString request) {
    return begin(method, request, CallOptions.DEFAULT, true).join();
  }

  private CompletableFuture<Status> begin(
      String method, ByteString request, CallOptions options, boolean isEnded) {
    ClientCall<ByteString, ByteString> call =
        channels
            .getLast()
            .newCall(
                MethodDescriptor.newBuilder(RAW, RAW)
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .setFullMethodName(method)
                    .build(),
                options);
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(request);
    if (isEnded) {
      call.halfClose();
    }
    return end.orTimeout(1, TimeUnit.MINUTES);
  }

  private static ByteString field(int number, ByteString content) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(number, content)
        .build()
        .toByteString();
  }

  private static ByteString zeros(int bytes) {
    return ByteString.copyFrom(new byte[bytes]);
  }

  private static ByteString many(ByteString item) {
    return repeat(item, LARGEST_BYTES / item.size());
  }

  private static ByteString repeat(ByteString item, int times) {
    return ByteString.copyFrom(item.toString(ISO_8859_1).repeat(times), ISO_8859_1);
  }
}
