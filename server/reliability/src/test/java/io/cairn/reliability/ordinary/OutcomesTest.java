package io.cairn.reliability.ordinary;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.reliability.ordinary.Outcomes.Outcome;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutcomesTest {
  private static final Outcome REFUSED = new Outcome(Status.RESOURCE_EXHAUSTED, 0.01);

  @Test
  void aRefusalIsNeedlessIfTheControlServesAllInHalfOfTheDeadline() {
    Outcomes burst = ofFiveSeconds(served(0.2), REFUSED);

    assertThat(burst.earlyFailure()).contains(REFUSED);
    assertThat(burst.isRefutedBy(control(served(0.2), served(2.4)))).isTrue();
    assertThat(burst.isRefutedBy(control(served(0.2), served(2.6)))).isFalse();
  }

  @Test
  void aRefusalIsNeedlessIfEvenCallsWithoutADeadlineAreRefused() {
    assertThat(ofFiveSeconds(REFUSED).isRefutedBy(control(served(9), REFUSED))).isTrue();
  }

  @Test
  void aQueueThatReallyStoodExcusesRefusals() {
    assertThat(ofFiveSeconds(served(2.6), REFUSED).earlyFailure()).isEmpty();
    assertThat(ofFiveSeconds(new Outcome(Status.DEADLINE_EXCEEDED, 5)).earlyFailure()).isEmpty();
  }

  private static Outcome served(double seconds) {
    return new Outcome(Status.OK, seconds);
  }

  private static Outcomes ofFiveSeconds(Outcome... calls) {
    return new Outcomes(5, List.of(calls));
  }

  private static Outcomes control(Outcome... calls) {
    return new Outcomes(0, List.of(calls));
  }
}
