package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingAnswer.Founding;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClosedPortsTest {
  private static final FoundingAnswer VOTING =
      FoundingAnswer.newBuilder().setFounding(Founding.FOUNDING_WITH_ASKER).build();
  private static final FoundingAnswer STARTING = VOTING.toBuilder().setStarting(true).build();

  private final ClosedPorts ports =
      new ClosedPorts(
          IntStream.rangeClosed(2, 5)
              .mapToObj(id -> new NodeConfig.Member(id, new Address("n" + id, 7401), 7402))
              .toList());

  @Test
  void onlyARunningMemberIsNamedAndOnlyWhileItsPortIsClosed() {
    ports.onAnswer(2, VOTING);
    ports.onAnswer(3, VOTING);
    assertThat(after(2, Set.of(3, 4, 5))).as("it may be starting").isEmpty();
    assertThat(after(2, Set.of(3, 4, 5)))
        .singleElement()
        .asString()
        .contains("n3:7402", "Open TCP port 7402");
    assertThat(after(1, Set.of(4, 5))).isEmpty();
  }

  @Test
  void aRestartedMemberIsNotNamedForTheTimeBeforeItVotes() {
    ports.onAnswer(2, VOTING);
    ports.onAnswer(3, VOTING);
    ports.onAnswer(4, STARTING);
    assertThat(after(30, Set.of(4, 5))).isEmpty();

    ports.onAnswer(4, VOTING);
    assertThat(after(3, Set.of(4, 5))).as("the silence began while it was down").isEmpty();
    assertThat(after(1, Set.of(4, 5))).singleElement().asString().contains("n4:7402");
  }

  @Test
  void aMemberThatAnswersLateNowAndThenIsNotNamed() {
    ports.onAnswer(2, VOTING);
    ports.onAnswer(3, VOTING);
    for (int time = 0; time < 3; time++) {
      assertThat(after(3, Set.of(3, 4, 5))).isEmpty();
      assertThat(after(1, Set.of(4, 5))).isEmpty();
    }
  }

  /** A problem would keep the next node from being started. */
  @Test
  void nobodyIsNamedBeforeAMajorityRuns() {
    ports.onAnswer(2, VOTING);
    assertThat(after(20, Set.of(2, 3, 4, 5))).isEmpty();
  }

  private List<String> after(int rounds, Set<Integer> unreached) {
    for (int round = 0; round < rounds; round++) {
      ports.onRound(unreached);
    }
    return ports.problems();
  }
}
