package io.cairn.replication.simulator.quorum;

import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.quorum.FoundingRecord;
import io.cairn.replication.core.quorum.MemberAnswer;
import io.cairn.replication.core.quorum.MemberHost;
import io.cairn.replication.core.quorum.MemberLifecycle;
import io.cairn.replication.core.quorum.MemberState;
import io.cairn.replication.simulator.world.Failure;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A machine that runs the product's {@link MemberLifecycle}, and may crash after each of its
 * effects.
 */
class SimulatedMember implements MemberHost {

  private static final class Crash extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  final int id;
  final QuorumSimulation world;
  MemberDisk disk;
  long fullUntilMillis;

  /** True from the return of an old copy until its log is discarded or has proved complete. */
  boolean isCopy;

  @Nullable MemberLifecycle life;
  private long incarnation;
  private long startMillis;
  private boolean runsRaft;
  private boolean isRevealed;

  /** The members that have answered this process, and knew nothing that would reveal a copy. */
  private final Set<Integer> unaware = new TreeSet<>();

  SimulatedMember(int id, QuorumSimulation world) {
    this.id = id;
    this.world = world;
    disk = world.newDisk();
  }

  ProcessId process() {
    return new ProcessId(id, disk.storeId, incarnation);
  }

  RaftModel.Log log() {
    return disk.log == null ? RaftModel.Log.empty(Set.of()) : disk.log;
  }

  boolean votes() {
    return runsRaft && hasSpace();
  }

  boolean isIn(MemberState state) {
    return life != null && life.state() == state;
  }

  private boolean hasSpace() {
    return world.network.nowMillis() >= fullUntilMillis;
  }

  /** Ticks, or sooner or later starts a process, as a service manager would. */
  void tick() {
    if (life == null && world.random.nextInt(5) == 0) {
      disk.starts.add(++incarnation);
      startMillis = world.network.nowMillis();
      unaware.clear();
      isRevealed = false;
      life =
          new MemberLifecycle(
              world.ids.stream().filter(other -> other != id).toList(), inspectDisk(), 1_000, this);
    }
    input(incarnation, MemberLifecycle::tick);
  }

  MemberLifecycle.Disk inspectDisk() {
    return new MemberLifecycle.Disk(
        disk.record,
        disk.log != null,
        !disk.newestStarts.isEmpty(),
        disk.registeredVersion(process()),
        Set.copyOf(disk.starts));
  }

  private void input(long ofIncarnation, Consumer<MemberLifecycle> input) {
    try {
      if (life != null && ofIncarnation == incarnation) {
        input.accept(life);
      }
    } catch (Crash crash) {
      crash();
    }
  }

  void soon(Consumer<MemberLifecycle> input) {
    long process = incarnation;
    world.network.after(1, () -> input(process, input));
  }

  void crash() {
    world.note(id, "crashes");
    life = null;
    endRaft();
  }

  void wipe() {
    crash();
    disk = world.newDisk();
    isCopy = false;
  }

  void damage() {
    disk.isDamaged = disk.log != null;
    if (runsRaft) {
      endRaft();
      soon(MemberLifecycle::onDamaged);
    }
  }

  void onRemoved() {
    endRaft();
    soon(MemberLifecycle::onRemoved);
  }

  private void endRaft() {
    runsRaft = false;
    world.raft.onEnded(this);
  }

  private void maybeCrashAfter(String effect, int rarity) {
    if (world.isStormy && world.random.nextInt(rarity) == 0) {
      world.note(id, "crash after " + effect);
      throw new Crash();
    }
  }

  @Override
  public void ask(int nodeId) {
    ProcessId asker = process();
    world.network.<MemberAnswer>call(
        id,
        nodeId,
        5_000,
        () -> world.member(nodeId).answer(asker),
        reply -> reply.ifPresent(answer -> input(asker.incarnation(), to -> hear(to, answer))));
    maybeCrashAfter("ask", 300);
  }

