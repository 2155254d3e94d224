package io.cairn.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClosedPortsTest {
  private final ClosedPorts ports =
      new ClosedPorts(
          IntStream.rangeClosed(2, 5)
              .mapToObj(id -> new NodeConfig.Member(id, new Address("n" + id, 7401), 7402))
              .toList());

  @Test
  void onlyARunningMemberIsNamedAndOnlyWhileItsPortIsClosed() {
    ports.onPeerPort(2, true);
    ports.onPeerPort(3, true);
    assertThat(after(2, Set.of(3, 4, 5))).as("it may be starting").isEmpty();
    assertThat(after(2, Set.of(3, 4, 5)))
        .singleElement()
        .asString()
        .contains("n3:7402", "Open TCP port 7402");
    assertThat(after(1, Set.of(4, 5))).isEmpty();
  }

  /** A problem would keep the next node from being started. */
  @Test
  void nobodyIsNamedBeforeAMajorityRuns() {
    ports.onPeerPort(2, true);
    assertThat(after(20, Set.of(2, 3, 4, 5))).isEmpty();
  }

  private List<String> after(int rounds, Set<Integer> unreached) {
    for (int round = 0; round < rounds; round++) {
      ports.onRound(unreached);
    }
    return ports.problems();
  }
}
