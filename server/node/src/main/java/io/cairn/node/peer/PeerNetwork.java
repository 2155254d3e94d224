package io.cairn.node.peer;

import io.cairn.node.config.Address;
import io.cairn.node.data.AddressAdvice;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.ConnectionLimit;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.thread.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.cairn.peer.v1.ClockAnswer;
import io.cairn.peer.v1.ClockQuestion;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Probe;
import io.cairn.replication.core.Scheduler;
import io.cairn.replication.core.cluster.ClockExchange;
import io.cairn.replication.core.cluster.LinkHost;
import io.cairn.replication.core.link.Dialer;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The connections between this node and the others: a server that receives, and a {@link PeerLink}
 * that sends to each node.
 */
public final class PeerNetwork implements LinkHost, AutoCloseable {

  /**
   * Receives the events of the connections to other nodes. Called on network threads, so it must
   * not block.
   */
  public interface Listener {
    /**
     * @param address address at which it answered
     * @param hello its answer
     */
    void onConnected(ProcessId peer, String address, Hello hello);

    void onDisconnected(ProcessId peer);

    /** Called when the node answers at none of its addresses. */
    void onUnreachable(int nodeId);
  }

  static final int MAX_MESSAGE_BYTES = 256 << 20;

  private final @Nullable TlsFiles tls;
  private final ClusterIdCheck clusterIdCheck;
  private final PeerChannels channels;
  private final ClientPorts clientPorts;
  private final Scheduler timer;

  /** The memory budget for messages that wait to be sent, which all links share. */
  private final Account backlog;

  private final Listener listener;
  private final Map<Integer, PeerLink> links = new ConcurrentHashMap<>();
  private final AnswerBytes answerBytes = new AnswerBytes();

  /**
   * The greeting sent to other nodes: this process's identity, and the address at which they can
   * call it.
   */
  private volatile Hello hello;

  private @Nullable Server server;
  private boolean closed; // guarded by this

  public PeerNetwork(
      Hello hello,
      ClusterIdCheck clusterIdCheck,
      @Nullable TlsFiles tls,
      Scheduler timer,
      FailStop failStop,
      Account backlog,
      Listener listener) {
    this.hello = hello;
    this.tls = tls;
    this.clusterIdCheck = clusterIdCheck;
    channels = new PeerChannels(tls, failStop);
    clientPorts = new ClientPorts(failStop);
    this.timer = timer;
    this.backlog = backlog;
    this.listener = listener;
  }

  /**
   * Starts to receive from other nodes.
   *
   * @return the address on which it listens
   */
  public Address listen(Address address, BindableService service) {
    try {
      Server started =
          NettyServerBuilder.forAddress(address.resolve(), TlsFiles.ofPeerPort(tls))
              .bossEventLoopGroup(channels.loops())
              .workerEventLoopGroup(channels.loops())
              .channelFactory(
                  ConnectionLimit.of(
                      TlsFiles.listening(tls, "peer"), FileBudget.ofThisProcess().newPeerTable()))
              .directExecutor()
              .maxInboundMessageSize(MAX_MESSAGE_BYTES)
              .keepAliveTime(Dialer.KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS)
              .keepAliveTimeout(Dialer.ANSWER_MILLIS, TimeUnit.MILLISECONDS)
              .permitKeepAliveTime(1, TimeUnit.SECONDS)
              .permitKeepAliveWithoutCalls(true)
              .addService(service)
              .addStreamTracerFactory(answerBytes)
              .intercept(clusterIdCheck)
              .build()
              .start();
      server = started;
      return new Address(address.host(), started.getPort());
    } catch (IOException | IllegalArgumentException unusable) {
      throw new NodeStartException(
          "The address for other nodes ("
              + address
              + ") cannot be used: "
              + (unusable.getCause() == null ? unusable : unusable.getCause()).getMessage()
              + ". "
              + AddressAdvice.cure(
                  "peer-listen",
                  address,
                  "Is another node running there? Choose another peer-listen."),
          unusable);
    }
  }

