package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.cluster.LinkStatus;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.State;
import io.cairn.replication.core.metadata.StandAside;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NetworkDescriptionTest {

  /** Otherwise a script could not forget a node right after it has stopped it. */
  @Test
  void aNodeThatHasJustStoppedDoesNotStandAside() {
    assertThat(standsAside(State.UNREACHABLE, State.UP)).isFalse();
    assertThat(standsAside(State.UNREACHABLE, State.UNHEARD)).isTrue();
    assertThat(standsAside(State.UP, State.UP)).isTrue();
  }

  private static boolean standsAside(State toNode, State fromNode) {
    LinkStatus links =
        new LinkStatus(
            Map.of(1, report(2, toNode), 2, report(1, fromNode)),
            Map.of(2, StandAside.Reason.BROKEN_LINK),
            Map.of(),
            true,
            true);
    return NetworkDescription.of(1, links, 0).containsAside(2);
  }

  private static LinkReport report(int peer, State state) {
    return new LinkReport(List.of(new LinkReport.Link(peer, state, 0, 0, false)), true, false, 0);
  }
}
