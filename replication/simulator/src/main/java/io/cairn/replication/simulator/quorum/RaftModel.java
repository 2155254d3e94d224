package io.cairn.replication.simulator.quorum;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.simulator.world.Failure;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A model of Raft's elections and seats, and the checks of its safety. An election or a commit is
 * one atomic step, which each member judges only by its own disk. So members that have forgotten
 * their logs can elect a second leader here, as they would in Raft.
 */
final class RaftModel {

  /**
   * The state that a log adds up to. Each election adds an entry, so the index also orders terms.
   */
  record Log(
      long index, Set<Integer> seats, Map<Integer, ProcessId> registered, Set<Integer> forgotten) {

    static Log empty(Set<Integer> seats) {
      return new Log(0, seats, Map.of(), Set.of());
    }

    Log next(Set<Integer> newSeats) {
      return new Log(index + 1, newSeats, registered, forgotten);
    }
  }

  private final List<SimulatedMember> members;
  private final MemberNetwork network;
  private final Random random;

  /** For each member, the newest entry that it has acknowledged. */
  private final Map<Integer, Long> promised = new TreeMap<>();

  private Log agreed;
  private @Nullable SimulatedMember leader;

  RaftModel(
      Set<Integer> founders, List<SimulatedMember> members, MemberNetwork network, Random random) {
    this.members = members;
    this.network = network;
    this.random = random;
    agreed = Log.empty(founders);
  }

  Log agreed() {
    return agreed;
  }

  boolean hasForgotten(SimulatedMember member) {
    boolean mayVote =
        agreed.seats().contains(member.id) || member.log().seats().contains(member.id);
    return mayVote && member.log().index() < promised.getOrDefault(member.id, 0L);
  }

  boolean followsLeader(SimulatedMember member) {
    return leader != null && agreed.seats().contains(member.id) && talk(leader, member);
  }

  /** Lets one member campaign, catch up, register or learn of its removal. */
  void step(SimulatedMember member) {
    if (leader != null && (!hasMajority(leader, agreed.seats()) || random.nextInt(300) == 0)) {
      leader = null;
    }
    if (!member.votes()) {
      return;
    }
    if (followsLeader(member)) {
      accept(member);
      if (random.nextInt(10) == 0) {
        maybeRegister(member);
      }
    } else if (member.log().seats().contains(member.id)) {
      if (leader != null && talk(leader, member)) {
        member.onRemoved();
      } else {
        campaign(member);
      }
    }
  }

  private void campaign(SimulatedMember candidate) {
    Log log = candidate.log();
    long votes =
        reached(candidate, log.seats())
            .filter(voter -> !followsLeader(voter))
            .map(SimulatedMember::log)
            .filter(own -> own.seats().contains(candidate.id) && own.index() <= log.index())
            .count();
    if (2 * votes > log.seats().size()) {
      if (log.index() != agreed.index()) {
        throw new Failure("two quorums: node " + candidate.id + " leads without the agreed log");
      }
      leader = candidate;
      commit(agreed.next(agreed.seats()));
    }
  }

  private void maybeRegister(SimulatedMember member) {
    if (!member.process().equals(agreed.registered().get(member.id))) {
      Map<Integer, ProcessId> registered = new TreeMap<>(agreed.registered());
      registered.put(member.id, member.process());
      commit(
          new Log(
              agreed.index() + 1,
              agreed.seats(),
              registered,
              without(agreed.forgotten(), member.id)));
    }
  }

  boolean vacate(SimulatedMember asked, int nodeId) {
    return asked.equals(leader) && commit(agreed.next(without(agreed.seats(), nodeId)));
  }

  /** A new member must catch up before it gets its seat. */
  boolean take(SimulatedMember asked, SimulatedMember joining) {
    return asked.equals(leader)
        && talk(asked, joining)
        && commit(agreed.next(with(agreed.seats(), joining.id)));
  }

  void forget(int nodeId) {
    Map<Integer, ProcessId> registered = new TreeMap<>(agreed.registered());
    registered.remove(nodeId);
    commit(
        new Log(
            agreed.index() + 1,
            without(agreed.seats(), nodeId),
            registered,
            with(agreed.forgotten(), nodeId)));
  }

  private boolean commit(Log next) {
    SimulatedMember proposer = leader;
    if (proposer == null
        || !hasMajority(proposer, agreed.seats())
        || !hasMajority(proposer, next.seats())) {
      return false;
    }
    agreed = next;

    reached(proposer, next.seats()).forEach(this::accept);
    return true;
  }

  private void accept(SimulatedMember member) {
    member.disk.log = agreed;
    if (!agreed.registered().isEmpty() && !agreed.registered().equals(member.disk.newestStarts)) {
      member.disk.newestStartsIndex = agreed.index();
      member.disk.newestStarts = agreed.registered();
    }
    promised.put(member.id, agreed.index());
  }

  void onEnded(SimulatedMember member) {
    if (member.equals(leader)) {
      leader = null;
    }
  }

  private boolean hasMajority(SimulatedMember from, Set<Integer> seats) {
    return 2 * reached(from, seats).count() > seats.size();
  }

  private Stream<SimulatedMember> reached(SimulatedMember from, Set<Integer> seats) {
    return members.stream().filter(to -> seats.contains(to.id) && talk(from, to));
  }

  private boolean talk(SimulatedMember a, SimulatedMember b) {
    return a.votes() && b.votes() && network.carries(a.id, b.id) && network.carries(b.id, a.id);
  }

  private static Set<Integer> with(Set<Integer> ids, int id) {
    Set<Integer> more = new TreeSet<>(ids);
    more.add(id);
    return more;
  }

  private static Set<Integer> without(Set<Integer> ids, int id) {
    Set<Integer> fewer = new TreeSet<>(ids);
    fewer.remove(id);
    return fewer;
  }
}
