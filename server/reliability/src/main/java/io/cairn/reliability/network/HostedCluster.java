package io.cairn.reliability.network;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.Program;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TransferLeadership;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A node with default settings on each host. For each node N there is a shard with the keys
 * "N/...", and one more shard begins at {@link #IDLE_SHARD}. Questions go to the management
 * addresses.
 */
public final class HostedCluster {
  public static final int CLIENT_PORT = 7400;
  public static final int PEER_PORT = 7401;
  static final int METADATA_PORT = 7402;
  private static final int HTTP_PORT = 7480;

  /** No load writes to this shard, so the size of its snapshot is known. */
  static final String IDLE_SHARD = "idle";

  private static final Path AUTHORITY = Hosts.MEMORY.resolve("ca.pem");

  private final List<Integer> ids;
  private final List<LocalNode> nodes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ChannelCredentials credentials;

  /** Sets up the machine of a node. */
  public interface Machines {
    /** Returns the command that starts the node on its host. It may change the settings. */
    Program install(int id, Map<String, String> settings) throws IOException;
  }

  /** Starts the nodes, and returns at once. */
  HostedCluster(Options options) throws IOException {
    this(
        options.nodes(),
        options.hasTls(),
        options.folder(),
        (id, settings) -> {
          Program program =
              () -> new ProcessBuilder(Hosts.on(id, options.cairn().toString(), "start"));
          return program.with(
              Map.of("CAIRN_CDS", "use", "CAIRN_JAVA_OPTS", String.join(" ", Hosts.JAVA_OPTIONS)));
        });
  }

  /** Starts the nodes on machines of the caller's choice, and returns at once. */
  public HostedCluster(int size, boolean hasTls, Path logs, Machines machines) throws IOException {
    ids = IntStream.rangeClosed(1, size).boxed().toList();
    credentials = hasTls ? newAuthority() : InsecureChannelCredentials.create();
    for (int id : ids) {
      Map<String, String> settings =
          new TreeMap<>(LocalNodes.single(id, data(id), "0.0.0.0:" + CLIENT_PORT));
      settings.put("metrics-listen", "0.0.0.0:" + HTTP_PORT);
      settings.put("cluster.name", "network");
      settings.put(
          "cluster.members",
          list(ids, each -> each + "=" + Hosts.name(each) + ":" + PEER_PORT + "/" + METADATA_PORT));
      settings.put("split-keys", list(besides(1), Object::toString) + "," + IDLE_SHARD);
      settings.putAll(hasTls ? newCertificate(id) : Map.of("insecure", "true"));
      Program program = machines.install(id, settings);
      nodes.add(new LocalNode(program, settings, logs.resolve("node-" + id + ".log")));
      channels.add(
          Grpc.newChannelBuilderForAddress(Hosts.managementAddress(id), CLIENT_PORT, credentials)
              .directExecutor()
              .build());
    }
    nodes.forEach(LocalNode::launch);
  }

  private static ChannelCredentials newAuthority() throws IOException {
    openssl("ca");
    return TlsChannelCredentials.newBuilder().trustManager(AUTHORITY.toFile()).build();
  }

  private static Map<String, String> newCertificate(int id) {
    String name = Hosts.name(id);
    openssl(
        name,
        "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE",
        "-addext extendedKeyUsage=serverAuth,clientAuth",
        "-addext subjectAltName=DNS:" + name + ",IP:" + Hosts.managementAddress(id));
    Path files = Hosts.MEMORY.resolve(name);
    return Map.of(
        "tls.certificate",
        files + ".pem",
        "tls.key",
        files + ".key",
        "tls.peer-ca",
        AUTHORITY.toString());
  }

  private static void openssl(String name, String... options) {
    Hosts.run(
        Hosts.CLIENT,
        "cd " + Hosts.MEMORY,
        "name=" + name,
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
            + " -subj /CN=$name -keyout $name.key -out $name.pem "
            + String.join(" ", options));
  }

  private static String list(List<Integer> ids, Function<Integer, String> text) {
    return ids.stream().map(text).collect(Collectors.joining(","));
  }

  static Path data(int id) {
    return Hosts.MEMORY.resolve("data-" + id);
  }

  public List<Integer> ids() {
    return ids;
  }

  List<Integer> besides(int id) {
    return ids.stream().filter(other -> other != id).toList();
  }

  public LocalNode node(int id) {
    return nodes.get(id - 1);
  }

  CairnClientBuilder client() {
    return client(ids);
  }

  CairnClientBuilder client(List<Integer> endpoints) {
    return CairnClient.builder()
        .endpoints(list(endpoints, id -> Hosts.name(id) + ":" + CLIENT_PORT))
        .credentials(credentials);
  }

  /** Returns an empty description if the node does not answer. */
  DescribeResponse describe(int id) {
    return ask(id, stub -> stub.describe(DescribeRequest.getDefaultInstance()))
        .orElse(DescribeResponse.getDefaultInstance());
  }

  /** Returns a new connection from the client's host, on which gRPC retries nothing. */
  public ManagedChannel connect(int id) {
    return Grpc.newChannelBuilderForAddress(Hosts.name(id), CLIENT_PORT, credentials)
        .disableRetry()
        .directExecutor()
        .build();
  }

  /** Returns nothing if the node does not answer. */
  public Optional<StatusResponse> status(int id) {
    return ask(id, stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  /** Returns an empty status if the node does not answer, or has no such replica. */
  ShardStatus replica(int id, int shard) {
    return status(id).stream()
        .flatMap(status -> status.getShardsList().stream())
        .filter(replica -> replica.getShard() == shard)
        .findFirst()
        .orElse(ShardStatus.getDefaultInstance());
  }

  /** Asks the controller for a new leader. It may refuse. */
  void maybeTransfer(int controller, int shard, int to) {
    ChangeRequest request =
        ChangeRequest.newBuilder()
            .setTransfer(TransferLeadership.newBuilder().addShards(shard).setTo(to))
            .build();
    var unused = ask(controller, stub -> stub.change(request));
  }

  private <T> Optional<T> ask(int id, Function<ClusterGrpc.ClusterBlockingStub, T> question) {
    ManagedChannel channel = channels.get(id - 1);
    try {
      return Optional.of(
          question.apply(
              ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(3, TimeUnit.SECONDS)));
    } catch (StatusRuntimeException noAnswer) {
      channel.resetConnectBackoff();
      return Optional.empty();
    }
  }

  /** Returns the HTTP status of a probe such as "/readyz"; 0 without an answer. */
  public static int probe(int id, String path) {
    URI uri = URI.create("http://" + Hosts.managementAddress(id) + ":" + HTTP_PORT + path);
    try {
      HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
      connection.setConnectTimeout(3_000);
      connection.setReadTimeout(3_000);
      try {
        return connection.getResponseCode();
      } finally {
        connection.disconnect();
      }
    } catch (IOException noAnswer) {
      return 0;
    }
  }
}
