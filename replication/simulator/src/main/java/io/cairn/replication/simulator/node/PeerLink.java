package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.TcpConnection;
import io.cairn.replication.simulator.world.World;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The two connections that a node opens to the peer port of another in the liveness mode: one for
 * records, and one for heartbeats and probes. They end together, and the link then reconnects.
 * Messages are dropped meanwhile. The timeouts are those of the product's class of this name.
 */
final class PeerLink {
  private static final int KEEPALIVE_MICROS = 10_000_000;

  /** Four retransmissions take this long in a data centre. */
  private static final int DEAD_MICROS = 3_000_000;

  private static final int GREETING_MICROS = 5_000_000;
  private static final int RECONNECT_MICROS = 100_000;

  final int peer;
  final LinkMeter meter;

  private final MemberWiring owner;
  private final World world;
  private TcpConnection records;
  private TcpConnection heartbeats;
  private @Nullable TcpConnection attempt;

  /** The process that has answered last. */
  private @Nullable MemberWiring other;

  private boolean connected;
  private long reconnectMicros;

  PeerLink(MemberWiring owner, int peer) {
    this.owner = owner;
    this.peer = peer;
    world = owner.process.world;
    meter = new LinkMeter(peer);
    records = open(DEAD_MICROS);
    heartbeats = open(DEAD_MICROS);
  }

  private TcpConnection open(int timeoutMicros) {
    return new TcpConnection(world, owner.process.nodeId(), peer, Route.Port.PEER, timeoutMicros);
  }

  void maintain() {
    if (connected && (records.isBroken() || heartbeats.isBroken() || !other().process.isUp())) {
      disconnect(other());
    } else if (attempt != null && attempt.isBroken()) {
      attempt = null;
      reconnectMicros = world.nowMicros() + RECONNECT_MICROS;
      owner.member.onUnreachable(peer);
    } else if (!connected && attempt == null && world.nowMicros() >= reconnectMicros) {
      TcpConnection greeting = open(GREETING_MICROS);
      attempt = greeting;
      greeting.send(
          () -> {
            MemberWiring listener = owner.process.cluster.memberOrNull(peer);
            if (listener == null) {
              greeting.close();
            } else {
              greeting.reply(() -> owner.process.run(() -> onGreeted(listener)));
            }
          });
    }
  }

  private void disconnect(MemberWiring former) {
    connected = false;
    records.close();
    heartbeats.close();
    meter.onDisconnected();
    reconnectMicros = world.nowMicros() + RECONNECT_MICROS;
    onClosed(owner, former);
    Route route = world.network.route(owner.process.nodeId(), peer);
    boolean isSilent = route.firewall(Route.Port.PEER) == Route.Firewall.DROP;
    former.process.schedule(
        isSilent ? KEEPALIVE_MICROS - DEAD_MICROS : 0, () -> onClosed(former, owner));
  }

  private static void onClosed(MemberWiring end, MemberWiring lost) {
    end.links.to(lost.process.nodeId()).meter.onInterrupted(); // before a leader blames a follower
    end.process.hear(new Input.PeerDisconnected(lost.process.self()));
    end.member.onLost(lost.process.self());
  }

  private void onGreeted(MemberWiring listener) {
    attempt = null;
    records = open(DEAD_MICROS);
    heartbeats = open(DEAD_MICROS);
    meter.onConnected(other != listener, owner.process.cluster.parts.reportsLinks(peer));
    other = listener;
    connected = true;
    owner.process.hear(new Input.PeerConnected(listener.process.self()));
  }

  private MemberWiring other() {
    return Invariant.checkPresent(other, "a process has answered");
  }

  boolean isReplaced(ProcessId process) {
    return other != null && !other.process.self().equals(process);
  }

  void send(long bytes, Consumer<MemberWiring> arrival) {
    send(records, bytes, arrival);
  }

  /** The message waits while its receiver is paused, and is lost if that has ended. */
  private void send(TcpConnection connection, long bytes, Consumer<MemberWiring> arrival) {
    if (connected) {
      MemberWiring receiver = other();
      connection.send(bytes, () -> receiver.process.run(() -> arrival.accept(receiver)));
    }
  }

  void call(Consumer<Executor> request) {
    TcpConnection used = records;
    send(0, receiver -> request.accept(answer -> used.reply(() -> owner.process.run(answer))));
  }

  void sendHeartbeat(Consumer<MemberWiring> arrival) {
    send(heartbeats, 0, arrival);
  }

  /** Sends a probe, perhaps with this node's report, and perhaps a marker among the records. */
  void probe(@Nullable LinkReport report, boolean withMarker) {
    if (meter.maybeProbe()) {
      long sentMicros = world.nowMicros();
      TcpConnection used = heartbeats;
      Runnable onEcho =
          () -> meter.onEcho(world.nowMicros() - sentMicros, used.takeRetransmitted());
      sendHeartbeat(
          receiver -> {
            receiver.links.to(owner.process.nodeId()).meter.onHeard();
            if (report != null) {
              receiver.member.onLinks(owner.process.self(), report);
            }
            used.reply(() -> owner.process.run(onEcho));
          });
    }
    if (withMarker && meter.maybeMark()) {
      call(back -> back.execute(meter::onMarkerEcho));
    }
  }
}
