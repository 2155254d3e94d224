package io.cairn.cli.shell;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CallListener;
import io.cairn.client.internal.Endpoints;
import io.cairn.client.internal.LibraryVersions;
import io.cairn.client.internal.Network;
import io.cairn.client.tls.Handshakes;
import io.cairn.v1.ShardStatus;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The base class of commands that send requests to a node. It has the options for endpoints,
 * timeout and TLS, builds a client from them, and passes that to {@link #run}.
 */
public abstract class ClientCommand extends BaseCommand {

  private static final String DEFAULT_ENDPOINTS = "127.0.0.1:7400";
  private static final Duration LONGEST_ATTEMPT = Duration.ofSeconds(5);

  @Option(
      names = "--endpoints",
      order = 90,
      paramLabel = "HOST:PORT[,...]",
      description =
          "Nodes to connect to; the first that responds is used. Default: $CAIRN_ENDPOINTS, else "
              + DEFAULT_ENDPOINTS
              + ".")
  @Nullable String endpoints;

  @Option(
      names = "--only-endpoints",
      order = 90,
      description =
          "Connect only to --endpoints, for use behind a load balancer or a forwarded port."
              + " Default: true if $CAIRN_CLIENT_ONLY_ENDPOINTS is true.")
  boolean onlyEndpoints;

  @Option(
      names = "--timeout",
      order = 91,
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description =
          "How long a request may take, with all its retries: 500ms, 5s, 2m. Default: 5s; 60s for"
              + " import, export, clear, backup and restore.")
  protected @Nullable Duration timeout;

  @Mixin TlsOptions tls;

  /** Serves the channels of {@link #channelTo}; null until the first is opened. */
  private @Nullable Network network; // guarded by this

  /** Does the slow part of making a process's first client, without a connection to any node. */
  public static void loadLibraries() {
    try (Network unused = Network.withOwnThread()) {
      Endpoints.Endpoint endpoint = Endpoints.parse(DEFAULT_ENDPOINTS).getFirst();
      unused.open(endpoint, InsecureChannelCredentials.create()).shutdownNow();
    }
    LibraryVersions.probe();
    var _ = new SecureRandom().nextLong();
  }

  @Override
  public final Integer call() throws Exception {
    checkArguments();
    try (CairnClient client = connect(endpoints())) {
      return run(client);
    } finally {
      closeNetwork();
    }
  }

  private synchronized void closeNetwork() {
    if (network != null) {
      network.close();
    }
  }

  /** Refuses arguments that are wrong, before any node is asked. */
  protected void checkArguments() {}

  protected abstract int run(CairnClient client) throws Exception;

  /** Returns how old the data of SESSION reads may be; zero for any age. */
  protected Duration maxStaleness() {
    return Duration.ZERO;
  }

  protected Duration defaultTimeout() {
    return LONGEST_ATTEMPT;
  }

  /**
   * Returns true if the command needs the highest rate of small calls. Other commands use a private
   * network thread that ends with the client, because a shared thread delays the JVM's exit by 0.3
   * s.
   */
  protected boolean sendsMuch() {
    return false;
  }

  /** Returns how long to wait for an answer before the request is sent again. */
  protected Duration longestAttempt(Duration deadline) {
    return deadline.compareTo(LONGEST_ATTEMPT) < 0 ? deadline : LONGEST_ATTEMPT;
  }

  protected final String endpoints() {
    if (endpoints != null) {
      return endpoints;
    }
    String fromEnvironment = shell().environment().getOrDefault("CAIRN_ENDPOINTS", "");
    return fromEnvironment.isEmpty() ? DEFAULT_ENDPOINTS : fromEnvironment;
  }

  protected final CairnClient connect(String hosts) {
    return build(hosts, Integer.MAX_VALUE);
  }

  private CairnClient build(String hosts, int maxAttempts) {
    Duration deadline = timeout == null ? defaultTimeout() : timeout;
    try {
      return CairnClient.builder()
          .listener(CallListener.NONE)
          .endpoints(hosts)
          .onlyEndpoints(
              onlyEndpoints
                  || Boolean.parseBoolean(shell().environment().get("CAIRN_CLIENT_ONLY_ENDPOINTS")))
          .deadline(deadline)
          .requestTimeout(longestAttempt(deadline))
          .maxAttempts(maxAttempts)
          .maxStaleness(maxStaleness())
          .ownThread(!sendsMuch())
          .credentials(tls.credentials(shell().environment()))
          .build();
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns a client of one node that never retries, to ask for the node's present state.
   *
   * @param address the node's address in the cluster's metadata. Empty for a standalone node that
   *     does not know its own address: then {@link #endpoints} is used.
   */
  protected final CairnClient connectOnce(String address) {
    return build(address.isEmpty() ? endpoints() : address, 1);
  }

  /**
   * Returns a channel to one node, for a call that the client does not offer; see {@link
   * #connectOnce}. Its callbacks run on the network thread, and must not block.
   */
  protected final synchronized ManagedChannel channelTo(String address) {
    network = network == null ? Network.withOwnThread() : network;
    return network.open(
        Endpoints.parse(address.isEmpty() ? endpoints() : address).getFirst(),
        tls.credentials(shell().environment()));
  }

  /** Returns about how many keys the node has; 0 if the user may not ask for its status. */
  protected static long keysOnNode(CairnClient client) {
    try {
      return client.status().getShardsList().stream()
          .mapToLong(ShardStatus::getEstimatedKeys)
          .sum();
    } catch (CairnException e) {
      if (e.reason() == Failure.PERMISSION_DENIED || e.reason() == Failure.UNAUTHENTICATED) {
        return 0;
      }
      throw e;
    }
  }

  /** Returns the message for a failed request. */
  public static String explain(CairnException e) {
    String sentence = String.valueOf(e.getMessage());
    if (e.reason() == Failure.UNAUTHENTICATED) {
      return sentence + " --token-file or CAIRN_CLIENT_TOKEN_FILE names the file with your token.";
    }
    if (sentence.contains(Handshakes.FAILED)) {
      return sentence + " Check --tls-ca, --tls-certificate and --tls-key.";
    }
    return e.reason() == Failure.UNREACHABLE || e.reason() == Failure.DEADLINE_EXCEEDED
        ? sentence
            + " Is a node running there? Start a node with `cairn start`, or set the address with --endpoints or CAIRN_ENDPOINTS; a node with TLS needs --tls-ca."
        : sentence;
  }
}
