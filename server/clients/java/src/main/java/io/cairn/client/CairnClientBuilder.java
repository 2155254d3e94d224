package io.cairn.client;

import io.cairn.api.FailureStatus;
import io.cairn.api.TokenCredentials;
import io.cairn.api.Tokens;
import io.cairn.client.internal.Deadlines;
import io.cairn.client.internal.Endpoints;
import io.cairn.client.internal.LibraryVersions;
import io.cairn.client.internal.Network;
import io.cairn.client.internal.Node;
import io.cairn.client.internal.NodeAddress;
import io.cairn.client.internal.Nodes;
import io.cairn.client.internal.SystemTimer;
import io.cairn.client.internal.Timer;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.client.tls.FileCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The settings of a {@link CairnClient}. All but the endpoints have a default. */
public final class CairnClientBuilder {

  private String endpoints = "";
  private @Nullable Supplier<ManagedChannel> channel;
  private @Nullable EmbeddedNode embedded;
  private ChannelCredentials credentials = InsecureChannelCredentials.create();

  /** Adds the token to credentials; null without a token. */
  private @Nullable UnaryOperator<ChannelCredentials> token;

  private ConsistencyLevel defaultLevel = ConsistencyLevel.STRONG;
  private Duration requestTimeout = Duration.ofSeconds(5);
  private Duration deadline = Duration.ofSeconds(15);
  private int maxAttempts = Integer.MAX_VALUE;
  private int maxOutstanding = 10_000;
  private boolean pipelining = true;
  private Duration maxStaleness = Duration.ZERO;
  private boolean onlyEndpoints;
  private boolean insecure;
  private boolean ownThread;
  private boolean isOfRelay;
  private @Nullable CallListener listener;

  CairnClientBuilder() {}

  /**
   * Addresses of nodes of one cluster. One node that can be reached is enough, because the client
   * learns the others from it.
   *
   * @param newEndpoints "host:port,host:port"; a missing port is 7400, an IPv6 address needs
   *     brackets
   */
  public CairnClientBuilder endpoints(String newEndpoints) {
    endpoints = newEndpoints;
    return this;
  }

  /**
   * True if the client calls only its {@link #endpoints}, because they lead to a load balancer or a
   * forwarded port. The node that it reaches passes each request on, which costs a round trip.
   * Default: false, the client calls each node at the address that the cluster lists.
   */
  public CairnClientBuilder onlyEndpoints(boolean only) {
    onlyEndpoints = only;
    return this;
  }

  /**
   * A node in this process to use instead of endpoints. EVENTUAL reads return that node's data,
   * without using the network. The client calls the other nodes of its cluster with the node's own
   * credentials, unless {@link #credentials} is called later.
   */
  public CairnClientBuilder embedded(EmbeddedNode node) {
    embedded = node;
    credentials = node.credentials();
    return this;
  }

  /**
   * A channel to use instead of endpoints, for special settings. Every request goes there. The
   * client shuts the channel down when it is closed.
   */
  public CairnClientBuilder channel(Supplier<ManagedChannel> newChannel) {
    channel = newChannel;
    return this;
  }

  /** TLS without a certificate of the client. See {@link #tls(Path, Path, Path)}. */
  public CairnClientBuilder tls(Path authorities) {
    return tls(authorities, null, null);
  }

  /**
   * TLS from PEM files, instead of {@link #credentials}. Each new connection reads them again. If
   * they cannot be used then, the client logs a warning and keeps what it read before.
   *
   * @param authorities one of them must have signed a node's certificate; null for those of the JDK
   * @param certificate the client's, followed by its intermediate certificates; null for none
   * @param key of that certificate: RSA or EC, as PKCS#8, PKCS#1 or SEC1, without a password
   * @throws java.io.UncheckedIOException if a file cannot be read
   * @throws IllegalArgumentException if the files cannot be used
   */
  public CairnClientBuilder tls(
      @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
    return credentials(FileCredentials.tls(authorities, certificate, key));
  }

  /** TLS or other credentials of gRPC. Default: none, plain text. */
  public CairnClientBuilder credentials(ChannelCredentials newCredentials) {
    credentials = newCredentials;
    return this;
  }

