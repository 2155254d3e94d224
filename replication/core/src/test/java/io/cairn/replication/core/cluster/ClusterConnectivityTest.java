package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The contact of node 1 with a cluster whose only shard node 2 leads. */
class ClusterConnectivityTest {
  private static final ClusterMetadata METADATA =
      ReadinessTest.metadata(true, ReadinessTest.shard(2, 2, 3));
  private static final LinkStatus WELL =
      new LinkStatus(Map.of(), Map.of(), Set.of(), true, true, 0);
  private static final LinkStatus ELECTING =
      new LinkStatus(Map.of(), Map.of(), Set.of(), false, true, 0);
  private static final LinkStatus ISOLATED =
      new LinkStatus(Map.of(), Map.of(), Set.of(), false, false, 0);

  private final ClusterConnectivity connectivity = new ClusterConnectivity();

  private String at(int second, LinkStatus links) {
    long nanos = TimeUnit.SECONDS.toNanos(second);
    boolean serves = connectivity.cutOffReasons(1, links, METADATA, nanos).isEmpty();
    boolean isCurrent = connectivity.outdatedReasons(1, links, METADATA, nanos).isEmpty();
    return (serves ? "serves" : "cut off") + (isCurrent ? "" : ", outdated");
  }

  @Test
  void anIsolatedNodeStopsServingUntilItIsBack() {
    assertThat(at(0, ISOLATED)).as("no grace at the start").isEqualTo("cut off, outdated");
    assertThat(at(1, WELL)).isEqualTo("serves");
    assertThat(at(60, ISOLATED)).isEqualTo("serves");
    assertThat(at(62, ISOLATED)).isEqualTo("cut off, outdated");
    assertThat(at(63, WELL)).isEqualTo("serves");
  }

  @Test
  void anElectionChangesNothingUnlessItLasts() {
    at(0, WELL);
    assertThat(at(1, ELECTING)).isEqualTo("serves");
    assertThat(at(2, ELECTING)).isEqualTo("serves");
    assertThat(at(3, ELECTING)).isEqualTo("serves, outdated");
  }

  @Test
  void aNodeThatStandsAsideServesIfItReachesTheLeaders() {
    at(0, broken(3, 1));
    assertThat(at(10, broken(3, 1))).isEqualTo("serves");
    at(11, broken(2, 2));
    assertThat(at(20, broken(2, 2))).as("the other end gives way").isEqualTo("serves");
    at(21, broken(2, 1));
    assertThat(at(23, broken(2, 1))).isEqualTo("cut off, outdated");
  }

  @Test
  void aClosedClientPortFailsNoProbe() {
    LinkReport.Link link = new LinkReport.Link(1, LinkReport.State.CLIENT_UNREACHABLE, 0, 0, false);
    LinkReport report =
        new LinkReport(List.of(link), true, LinkReport.Distant.UNSET, 0, LinkReport.Stalls.NONE);
    LinkStatus closed =
        new LinkStatus(
            Map.of(2, report, 3, report),
            Map.of(1, StandAsidePolicy.Reason.BROKEN_LINK),
            Set.of(1),
            true,
            true,
            0);
    at(0, closed);
    assertThat(at(60, closed)).isEqualTo("serves");
  }

  private static LinkStatus broken(int peer, int aside) {
    LinkReport.Link link = new LinkReport.Link(peer, LinkReport.State.UNREACHABLE, 0, 0, false);
    return new LinkStatus(
        Map.of(
            1,
            new LinkReport(
                List.of(link), true, LinkReport.Distant.UNSET, 0, LinkReport.Stalls.NONE)),
        Map.of(aside, StandAsidePolicy.Reason.BROKEN_LINK),
        Set.of(),
        true,
        true,
        0);
  }
}
