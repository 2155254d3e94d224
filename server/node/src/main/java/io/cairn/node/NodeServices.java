package io.cairn.node;

import io.cairn.node.access.EmbeddedCallSampler;
import io.cairn.node.access.Security;
import io.cairn.node.admin.ClusterService;
import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.feed.ChangeFeedService;
import io.cairn.node.flow.Admission;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.kv.KvService;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.kv.expiry.Expiry;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.kv.read.SnapshotReadService;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Answers;
import io.cairn.node.request.CallContext;
import io.cairn.node.shard.IdleTimers;
import io.cairn.node.shard.Shards;
import io.cairn.node.status.HealthReporter;
import io.cairn.node.status.NodeView;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.node.trace.JvmPauses;
import io.cairn.node.trace.SlowCalls;
import io.cairn.node.transport.GoAwayPolicy;
import io.cairn.node.transport.LocalServer;
import io.cairn.node.transport.NettyTransport;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.protobuf.services.ProtoReflectionService;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds the services that clients call, and serves them on the network and within the process. */
final class NodeServices {
  private static final Logger LOG = LoggerFactory.getLogger(NodeServices.class);

  /** How long each server waits for its last answers when it stops its calls. */
  private static final long LAST_ANSWERS_MILLIS = 500;

  /**
   * While the node is idle, the timer that detects JVM pauses runs only once in this many periods.
   */
  private static final int PAUSE_PERIODS_AT_REST = 80;

  /**
   * The services that the rest of the start needs.
   *
   * @param commits takes part in transactions over several shards
   * @param admin answers the requests for status, for the shard map, and of operators
   */
  record Started(Commits commits, ClusterService admin) {}

  private final NettyTransport transport;
  private final Admission admission;
  private final NodeMetrics metrics;
  private final FailStop failStop;
  private volatile @Nullable LocalServer localServer;

  NodeServices(
      NettyTransport transport, Admission admission, NodeMetrics metrics, FailStop failStop) {
    this.transport = transport;
    this.admission = admission;
    this.metrics = metrics;
    this.failStop = failStop;
  }