  /**
   * The token of a user, for nodes that have an access file. Without TLS it is sent only to
   * loopback addresses, unless you set {@link #insecure}. White space around it is ignored.
   * Default: none.
   */
  public CairnClientBuilder token(String newToken) {
    token = newToken == null ? null : plain -> withToken(plain, Tokens.header(newToken));
    return this;
  }

  private ChannelCredentials withToken(ChannelCredentials plain, String header) {
    return new TokenCredentials(_ -> header, insecure).addTo(plain);
  }

  /** The file with the {@link #token}. {@link #build} reads it, and each new connection again. */
  public CairnClientBuilder tokenFile(Path file) {
    token = plain -> FileCredentials.withToken(plain, file, insecure);
    return this;
  }

  /**
   * True to send the {@link #token} without TLS to any address, for a network that protects the
   * traffic itself, such as a service mesh. Default: false.
   */
  public CairnClientBuilder insecure(boolean allowed) {
    insecure = allowed;
    return this;
  }

  /** The consistency level of calls that do not specify one. Default: STRONG. */
  public CairnClientBuilder defaultConsistency(ConsistencyLevel level) {
    defaultLevel = level;
    return this;
  }

  /**
   * Limits the age of the data of SESSION reads. They see all writes that were committed at least
   * this long ago. Default: zero, which means no limit. The client's reads never go back in time,
   * with or without a limit.
   *
   * <p>Replicas learn about four times a second how new their data is, and under load more often.
   * With an age of less than a second, most reads go to the leader. So does the first read of data
   * that nobody has used for some seconds.
   *
   * @param age in whole milliseconds, at most a day
   */
  public CairnClientBuilder maxStaleness(Duration age) {
    if (!age.isZero() && positive("maxStaleness", age).toMillis() == 0) {
      throw new IllegalArgumentException("maxStaleness must be at least a millisecond, not " + age);
    }
    maxStaleness = age;
    return this;
  }

  /**
   * Longest wait for the answer to one attempt, and for each chunk of a scan. Default: 5 s.
   *
   * <p>If the request can be sent again, the first attempt waits only 1 s and the second 2 s, so
   * that the client soon gives up on a node that hangs. A transaction with both gets and writes
   * waits until the deadline or the next leader, because a retry would lose what it has read.
   *
   * @param timeout more than zero, at most a day
   */
  public CairnClientBuilder requestTimeout(Duration timeout) {
    requestTimeout = positive("requestTimeout", timeout);
    return this;
  }

  /**
   * Longest time of a call with all its attempts. For a scan, the longest time without progress.
   * Default: 15 s.
   *
   * @param deadline more than zero, at most a day
   */
  public CairnClientBuilder deadline(Duration deadline) {
    this.deadline = positive("deadline", deadline);
    return this;
  }

  /** Largest number of attempts of a call; 1 for no retries. Default: no limit. */
  public CairnClientBuilder maxAttempts(int attempts) {
    maxAttempts = positive("maxAttempts", attempts);
    return this;
  }

  /**
   * Largest number of calls under way at the same time. Above the limit, blocking calls wait for
   * their turn and asynchronous calls fail at once. EVENTUAL and SESSION reads are counted apart
   * from the other calls, so that failing writes cannot keep them out. Default: 10,000.
   */
  public CairnClientBuilder maxOutstanding(int calls) {
    maxOutstanding = positive("maxOutstanding", calls);
    return this;
  }

  /**
   * True if gets, puts and other calls with one answer share a stream to each node. When many are
   * under way, many travel in one message, which is cheaper. Default: true.
   *
   * <p>If false, each request is a separate gRPC call, so that a proxy can balance them. Large
   * requests, and requests to a node that does not support such streams, are always separate calls.
   */
  public CairnClientBuilder pipelining(boolean on) {
    pipelining = on;
    return this;
  }

  /**
   * True if the client has a network thread of its own, which ends when the client is closed. That
   * suits command-line tools, which then exit sooner, and programs that unload their classes.
   * Default: false, all clients of the process share threads, which end a second after the last
   * client.
   */
  public CairnClientBuilder ownThread(boolean own) {
    ownThread = own;
    return this;
  }

  /**
   * The listener for the calls' latencies, retries and errors. Default: Micrometer's global
   * registry, if the program has Micrometer.
   *
   * @see MicrometerListener
   */
  public CairnClientBuilder listener(CallListener newListener) {
    listener = newListener;
    return this;
  }

