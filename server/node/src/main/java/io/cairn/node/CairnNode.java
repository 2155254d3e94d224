package io.cairn.node;

import io.cairn.api.FailureStatus;
import io.cairn.node.admin.ClusterService;
import io.cairn.node.admin.NodeProblems;
import io.cairn.node.admin.NodeView;
import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.data.SelfTest;
import io.cairn.node.feed.ChangeFeedService;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.kv.KvService;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.kv.expiry.Expiry;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.metrics.MetricsServer;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Admission;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.HeapBudget;
import io.cairn.node.shard.Scrub;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.storage.StoreException;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.SecurityStatus;
import io.grpc.BindableService;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. Owns all of its parts; any thread may call it.
 *
 * <p>After a failure that it cannot repair, the node stops serving by itself: {@link
 * #awaitTermination} returns and {@link #failureOrNull} reports the reason. It never ends the
 * process.
 */
public final class CairnNode implements NodeView, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CairnNode.class);
  private static final long LAST_ANSWERS_MILLIS = 500;

  /** The longest time that a stop waits for other nodes to take over this node's shards. */
  private static final long HAND_OVER_MILLIS = 3_000;

  /**
   * How long a failed node waits until its last answers are sent. They report an unknown outcome.
   */
  private static final long FAILED_ANSWERS_MILLIS = 3_000;

  /**
   * The ports on which the node listens.
   *
   * @param client 0 if only this process can call the node
   * @param metrics 0 if there is no metrics server
   */
  public record Ports(int client, int metrics) {}

  private final NodeConfig config;
  private final Transport transport;
  private final long startedNanos = System.nanoTime();
  private final FailStop failStop = new FailStop(this::onFailure);
  private final HealthBoard healthBoard = new HealthBoard();
  private final Admission admission;
  private final NodeMetrics metrics;
  private final CountDownLatch terminated = new CountDownLatch(1);
  private final OpenParts parts;
  private volatile NodeHealth health = NodeHealth.NODE_HEALTH_STARTING;
  private @Nullable Shards shards;
  private List<String> warnings = List.of();
  private @Nullable Security security;
  private @Nullable DataDirectory directory;
  private @Nullable ClusterNode cluster;
  private @Nullable MetricsServer metricsServer;
  private volatile @Nullable LocalServer localServer;

  private CairnNode(NodeConfig config, BiFunction<NodeConfig, FailStop, Transport> transport) {
    this.config = config;
    metrics = new NodeMetrics(config.limits().maxShardHistograms());
    this.transport = transport.apply(config, failStop);
    admission = new Admission(HeapBudget.ofThisProcess(config).inFlightBytes());
    parts = new OpenParts(config.drainTimeoutMillis());
  }

  /**
   * Starts a node and returns once it accepts requests.
   *
   * @throws NodeStartException with the reason; everything that was opened is closed again
   */
  public static CairnNode start(NodeConfig config) {
    return start(config, NettyTransport::new, DiskEngines::new);
  }

  static CairnNode start(
      NodeConfig config,
      BiFunction<NodeConfig, FailStop, Transport> transport,
      BiFunction<DataDirectory, NodeConfig, Engines> engines) {
    CairnNode node = new CairnNode(config, transport);
    node.parts.add(node.metrics::close);
    node.parts.add(node.transport::close);
    try {
      node.open(engines);
      return node;
    } catch (UnknownHostException unknown) {
      node.abandonStart();
      throw new NodeStartException(
          "The address listen ("
              + config.network().listen()
              + ") cannot be used: "
              + unknown.getMessage()
              + ". Choose another --listen.",
          unknown);
    } catch (IOException unusable) {
      node.abandonStart();
      throw new NodeStartException(
          "The address listen ("
              + config.network().listen()
              + ") cannot be used: "
              + (unusable.getCause() == null ? unusable : unusable.getCause()).getMessage()
              + ". Is another node running there? Choose another --listen.",
          unusable);
    } catch (StoreException refused) {
      node.abandonStart();
      throw new NodeStartException(
          "The store cannot be opened: " + refused.getMessage() + ".", refused);
    } catch (RuntimeException | Error failed) {
      node.abandonStart();
      if (failed.getCause() instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw failed;
    }
  }

  private void open(BiFunction<DataDirectory, NodeConfig, Engines> engines) throws IOException {
    Security secured =
        new Security(
            config.network(),
            key -> Objects.requireNonNull(shards).of(key).number(),
            metrics,
            failStop);
    security = secured;
    parts.add(secured::close);
    DataDirectory opened = DataDirectory.open(config);
    directory = opened;
    parts.add(opened::close);
    warnings = SelfTest.run(opened.path());
    warnings.forEach(LOG::warn);
    startMetricsServer();
    ClusterNode joined = ClusterNode.open(config, opened, secured.tlsOrNull(), failStop);
    cluster = joined;
    parts.add(joined::close);
    Shards all =
        Shards.open(
            opened.shardNumbers(),
            config,
            engines.apply(opened, config),
            failStop,
            metrics,
            joined.replicaLinks(),
            opened.process());
    shards = all;
    parts.add(all.disk().start(opened, config, failStop));
    parts.add(() -> all.stop(parts.drainMillisLeft()));
    opened.noteStart();
    new NodeGauges(metrics).register(this, all, admission);
    ReadPool pool = new ReadPool(config, failStop);
    parts.add(pool::close);
    all.disk().watch(pool.diskReads()::waitMillis);
    Surroundings around =
        new Surroundings(
            all,
            transport.lanes(),
            admission,
            new Answers(
                opened.identity(),
                metrics,
                admission,
                joined::clientAddressOrNull,
                all.damage()::othersServe));
    Commits commits = Commits.start(around, pool, config, joined.commitLinks());
    parts.add(commits::close);
    KvService kv = new KvService(around, pool, metrics, config, commits);
    ChangeFeedService feed =
        new ChangeFeedService(around, opened.identity(), config, metrics, failStop);
    parts.add(Expiry.start(all, transport.lanes(), metrics)::close);
    ClusterService service = new ClusterService(this, all, transport.lanes(), metrics);
    parts.add(service::close);
    parts.add(new Scrub(all, opened.shards(), config.storage())::close);
    localServer =
        new LocalServer(
            services(kv, feed, service), kv.localCalls(), config.limits().maxMessageBytes());
    parts.add(this::stopCalls);
    Forwarder.Self self =
        new Forwarder.Self(opened.identity().nodeId(), this::newChannel, credentials());
    Forwarder forwarder = new Forwarder(around, self, metrics, failStop);
    parts.add(forwarder::close);
    parts.add(kv::endPipelines);
    parts.add(feed::close);
    transport.start(
        services(
            kv.forwarding(forwarder, config.limits().maxScans()),
            feed.forwarding(forwarder),
            service),
        secured);
    parts.add(joined::disconnect);
    joined.start(all, clientAddress(), commits);
    if (joined.isAlone()) {
      all.awaitServing(() -> SelfTest.checkWrites(opened.path()));
    }
    if (!failStop.hasFailed()) {
      health = NodeHealth.NODE_HEALTH_SERVING;
      showHealth();
      all.onTick(this::showHealth);
    }
    prepareForFailover(service);
    LOG.info(
        "Node {} serves {} shards from {}",
        opened.identity().nodeId(),
        all.held().size(),
        opened.path());
  }

  /**
   * Warms up the code for refusing a call and for describing the cluster. Its first run costs 0.1 s
   * of processor time, which would otherwise delay a failover.
   */
  private void prepareForFailover(ClusterService service) {
    runAside(
        "cairn-prepare",
        () -> {
          FailureStatus.load();
          service.describe();
        });
  }

  private void runAside(String name, Runnable task) {
    NodeThread.factory(name, failStop).newThread(task).start();
  }

  /** The address of this node for clients, as other nodes report it; empty if it is unknown. */
  private String clientAddress() {
    Address told = config.clientAddressOrNull(transport.port());
    return told == null ? "" : told.toString();
  }

  @SuppressWarnings("deprecation") // Many tools know only the older version of reflection.
  private List<BindableService> services(
      BindableService kv, BindableService feed, ClusterService cluster) {
    return List.of(
        kv,
        feed,
        cluster,
        healthBoard.service(),
        ProtoReflectionServiceV1.newInstance(),
        ProtoReflectionService.newInstance());
  }

  private void startMetricsServer() {
    if (config.network().metricsListen() != null) {
      MetricsServer started =
          new MetricsServer(
              config.network().metricsListen(),
              NodeThread.factory("cairn-metrics", failStop),
              metrics::scrape,
              this::deadBecause,
              this::unreadyBecause);
      metricsServer = started;
      parts.add(started::close);
    }
  }

  private List<String> deadBecause() {
    FailStop.Failure failure = failStop.failureOrNull();
    return failure == null ? List.of() : List.of(failure.reason());
  }

  private List<String> unreadyBecause() {
    NodeHealth now = health();
    return now == NodeHealth.NODE_HEALTH_SERVING || now == NodeHealth.NODE_HEALTH_READ_ONLY
        ? cluster().waitedForBecause()
        : List.of("The node is " + now.name().substring("NODE_HEALTH_".length()) + ".");
  }

  private void showHealth() {
    healthBoard.serving(unreadyBecause().isEmpty());
  }

  /** Runs on the thread that failed, so it must not wait for that thread to end. */
  private void onFailure(FailStop.Failure failure) {
    LOG.error("The node stops for good: {}", failure.reason(), failure.cause());
    healthBoard.notServing();
    admission.close();
    runAside(
        "cairn-fail-stop",
        () -> {
          awaitAnswers(FAILED_ANSWERS_MILLIS);
          stopCalls();
          terminated.countDown();
        });
  }

  private void stopCalls() {
    transport.stopCalls(LAST_ANSWERS_MILLIS);
    LocalServer local = localServer;
    if (local != null) {
      local.stopCalls(LAST_ANSWERS_MILLIS);
    }
  }

  /** Opens an in-process channel for the program that embeds this node. */
  ManagedChannel newChannel() {
    return Objects.requireNonNull(localServer, "not started").newChannel();
  }

  /** Returns the credentials with which this node calls others. They follow each renewal. */
  ChannelCredentials credentials() {
    return TlsFiles.ofCalls(Objects.requireNonNull(security, "not started").tlsOrNull());
  }

  @Override
  public SecurityStatus securityStatus() {
    return Objects.requireNonNull(security, "not started").status();
  }

  /** Waits until the node is closed or has failed. */
  public void awaitTermination() throws InterruptedException {
    terminated.await();
  }

  /** The reason why the node stopped by itself, or null. */
  public @Nullable String failureOrNull() {
    FailStop.Failure failure = failStop.failureOrNull();
    return failure == null ? null : failure.reason();
  }

  /**
   * Refuses new requests, hands over leadership and finishes running requests, all within {@code
   * drain-timeout}. Then writes everything to disk and ends. May be called twice; each call returns
   * when the node is closed, or has failed because its disk does not let it close.
   */
  @Override
  public void close() {
    parts.close(
        this::drain,
        () -> {
          LOG.info("Node {} has stopped", identity().nodeId());
          terminated.countDown();
        },
        this::givesUpClosing);
  }

  /** Nothing is lost by giving up, because all confirmed writes are in the logs. */
  private boolean givesUpClosing(long overdueMillis) {
    Shards all = shards;
    boolean givesUp = all != null && all.disk().preventsStop(overdueMillis);
    if (givesUp) {
      failStop.fail("Its files cannot be closed", new IOException("the disk is sick"));
    }
    return givesUp;
  }

  private void abandonStart() {
    parts.close(() -> {}, terminated::countDown, this::givesUpClosing);
  }

  private void drain() {
    if (failStop.hasFailed()) {
      return;
    }
    LOG.info("Node {} is stopping", identity().nodeId());
    admission.close();
    health = NodeHealth.NODE_HEALTH_STOPPING;
    healthBoard.notServing();
    // Hands over the shards before waiting for calls, which clients can keep open for any time.
    cluster().leave(Math.min(HAND_OVER_MILLIS, parts.drainMillisLeft()));
    awaitAnswers(parts.drainMillisLeft());
  }

  private void awaitAnswers(long timeoutMillis) {
    try {
      if (!admission.awaitEmpty(timeoutMillis)) {
        LOG.warn(
            "Requests of {} bytes were still under way after {} ms and are cut off",
            admission.inFlightBytes(),
            timeoutMillis);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The shards that this node holds, ordered by number. */
  public List<Shard> shards() {
    Shards opened = shards;
    return opened == null ? List.of() : opened.held();
  }

  public Ports ports() {
    MetricsServer started = metricsServer;
    return new Ports(transport.port(), started == null ? 0 : started.port());
  }

  /** The lines to print after the start. */
  public List<String> firstLines() {
    return FirstLines.of(this);
  }

  @Override
  public NodeConfig config() {
    return config;
  }

  @Override
  public NodeIdentity identity() {
    return openDirectory().identity();
  }

  @Override
  public Path dataDirectory() {
    return openDirectory().path();
  }

  private DataDirectory openDirectory() {
    DataDirectory opened = directory;
    if (opened == null) {
      throw new IllegalStateException("the data directory is not open yet");
    }
    return opened;
  }

  /** This node's part in the cluster. */
  public ClusterNode cluster() {
    ClusterNode opened = cluster;
    if (opened == null) {
      throw new IllegalStateException("the cluster is not open yet");
    }
    return opened;
  }

  @Override
  public @Nullable String misplacedOrNull() {
    return cluster().misplacedOrNull();
  }

  @Override
  public long millisUntilLevelRises() {
    return cluster().millisUntilLevelRises();
  }

  @Override
  public List<String> placementObstacles() {
    return cluster().placementPlan().obstacles();
  }

  @Override
  public Map<String, Integer> stuckReplicas() {
    return cluster().placementPlan().stuck();
  }

  @Override
  public List<String> checkMetadata() throws IOException {
    return cluster().checkMetadata();
  }

  @Override
  public MetadataQuorum metadataQuorum() {
    return cluster().quorum();
  }

  @Override
  public NodeHealth health() {
    if (failStop.hasFailed()) {
      return NodeHealth.NODE_HEALTH_FAILED;
    }
    if (health == NodeHealth.NODE_HEALTH_SERVING) {
      for (Shard shard : shards()) {
        if (shard.log().space() != LogSpace.AVAILABLE) {
          return NodeHealth.NODE_HEALTH_READ_ONLY;
        }
      }
    }
    return health;
  }

  /** The present problems, one sentence each. */
  public List<String> problems() {
    return findProblems().all();
  }

  @Override
  public NodeProblems findProblems() {
    List<String> problems = new ArrayList<>(deadBecause());
    Shards all = shards;
    if (all != null) {
      problems.addAll(all.damage().problems());
      problems.addAll(all.problems());
    }
    ClusterNode opened = cluster;
    if (opened != null) {
      problems.addAll(opened.ownProblems());
    }
    if (security != null) {
      problems.addAll(security.problems());
    }
    return new NodeProblems(problems, opened == null ? Map.of() : opened.unreachable(), warnings);
  }

  @Override
  public long uptimeMillis() {
    return (System.nanoTime() - startedNanos) / 1_000_000;
  }
}