  /**
   * Opens the services and begins to listen.
   *
   * @param parts gets the action that closes each part, as soon as that is open
   * @throws IOException if the node cannot listen at its address
   */
  Started start(NodeView node, OpenParts parts) throws IOException {
    NodeConfig config = node.config();
    Security security = node.security();
    ClusterNode cluster = node.cluster();
    Shards shards = node.shards();
    PeriodicTasks upkeep = node.upkeep();
    ReadPool pool = new ReadPool(config, failStop);
    parts.add(pool::close);
    upkeep.disk().watch(pool::checkStalls);
    upkeep.watchReaders(pool::busyNanos);
    CallContext callContext =
        new CallContext(
            shards,
            transport.lanes(),
            admission,
            new Answers(
                node.identity(),
                metrics,
                admission,
                cluster::clientAddressOrNull,
                shards.damage()::othersServe));
    SlowCalls slowCalls = security.access().slowCalls();
    parts.add(startPauseDetector(slowCalls.pauses(), shards.rest())::close);
    Commits commits = new Commits(callContext, pool, config, cluster.commitLinks(), slowCalls);
    parts.add(commits::close);
    Forwarder.Self self =
        new Forwarder.Self(
            node.identity().nodeId(),
            () -> localServer().newRelayChannel(),
            TlsFiles.ofCalls(security.tlsOrNull()));
    Forwarder forwarder = new Forwarder(callContext, self, metrics, failStop);
    KvService kv =
        new KvService(
            callContext,
            pool,
            metrics,
            config,
            commits,
            forwarder,
            cluster.backupNotes()::holdsLease);
    ChangeFeedService feed =
        new ChangeFeedService(callContext, node.identity(), config, metrics, failStop);
    parts.add(new Expiry(shards, metrics)::close);
    ClusterService service = new ClusterService(node, transport.lanes(), metrics);
    parts.add(service::close);
    upkeep.startScrub();
    parts.add(upkeep::stopScrub);
    // If the metadata lists this very process as failed although it runs, it may have a bad link to
    // some nodes. The forwarder is then told which nodes this one cannot reach although others can,
    // so that it finds a way to them through a third node before a call needs one.
    shards.onTick(() -> {
      NodeMetadata own = shards.table().metadata().nodes().get(self.nodeId());
      forwarder.onUnreached(
          own != null && !own.alive() && own.process().equals(node.directory().process())
              ? cluster.links().reachedOnlyByOthers(self.nodeId())
              : List.of());
    });
    // Plain gRPC stubs do not check the node's health, as Cairn's clients do. While the node cannot
    // serve, it sends them GOAWAY and ends their watches, so that a load balancer can give them
    // another node.
    GoAwayPolicy goAwayPolicy = new GoAwayPolicy();
    shards.onTick(() -> {
      List<String> reasons = cluster.servingProblems();
      if (goAwayPolicy.isDue(reasons, System.nanoTime())) {
        transport.dismissPlainStubs(); // first, so that a watch resumes on a new connection
        feed.dismissPlainStubs(reasons.getFirst());
      }
    });
    SnapshotReadService snapshotReads =
        new SnapshotReadService(forwarder, pool, metrics, config.limits());
    // Callers in this process get the key-value and feed services without forwarding, because they
    // use the Java client, which routes by itself. The network port, below, gets the variants that
    // forward calls to other nodes.
    localServer =
        new LocalServer(
            services(kv, snapshotReads, feed, service, node.healthReporter()),
            kv.localCalls(),
            new EmbeddedCallSampler(security.access(), self.nodeId()),
            config.limits().maxMessageBytes());
    parts.add(this::stopCalls);
    parts.add(forwarder::close);
    parts.add(kv::endPipelines);
    parts.add(feed::close);
    transport.start(
        services(
            kv.forwarding(forwarder, config.limits().maxScans()),
            snapshotReads,
            feed.forwarding(forwarder),
            service,
            node.healthReporter()),
        security,
        upkeep.files(),
        metrics.limits());
    return new Started(commits, service);
  }

  /**
   * Starts the timer that detects pauses of the process by running late. It has a thread of its
   * own, because no other work may delay it.
   */
  private NodeThread startPauseDetector(JvmPauses pauses, IdleTimers idleTimers) {
    NodeThread thread = new NodeThread("cairn-pauses", failStop);
    idleTimers.every(
        thread,
        JvmPauses.PERIOD_MILLIS,
        PAUSE_PERIODS_AT_REST,
        slept ->
            pauses.onTimer(System.nanoTime(), idleTimers.isResting() ? PAUSE_PERIODS_AT_REST : 1));
    return thread;
  }

  @SuppressWarnings("deprecation") // Many tools know only the older version of reflection.
  private List<BindableService> services(
      BindableService kv,
      SnapshotReadService snapshotReads,
      BindableService feed,
      ClusterService cluster,
      HealthReporter healthReporter) {
    return List.of(
        kv,
        snapshotReads,
        feed,
        cluster,
        healthReporter.service(),
        ProtoReflectionServiceV1.newInstance(),
        ProtoReflectionService.newInstance());
  }

  ManagedChannel newChannel() {
    return localServer().newChannel();
  }

  private LocalServer localServer() {
    return Objects.requireNonNull(localServer, "not started");
  }

  void awaitAnswers(long timeoutMillis) {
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

  /**
   * Ends the calls on the network and within the process. Any thread may call it, also during the
   * start.
   */
  void stopCalls() {
    transport.stopCalls(LAST_ANSWERS_MILLIS);
    LocalServer local = localServer;
    if (local != null) {
      local.stopCalls(LAST_ANSWERS_MILLIS);
    }
  }
}
