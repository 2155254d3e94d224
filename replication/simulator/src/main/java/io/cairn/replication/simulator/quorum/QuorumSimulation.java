package io.cairn.replication.simulator.quorum;

import io.cairn.replication.core.quorum.MemberLifecycle;
import io.cairn.replication.core.quorum.MemberState;
import io.cairn.replication.simulator.world.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * One seeded life of a metadata quorum with three or five members. It is founded in a storm of
 * faults, and goes through a second storm beside a lasting fault of the network. After each storm
 * every member must come back. In a third storm any number of disks is lost, so only safety is
 * checked.
 */
final class QuorumSimulation {

  private static final long STEP_MILLIS = 100;
  private static final long RECOVERY_MILLIS = 900_000;
  private static final long FOREVER_MILLIS = Integer.MAX_VALUE;

  private enum Fault {
    CRASH,
    CRASH_ALL,
    CUT,
    FULL_DISK,
    MAKE_COPY,
    WIPE,
    DAMAGE,
    LOST_FOLDER,
    OLD_COPY,
    FORGET
  }

  private enum LastingFault {
    ONE_WAY,
    PAIR,
    ISOLATION,
    LOSS,
    DELAY
  }

  record Note(long millis, int nodeId, String event) {}

  final Random random;
  final Set<Integer> ids = new TreeSet<>();
  final MemberNetwork network;
  final RaftModel raft;
  final List<Note> notes = new ArrayList<>();
  boolean isStormy;

  private final List<SimulatedMember> members = new ArrayList<>();
  private final Map<Integer, MemberDisk> copies = new TreeMap<>();
  private final Set<UUID> returnedCopies = new TreeSet<>();

  /** The member at which the network stays cut; 0 for none. */
  private int cutMember;

  private boolean isIsolated;

  QuorumSimulation(long seed, BiFunction<Integer, QuorumSimulation, SimulatedMember> newMember) {
    random = new Random(new SplittableRandom(seed).nextLong());
    IntStream.rangeClosed(1, seed % 2 == 0 ? 3 : 5).forEach(ids::add);
    network = new MemberNetwork(random);
    raft = new RaftModel(ids, members, network, random);
    ids.forEach(id -> members.add(newMember.apply(id, this)));
  }

  /** Throws a {@link Failure} if a promise is broken. */
  void run() {
    int minority = ids.size() / 2;
    storm(minority);
    recover();
    breakNetwork();
    storm(minority);
    recover();
    storm(ids.size() - 1);
  }

  private void storm(int mostUnsound) {
    isStormy = true;
    int latePercent = random.nextInt(20);
    network.latePercent += latePercent;
    int stepsPerFault = 3 + random.nextInt(30);
    for (int steps = random.nextInt(1_200); steps > 0; steps--) {
      if (random.nextInt(stepsPerFault) == 0) {
        inject(any(List.of(Fault.values())), any(members), mostUnsound);
      }
      step();
    }
    network.latePercent -= latePercent;
    isStormy = false;
  }

  private void inject(Fault fault, SimulatedMember member, int mostUnsound) {
    boolean harmsDisk = fault.compareTo(Fault.WIPE) >= 0;
    if (harmsDisk
        && members.stream().filter(each -> each.equals(member) || !isSound(each)).count()
            > mostUnsound) {
      return;
    }
    if (fault == Fault.LOST_FOLDER && member.disk.newestStarts.isEmpty()) {
      return; // until a first node has registered, nothing outside the folder can reveal its loss
    }
    note(member.id, "fault " + fault);
    switch (fault) {
      case CRASH -> member.crash();
      case CRASH_ALL -> {
        if (random.nextInt(4) == 0) {
          members.forEach(SimulatedMember::crash);
        }
      }
      case CUT -> network.cut(member.id, any(members).id, random.nextInt(15_000));
      case FULL_DISK -> member.fullUntilMillis = network.nowMillis() + random.nextInt(5_000);
      case MAKE_COPY -> copies.put(member.id, member.disk.copy());
      case WIPE -> member.wipe();
      case DAMAGE -> member.damage();
      case LOST_FOLDER -> {
        member.crash();
        member.disk.record = null;
        member.disk.log = null;
        member.disk.isDamaged = false;
      }
      case OLD_COPY -> {
        MemberDisk copy = copies.remove(member.id);
        if (copy != null) {
          member.crash();
          member.disk = copy;
          member.isCopy = true;
          returnedCopies.add(copy.storeId);
        }
      }
      case FORGET -> {
        member.crash();
        raft.forget(member.id);
      }
    }
  }

  /** Ratis votes only for members that it knows, so one that has missed a join is no help. */
  boolean isSound(SimulatedMember member) {
    return member.id != cutMember
        && raft.agreed().seats().contains(member.id)
        && member.log().seats().containsAll(raft.agreed().seats())
        && !member.disk.isDamaged
        && !wasCopied(member.disk);
  }

  private void breakNetwork() {
    LastingFault fault = any(List.of(LastingFault.values()));
    note(1, "lasting " + fault);
    switch (fault) {
      case ONE_WAY -> cutForever(1, 2);
      case PAIR -> {
        cutForever(2, 1);
        cutForever(1, 2);
      }
      case ISOLATION -> {
        isIsolated = true;
        ids.forEach(other -> cutForever(1, other));
      }
      case LOSS -> network.lossPercent = 10;
      case DELAY -> network.latePercent = 10;
    }
  }

  private void cutForever(int from, int to) {
    cutMember = from;
    network.cut(from, to, FOREVER_MILLIS);
  }

  private void recover() {
    long deadlineMillis = network.nowMillis() + RECOVERY_MILLIS;
    while (!members.stream().allMatch(this::isBack)) {
      if (network.nowMillis() > deadlineMillis) {
        throw new Failure(
            "not taken back: "
                + members.stream()
                    .filter(member -> !isBack(member))
                    .map(member -> member.id)
                    .toList());
      }
      step();
    }
  }

  private boolean isBack(SimulatedMember member) {
    return (isIsolated && member.id == cutMember)
        || (member.isIn(MemberState.SEATED)
            && raft.followsLeader(member)
            && member.process().equals(raft.agreed().registered().get(member.id)));
  }

  private void step() {
    network.advance(STEP_MILLIS);
    for (SimulatedMember member : members) {
      if ((network.nowMillis() + member.id * STEP_MILLIS) % MemberLifecycle.TICK_MILLIS == 0) {
        member.tick();
      }
    }
    raft.step(any(members));
  }

  SimulatedMember member(int id) {
    return members.get(id - 1);
  }

  MemberDisk newDisk() {
    return new MemberDisk(new UUID(random.nextLong(), random.nextLong()));
  }

  boolean wasCopied(MemberDisk disk) {
    return returnedCopies.contains(disk.storeId);
  }

  void note(int nodeId, String event) {
    notes.add(new Note(network.nowMillis(), nodeId, event));
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
