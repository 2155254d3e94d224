package io.cairn.node;

import io.cairn.api.FailureStatus;
import io.cairn.node.access.Security;
import io.cairn.node.admin.ClusterService;
import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.cluster.OpenNodeCheck;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.AddressAdvice;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.data.SecurityMarkers;
import io.cairn.node.data.SelfTest;
import io.cairn.node.disk.DiskEngines;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.MetricsServer;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.process.Libraries;
import io.cairn.node.process.MemoryPlan;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardWaits;
import io.cairn.node.shard.Shards;
import io.cairn.node.status.HealthReporter;
import io.cairn.node.status.NodeGauges;
import io.cairn.node.status.NodeProblems;
import io.cairn.node.status.NodeView;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.node.transport.NettyTransport;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.storage.StoreException;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. It opens its parts in order (security, data directory, cluster metadata, shards,
 * periodic tasks and services), and closes them again. Any thread may call it.
 *
 * <p>After a failure that it cannot repair, the node stops serving by itself: {@link
 * #awaitTermination} returns and {@link #failureOrNull} reports the reason. It never ends the
 * process.
 */
public final class CairnNode implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CairnNode.class);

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
  private final boolean opensPort;
  private final NettyTransport transport;
  private final long startedNanos = System.nanoTime();
  private final FailStop failStop = new FailStop(this::onFailure);
  private final HealthReporter healthReporter =
      new HealthReporter(failStop, this::shards, this::cluster);
  private final HeapAccount heap;
  private final Admission admission;
  private final NodeMetrics metrics;
  private final CountDownLatch terminated = new CountDownLatch(1);

  /** The actions that close the parts which have been opened so far. */
  private final OpenParts parts;

  private final NodeServices services;

  /** The node's parts, for services and status reports; null until the shards are open. */
  private volatile @Nullable NodeView view;

  private @Nullable MetricsServer metricsServer;

  private CairnNode(NodeConfig config, boolean opensPort) {
    this.config = config;
    this.opensPort = opensPort;
    metrics = new NodeMetrics(config.limits().maxShardHistograms());
    transport = new NettyTransport(config, opensPort, failStop);
    heap = HeapAccount.ofThisProcess(config);
    admission = new Admission(heap.of(HeapAccount.Use.REQUESTS));
    parts = new OpenParts(config.drainTimeoutMillis());
    services = new NodeServices(transport, admission, metrics, failStop);
  }

  /**
   * Starts a node and returns once it accepts requests.
   *
   * @throws NodeStartException with the reason; everything that was opened is closed again
   */
  public static CairnNode start(NodeConfig config) {
    return start(config, true, DiskEngines::new);
  }

  /**
   * @param opensPort false if only this process is to call the node
   */
  static CairnNode start(
      NodeConfig config,
      boolean opensPort,
      BiFunction<DataDirectory, NodeConfig, Engines> engines) {
    CairnNode node = new CairnNode(config, opensPort);
    node.parts.add(node.metrics::close);
    node.parts.add(node.transport::close);
    try {
      node.open(engines);
      return node;
    } catch (IOException unusable) {
      node.abandonStart();
      throw new NodeStartException(
          "The address listen ("
              + config.network().listen()
              + ") cannot be used: "
              + (unusable.getCause() == null ? unusable : unusable.getCause()).getMessage()
              + ". "
              + AddressAdvice.cure(
                  "--listen",
                  config.network().listen(),
                  "Is another node running there? Choose another --listen."),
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
    Libraries.check();
    Security secured =
        new Security(config, key -> view().shards().of(key).number(), metrics, failStop);
    parts.add(secured::close);
    DataDirectory opened = DataDirectory.open(config);
    parts.add(opened::close);
    SecurityMarkers securityMarkers = new SecurityMarkers(opened);
    if (opensPort) {
      securityMarkers.check(config.network());
    }
    List<String> warnings =
        Stream.concat(SelfTest.run(opened.path()).stream(), AddressAdvice.warnings(config).stream())
            .toList();
    warnings.forEach(LOG::warn);
    startMetricsServer();
    ClusterNode joined =
        new ClusterNode(heap, opened, secured.tlsOrNull(), secured.access(), failStop);
    parts.add(joined::close);
    secured.setNodeAddresses(() ->
        joined.quorum().current().nodes().values().stream()
            .map(NodeMetadata::peerAddress)
            .toList());
    Engines disk = engines.apply(opened, config);
    disk.holdCompactions(true); // until the upkeep sees that the start is over
    Shards all =
        Shards.open(
            opened.shardNumbers(),
            heap,
            disk,
            failStop,
            metrics,
            joined.replicaLinks(),
            opened.process());
    PeriodicTasks periodicTasks =
        new PeriodicTasks(all, opened, config, MemoryPlan.ofThisProcess(config).writeBuffers());
    NodeView whole =
        new NodeView(
            config,
            opened,
            secured,
            joined,
            all,
            periodicTasks,
            healthReporter,
            warnings,
            startedNanos);
    view = whole;
    parts.add(periodicTasks::stopDiskWatch);
    parts.add(() -> periodicTasks.stopWithShards(parts.drainMillisLeft()));
    periodicTasks.start(() -> joined.servingProblems().isEmpty());
    opened.noteStart();
    new NodeGauges(metrics, whole).register(admission);
    secured.access().holdBack(OpenNodeCheck.holdsBack(config, securityMarkers));
    NodeServices.Started started = services.start(whole, parts);
    parts.add(joined::disconnect);
    joined.start(all, periodicTasks, clientAddress(), started.commits());
    if (OpenNodeCheck.isNeeded(config)) {
      parts.add(
          new OpenNodeCheck(config, securityMarkers, secured.access(), joined, failStop)::close);
    }
    if (joined.isAlone()) {
      ShardWaits.awaitServing(
          all, () -> SelfTest.checkWrites(opened.path()), periodicTasks::problems);
    }
    if (!failStop.hasFailed()) {
      healthReporter.onServing();
      all.onTick(healthReporter::publish);
    }
    prepareForFailover(started.admin());
    LOG.info(
        "Node {} serves {} shards from {}",
        opened.identity().nodeId(),
        all.held().size(),
        opened.path());
  }

  /**
   * Warms up the code for refusing a call and for describing the cluster. Its first run costs 0.1 s
   * of CPU time, which would otherwise delay a failover.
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

  private void startMetricsServer() {
    if (config.network().metricsListen() != null) {
      MetricsServer started =
          new MetricsServer(
              config.network().metricsListen(),
              NodeThread.factory("cairn-metrics", failStop),
              metrics::scrape,
              healthReporter::livenessProblems,
              healthReporter::servingProblems,
              healthReporter::readinessProblems);
      metricsServer = started;
      parts.add(started::close);
    }
  }

  /** Runs on the thread that failed, so it must not wait for that thread to end. */
  private void onFailure(FailStop.Failure failure) {
    LOG.error("The node stops for good: {}", failure.reason(), failure.cause());
    healthReporter.notServing();
    admission.close();
    runAside(
        "cairn-fail-stop",
        () -> {
          services.awaitAnswers(FAILED_ANSWERS_MILLIS);
          services.stopCalls();
          terminated.countDown();
        });
  }

  /** Opens an in-process channel for the program that embeds this node. */
  ManagedChannel newChannel() {
    return services.newChannel();
  }

  /** Returns the credentials with which this node calls others. They follow each renewal. */
  ChannelCredentials credentials() {
    return TlsFiles.ofCalls(view().security().tlsOrNull());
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

  /**
   * Fails the node, and returns true, if its disk keeps it from closing. Giving up loses nothing,
   * because all acknowledged writes are in the logs.
   */
  private boolean givesUpClosing(long overdueMillis) {
    NodeView opened = view;
    boolean givesUp = opened != null && opened.upkeep().disk().preventsStop(overdueMillis);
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
    healthReporter.onStopping();
    // Hands over the shards before waiting for calls, which clients can keep open for any time.
    cluster().leave(Math.min(HAND_OVER_MILLIS, parts.drainMillisLeft()));
    services.awaitAnswers(parts.drainMillisLeft());
  }

  /** The shards that this node holds, ordered by number. */
  public List<Shard> shards() {
    return view().shards().held();
  }

  public Ports ports() {
    MetricsServer started = metricsServer;
    return new Ports(transport.port(), started == null ? 0 : started.port());
  }

  /** The lines to print after the start. */
  public List<String> firstLines() {
    return StartupBanner.of(this);
  }

  public NodeConfig config() {
    return config;
  }

  public NodeIdentity identity() {
    return view().identity();
  }

  public Path dataDirectory() {
    return view().directory().path();
  }

  /** This node's part in the cluster. */
  public ClusterNode cluster() {
    return view().cluster();
  }

  /** The present problems, one sentence each. */
  public List<String> problems() {
    return findProblems().all();
  }

  public NodeProblems findProblems() {
    return view().findProblems();
  }

  NodeView view() {
    return Objects.requireNonNull(view, "the shards are not open yet");
  }
}
