package io.cairn.replication.simulator.node;

import io.cairn.replication.core.link.Dialer;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.TcpConnection;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The two connections that a node opens to the peer port of another in the liveness mode: one for
 * records, and one for heartbeats and probes. Messages are dropped while it is not connected. This
 * class does the I/O for the product's {@link Dialer}.
 */
final class PeerLink {
  private static final long DEAD_MICROS =
      TcpConnection.microsOfTimeouts(Dialer.DEAD_AFTER_TIMEOUTS);

  final int peer;
  final LinkMeter meter;

  private final MemberWiring owner;
  private final World world;
  private final Dialer dialer;
  private @Nullable Attempt attempt;

  /** The process that has answered last. */
  private @Nullable MemberWiring other;

  PeerLink(MemberWiring owner, int peer) {
    this.owner = owner;
    this.peer = peer;
    world = owner.process.world;
    meter = new LinkMeter(peer);
    dialer = new Dialer(owner.process::after, Attempt::new);
    owner.process.schedule(0, dialer::connect);
  }

  /** Notices what the operating system would report. */
  void maintain() {
    if (attempt != null && attempt.hasFailed()) {
      attempt.abandon("it is refused or closed");
    }
    dialer.maybeGiveUp();
  }

  private TcpConnection open(long timeoutMicros) {
    return new TcpConnection(world, owner.process.nodeId(), peer, Route.Port.PEER, timeoutMicros);
  }

  private final class Attempt implements Dialer.Attempt {
    private final TcpConnection connecting = open(1_000L * Dialer.CONNECT_MILLIS);
    private final TcpConnection records = open(DEAD_MICROS);
    private final TcpConnection heartbeats = open(DEAD_MICROS);

    /** Null until the first greeting is answered. */
    private @Nullable MemberWiring receiver;

    @Override
    public void begin() {
      attempt = this;
      connecting.send(() -> {
        MemberWiring listener = owner.process.cluster.memberOrNull(peer);
        if (listener == null) {
          connecting.close();
        } else {
          answer(listener, connecting, () -> onGreeted(listener));
        }
      });
    }

    private void answer(MemberWiring listener, TcpConnection on, Runnable then) {
      Runnable unlessEnded =
          () -> {
            if (attempt == this) {
              then.run();
            }
          };
      listener.process.run(() -> on.reply(() -> owner.process.run(unlessEnded)));
    }

    private void onGreeted(MemberWiring listener) {
      receiver = listener;
      other = listener;
      dialer.onGreeted();
      heartbeats.send(() -> answer(listener, heartbeats, () -> onOpen(listener.process)));
      owner.process.hear(new Input.PeerConnected(listener.process.self()));
    }

    private void onOpen(SimulatedProcess listener) {
      dialer.onGreeted();
      meter.onConnected(listener.self().incarnation());
    }

    boolean hasFailed() {
      return receiver == null
          ? connecting.isBroken()
          : records.isClosed() || heartbeats.isClosed() || !receiver.process.isUp();
    }

    @Override
    public boolean isDead() {
      return records.isBroken() || heartbeats.isBroken();
    }

    @Override
    public void abandon(String reason) {
      attempt = null;
      List.of(connecting, records, heartbeats).forEach(TcpConnection::close);
      meter.onDisconnected();
      MemberWiring lost = receiver;
      if (lost == null) {
        owner.member.onUnreachable(peer);
      } else {
        onClosed(owner, lost);
        // If no packet gets through, the other end notices only when its keepalive fails.
        Route route = world.network.route(owner.process.nodeId(), peer);
        boolean isSilent = route.firewall(Route.Port.PEER) == Route.Firewall.DROP;
        long keepaliveMicros = 1_000L * (Dialer.KEEP_ALIVE_MILLIS + Dialer.ANSWER_MILLIS);
        lost.process.schedule(
            isSilent ? keepaliveMicros - DEAD_MICROS : 0, () -> onClosed(lost, owner));
      }
      dialer.onEnded();
    }

    /** The message waits while its receiver is paused, and is lost if that has ended. */
    void send(TcpConnection on, long bytes, Consumer<MemberWiring> arrival) {
      MemberWiring to = receiver;
      if (to != null) {
        on.send(bytes, () -> to.process.run(() -> arrival.accept(to)));
      }
    }
  }

  private static void onClosed(MemberWiring end, MemberWiring lost) {
    end.links.to(lost.process.nodeId()).meter.onInterrupted(); // before a leader blames a follower
    end.process.hear(new Input.PeerDisconnected(lost.process.self()));
    end.member.onLost(lost.process.self());
  }

  boolean isReplaced(ProcessId process) {
    return other != null && !other.process.self().equals(process);
  }

  void send(long bytes, Consumer<MemberWiring> arrival) {
    if (attempt != null) {
      attempt.send(attempt.records, bytes, arrival);
    }
  }

  void call(Consumer<Executor> request) {
    if (attempt != null) {
      TcpConnection used = attempt.records;
      send(0, receiver -> request.accept(answer -> used.reply(() -> owner.process.run(answer))));
    }
  }

  void sendHeartbeat(Consumer<MemberWiring> arrival) {
    if (attempt != null) {
      attempt.send(attempt.heartbeats, 0, arrival);
    }
  }

  /** Sends a probe, perhaps with this node's report, and perhaps a marker among the records. */
  void probe(@Nullable LinkReport report, boolean withMarker) {
    if (attempt != null && meter.maybeProbe()) {
      long sentMicros = world.nowMicros();
      TcpConnection used = attempt.heartbeats;
      Runnable onEcho =
          () -> meter.onEcho(world.nowMicros() - sentMicros, used.takeRetransmitted());
      sendHeartbeat(receiver -> {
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
