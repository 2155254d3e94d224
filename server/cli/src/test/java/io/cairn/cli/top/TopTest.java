package io.cairn.cli.top;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.top.TopRanking.Kind;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SampleRequest;
import io.cairn.v1.SampleResponse;
import io.cairn.v1.SampledCall;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TopTest {
  private final List<Server> servers = new ArrayList<>();
  private final DescribeResponse.Builder cluster = DescribeResponse.newBuilder();

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  @Test
  void theCommandFindsTheKeyThatANodeIsAskedFor(@TempDir Path folder) {
    try (CairnNode node = TestNode.start(folder);
        CairnClient client = CairnClient.connect(TestNodes.address(node))) {
      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() -> {
            CompletableFuture<TestShell.Result> top =
                CompletableFuture.supplyAsync(
                    () -> TestNode.shell(node).run("top", "--duration", "100ms"));
            while (!top.isDone()) {
              client.get("users/42".getBytes(UTF_8));
            }
            assertThat(top.join().ok())
                .startsWith("Sampled 1 of 1 node for 0.1 s.")
                .containsPattern("key .* 100 % .* 100 % +users/42\n")
                .containsPattern("caller .* 127.0.0.1\n")
                .endsWith("Writes: none\n");
          });
    }
  }

  @Test
  void wrongArgumentsAreRefusedBeforeANodeIsAsked() {
    for (String wrong :
        List.of(
            "--duration=0s",
            "--duration=-1s",
            "--duration=99ms",
            "--duration=61s",
            "--duration=soon",
            "--limit=0",
            "--delimiters=§")) {
      TestShell.Result result = new TestShell().run("top", wrong);
      assertThat(result.exitCode()).as(wrong).isEqualTo(ExitCode.USAGE);
      assertThat(result.err()).contains(wrong.split("=", 2)[0]);
    }
  }

  @Test
  void theNodesThatAnswerAddUpAndTheOthersAreNamed() throws IOException {
    addNode(answering("1", 2_000_000_000));
    addNode(answering("2", 500_000_000));
    addNode(answering("1", 2_000_000_000));
    addNode(new ClusterGrpc.ClusterImplBase() {});
    cluster.addNodesBuilder().setNodeId(5).setClientAddress("nowhere");

    ClusterSample sample = take(Duration.ofMinutes(1));

    assertThat(sample.calls()).map(SampledCall::getCalls).containsExactly(5.0, 20.0);
    assertThat(List.copyOf(sample.missing().values()))
        .satisfiesExactly(
            it -> assertThat(it).startsWith("Node 3 was not sampled: another node answers at"),
            it -> assertThat(it).isEqualTo("Node 4 was not sampled: it runs an older release."),
            it -> assertThat(it).endsWith("it does not answer at nowhere."));
    assertThat(screen(sample)).startsWith("Sampled 2 of 5 nodes").contains("Reads: 25 calls/s");
    assertThat(new TopReport(sample).json())
        .contains("\"nodes\":[1,2],\"missing\":[{\"node\":3,\"reason\":\"Node 3 ");
  }

  @Test
  void aNodeThatHangsIsGivenUp() throws IOException {
    addNode(node(caller -> {}));

    assertThatThrownBy(() -> take(Duration.ofMillis(1))).hasMessageContaining("does not answer");
  }

  @Test
  void aRefusalIsPassedOn() throws IOException {
    FailureStatus denied = FailureStatus.ofRead(Failure.PERMISSION_DENIED, "Needs the role admin.");
    addNode(node(caller -> caller.onError(denied.toException())));

    assertThatThrownBy(() -> take(Duration.ofMinutes(1))).hasMessageEndingWith(denied.message());
  }

  @Test
  void theBusiestByCallsAndByBytesAreShownAndChanceIsNot() {
    List<SampledCall> calls = new ArrayList<>();
    for (int i = 0; i < 900; i++) {
      calls.add(call("app/v1/users:" + i, 1, 1).setAddress("[::1]:" + i).build());
    }
    calls.add(call("app/v1/hot", 50, 50).build());
    calls.add(call("app/v1/warm", 49, 50).build());
    calls.add(call("app/v1/large", 1, 1_000).setUser("billing").build());
    TopRanking ranking = new TopRanking(calls, "/:");

    assertThat(names(ranking, Kind.KEY, 1)).containsExactly("app/v1/large", "app/v1/hot");
    assertThat(names(ranking, Kind.KEY, 100)).hasSize(3);
    assertThat(names(ranking, Kind.PREFIX, 5)).containsExactly("app/v1/", "app/v1/users:");
    assertThat(names(ranking, Kind.CALLER, 5)).containsExactly("[::1]", "billing at a", "a");
    assertThat(names(ranking, Kind.CONNECTION, 5)).containsExactly("billing at a:1", "a:1");
    assertThat(screen(sampleOf(calls.subList(0, 900)))).contains("No key has 1 %");
  }

  @Test
  void thePrefixesOfATupleAreItsFirstParts() {
    TopRanking ranking =
        new TopRanking(
            List.of(call("\2a/b\0\25\7", 5, 5).build(), call("\2a/b\0\25\10", 4, 4).build()), "/");

    assertThat(names(ranking, Kind.KEY, 5)).containsExactly("(\"a/b\", 7)", "(\"a/b\", 8)");
    assertThat(names(ranking, Kind.PREFIX, 5)).containsExactly("(\"a/b\")");
  }

  @Test
  void keysStayText() {
    ClusterSample sample =
        sampleOf(
            List.of(
                call("\u001b[2J/\n", 4, 0).setUser("\u001b[1m").build(),
                call("\u00ff\0\"", 3, 0).build(),
                call("long", 2, 0).setCutKeyCrc(0).build(),
                call("long", 1, 0).setCutKeyCrc(1).build()));

    assertThat(screen(sample))
        .contains(" \\x1b[2J/\\n\n", " \\x1b[2J/\n", " \\xff\\x00\"\n")
        .containsSubsequence(" long...\n", " long...\n")
        .doesNotContain("\u001b", "\0");
    assertThat(
            JsonParser.parseString(new TopReport(sample).json())
                .getAsJsonObject()
                .getAsJsonObject("reads")
                .getAsJsonArray("busiest")
                .get(1))
        .hasToString(
            "{\"kind\":\"key\",\"name\":\"\\\\xff\\\\x00\\\"\",\"isCut\":false,"
                + "\"callsPerSecond\":3.0,\"bytesPerSecond\":0.0}");
  }

  private static SampledCall.Builder call(String key, double calls, double bytes) {
    return SampledCall.newBuilder()
        .setKey(ByteString.copyFrom(key, ISO_8859_1))
        .setAddress("a:1")
        .setCalls(calls)
        .setBytes(bytes);
  }

  private static List<String> names(TopRanking ranking, Kind kind, int limit) {
    return ranking.busiest(kind, limit).stream().map(row -> row.name().text()).toList();
  }

  private static ClusterSample sampleOf(List<SampledCall> calls) {
    return new ClusterSample(Duration.ofSeconds(1), calls, List.of(1), Map.of());
  }

  private static String screen(ClusterSample sample) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new TopReport(sample).print(new DataOut(out));
    return out.toString(UTF_8);
  }

  private static BindableService answering(String nodeId, long nanos) {
    return node(caller -> {
      caller.onNext(
          SampleResponse.newBuilder()
              .setHeader(ResponseHeader.newBuilder().setNodeId(nodeId))
              .build());
      caller.onNext(
          SampleResponse.newBuilder().setNanos(nanos).addCalls(call("k", 10, 10)).build());
      caller.onCompleted();
    });
  }

  private static BindableService node(Consumer<StreamObserver<SampleResponse>> answer) {
    return new ClusterGrpc.ClusterImplBase() {
      @Override
      public void sample(SampleRequest request, StreamObserver<SampleResponse> caller) {
        answer.accept(caller);
      }
    };
  }

  private void addNode(BindableService service) throws IOException {
    String name = InProcessServerBuilder.generateName();
    servers.add(InProcessServerBuilder.forName(name).addService(service).build().start());
    cluster.addNodesBuilder().setNodeId(servers.size()).setClientAddress(name);
  }

  private ClusterSample take(Duration patience) {
    return ClusterSample.take(
        cluster.build(),
        Duration.ofMillis(100),
        patience,
        name -> InProcessChannelBuilder.forName(name).build());
  }
}
