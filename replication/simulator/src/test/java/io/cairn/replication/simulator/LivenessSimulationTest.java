package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Transcript;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Demands progress while a fault of the network lasts. {@code -Dcairn.liveness.seeds=N} runs
 * another number of seeds, from {@code -Dcairn.first.seed}, and {@code
 * -Dcairn.liveness.graphs=4608} tries each graph with all places of the leaders and all firewall
 * rules. {@code -Dcairn.liveness.case=seed:7} or {@code graph:7} prints the transcript of one run.
 */
@Execution(ExecutionMode.CONCURRENT)
class LivenessSimulationTest {
  private static final int SEEDS = Integer.getInteger("cairn.liveness.seeds", 100);
  private static final int GRAPHS =
      Integer.getInteger("cairn.liveness.graphs", 3 * LastingFault.GRAPHS);
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);

  /** The graph in which nobody reaches node 1, although its own calls get out. */
  private static final int CLOSED_PORT = 0b010100;

  private static final Parts NO_LINK_REPORTS =
      new Parts() {
        @Override
        public boolean reportsLinks(int nodeId) {
          return false;
        }
      };

  @Test
  @Tag("slow")
  void aHealthyMajorityServesInEveryGraphOfThreeNodes() {
    assertAllPass(LongStream.range(0, GRAPHS).mapToObj(LivenessCase::graph));
  }

  @Test
  void aHealthyMajorityServesWhileAFaultLasts() {
    assertAllPass(LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS).mapToObj(LivenessCase::seed));
  }

  /**
   * A lost answer to a Join, ties that strand a shard, a second failure, sparse losses, a leader
   * that loses its followers' connections before any report says so, a drained leader whose only
   * successor stands aside, a burst from a leader whose links lose packets, and a slow controller
   * that sends in bursts.
   */
  @Test
  void rareFaultsAreSurvived() {
    assertAllPass(
        LongStream.of(
                857,
                2300,
                3091,
                5476,
                5683,
                8604,
                8870,
                36129,
                68275062707L,
                29179765862664L,
                1742133665514L)
            .mapToObj(LivenessCase::seed));
  }

  /** Outages that look like the queue of a burst, and links that do not return all at once. */
  @Test
  void flappingLinksMisleadNobody() {
    assertAllPass(
        LongStream.of(
                6958493564296L, 200000391, 300000633, 300013101, 300030793, 300001908, 700012269)
            .mapToObj(LivenessCase::seed));
  }

  /**
   * Slow disk reads in a small sample, a busy leader behind a long and behind a lossy link, thin
   * links that fill one after the other, a leader that may move again only after 18 s, losses after
   * a burst, a transaction that is under way at the end, and a split with a long read lease. In the
   * last, the busy leader is at the healthy end of a lossy link.
   */
  @Test
  void theChecksDemandNoMoreThanTheManualPromises() {
    assertAllPass(
        LongStream.of(
                15338792052054L, 20122, 23470, 24093, 26664, 31142, 35703, 700003048, 800000814)
            .mapToObj(LivenessCase::seed));
  }

  @Test
  void aClosedPortStopsTheClusterIfLinksAreNotReported() {
    assertFinds(NO_LINK_REPORTS, closedPorts(), "a healthy majority does not serve");
  }

  @Test
  void aBadLinkSlowsTheClusterIfLinksAreNotReported() {
    assertFinds(
        NO_LINK_REPORTS,
        LongStream.range(0, 200).mapToObj(LivenessCase::seed),
        "a healthy majority is slowed down");
  }

  @Test
  void aLeaderThatTrustsItsOwnViewEndsUpAlone() {
    Parts bug =
        new Parts() {
          @Override
          public boolean keepsMajority() {
            return false;
          }
        };
    assertFinds(
        bug,
        LongStream.range(0, LastingFault.GRAPHS).mapToObj(LivenessCase::graph),
        "the ISR has fallen below a majority");
  }

  @Test
  void aThinLinkIsFloodedIfEachJoinGetsANewWindow() {
    Parts bug =
        MutantMachine.parts(setup ->
            new MutantMachine(setup) {
              @Override
              public void step(Input input, Consumer<Effect> effects) {
                List<Effect> made = new ArrayList<>();
                super.step(input, effects.andThen(made::add));
                if (input instanceof Input.Received received
                    && received.message() instanceof PeerMessage.Join join) {
                  ackOfProbe(join, made)
                      .ifPresent(
                          ack -> super.step(new Input.Received(received.from(), ack), effects));
                }
              }
            });
    assertFinds(
        bug, LongStream.range(0, 50).mapToObj(LivenessCase::catchUp), "catching up has sent");
  }

  /** Returns an Ack that makes the leader give up the records in flight when it answers a Join. */
  private static Optional<PeerMessage.Ack> ackOfProbe(PeerMessage.Join join, List<Effect> made) {
    long end = -1;
    for (Effect effect : made) {
      if (effect instanceof Effect.Send send) {
        if (send.message() instanceof PeerMessage.JoinAnswer answer) {
          end = answer.commonEndOffset();
        } else if (end >= 0 && send.message() instanceof PeerMessage.Append probe) {
          return Optional.of(new PeerMessage.Ack(join.epoch(), 0, end, probe.round(), 0, 0));
        }
      }
    }
    return Optional.empty();
  }

  @Test
  void theSameSeedPrintsTheSameTranscript() {
    Transcript first = Transcript.whole();
    Transcript second = Transcript.whole();
    LivenessCase.seed(1).run(first);
    LivenessCase.seed(1).run(second);
    assertIterableEquals(first.text().lines().toList(), second.text().lines().toList());
  }

  @Test
  @EnabledIfSystemProperty(named = "cairn.liveness.case", matches = "(seed|graph):[0-9]+")
  void oneCase() {
    String[] words = System.getProperty("cairn.liveness.case").split(":", 2);
    long number = Long.parseLong(words[1]);
    Transcript whole = Transcript.whole();
    try {
      (words[0].equals("seed") ? LivenessCase.seed(number) : LivenessCase.graph(number)).run(whole);
    } finally {
      System.out.println(whole.text());
    }
  }

  private static Stream<LivenessCase> closedPorts() {
    return LongStream.range(0, 50)
        .mapToObj(i -> LivenessCase.graph(CLOSED_PORT + i * LastingFault.GRAPHS));
  }

  private static void assertFinds(Parts bug, Stream<LivenessCase> cases, String expected) {
    assertThat(
            failures(cases.map(each -> each.with(bug)))
                .filter(text -> text.contains(expected))
                .findFirst())
        .as(expected)
        .isPresent();
  }

  private static void assertAllPass(Stream<LivenessCase> cases) {
    assertThat(failures(cases.parallel()).toList())
        .as(
            "See a run's events with -Dtest=LivenessSimulationTest#oneCase"
                + " -Dcairn.liveness.case=seed:N")
        .isEmpty();
  }

  private static Stream<String> failures(Stream<LivenessCase> cases) {
    return cases.flatMap(each -> {
      try {
        each.run(Transcript.none());
        return Stream.empty();
      } catch (RuntimeException | AssertionError failure) {
        return Stream.of(each.name() + ": " + failure);
      }
    });
  }
}