  /**
   * Makes the client. It connects with its first call.
   *
   * @throws IllegalArgumentException if there is no endpoint, an endpoint is malformed, the
   *     credentials or the token cannot be used, or the token would travel in clear
   * @throws java.io.UncheckedIOException if the token file cannot be read
   * @throws IllegalStateException if the program's versions of gRPC or protobuf do not fit
   */
  public CairnClient build() {
    try {
      LibraryVersions.probe();
      return new CairnClient(buildState());
    } catch (LinkageError mismatch) {
      throw new IllegalStateException(LibraryVersions.explain(mismatch), mismatch);
    }
  }

  ClientState buildState() {
    if (token != null && (channel != null || embedded != null)) {
      throw new IllegalArgumentException(
          "A token needs endpoints: a given channel has its own credentials, and a node in this"
              + " process has all rights.");
    }
    Timer timer = new SystemTimer();
    // Preloads the classes for failures. Delayed, because a program that makes a single call does
    // not need them.
    Deadlines.runLater(FailureStatus::load, TimeUnit.SECONDS.toNanos(1));
    ClientState state =
        new ClientState(
            nodes(timer),
            options(),
            timer,
            () -> ThreadLocalRandom.current().nextDouble(),
            newClientId(),
            listener == null ? CallReports.byDefault() : new CallReports(listener));
    if (embedded != null) {
      state.endBefore(embedded);
    }
    return state;
  }

  ClientOptions options() {
    return new ClientOptions(
        defaultLevel,
        requestTimeout,
        deadline,
        maxAttempts,
        maxOutstanding,
        pipelining,
        maxStaleness);
  }

  /** See {@link Network#setOfRelay}. */
  CairnClientBuilder ofRelay() {
    isOfRelay = true;
    return this;
  }

  private Nodes nodes(Timer timer) {
    Supplier<ManagedChannel> given = channel;
    if (given != null) {
      Node only = new Node("the node", given, timer);
      only.channel();
      // Every address maps to this one node.
      return new Nodes(List.of(only), address -> only, Network.shared());
    }
    EmbeddedNode here = embedded;
    List<Endpoints.Endpoint> parsed = here == null ? Endpoints.parse(endpoints) : List.of();
    ChannelCredentials effectiveCredentials =
        token == null ? credentials : token.apply(credentials);
    parsed.forEach(
        endpoint -> TokenCredentials.checkAddress(effectiveCredentials, endpoint.toString()));
    Network network = ownThread ? Network.withOwnThread() : Network.shared();
    network.setOfRelay(isOfRelay);
    try {
      List<Node> seeds =
          here == null
              ? parsed.stream()
                  .map(endpoint -> node(endpoint, timer, network, effectiveCredentials))
                  .toList()
              : List.of(new Node(here, timer));
      seeds.forEach(Node::channel); // credentials that cannot be used are refused here
      return new Nodes(
          seeds, address -> nodeOrNull(address, timer, network, effectiveCredentials), network);
    } catch (RuntimeException | LinkageError refused) {
      network.close();
      throw refused;
    }
  }

  private Node node(
      Endpoints.Endpoint endpoint,
      Timer timer,
      Network network,
      ChannelCredentials effectiveCredentials) {
    return new Node(
        new NodeAddress(endpoint, spelt -> network.open(spelt, effectiveCredentials)),
        onlyEndpoints && embedded == null,
        timer);
  }

  private @Nullable Node nodeOrNull(
      String address, Timer timer, Network network, ChannelCredentials effectiveCredentials) {
    Endpoints.Endpoint endpoint = Endpoints.usableOrNull(address);
    return endpoint == null ? null : node(endpoint, timer, network, effectiveCredentials);
  }

  private static long newClientId() {
    SecureRandom random = new SecureRandom();
    long id = random.nextLong();
    while (id == 0) {
      id = random.nextLong();
    }
    return id;
  }

  private static Duration positive(String name, Duration value) {
    if (value.isNegative() || value.isZero() || value.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          name + " must be more than zero and at most a day, not " + value);
    }
    return value;
  }

  private static int positive(String name, int value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, not " + value);
    }
    return value;
  }
}
