package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.cli.CairnProcess.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KvGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the application folder as a user has it: processes, signals, exit codes. */
class DistributionIT {

  private static final byte[] NOTHING = new byte[0];

  /** The node shared by all tests that need no special node and do not stop it. */
  private static CairnProcess shared;

  @TempDir Path folder;

  @BeforeAll
  static void startSharedNode(@TempDir Path home) throws IOException {
    shared = CairnProcess.startNode(home, home.resolve("data"));
  }

  @AfterAll
  static void stopSharedNode() throws IOException {
    shared.close();
  }

  @Test
  void aNodeFromItsStartToSigtermAndBack() throws Exception {
    Path data = folder.resolve("data");
    String rows =
        String.join("\n", IntStream.range(0, 5_000).mapToObj(i -> "key" + i + "\t" + i).toList());
    try (CairnProcess node = CairnProcess.startNode(folder, data)) {
      assertThat(node.process().awaitLine(0)).startsWith("Cairn ");
      assertThat(node.process().awaitLine(6)).contains(node.address());
      succeeds(run(node, "put", "greeting", "hällo"));
      assertThat(run(node, "get", "greeting").out()).isEqualTo("hällo\n");
      assertThat(run(node, rows.getBytes(StandardCharsets.UTF_8), "import", "--format", "tsv", "-"))
          .returns(0, Result::exitCode);
      succeeds(run(node, "status"));

      Result second = CairnProcess.run(folder, NOTHING, "start", "--data-dir", data.toString());
      assertThat(second.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(second.err()).contains("in use");

      Result huge = run(node, new byte[2 << 20], "put", "huge", "-");
      assertThat(huge.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(huge.err()).contains("limits.max-value (1 MiB)").doesNotContain("\tat ");

      assertThat(run(node, "log", "verify", "--data-dir", data.toString()).err())
          .contains("stop it first");

      assertThat(node.process().stop()).isZero();
    }
    Result verified =
        CairnProcess.run(folder, NOTHING, "log", "verify", "--data-dir", data.toString());
    assertThat(verified.exitCode()).isZero();
    assertThat(verified.out()).contains("intact");
    assertThat(
            CairnProcess.run(
                    folder, NOTHING, "log", "dump", "--keys", "--data-dir", data.toString())
                .out())
        .contains(" put greeting (value of 6 bytes)");
    try (CairnProcess node = CairnProcess.startNode(folder, data)) {
      assertThat(run(node, "get", "greeting").out()).isEqualTo("hällo\n");
      assertThat(run(node, "keys", "--prefix", "key").out().lines()).hasSize(5_000);
      assertThat(node.process().handle().isAlive()).isTrue();
    }
  }

  /**
   * Ratis would make the start a second slower. A single node keeps its metadata in a file instead.
   */
  @Test
  void aNodeByItselfLoadsNothingOfRatis() throws Exception {
    Path classes = folder.resolve("classes");
    try (CairnProcess node =
        CairnProcess.startNodeTellingClasses(folder, folder.resolve("data"), classes, "off")) {
      succeeds(run(node, "put", "greeting", "hello"));
    }
    assertThat(Files.readString(classes))
        .contains("io.cairn.node.CairnNode", "io.cairn.replication.metadata.StandaloneMetadata")
        .doesNotContain("org.apache.ratis");
  }

  @Test
  void requestsThatNeverEndDoNotKeepTheOthersFromTheirAnswers() throws Exception {
    List<Socket> halves = new ArrayList<>();
    try (CairnProcess node = CairnProcess.startNode(folder, folder.resolve("data"))) {
      URI metrics = URI.create(node.process().awaitLine(3).replaceFirst(".* metrics ", ""));
      for (int i = 0; i < 6; i++) {
        Socket half = new Socket(metrics.getHost(), metrics.getPort());
        halves.add(half);
        half.getOutputStream().write("GET /livez HTT".getBytes(StandardCharsets.US_ASCII));
      }
      HttpRequest request =
          HttpRequest.newBuilder(metrics.resolve("/livez")).timeout(Duration.ofSeconds(60)).build();
      HttpResponse<String> response =
          HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.body()).isEqualTo("ok\n");
    } finally {
      for (Socket half : halves) {
        half.close();
      }
    }
  }

  /**
   * Some libraries unpack files into the temporary folder, or create folders that they might need.
   */
  @Test
  void aNodeLeavesNothingInTheTemporaryFolder() throws Exception {
    Path temporary = Files.createDirectory(folder.resolve("temporary"));
    try (CairnProcess node =
        CairnProcess.startNodeWithTemporaryFolder(folder, folder.resolve("data"), temporary)) {
      succeeds(run(node, "put", "greeting", "hello"));
      assertThat(node.process().stop()).isZero();
    }
    assertThat(temporary).isEmptyDirectory();
  }

  /** SIGHUP and SIGUSR1 are sent when logs are rotated or a terminal closes. */
  @Test
  void aServiceStaysWhenLogsAreRotated() throws Exception {
    try (CairnProcess node = CairnProcess.startNode(folder, folder.resolve("data"))) {
      node.process().signal("HUP");
      node.process().signal("USR1");
      succeeds(run(node, "put", "greeting", "hello"));
      assertThat(node.process().handle().isAlive()).isTrue();
      assertThat(node.process().stop()).isZero();
    }
  }

  /**
   * The answer exceeds the client's flow control window, so part of it is still unsent when the
   * client cancels.
   */
  @Test
  void aClientThatGivesUpLeavesNoStackTrace() throws Exception {
    try (CairnProcess node = CairnProcess.startNode(folder, folder.resolve("data"))) {
      succeeds(run(node, new byte[1 << 20], "put", "large", "-"));
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(node.address())
              .usePlaintext()
              .flowControlWindow(64 << 10)
              .build();
      try {
        ByteString key = ByteString.copyFromUtf8("large");
        CountDownLatch answered = new CountDownLatch(1);
        ClientCall<GetRequest, GetResponse> call =
            channel.newCall(KvGrpc.getGetMethod(), CallOptions.DEFAULT);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onHeaders(Metadata headers) {
                answered.countDown();
              }
            },
            new Metadata());
        call.sendMessage(GetRequest.newBuilder().setKey(key).build());
        call.halfClose();
        assertThat(answered.await(60, TimeUnit.SECONDS)).isTrue();
        call.cancel("gives up", null);
        // Sent after the cancellation on the same connection, so the node has seen both.
        KvGrpc.newBlockingStub(channel).exists(ExistsRequest.newBuilder().setKey(key).build());
      } finally {
        channel.shutdownNow();
      }
      assertThat(node.process().stop()).isZero();
      assertThat(folder.resolve("node.err")).content().doesNotContain("Exception", "\tat ");
    }
  }

  @Test
  void wrongArgumentsAndNoNode() throws Exception {
    assertThat(CairnProcess.run(folder, NOTHING, "puut", "a", "b").exitCode())
        .isEqualTo(ExitCode.USAGE);
    Result option = CairnProcess.run(folder, NOTHING, "start", "--listne", "127.0.0.1:1");
    assertThat(option.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(option.err()).contains("--listen");
    Result address =
        CairnProcess.run(
            folder,
            NOTHING,
            "start",
            "--data-dir",
            folder.resolve("new").toString(),
            "--listen",
            "0.0.0.0:7400");
    assertThat(address.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(address.err()).contains("insecure");
    Result status =
        CairnProcess.run(
            folder, NOTHING, "status", "--endpoints", "127.0.0.1:1", "--timeout", "300ms");
    assertThat(status.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
  }

  @Test
  void aReaderThatGoesAwayIsNoFailureToTalkAbout() throws Exception {
    // Far more than fits into the buffers of the command and the pipe.
    byte[] rows =
        IntStream.range(0, 100_000)
            .mapToObj(i -> "key" + i + "\t" + i)
            .collect(Collectors.joining("\n"))
            .getBytes(StandardCharsets.UTF_8);
    succeeds(run(shared, rows, "import", "--format", "tsv", "-"));
    Path err = folder.resolve("pipe.err");
    String out = pipeline(err, "\"$0\" scan --prefix key --endpoints \"$1\" | head -n 1", shared);
    assertThat(out).isEqualTo("key0\t0\n");
    assertThat(err).isEmptyFile();
  }

  /**
   * The command signals its parent, {@code cairn lock}. The output stays open until the command's
   * child, {@code sleep}, has ended too.
   */
  @Test
  void aSignalEndsTheCommandOfALockAndFreesTheLock() throws Exception {
    Path err = folder.resolve("lock.err");
    String out =
        pipeline(
            err,
            """
            "$0" lock signalled --ttl 10m --endpoints "$1" -- sh -c 'sleep 600 & kill $PPID; wait'
            "$0" lock signalled --wait 0 --endpoints "$1" -- echo free
            """,
            shared);
    assertThat(err).content().isEmpty();
    assertThat(out).isEqualTo("free\n");
  }

  /** The output ends only when {@code sleep} has ended too. */
  @Test
  void theCommandOfALockHasTheUsersEnvironmentAndEndsWithAKill() throws Exception {
    String out =
        pipeline(
            folder.resolve("kill.err"),
            """
            unset LC_ALL LC_CTYPE
            LANG=C release=7 "$0" lock killed --ttl 1m --endpoints "$1" -- sh -c \
              'echo ${LC_ALL-none} $release; sleep 600 & kill -KILL $PPID; wait'
            """,
            shared);
    assertThat(out).isEqualTo("none 7\n");
  }

  @Test
  void aValueComesThroughAPipe() throws Exception {
    Path err = folder.resolve("pipe.err");
    String out = pipeline(err, "echo hello | \"$0\" put piped - --endpoints \"$1\"", shared);
    assertThat(err).isEmptyFile();
    assertThat(out).startsWith("ok, version ");
    assertThat(run(shared, "get", "--raw", "piped").out()).isEqualTo("hello\n");
  }

  /**
   * Returns the output of a shell command, in which $0 is the launcher and $1 the node's address.
   */
  private static String pipeline(Path err, String command, CairnProcess node) throws Exception {
    Process pipe =
        new ProcessBuilder("sh", "-c", command, CairnProcess.LAUNCHER.toString(), node.address())
            .redirectError(err.toFile())
            .start();
    String out = new String(pipe.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(pipe.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return out;
  }

  @Test
  void theJavadocHasTheSupportedClassesOnly() {
    Path javadoc = Path.of("target", "cairn", "javadoc");

    assertThat(javadoc.resolve("index.html"))
        .content()
        .contains("io.cairn.client", "io.cairn.node", "io.cairn.spring", "io.cairn.test");
    assertThat(javadoc.resolve("io/cairn/client/CairnClient.html")).content().contains("multiGet");
    assertThat(javadoc.resolve("io/cairn/client/BulkWriter.html")).doesNotExist();
  }

  @Test
  void theMainJarRunsByItself() throws Exception {
    assertThat(CairnProcess.runJar(folder, "version").out()).startsWith("cairn ");
    try (CairnProcess node = CairnProcess.startNodeByJar(folder, folder.resolve("data"))) {
      Result put =
          CairnProcess.runJar(folder, "put", "greeting", "hello", "--endpoints", node.address());
      succeeds(put);
      assertThat(put.out()).startsWith("ok, version ");
      assertThat(run(node, "get", "greeting").out()).isEqualTo("hello\n");
      assertThat(node.process().stop()).isZero();
    }
  }

  @Test
  void anImportThatBrokeOffIsRepeated() throws Exception {
    Path data = folder.resolve("data");
    List<byte[]> halves =
        Stream.of(IntStream.range(0, 2_000), IntStream.range(2_000, 4_000))
            .map(half -> half.mapToObj(i -> "key" + i + "\t" + i + "\n"))
            .map(lines -> lines.collect(Collectors.joining()).getBytes(StandardCharsets.UTF_8))
            .toList();
    try (CairnProcess node = CairnProcess.startNode(folder, data)) {
      // The first call loads the classes of both sides, which can take longer than the timeout
      // below.
      assertThat(new TestShell().run("scan", "--endpoints", node.address()).exitCode()).isZero();
      InputStream killing =
          new InputStream() {
            @Override
            public int read() {
              node.process().close(); // after the first half has been read
              return -1;
            }

            @Override
            public int read(byte[] buffer, int offset, int length) {
              return read();
            }
          };
      TestShell.Result first =
          new TestShell()
              .withInput(
                  new SequenceInputStream(
                      new SequenceInputStream(new ByteArrayInputStream(halves.get(0)), killing),
                      new ByteArrayInputStream(halves.get(1))))
              .run(
                  "import",
                  "--format",
                  "tsv",
                  "--timeout",
                  "1s",
                  "--endpoints",
                  node.address(),
                  "-");
      assertThat(first.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(first.err()).contains("ended early, at line ").contains("Run it again");
    }
    try (CairnProcess node = CairnProcess.startNode(folder, data)) {
      for (byte[] half : halves) {
        succeeds(run(node, half, "import", "--format", "tsv", "-"));
      }
      assertThat(run(node, "scan").out().lines())
          .containsExactlyInAnyOrderElementsOf(
              IntStream.range(0, 4_000).mapToObj(i -> "key" + i + "\t" + i).toList());
    }
  }

  private static void succeeds(Result result) {
    assertThat(result.exitCode()).as(result.err()).isZero();
  }

  private Result run(CairnProcess node, String... args) throws Exception {
    return run(node, NOTHING, args);
  }

  private Result run(CairnProcess node, byte[] input, String... args) throws Exception {
    String[] all = Arrays.copyOf(args, args.length + 2);
    if (args[0].equals("log")) {
      return CairnProcess.run(folder, input, args);
    }
    all[args.length] = "--endpoints";
    all[args.length + 1] = node.address();
    return CairnProcess.run(folder, input, all);
  }
}
