package io.cairn.replication.core.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport.Distant;
import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.LinkReport.State;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Node 1 of five sends a burst, and the others send nothing. */
class LinkViewTest {
  private static final List<Integer> NODES = List.of(1, 2, 3, 4, 5);

  @Test
  void aBurstToTwoFaultyNodesExcusesNothing() {
    assertThat(during(Set.of(4, 5), Set.of(4, 5)).allowsForLoad()).isFalse();
  }

  /** Only its two followers get records, but all probes wait in its queue. */
  @Test
  void aBurstThatFillsTheSendersOwnLinkExcusesLosses() {
    assertThat(during(Set.of(4, 5), Set.of(2, 3, 4, 5)).allowsForLoad()).isTrue();
  }

  private static LinkView during(Set<Integer> backlogged, Set<Integer> delayed) {
    LinkView view = new LinkView();
    for (int from : NODES) {
      boolean sends = from == 1;
      List<Link> links =
          NODES.stream()
              .filter(to -> to != from)
              .map(to ->
                  new Link(
                      to,
                      State.UP,
                      sends && delayed.contains(to) ? 50_000 : 300,
                      0,
                      sends && backlogged.contains(to)))
              .toList();
      view.onReport(
          from, new LinkReport(links, true, Distant.UNSET, sends ? 3_750_000 : 0, Stalls.NONE));
    }
    view.tick(1);
    return view;
  }
}
