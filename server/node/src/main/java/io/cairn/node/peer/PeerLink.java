package io.cairn.node.peer;

import com.google.protobuf.ByteString;
import io.cairn.client.tls.Handshakes;
import io.cairn.node.flow.Account;
import io.cairn.node.thread.Round;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.peer.v1.Probe;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.Scheduler;
import io.cairn.replication.core.link.Dialer;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The link on which this node sends to another one. Its {@link Dialer} reconnects it until it is
 * closed. Messages sent while it is disconnected are dropped, as the protocol allows. Any thread
 * may send.
 *
 * <p>Each {@link Attempt} to connect begins with an exchange of {@code Hello} messages, the
 * <i>greeting</i>. A connected link has a {@link PeerSession} with two streams, which end together:
 * the stream of records carries the shards' traffic, and the <i>control stream</i> carries
 * heartbeats and other urgent messages on a TCP connection of its own.
 *
 * <p>The link's {@link LinkMeter} judges its quality from two kinds of messages, which the other
 * node echoes. A <i>probe</i> travels on the control stream, and measures the network's round trip.
 * A <i>marker</i> is queued behind the records, and shows whether they are backing up.
 */
final class PeerLink implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);

  private static final long CLOSE_WAIT_MILLIS = 100;

  /**
   * Padding that fills a jumbo frame, and fits in TCP's initial window. The greeting has it, and so
   * do two probes a second unless the node is idle. A path that drops only large packets would
   * otherwise look healthy.
   */
  private static final ByteString PADDING = ByteString.copyFrom(new byte[9_216]);

  private final int nodeId;
  private final PeerAddresses addresses;
  private final Function<String, PeerConnection> newConnection;
  private final Executor loop;

  /** The memory budget for messages that wait to be sent. */
  private final Account backlog;

  private final Runnable wakeLoop = this::wakeLoop;
  private final Runnable drain = this::drain;
  private final Hello hello;
  private final Dialer dialer;
  private final PeerNetwork.Listener listener;

  /**
   * True if the last greeting came from a release that is too old to work with ({@link OldPeers}).
   */
  private volatile boolean isTooOld;

  // Guarded by this
  private final LinkMeter meter;
  private @Nullable PeerSession session;

  /** The other node's last accepted greeting, which outlasts the connection. */
  private Hello lastAnswer = Hello.getDefaultInstance();

  private long attempts;

  /** True while a task that hands the queued messages to gRPC waits on the event loop. */
  private boolean isDrainPlanned;

  /**
   * True while a task that measures the event loop's delay is queued there. The next two fields
   * hold when it was queued, and the longest delay so far.
   */
  private boolean isLoopAwaited;

  private long loopAwaitedNanos;
  private long longestLoopWaitNanos;
  private boolean closed;

  /** True if a failure was logged since the last greeting, so that retries do not repeat it. */
  private boolean hasLoggedOutage;

  /**
   * @param addresses possible addresses of the node, the likeliest first; at least one
   * @param loop the thread that writes to the channels
   */
  PeerLink(
      int nodeId,
      List<String> addresses,
      Function<String, PeerConnection> newConnection,
      Executor loop,
      Hello hello,
      Scheduler timer,
      Account backlog,
      PeerNetwork.Listener listener) {
    this.nodeId = nodeId;
    this.addresses = new PeerAddresses(nodeId, addresses, newConnection);
    this.newConnection = newConnection;
    this.loop = loop;
    this.backlog = backlog;
    this.hello = hello.toBuilder().setPadding(PADDING).build();
    this.listener = listener;
    dialer = new Dialer(timer, this::nextAttemptOrNull);
    meter = new LinkMeter(nodeId);
  }

  PeerAddresses addresses() {
    return addresses;
  }

  /** Returns the channel for calls outside the streams; null if the node is too old to be asked. */
  @Nullable ManagedChannel channelOrNull() {
    return isTooOld ? null : addresses.connection().channel();
  }

  /** Returns 0 if the node has never answered, or is no member of the metadata quorum. */
  synchronized int metadataPort() {
    return lastAnswer.getMetadataPort();
  }

  /** True if the process that last answered for this node is a different one. */
  synchronized boolean isReplaced(ProcessId process) {
    return lastAnswer.getNodeId() != 0 && lastAnswer.getIncarnation() != process.incarnation();
  }

  void connect() {
    dialer.connect();
  }

  private synchronized @Nullable Attempt nextAttemptOrNull() {
    return closed ? null : new Attempt(++attempts);
  }

  // Sending

  /**
   * Returns false if there is no open stream to the process.
   *
   * @param to null for whichever process is connected
   */
  synchronized boolean send(@Nullable ProcessId to, PeerMessage message) {
    if (session == null || (to != null && !to.equals(session.peer))) {
      return false;
    }
    session.send(message);
    // The wake-up is deferred until this thread has run all replicas that it has work for (its
    // round). Every sender asks for it, so that no message waits for another thread's round to end.
    Round.atEnd(wakeLoop);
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
    if (session != null) {
      session.drain();
    }
  }

  synchronized boolean isCongested() {
    return session != null && session.isCongested();
  }

  /** Drops the heartbeat if earlier ones still wait, or if no process is connected. */
  synchronized void sendHeartbeat(PeerMessage message) {
    if (session != null) {
      session.control.sendHeartbeat(message);
    }
  }

  // Measuring

  /** Advances the time, and replaces the connections if one of them is dead. */
  void tick(int ticks) {
    tellMeter(link -> link.tick(ticks));
    dialer.maybeGiveUp();
  }

  /**
   * Sends a probe on the control stream, if the link is connected. A probe that comes with a marker
   * and carries this node's report about its links is padded to a full TCP segment (see {@link
   * #PADDING}). It also times how long a task waits for this node's own event loop.
   *
   * @param withMarker true to queue a marker too, unless the last one is still unanswered
   */
  synchronized void probe(Probe.Builder probe, boolean withMarker) {
    PeerSession open = session;
    if (open != null && meter.maybeProbe()) {
      int fullBytes =
          withMarker && probe.hasReport() ? open.control.connection().segmentBytes() : 0;
      probe.setPadding(PADDING.substring(0, Math.min(fullBytes, PADDING.size())));
      long sentNanos = System.nanoTime();
      if (!isLoopAwaited) {
        isLoopAwaited = true;
        loopAwaitedNanos = sentNanos;
        loop.execute(this::onLoopReached);
      }
      open.control.send(PeerMessage.newBuilder().setProbe(probe.setSentNanos(sentNanos)).build());
      if (withMarker && open.maybeMark()) {
        wakeLoop();
      }
    }
  }

  private synchronized void onLoopReached() {
    longestLoopWaitNanos = takeLoopWaitNanos();
    isLoopAwaited = false;
  }

  /** Returns the longest time that a probe has waited for the loop since the last call. */
  synchronized long takeLoopWaitNanos() {
    long longest = longestLoopWaitNanos;
    longestLoopWaitNanos = 0;
    return isLoopAwaited ? Math.max(longest, System.nanoTime() - loopAwaitedNanos) : longest;
  }

  /** Sends an extra probe if the link has recently lost packets or its connection. */
  synchronized void probeIfLossy() {
    if (meter.hasLosses()) {
      probe(Probe.newBuilder(), false);
    }
  }

  synchronized void tellMeter(Consumer<LinkMeter> event) {
    event.accept(meter);
  }

  synchronized LinkReport.Link measurement(int timeoutTicks, boolean reachesMetadata) {
    return meter.report(timeoutTicks, reachesMetadata);
  }

  synchronized long takeSentBytes() {
    return session == null ? 0 : session.takeSentBytes();
  }

  @Override
  public void close() {
    PeerSession open;
    synchronized (this) {
      closed = true;
      open = session;
      session = null;
    }
    List<ManagedChannel> channels = new ArrayList<>(List.of(addresses.connection().channel()));
    if (open != null) {
      open.complete();
      channels.add(open.control.connection().channel());
    }
    // Lets the last messages arrive, such as the notice that this node leaves.
    channels.forEach(ManagedChannel::shutdown);
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_WAIT_MILLIS);
    try {
      for (ManagedChannel channel : channels) {
        channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /**
   * One attempt to connect, at one address. It opens the stream for records, and once the other
   * node has greeted, the control stream. It then receives the events of both streams until they
   * end.
   */
  private final class Attempt
      implements Dialer.Attempt,
          ClientResponseObserver<PeerMessage, Hello>,
          ControlStream.Listener {
    private final String address = addresses.address();
    private final PeerConnection recordConnection = addresses.connection();
    private final PeerMessage greeting;

    /**
     * True once no greeting is expected: the other node's was accepted, or the attempt has ended.
     */
    private volatile boolean greeted;

    /** True if this node has refused the other one, because its release is too old. */
    private volatile boolean hasRefused;

    private @Nullable ClientCallStreamObserver<PeerMessage> requests;

    /** The session that this attempt has opened, until it ends. Guarded by the link. */
    private @Nullable PeerSession opened;

    Attempt(long number) {
      greeting = PeerMessage.newBuilder().setHello(hello.toBuilder().setAttempt(number)).build();
    }

    @Override
    public void begin() {
      PeerGrpc.newStub(recordConnection.channel()).stream(this).onNext(greeting);
    }

    @Override
    public boolean isDead() {
      PeerSession open;
      synchronized (PeerLink.this) {
        open = opened;
      }
      return open != null && (recordConnection.isDead() || open.control.connection().isDead());
    }

    private ClientCallStreamObserver<PeerMessage> requests() {
      return Invariant.checkPresent(requests, "the stream was opened");
    }

    private boolean isOpen() {
      return opened != null && opened == session;
    }

    @Override
    public void abandon(String reason) {
      synchronized (PeerLink.this) {
        if (greeted && !isOpen()) {
          return;
        }
        session = null; // a send on a cancelled stream would throw
      }
      requests().cancel(reason, null);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<PeerMessage> requestStream) {
      requests = requestStream;
      requestStream.setOnReadyHandler(drain);
    }

    @Override
    public void onNext(Hello answer) {
      // On the stream of records, the first answer is the greeting. All later ones echo markers.
      if (!greeted) {
        onGreeting(answer);
        return;
      }
      synchronized (PeerLink.this) {
        if (opened != null) {
          opened.onMarkerEcho();
        }
      }
    }

    private void onGreeting(Hello answer) {
      ProcessId process;
      try {
        process =
            PeerCodec.process(answer.getNodeId(), answer.getStoreId(), answer.getIncarnation());
      } catch (IllegalArgumentException malformed) {
        requests().cancel("its greeting is malformed: " + malformed.getMessage(), null);
        return;
      }
      String refusal = OldPeers.refusalOrNull(answer);
      isTooOld = refusal != null;
      if (refusal != null) {
        hasRefused = true;
        requests().cancel(refusal, null);
        return;
      }
      synchronized (PeerLink.this) {
        greeted = true;
        if (closed) {
          return;
        }
        ControlStream control = new ControlStream(newConnection.apply(address), answer, this);
        opened = new PeerSession(process, requests(), control, meter, backlog);
        session = opened;
        lastAnswer = answer;
        hasLoggedOutage = false;
        addresses.onConnected();
        dialer.onGreeted();
        control.open(greeting);
      }
      LOG.info("Connected to {} at {}", process, address);
      listener.onConnected(process, address, answer);
    }

    @Override
    public void onControlOpen() {
      synchronized (PeerLink.this) {
        if (isOpen()) {
          dialer.onGreeted();
          meter.onConnected(lastAnswer.getIncarnation());
        }
      }
    }

    @Override
    public void onEcho(long roundTripMicros, boolean retransmitted) {
      tellMeter(link -> link.onEcho(roundTripMicros, retransmitted));
    }

    @Override
    public void onControlEnded(String reason) {
      abandon(reason);
    }

    @Override
    public void onError(Throwable failed) {
      addresses.onError(failed);
      String handshake = Handshakes.failureOrNull(failed);
      ended(
          handshake == null ? String.valueOf(failed.getMessage()) : handshake,
          handshake != null
              || hasRefused
              || Status.fromThrowable(failed).getCode() == Status.Code.FAILED_PRECONDITION);
    }

    @Override
    public void onCompleted() {
      ended("it closed the connection", false);
    }

    /**
     * Cleans up after the stream of records has ended, and lets the dialer plan the next attempt.
     * That goes to the same address if a session was lost, and otherwise to the next address.
     *
     * @param isRefusal true if a node has answered, and the reason tells the operator what to do
     */
    private void ended(String reason, boolean isRefusal) {
      PeerSession lost;
      boolean isNew;
      boolean triedAll = false;
      synchronized (PeerLink.this) {
        greeted = true; // no greeting is expected now
        lost = opened;
        opened = null;
        session = null;
        if (lost != null && !closed) { // otherwise close() is sending the rest
          lost.discard();
        }
        meter.onDisconnected();
        boolean hasChanged = addresses.onProblem(address, reason);
        isNew = !hasLoggedOutage || (isRefusal && hasChanged);
        hasLoggedOutage = true;
        if (closed) {
          if (lost != null) {
            lost.control.connection().channel().shutdown(); // its last messages may still leave
          }
          return;
        }
        if (lost != null) {
          addresses.connectAnew(address); // gRPC would reuse a connection that is dead
        } else {
          triedAll = addresses.tryNext();
        }
      }
      if (recordConnection.equals(addresses.connection())) {
        recordConnection.channel().resetConnectBackoff();
      } else {
        recordConnection.channel().shutdownNow();
      }
      if (lost != null) {
        lost.control.connection().channel().shutdownNow();
        LOG.warn("The connection to {} at {} is lost: {}", lost.peer, address, reason);
        listener.onDisconnected(lost.peer);
      } else if (isNew) {
        LOG.info("Node {} at {} cannot be reached: {}", nodeId, address, reason);
      }
      if (triedAll) {
        listener.onUnreachable(nodeId);
      }
      dialer.onEnded();
    }
  }
}