  private Optional<MemberAnswer> answer(ProcessId asker) {
    return Optional.ofNullable(life)
        .map(running ->
            new MemberAnswer(
                new IsrMember(id, disk.storeId),
                running.foundingFor(new IsrMember(asker.nodeId(), asker.storeId())),
                runsRaft && log().forgotten().contains(asker.nodeId()),
                disk.newestStartOf(asker),
                disk.replacedVersion(asker),
                "",
                "",
                FeatureLevel.CLUSTER_ID));
  }

  private void hear(MemberLifecycle listener, MemberAnswer answer) {
    long registered = disk.registeredVersion(process());
    boolean reveals =
        answer.newestStart() == 0
            ? registered != 0 && answer.replacedVersion() > registered
            : !disk.starts.contains(answer.newestStart());
    isRevealed |= reveals;
    if (!reveals) {
      unaware.add(answer.from().nodeId());
    }

    listener.onAnswer(answer);
  }

  @Override
  public void vacateSeat(int nodeId, long round) {
    long process = incarnation;
    world.network.<Boolean>call(
        id,
        nodeId,
        20_000,
        () -> Optional.of(world.raft.vacate(world.member(nodeId), id)),
        reply ->
            input(
                process,
                reply.orElse(false)
                    ? to -> to.onVacated(round, "")
                    : to -> to.onNotVacated(round)));
    maybeCrashAfter("vacate", 20);
  }

  @Override
  public void takeSeat(int nodeId) {
    world.network.<Boolean>call(
        id,
        nodeId,
        20_000,
        () -> Optional.of(world.raft.take(world.member(nodeId), this)),
        reply -> {});
    maybeCrashAfter("take", 40);
  }

  @Override
  public boolean write(FoundingRecord record, String randomId) {
    return onDisk("write", () -> disk.record = record);
  }

  @Override
  public boolean discardRaft() {
    endRaft();
    return onDisk(
        "discard",
        () -> {
          disk.log = null;
          disk.isDamaged = false;
          isCopy = false;
        });
  }

  @Override
  public boolean startRaft(boolean joins) {
    return onDisk(
        "start",
        () -> {
          if (disk.isDamaged) {
            soon(MemberLifecycle::onDamaged);
            return;
          }
          if (disk.log == null) {
            disk.log = RaftModel.Log.empty(joins ? Set.of() : world.ids);
          }
          checkMemory();
          runsRaft = true;
        });
  }

  /**
   * The protocol cannot reveal a copy if those that answer know of nothing newer, or if its check
   * times out. The simulation counts that, and takes the copy away.
   */
  void checkMemory() {
    if (!world.raft.hasForgotten(this)) {
      isCopy = false;
      return;
    }
    boolean hasTimedOut =
        world.network.nowMillis() - startMillis
            >= MemberLifecycle.UNCHECKED_TICKS * MemberLifecycle.TICK_MILLIS;
    if (!isCopy || isRevealed || (unaware.size() < world.ids.size() / 2 && !hasTimedOut)) {
      throw new Failure("node " + id + " votes with a disk that has forgotten a vote");
    }
    world.note(id, hasTimedOut ? "copy passes by timeout" : "copy passes unnoticed");
    wipe();
    throw new Crash();
  }

  private boolean onDisk(String effect, Runnable change) {
    if (!hasSpace()) {
      world.note(id, "full disk at " + effect);
      return false;
    }
    change.run();
    maybeCrashAfter(effect, 8);
    return true;
  }

  @Override
  public void stop(Stop reason, String detail) {
    world.note(id, reason.name());
    if (reason == Stop.OLD_COPY) {
      if (!world.wasCopied(disk)) {
        throw new Failure("node " + id + " takes its only disk for an old copy");
      }
      wipe(); // as the message advises
    }
    throw new Crash();
  }

  @Override
  public void report(Notice notice, String detail) {
    world.note(id, notice.name());
  }

  @Override
  public void onTransition(MemberState from, MemberState to) {
    world.note(id, from + " -> " + to);
  }

  @Override
  public boolean hasSeat() {
    return votes() && log().seats().contains(id);
  }

  @Override
  public boolean knowsController() {
    return world.raft.followsLeader(this);
  }

  @Override
  public boolean wasRegistered() {
    return disk.newestStartOf(process()) != 0;
  }

  @Override
  public String idOfFounders(Collection<MemberAnswer> answers) {
    return "";
  }
}
