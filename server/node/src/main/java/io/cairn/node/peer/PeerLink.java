package io.cairn.node.peer;

import io.cairn.client.tls.Handshakes;
import io.cairn.node.thread.Round;
import io.cairn.peer.v1.Heartbeat;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream on which this node sends to another one. It reconnects until the link is closed.
 * Messages sent while it is disconnected are dropped, as the protocol allows. Any thread may send.
 *
 * <p>An address is only a hint. If nobody or another node answers there, the link tries the next
 * one.
 *
 * <p>Heartbeats have a second stream on the same connection, so that they do not wait behind large
 * records. The two streams end together.
 *
 * <p>The {@link Outbox} limits what is queued for a slow receiver. Heartbeats are dropped while
 * their stream is not ready.
 */
final class PeerLink implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);
  private static final long RECONNECT_MILLIS = 100;
  private static final long LAST_WORDS_MILLIS = 100;

  /**
   * How long to wait for the answer to the Hello. Another program may accept the connection and
   * stay silent.
   */
  private static final long GREETING_MILLIS = 5_000;

  /** As much as the pending writes may take, whose bytes most waiting messages share. */
  private static final long MAX_WAITING_BYTES = Runtime.getRuntime().maxMemory() / 6;

  private static final PeerMessage UNCHANGED =
      PeerMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setUnchanged(true)).build();

  private final int nodeId;
  private final Function<String, ManagedChannel> newChannel;
  private final Executor loop;
  private final Runnable wakeLoop = this::wakeLoop;
  private boolean isDrainPlanned; // guarded by this
  private final Runnable drain = this::drain;
  private final BooleanSupplier isReady = this::isReady;
  private final Hello hello;
  private final ScheduledExecutorService timer;
  private final PeerNetwork.Listener listener;

  private List<String> addresses; // guarded by this
  private String address; // the one being used, perhaps no longer listed; guarded by this
  private ManagedChannel channel; // to the address; guarded by this

  private @Nullable ClientCallStreamObserver<PeerMessage> stream; // guarded by this
  private @Nullable ClientCallStreamObserver<PeerMessage> heartbeats; // guarded by this
  private @Nullable ProcessId peer; // guarded by this
  private final Outbox outbox = new Outbox(MAX_WAITING_BYTES); // guarded by this
  private boolean takesBatches; // guarded by this
  private boolean takesUnchanged; // guarded by this
  private @Nullable PeerMessage lastHeartbeat; // guarded by this
  private boolean closed; // guarded by this
  private boolean nobodyThere; // guarded by this
  private @Nullable String stranger; // guarded by this
  private boolean hasLoggedOutage; // guarded by this

  /** The reason for the last failure, by address. */
  private final Map<String, String> problems = new LinkedHashMap<>(); // guarded by this

  /**
   * @param addresses possible addresses of the node, the likeliest first; at least one
   * @param loop the thread that writes to the channels
   */
  PeerLink(
      int nodeId,
      List<String> addresses,
      Function<String, ManagedChannel> newChannel,
      Executor loop,
      Hello hello,
      ScheduledExecutorService timer,
      PeerNetwork.Listener listener) {
    this.nodeId = nodeId;
    this.addresses = List.copyOf(addresses);
    this.newChannel = newChannel;
    this.loop = loop;
    this.hello = hello;
    this.timer = timer;
    this.listener = listener;
    address = addresses.get(0);
    channel = newChannel.apply(address);
  }

  synchronized String address() {
    return address;
  }

  synchronized ManagedChannel channel() {
    return channel;
  }

  /** Replaces the possible addresses of the node. An open connection stays. */
  synchronized void mayBeAt(List<String> newer) {
    addresses = List.copyOf(newer);
    problems.keySet().retainAll(newer);
  }

  void connect() {
    Attempt attempt;
    synchronized (this) {
      if (closed) {
        return;
      }
      attempt = new Attempt(address, channel);
    }
    attempt.open(attempt);
    later(attempt::expectGreeting, GREETING_MILLIS);
  }

  /**
   * Switches to the next address.
   *
   * @return true if all have been tried
   */
  private synchronized boolean tryNextAddress() {
    int next = addresses.indexOf(address) + 1;
    boolean triedAll = next == addresses.size();
    String other = addresses.get(triedAll ? 0 : next);
    if (!closed && !other.equals(address)) {
      try {
        ManagedChannel made = newChannel.apply(other);
        channel.shutdownNow();
        address = other;
        channel = made;
      } catch (RuntimeException notMade) { // for example because gRPC rejects the address
        problems.put(other, String.valueOf(notMade.getMessage()));
      }
    }
    return triedAll;
  }

  /** Returns false if there is no open stream to this process. */
  boolean send(ProcessId to, PeerMessage message) {
    return queue(to, message);
  }

  /** Sends to whichever process is connected. Returns false if none is. */
  boolean send(PeerMessage message) {
    return queue(null, message);
  }

  private synchronized boolean queue(@Nullable ProcessId to, PeerMessage message) {
    if (stream == null || (to != null && !to.equals(peer))) {
      return false;
    }
    outbox.add(message);
    Round.atEnd(wakeLoop); // each time, so that no sender depends on the round of another
    return true;
  }

  private synchronized void wakeLoop() {
    if (!isDrainPlanned && !closed) {
      isDrainPlanned = true;
      loop.execute(drain);
    }
  }

  private synchronized void drain() {
    isDrainPlanned = false;
    if (stream != null) {
      outbox.drain(takesBatches, isReady, stream::onNext);
    } else {
      outbox.clear();
    }
  }

  /** The last messages of a closed link do not wait. */
  private synchronized boolean isReady() {
    return closed || (stream != null && stream.isReady());
  }

  synchronized boolean isCongested() {
    return outbox.isCongested();
  }

  /** Drops the heartbeat if earlier ones still wait, or if no process is connected. */
  synchronized void sendHeartbeat(PeerMessage message) {
    if (heartbeats != null && heartbeats.isReady()) {
      heartbeats.onNext(
          takesUnchanged && Objects.equals(message, lastHeartbeat) ? UNCHANGED : message);
      lastHeartbeat = message;
    }
  }

  /** The reasons why the link is not connected, one sentence for each address. */
  synchronized List<String> problems() {
    return problems.entrySet().stream()
        .map(
            problem ->
                "Node "
                    + nodeId
                    + " at "
                    + problem.getKey()
                    + " cannot be reached: "
                    + problem.getValue())
        .toList();
  }

  /** True if no process listens at the address tried last, or its host name is unknown. */
  synchronized boolean isNobodyThere() {
    return nobodyThere;
  }

  /** Returns the refusal if a node of another cluster is at the address tried last, or null. */
  synchronized @Nullable String strangerOrNull() {
    return stranger;
  }

  /**
   * True if the connection was refused or the host is unknown. A connection that hangs or breaks
   * does not count: the process may still be there.
   */
  private static boolean isNobodyThere(Throwable failed) {
    for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnknownHostException
          || (cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException))) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void close() {
    List<ClientCallStreamObserver<PeerMessage>> open;
    ManagedChannel last;
    synchronized (this) {
      closed = true;
      drain();
      open = Stream.of(stream, heartbeats).filter(Objects::nonNull).toList();
      stream = null;
      heartbeats = null;
      last = channel;
    }
    open.forEach(StreamObserver::onCompleted);
    // Lets the last messages arrive, such as the notice that this node leaves.
    last.shutdown();
    try {
      last.awaitTermination(LAST_WORDS_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    last.shutdownNow();
  }

  private final class Attempt implements ClientResponseObserver<PeerMessage, Hello> {
    private final String at;
    private final ManagedChannel on;
    private volatile boolean greeted;
    private @Nullable ClientCallStreamObserver<PeerMessage> requests;

    Attempt(String at, ManagedChannel on) {
      this.at = at;
      this.on = on;
    }

    ClientCallStreamObserver<PeerMessage> open(StreamObserver<Hello> answers) {
      StreamObserver<PeerMessage> opened = PeerGrpc.newStub(on).stream(answers);
      opened.onNext(PeerMessage.newBuilder().setHello(hello).build());
      return (ClientCallStreamObserver<PeerMessage>) opened;
    }

    void expectGreeting() {
      if (!greeted) {
        cancel("nobody has answered for " + GREETING_MILLIS + " ms");
      }
    }

    /** Ends this attempt, so that the link reconnects. */
    private void cancel(String reason) {
      ClientCallStreamObserver<PeerMessage> made = requests;
      if (made != null) {
        made.cancel(reason, null);
      }
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<PeerMessage> requestStream) {
      requests = requestStream;
      requestStream.setOnReadyHandler(drain);
    }

    @Override
    public void onNext(Hello answer) {
      ProcessId process;
      try {
        process =
            PeerCodec.process(answer.getNodeId(), answer.getStoreId(), answer.getIncarnation());
      } catch (IllegalArgumentException malformed) {
        cancel("its greeting is malformed: " + malformed.getMessage());
        return;
      }
      greeted = true;
      synchronized (PeerLink.this) {
        if (closed) {
          return;
        }
        outbox.clear(); // they were meant for the previous connection
        takesBatches = answer.getTakesBatches();
        takesUnchanged = answer.getTakesUnchanged();
        lastHeartbeat = null;
        stream = requests;
        heartbeats = open(new HeartbeatAnswers());
        peer = process;
        problems.clear();
        nobodyThere = false;
        stranger = null;
        hasLoggedOutage = false;
      }
      LOG.info("Connected to {} at {}", process, at);
      listener.onConnected(process, at, answer);
    }

    @Override
    public void onError(Throwable failed) {
      Status status = Status.fromThrowable(failed);
      synchronized (PeerLink.this) {
        nobodyThere = isNobodyThere(failed);
        stranger = StrangerCheck.isRefusal(failed) ? status.getDescription() : null;
      }
      String handshake = Handshakes.failureOrNull(failed);
      ended(
          handshake == null ? String.valueOf(failed.getMessage()) : handshake,
          handshake != null || status.getCode() == Status.Code.FAILED_PRECONDITION);
    }

    @Override
    public void onCompleted() {
      ended("it closed the connection", false);
    }

    /**
     * @param isRefusal true if a node has answered, and the reason tells the operator what to do
     */
    private void ended(String reason, boolean isRefusal) {
      greeted = true; // no greeting is expected now
      ProcessId lost;
      boolean isNew;
      synchronized (PeerLink.this) {
        lost = peer;
        peer = null;
        stream = null;
        outbox.clear();
        if (heartbeats != null) {
          heartbeats.cancel(reason, null);
          heartbeats = null;
        }
        boolean hasChanged = !reason.equals(problems.put(at, reason));
        isNew = !hasLoggedOutage || (isRefusal && hasChanged);
        hasLoggedOutage = true;
        if (closed) {
          return;
        }
      }
      if (lost != null) {
        LOG.warn("The connection to {} at {} is lost: {}", lost, at, reason);
        listener.onDisconnected(lost);
      } else {
        if (isNew) {
          LOG.info("Node {} at {} cannot be reached: {}", nodeId, at, reason);
        }
        if (tryNextAddress()) {
          listener.onUnreachable(nodeId);
        }
      }
      channel().resetConnectBackoff();
      later(PeerLink.this::connect, RECONNECT_MILLIS);
    }

    /** Ends the attempt when its stream of heartbeats ends. */
    private final class HeartbeatAnswers implements StreamObserver<Hello> {
      @Override
      public void onNext(Hello alreadyKnown) {}

      @Override
      public void onError(Throwable failed) {
        abandon(String.valueOf(failed.getMessage()));
      }

      @Override
      public void onCompleted() {
        abandon("it closed the connection");
      }

      private void abandon(String reason) {
        synchronized (PeerLink.this) {
          if (stream != requests) {
            return;
          }
          stream = null; // a send on a cancelled stream would throw
        }
        cancel(reason);
      }
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the attempt handles its own failure
  private void later(Runnable task, long millis) {
    try {
      timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      LOG.debug("The node is stopping: its links no longer connect");
    }
  }
}
