package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.peer.v1.Probe;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Distant;
import io.cairn.replication.core.link.LinkReport.Stalls;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LinkCodecTest {

  @ParameterizedTest
  @EnumSource
  void aReportSurvivesTheWire(Distant distant) {
    LinkReport.Link link = new LinkReport.Link(2, LinkReport.State.UNHEARD, 300, 1, true);
    LinkReport report = new LinkReport(List.of(link), true, distant, 4, new Stalls(5, 6, 7));
    assertThat(LinkCodec.decode(LinkCodec.encode(report))).isEqualTo(report);
  }

  @Test
  void aNodeOfAnEarlierReleaseHasNotChosenToLeaveItsZoneBehind() {
    assertThat(LinkCodec.decode(Probe.Report.getDefaultInstance()).distant())
        .isEqualTo(Distant.UNSET);
  }
}