  /**
   * Sets the address at which other nodes can call this one.
   *
   * @param metadataPort port of the metadata quorum on the same host; 0 if this node is not a
   *     member
   */
  public void introduce(Address self, int metadataPort) {
    hello = hello.toBuilder().setPeerAddress(self.toString()).setMetadataPort(metadataPort).build();
  }

  public Hello hello() {
    return hello;
  }

  /**
   * Opens and closes links, so that there is one to each of these nodes and to no others.
   *
   * @param addresses possible addresses of each node, the likeliest first
   */
  public synchronized void connect(Map<Integer, List<String>> addresses) {
    if (closed) {
      return;
    }
    for (Integer nodeId : List.copyOf(links.keySet())) {
      PeerLink link = links.get(nodeId);
      if (link != null && !addresses.containsKey(nodeId)) {
        links.remove(nodeId);
        link.close();
      }
    }
    addresses.forEach((nodeId, places) -> {
      PeerLink known = links.get(nodeId);
      if (known != null) {
        known.addresses().mayBeAt(places);
        return;
      }
      EventLoop loop = channels.loops().next();
      PeerLink link =
          new PeerLink(
              nodeId,
              places,
              address -> channels.open(loop, address, clusterIdCheck),
              loop,
              hello.toBuilder().setToNodeId(nodeId).build(),
              timer,
              backlog,
              listener);
      links.put(nodeId, link);
      link.connect();
    });
  }

  public ManagedChannel newChannel(String address) {
    return channels.open(address, clusterIdCheck);
  }

  /**
   * Like {@link #newChannel}, to the address at which a node is called now; null if there is none.
   */
  public @Nullable ManagedChannel newChannelOrNull(int nodeId) {
    PeerLink link = links.get(nodeId);
    return link == null ? null : newChannel(link.addresses().address());
  }

  /** Returns false if there is no open stream to exactly this process. */
  public boolean send(ProcessId to, PeerMessage message) {
    PeerLink link = links.get(to.nodeId());
    return link != null && link.send(to, message);
  }

  /** Returns false if there is no open stream to the node. */
  public boolean send(int nodeId, PeerMessage message) {
    PeerLink link = links.get(nodeId);
    return link != null && link.send(null, message);
  }

  public boolean isCongested(int nodeId) {
    PeerLink link = links.get(nodeId);
    return link != null && link.isCongested();
  }

  public void sendHeartbeat(int nodeId, PeerMessage message) {
    PeerLink link = links.get(nodeId);
    if (link != null) {
      link.sendHeartbeat(message);
    }
  }

  /** Runs the task on a network thread if the process answers a call, and otherwise never. */
  public void ifRunning(ProcessId process, Runnable task) {
    LongConsumer onAnswer =
        _ -> {
          if (!isReplaced(process)) {
            task.run();
          }
        };
    readClock(process.nodeId(), Dialer.ANSWER_MILLIS, onAnswer, () -> {});
  }

  /** See {@link ClockExchange.Host}. The callbacks run on a network thread, or at once. */
  public void readClock(int nodeId, long timeoutMillis, LongConsumer then, Runnable otherwise) {
    ClockQuestion question = ClockQuestion.newBuilder().setClusterId(hello.getClusterId()).build();
    PeerCalls.<ClockAnswer>call(
        this,
        nodeId,
        timeoutMillis,
        (stub, answer) -> stub.readClock(question, answer),
        (answer, _) -> {
          if (answer != null && answer.getNodeId() == nodeId) {
            then.accept(answer.getWallMillis());
          } else {
            otherwise.run();
          }
        });
  }

  /** The channel to a node, for calls outside the stream of messages; null if there is none. */
  @Nullable Channel channelOrNull(int nodeId) {
    PeerLink link = links.get(nodeId);
    return link == null ? null : link.channelOrNull();
  }

