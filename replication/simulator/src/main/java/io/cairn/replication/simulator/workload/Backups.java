package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.simulator.check.CutTruth;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.CutStream;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.node.SimulatedProcess;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * Takes cuts at random times. Some overlap. Some leave out a node, as a command with an outdated
 * description of the cluster would. With {@link Trait#MOMENTS}, most are those of scans: they cut a
 * range, and read the stores at the bounds.
 */
public final class Backups {
  private final Cluster cluster;
  private final World world;
  private long cuts;
  private long busyUntilMicros;

  public Backups(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
  }

  public void start() {
    world.repeat(world.chance.between(20_000, 200_000), this::maybeBegin);
  }

  private void maybeBegin() {
    if (world.nowMicros() >= busyUntilMicros || world.chance.perMille(20)) {
      busyUntilMicros = world.nowMicros() + 1_000_000;
      new Attempt().begin();
    }
  }

  private KeySelection anyRange() {
    return Keys.select(
        Keys.range(
            world.chance.coin() ? "" : Keys.REGISTERS.get(world.chance.between(0, 3)),
            world.chance.coin() ? "" : Keys.REGISTERS.get(world.chance.between(4, 7))));
  }

  /** One cut. If a message is lost it never ends, and its pauses run out. */
  private final class Attempt {
    private final long number = ++cuts;
    private final long beganMicros = world.nowMicros();
    private final List<CutStream> streams = new ArrayList<>();
    private final List<Span> bounds = new ArrayList<>();
    private final boolean isScan = world.shape.has(Trait.MOMENTS) && world.chance.perMille(800);
    private final KeySelection keys = isScan ? anyRange() : KeySelection.ALL;
    private final List<CutTruth.Scanned> scanned = new ArrayList<>();
    private int silentNodes;
    private int confirmed;
    private boolean isDropped;

    void begin() {
      for (SimulatedNode node : cluster.machines()) {
        if (node.processOrNull() != null && !world.chance.perMille(30)) {
          silentNodes++;
          int slowMicros = world.chance.perMille(30) ? world.chance.between(1, 900_000) : 0;
          world.schedule(slowMicros, () -> world.network.deliver(() -> node.run(this::pause)));
        }
      }
    }

    private void pause(SimulatedProcess process) {
      CutStream stream =
          new CutStream(process, number, keys, () -> world.network.deliver(this::drop));
      streams.add(stream);
      stream.pause(this::read, named -> world.network.deliver(() -> onPaused(named)));
      if (isDropped) {
        resume(stream);
      }
    }

    private void read(Span bound, SimulatedStore store) {
      if (isScan) {
        scanned.add(
            new CutTruth.Scanned(bound, store.appliedOffset(), new TreeMap<>(store.entries())));
      }
    }

    private void onPaused(List<Span> named) {
      bounds.addAll(named);
      if (--silentNodes == 0 && !isDropped) {
        streams.forEach(this::resume);
      }
    }

    private void resume(CutStream stream) {
      world.network.deliver(() -> stream.resume(() -> world.network.deliver(this::onConfirmed)));
    }

    private void onConfirmed() {
      if (++confirmed < bounds.size() || isDropped) {
        return;
      }
      if (!Cut.covers(bounds, keys)) {
        drop();
        return;
      }
      Frontier cut = Frontier.of(bounds).within(keys);
      world.log(() -> "cut " + number + ": " + cut);
      world.count(isScan ? Event.MOMENTS_SCANNED : Event.BACKUP_CUTS);
      busyUntilMicros = 0;
      cluster.truth.cuts.onTaken(cut, scanned, beganMicros);
    }

    private void drop() {
      if (!isDropped) {
        isDropped = true;
        busyUntilMicros = 0;
        world.count(Event.BACKUP_CUTS_DROPPED);
        if (silentNodes > 0) {
          streams.forEach(this::resume);
        }
      }
    }
  }
}
