package io.cairn.replication.core.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport.Link;
import io.cairn.replication.core.link.LinkReport.State;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LinkMeterTest {

  private final LinkMeter meter = new LinkMeter(2);

  @BeforeEach
  void connect() {
    meter.onConnected(1);
    echoes(16, 300);
  }

  @Test
  void aBusyProcessorIsNoSlowLink() {
    for (int i = 0; i < 10; i++) {
      echoes(2, 150_000);
      echoes(1, 300);
    }
    assertThat(link()).isEqualTo(new Link(2, State.UP, 300, 0, false));

    echoes(16, 150_000);
    assertThat(link().roundTripMicros()).isEqualTo(150_000);
  }

  @Test
  void onlyARetransmissionThatDelaysAnEchoIsALoss() {
    meter.onEcho(400, true);
    meter.onEcho(200_000, true);
    assertThat(link().losses()).isEqualTo(1);

    echoes(160, 300);
    assertThat(link().losses()).isZero();
  }

  @Test
  void theProbesThatOneOutageHasHeldUpAreNoLongRoundTrip() {
    meter.tick(28);
    for (int waited = 28; waited > 0; waited--) {
      meter.onEcho(waited * 50_000L, waited == 28);
    }
    assertThat(link()).isEqualTo(new Link(2, State.UP, 300, 1, false));
  }

  @Test
  void eachDirectionIsJudgedByItself() {
    meter.tick(60);
    assertThat(link().state()).isEqualTo(State.UNHEARD);

    meter.onHeard();
    meter.maybeProbe();
    meter.tick(20);
    assertThat(link().state()).isEqualTo(State.UNREACHABLE);
  }

  private void echoes(int count, long micros) {
    for (int i = 0; i < count; i++) {
      meter.tick(2);
      meter.maybeProbe();
      meter.onEcho(micros, false);
      meter.onHeard();
    }
  }

  private Link link() {
    return meter.report(20, true);
  }
}
