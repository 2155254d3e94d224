package io.cairn.replication.simulator.node;

import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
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

  private final Cluster cluster;
  private final World world;
  private final int self;
  private TcpConnection records;
  private TcpConnection heartbeats;
  private @Nullable TcpConnection attempt;
  private boolean connected;
  private boolean wasConnected;
  private long reconnectMicros;

  PeerLink(Cluster cluster, int self, int peer) {
    this.cluster = cluster;
    this.self = self;
    this.peer = peer;
    world = cluster.world;
    meter = new LinkMeter(peer);
    records = open(DEAD_MICROS);
    heartbeats = open(DEAD_MICROS);
  }

  private TcpConnection open(int timeoutMicros) {
    return new TcpConnection(world, self, peer, Route.Port.PEER, timeoutMicros);
  }

  void tick() {
    meter.tick(1);
    if (connected && (records.isBroken() || heartbeats.isBroken())) {
      connected = false;
      records.close();
      heartbeats.close();
      meter.onDisconnected();
      reconnectMicros = world.nowMicros() + RECONNECT_MICROS;
      cluster.member(self).onClosed(peer);
      boolean isSilent =
          world.network.route(self, peer).firewall(Route.Port.PEER) == Route.Firewall.DROP;
      world.schedule(
          isSilent ? KEEPALIVE_MICROS - DEAD_MICROS : 0, () -> cluster.member(peer).onClosed(self));
    } else if (attempt != null && attempt.isBroken()) {
      attempt = null;
      reconnectMicros = world.nowMicros() + RECONNECT_MICROS;
      cluster.member(self).suspect(peer);
    } else if (!connected && attempt == null && world.nowMicros() >= reconnectMicros) {
      TcpConnection greeting = open(GREETING_MICROS);
      attempt = greeting;
      greeting.send(() -> greeting.reply(this::onGreeted));
    }
  }

  private void onGreeted() {
    attempt = null;
    records = open(DEAD_MICROS);
    heartbeats = open(DEAD_MICROS);
    meter.onConnected(!wasConnected, cluster.parts.reportsLinks(peer));
    connected = true;
    wasConnected = true;
    cluster.member(self).onConnected(peer);
  }

  void send(long bytes, Runnable arrival) {
    if (connected) {
      records.send(bytes, arrival);
    }
  }

  void call(Consumer<Executor> request) {
    TcpConnection used = records;
    send(0, () -> request.accept(used::reply));
  }

  void sendHeartbeat(Runnable arrival) {
    if (connected) {
      heartbeats.send(arrival);
    }
  }

  /** Sends a probe, perhaps with this node's report, and a marker among the records. */
  void probe(@Nullable LinkReport report) {
    if (meter.maybeProbe()) {
      long sentMicros = world.nowMicros();
      TcpConnection used = heartbeats;
      used.send(
          () -> {
            cluster.member(peer).onProbe(self, report);
            used.reply(
                () -> meter.onEcho(world.nowMicros() - sentMicros, used.takeRetransmitted()));
          });
    }
    if (meter.maybeMark()) {
      call(back -> back.execute(meter::onMarkerEcho));
    }
  }
}
