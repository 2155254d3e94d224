package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.node.access.Sampler;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.tls.TlsFiles;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.SecurityStatus;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Small nodes on ports that the system chooses, and a channel to each. */
public final class TestNodes {
  public static final ClearRequest CLEAR_ALL =
      ClearRequest.newBuilder().setRange(KeyRange.newBuilder().setStart(bytes("\0"))).build();

  private TestNodes() {}

  public static TlsFiles tls(CairnNode node) {
    return Objects.requireNonNull(node.view().security().tlsOrNull());
  }

  public static SecurityStatus securityStatus(CairnNode node) {
    return node.view().security().status();
  }

  /** The problems of a node in its cluster, including the nodes that it cannot reach. */
  public static List<String> clusterProblems(CairnNode node) {
    return Stream.concat(
            node.cluster().ownProblems().stream(), node.cluster().unreachable().keySet().stream())
        .toList();
  }

  public static Sampler sampler(CairnNode node) {
    return node.view().security().access().sampler();
  }

  /** Opens the channel that a program has to the node that it embeds. */
  public static ManagedChannel ownChannel(CairnNode node) {
    return node.newChannel();
  }

  /** Settings that keep files small; {@code others} override them. */
  static NodeConfig config(Path directory, Map<String, String> others) {
    Map<String, String> flags = new HashMap<>();
    flags.put("data-dir", directory.toString());
    flags.put("listen", "127.0.0.1:0");
    flags.put("metrics-listen", "127.0.0.1:0");
    flags.put("log.segment-size", "8MiB");
    flags.put("log.max-record", "1280KiB");
    flags.put("log.disk-reserve", "64MiB");
    flags.put("limits.max-unapplied", "4MiB");
    flags.put("storage.block-cache", "8MiB");
    flags.put("storage.write-buffer", "4MiB");
    flags.put("storage.write-memory", "8MiB");
    flags.putAll(others);
    return load(flags);
  }

  /** The defaults, and these flags. */
  public static NodeConfig load(Map<String, String> flags) {
    return NodeConfigLoader.load(flags, Map.of(), null).config();
  }

  /** Opens a data directory with the default settings, without a node. */
  public static DataDirectory openDirectory(Path path) {
    return DataDirectory.open(load(Map.of("data-dir", path.toString())));
  }

  public static CairnNode start(Path directory) {
    return CairnNode.start(config(directory, Map.of()));
  }

  public static CairnNode start(Path directory, Map<String, String> others) {
    return CairnNode.start(config(directory, others));
  }

  public static String address(CairnNode node) {
    return "127.0.0.1:" + node.ports().client();
  }

  /** Returns a builder of a client that has this node as its endpoint. */
  public static CairnClientBuilder clientOf(CairnNode node) {
    return CairnClient.builder().endpoints(address(node));
  }

  /** A channel on which the node can send little before the client asks for more. */
  public static ManagedChannel narrowChannel(CairnNode node) {
    return NettyChannelBuilder.forAddress("127.0.0.1", node.ports().client())
        .usePlaintext()
        .flowControlWindow(64 << 10)
        .build();
  }

  public static ManagedChannel channel(CairnNode node) {
    return NettyChannelBuilder.forAddress("127.0.0.1", node.ports().client())
        .usePlaintext()
        .build();
  }

  static void close(ManagedChannel channel) {
    try {
      channel.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  /** The value as text, or "(absent)". */
  static String get(KvGrpc.KvBlockingStub kv, String key) {
    var response = kv.get(GetRequest.newBuilder().setKey(bytes(key)).build());
    return response.hasValue() ? response.getValue().getData().toStringUtf8() : "(absent)";
  }

  /** Returns the failure of a call, which must fail. */
  public static FailureStatus failureOf(ThrowingCallable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call);
    assertThat(thrown).as("the call went well").isNotNull();
    return failureOf(thrown);
  }

  static FailureStatus failureOf(Throwable thrown) {
    return FailureStatus.read(Status.fromThrowable(thrown), Status.trailersFromThrowable(thrown));
  }

  /**
   * Returns a value from a node's metrics page.
   *
   * @param series name and labels as on the page
   */
  public static double metric(CairnNode node, String series) throws Exception {
    String page = http(node, "/metrics").body();
    return page.lines()
        .filter(line -> line.startsWith(series + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
        .findFirst()
        .orElseThrow(() -> new AssertionError(series + " is not on the page:\n" + page));
  }

  public static double inFlightBytes(CairnNode node) throws Exception {
    return metric(node, "cairn_in_flight_bytes");
  }

  public static HttpResponse<String> http(CairnNode node, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + node.ports().metrics() + path);
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
  }
}
