package io.cairn.replication.simulator.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.quorum.FoundingRecord;
import io.cairn.replication.core.quorum.MemberLifecycle;
import io.cairn.replication.core.quorum.MemberState;
import io.cairn.replication.simulator.world.Failure;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

class QuorumSimulationTest {

  private static final int MIN_SEEDS = 300;

  @Test
  void noVoteIsForgottenAndEveryMemberComesBack() {
    int seeds = Math.max(MIN_SEEDS, Integer.getInteger("cairn.seeds", 0));
    Set<String> events = run(Long.getLong("cairn.first.seed", 0), seeds, SimulatedMember::new);

    assertThat(events)
        .contains(
            "OLD_COPY", "FORGOTTEN", "full disk at write", "REPLACED", "REMOVED -> RECORDING");
    for (String effect : List.of("ask", "vacate", "take", "write", "discard", "start")) {
      assertThat(events).contains("crash after " + effect);
    }
  }

  @Test
  void aLateRequestForASeatDoesNotUndoTheVacating() {
    Set<String> events =
        run(
            0,
            50,
            (nodeId, simulation) ->
                new SimulatedMember(nodeId, simulation) {
                  @Override
                  public boolean write(FoundingRecord record, String randomId) {
                    // The member then holds a seat without voting, which counts as a lost disk.
                    if (world.ids.stream()
                            .allMatch(to -> to == id || world.isSound(world.member(to)))
                        && world.ids.stream()
                            .anyMatch(to -> world.raft.take(world.member(to), this))) {
                      world.note(id, "late seat");
                    }
                    return super.write(record, randomId);
                  }
                });

    assertThat(events).contains("late seat");
  }

  @Test
  void aSeedAlwaysTellsTheSameStory() {
    QuorumSimulation first = new QuorumSimulation(7, SimulatedMember::new);
    QuorumSimulation second = new QuorumSimulation(7, SimulatedMember::new);
    first.run();
    second.run();
    assertThat(first.notes).isNotEmpty().isEqualTo(second.notes);
  }

  @Test
  void findsARemovedFounderThatWaitsToBeKnown() {
    assertFound(
        "not taken back",
        (nodeId, simulation) ->
            new SimulatedMember(nodeId, simulation) {
              @Override
              public boolean wasRegistered() {
                return isIn(MemberState.REMOVED) || super.wasRegistered();
              }
            });
  }

  @Test
  void findsAReplacedDiskThatVotesAgain() {
    assertFound(
        "has forgotten a vote",
        (nodeId, simulation) ->
            new SimulatedMember(nodeId, simulation) {
              @Override
              MemberLifecycle.Disk inspectDisk() {
                MemberLifecycle.Disk found = super.inspectDisk();
                return new MemberLifecycle.Disk(
                    found.record(), found.hasRaftFiles(), found.hasTakenPart(), 0, found.starts());
              }
            });
  }

  @Test
  void findsAMemberThatKeepsItsSeatWithAnEmptyLog() {
    assertFound(
        "has forgotten a vote",
        (nodeId, simulation) ->
            new SimulatedMember(nodeId, simulation) {
              @Override
              public void vacateSeat(int asked, long round) {
                soon(member -> member.onVacated(round, ""));
              }
            });
  }

  @Test
  void findsWipedDisksThatFoundASecondQuorum() {
    assertFound(
        "two quorums",
        (nodeId, simulation) ->
            new SimulatedMember(nodeId, simulation) {
              @Override
              MemberLifecycle.Disk inspectDisk() {
                if (disk.record == null) {
                  disk.record = new FoundingRecord(false, Map.of());
                }
                return super.inspectDisk();
              }

              @Override
              void checkMemory() {} // it would report the fault first
            });
  }

  private static void assertFound(
      String failure, BiFunction<Integer, QuorumSimulation, SimulatedMember> planted) {
    assertThatThrownBy(() -> run(0, 2_000, planted))
        .cause()
        .isInstanceOf(Failure.class)
        .hasMessageContaining(failure);
  }

  private static Set<String> run(
      long firstSeed, int seeds, BiFunction<Integer, QuorumSimulation, SimulatedMember> members) {
    Set<String> events = new TreeSet<>();
    for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
      QuorumSimulation simulation = new QuorumSimulation(seed, members);
      List<QuorumSimulation.Note> notes = simulation.notes;
      try {
        simulation.run();
      } catch (Failure | Invariant.Violation failure) {
        throw new AssertionError(
            "-Dcairn.first.seed="
                + seed
                + " ends with "
                + notes.subList(Math.max(0, notes.size() - 100), notes.size()),
            failure);
      }
      notes.forEach(note -> events.add(note.event()));
    }
    return events;
  }
}