  @Override
  public void tick(int ticks) {
    links.values().forEach(link -> link.tick(ticks));
  }

  @Override
  public void probe(@Nullable LinkReport report, boolean withMarkers) {
    Probe.Builder probe = Probe.newBuilder();
    if (report != null) {
      probe.setReport(LinkCodec.encode(report));
    }
    links.values().forEach(link -> link.probe(probe, withMarkers));
  }

  @Override
  public void probeLossyLinks() {
    links.values().forEach(PeerLink::probeIfLossy);
  }

  /** Passes an event of a node's connection to this one to the meter of their link. */
  public void tellMeter(int nodeId, Consumer<LinkMeter> event) {
    PeerLink link = links.get(nodeId);
    if (link != null) {
      link.tellMeter(event);
    }
  }

  @Override
  public List<LinkReport.Link> measurements(int timeoutTicks, IntPredicate reachesMetadata) {
    return new TreeMap<>(links)
        .entrySet().stream()
            .map(link ->
                link.getValue().measurement(timeoutTicks, reachesMetadata.test(link.getKey())))
            .toList();
  }

  @Override
  public long takeSentBytes() {
    return answerBytes.sum.getAndSet(0)
        + links.values().stream().mapToLong(PeerLink::takeSentBytes).sum();
  }

  @Override
  public long takeLoopWaitNanos() {
    return links.values().stream().mapToLong(PeerLink::takeLoopWaitNanos).max().orElse(0);
  }

  @Override
  public boolean maybeCheckClientPorts(List<String> addresses, long timeoutMillis) {
    return clientPorts.maybeCheck(addresses, timeoutMillis);
  }

  @Override
  public boolean isClientPortClosed(String address) {
    return clientPorts.isClosed(address);
  }

  @Override
  public boolean isReplaced(ProcessId process) {
    PeerLink link = links.get(process.nodeId());
    return link != null && link.isReplaced(process);
  }

  /** The metadata port of each member that has answered. */
  public Map<Integer, Integer> metadataPorts() {
    Map<Integer, Integer> ports = new TreeMap<>();
    links.forEach((nodeId, link) -> ports.put(nodeId, link.metadataPort()));
    ports.values().removeIf(port -> port == 0);
    return ports;
  }

  /** The nodes at whose address no process listens. */
  public Set<Integer> absent() {
    Set<Integer> absent = new HashSet<>();
    links.forEach((nodeId, link) -> {
      if (link.addresses().isNobodyThere()) {
        absent.add(nodeId);
      }
    });
    return absent;
  }

  /**
   * Returns the refusal if a node of another cluster answers at the given node's address, or null.
   */
  public @Nullable String strangerOrNull(int nodeId) {
    PeerLink link = links.get(nodeId);
    return link == null ? null : link.addresses().strangerOrNull();
  }

  /** Returns a sentence for each address that cannot be reached, mapped to the id of its node. */
  public Map<String, Integer> unreachable() {
    Map<String, Integer> problems = new TreeMap<>();
    links.forEach(
        (nodeId, link) -> link.addresses().problems().forEach(one -> problems.put(one, nodeId)));
    return problems;
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    links.values().forEach(PeerLink::close);
    links.clear();
    clientPorts.close();
    Server started = server;
    if (started != null) {
      started.shutdownNow();
      try {
        started.awaitTermination(5, TimeUnit.SECONDS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Call it after {@link #close}, when nobody uses a link's channel any more. */
  public void endThreads() {
    channels.close();
  }

  /** Counts the bytes of this server's answers, which are mostly snapshots. */
  private static final class AnswerBytes extends ServerStreamTracer.Factory {
    private final AtomicLong sum = new AtomicLong();

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
      return new ServerStreamTracer() {
        @Override
        public void outboundWireSize(long bytes) {
          sum.addAndGet(bytes);
        }
      };
    }
  }
}
