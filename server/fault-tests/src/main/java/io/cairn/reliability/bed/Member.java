package io.cairn.reliability.bed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Forwarding;
import io.cairn.reliability.FaultyDisk;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NotInTimeException;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A node on its host, with its disk. Questions go to its management address, which no fault
 * affects. Thread-safe.
 */
public final class Member {
  public static final int CLIENT_PORT = 7400;
  private static final int HTTP_PORT = 7480;
  private static final int END_SECONDS = 240;
  private static final String LEVELS = "JAVA_TOOL_OPTIONS";
  private static final String LEVELS_FLAG = "-Dcairn.levels=";

  private final Installation installation;
  private final int host;
  private final Path data;
  private final LocalNode node;
  private final FaultyDisk disk;
  private final ManagedChannel channel;
  private final Map<String, String> environment = new ConcurrentHashMap<>();
  private final Set<Alarm> caused = ConcurrentHashMap.newKeySet();
  private final Queue<String> complaints = new ConcurrentLinkedQueue<>();

  /**
   * Held while the node is launched, and while its disk is full, because it would refuse to start
   * then.
   */
  private final ReentrantLock launches = new ReentrantLock();

  private volatile boolean isStarting;
  private volatile boolean mayEnd;
  private volatile int logStart;

  /** Creates a node without starting it. */
  Member(int id, int host, Path data, Equipment equipment, ChannelCredentials credentials)
      throws IOException, InterruptedException {
    installation = equipment.installation();
    this.host = host;
    this.data = data;
    disk = FaultyDisk.create(equipment.folder().resolve("faulty-disk-" + host), data);
    disk.delaySyncs(installation.syncMillis());
    environment.putAll(equipment.environment(host));
    environment.putAll(disk.environment());
    // A JVM that runs out of heap would say so only on its standard output, which nobody reads.
    environment.merge(
        "CAIRN_JAVA_OPTS",
        " -XX:+DisplayVMOutputToStderr -XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath="
            + equipment.folder().resolve("node-" + host + ".hprof"),
        String::concat);
    runAtLevels("1-" + installation.level());
    Map<String, String> settings =
        new TreeMap<>(LocalNodes.single(id, data, "0.0.0.0:" + CLIENT_PORT));
    settings.put("metrics-listen", "0.0.0.0:" + HTTP_PORT);
    node =
        new LocalNode(
            equipment.program(host).with(environment),
            settings,
            equipment.folder().resolve("node-" + host + ".log"));
    channel =
        Grpc.newChannelBuilderForAddress(Hosts.managementAddress(host), CLIENT_PORT, credentials)
            .directExecutor()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)))
            .build();
  }

  public int id() {
    return node.id();
  }

  int host() {
    return host;
  }

  /** The node's processes. Start and end them only through this class. */
  public LocalNode node() {
    return node;
  }

  public Path data() {
    return data;
  }

  public FaultyDisk disk() {
    return disk;
  }

  /** Ends the faults of its {@link #disk}, which is then as slow as the installation's. */
  public void mendDisk() {
    disk.mend();
    disk.delaySyncs(installation.syncMillis());
  }

  /** A connection on which the node passes no call on to others. */
  public ManagedChannel channel() {
    return channel;
  }

  /** Changes a variable, from the next process on. */
  void configure(String name, String value) {
    environment.put(name, value);
  }

  /**
   * Makes later processes act as another version of Cairn, one that knows these feature levels.
   *
   * @param levels the oldest and the newest, for example "1-2"
   */
  public void runAtLevels(String levels) {
    configure(LEVELS, LEVELS_FLAG + levels);
  }

  public String levels() {
    return Objects.requireNonNull(environment.get(LEVELS)).substring(LEVELS_FLAG.length());
  }

  /**
   * Starts the next process unless one was started, after a check of the last one's log. Returns at
   * once.
   */
  public void start() throws IOException {
    checkLog();
    startAsItIs();
  }

  /** Starts the next process without checking the log, for a data directory that cannot be read. */
  public void startAsItIs() {
    launches.lock();
    try {
      if (!node.isStarted()) {
        logStart = node.log().length();
        isStarting = true;
        node.launch();
      }
    } finally {
      launches.unlock();
    }
  }

  /** True from a start until the node knows its cluster. */
  public boolean isStarting() {
    return isStarting && node.isStarted();
  }

  /**
   * Keeps the node from starting until {@link #allowStarts}. Returns false if it is starting just
   * now. A standalone node knows its cluster before its start is over, so its log must say so too.
   */
  public boolean tryHoldStarts() {
    launches.lock();
    if (isStarting() || (node.isStarted() && !logOfThisStart().contains(" shards from "))) {
      launches.unlock();
      return false;
    }
    return true;
  }

  public void allowStarts() {
    launches.unlock();
  }

  public void kill() {
    checkAlive();
    node.kill();
  }

  /** Stops the node gracefully, and returns its exit code. */
  public int stop() {
    checkAlive();
    mayEnd = true; // another row may look between the end of the process and that of this call
    try {
      return node.stop();
    } finally {
      mayEnd = false;
    }
  }

  /** Notes that the run gives the node a reason to end. */
  public void expectEnd() {
    mayEnd = true;
  }

  /**
   * Waits until the process has ended by itself, and checks that it reported the reason.
   *
   * @param reason a part of the expected message
   */
  public void awaitEnd(String reason) {
    if (!node.awaitEnd(END_SECONDS)) {
      throw new NotInTimeException(
          "node " + id() + " still runs, although it must end with: " + reason);
    }
    node.kill();
    mayEnd = false;
    if (!logOfThisStart().contains(reason)) {
      complaints.add("node " + id() + " ended, but did not say: " + reason);
    }
  }

  public String logOfThisStart() {
    return node.log().substring(logStart);
  }

  boolean hasEndedWithoutReason() {
    return !mayEnd && node.hasEndedByItself();
  }

  private void checkAlive() {
    if (hasEndedWithoutReason()) {
      complaints.add("node " + id() + " ended by itself: see its log");
    }
  }

  /**
   * Checks that the logs of a stopped node have each write once. With default settings they are too
   * long for that.
   */
  public void checkLog() throws IOException {
    if (installation.isSmall() && !node.isStarted() && Files.isDirectory(data.resolve("shards"))) {
      AppliedOnce.check(data)
          .forEach(complaint -> complaints.add("node " + id() + ": " + complaint));
    }
  }

  /** Returns what was wrong with its processes and their logs since the last call. */
  public List<String> takeComplaints() {
    checkAlive();
    List<String> taken = List.copyOf(complaints);
    complaints.removeAll(taken);
    return taken;
  }

  /** Notes that a fault of the run makes this alarm true for this node. */
  public void cause(Alarm alarm) {
    caused.add(alarm);
  }

  public Set<Alarm> caused() {
    return Set.copyOf(caused);
  }

  /** Deletes all data of a stopped node, but not the directory itself. */
  public void wipe() throws IOException {
    checkLog();
    try (Stream<Path> entries = Files.list(data)) {
      entries.forEach(LocalNodes::delete);
    }
  }

  /** Returns an empty description if the node does not answer. */
  public DescribeResponse describe() {
    DescribeResponse view =
        ask(stub -> stub.describe(DescribeRequest.getDefaultInstance()))
            .orElse(DescribeResponse.getDefaultInstance());
    if (view.getShardsCount() > 0) {
      isStarting = false;
    }
    return view;
  }

  /** Returns nothing if the node does not answer. */
  public Optional<StatusResponse> status() {
    return ask(stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  /** Returns an empty status if the node does not answer, or has no such replica. */
  public ShardStatus replica(int shard) {
    return status().stream()
        .flatMap(status -> status.getShardsList().stream())
        .filter(replica -> replica.getShard() == shard)
        .findFirst()
        .orElse(ShardStatus.getDefaultInstance());
  }

  private <T> Optional<T> ask(Function<ClusterGrpc.ClusterBlockingStub, T> question) {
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
  public int probe(String path) {
    try {
      HttpURLConnection connection = open(path, 3);
      try {
        return connection.getResponseCode();
      } finally {
        connection.disconnect();
      }
    } catch (IOException noAnswer) {
      return 0;
    }
  }

  /** Returns the largest value of each of Cairn's metrics, over all of its labels. */
  public Map<String, Double> metrics() {
    try (InputStream page = open("/metrics", 30).getInputStream()) {
      return new String(page.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("cairn_") && !line.endsWith("Inf"))
          .collect(
              Collectors.toMap(
                  line -> line.split("[{ ]", 2)[0],
                  line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))),
                  Math::max));
    } catch (IOException noAnswer) {
      throw new UncheckedIOException(noAnswer);
    }
  }

  private HttpURLConnection open(String path, int seconds) throws IOException {
    URI uri = URI.create("http://" + Hosts.managementAddress(host) + ":" + HTTP_PORT + path);
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
    connection.setConnectTimeout(1_000 * seconds);
    connection.setReadTimeout(1_000 * seconds);
    return connection;
  }
}
