package io.cairn.reliability.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.reliability.faults.Outcomes.Outcome;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OutcomesTest {
  private static final Outcome REFUSED = new Outcome(Status.RESOURCE_EXHAUSTED, 0.01);
  private static final Outcome TIMED_OUT = new Outcome(Status.DEADLINE_EXCEEDED, 5);

  @Test
  void aRefusalIsNeedlessIfTheControlServesAllInHalfOfTheDeadline() {
    assertThat(needless(List.of(served(0.2), REFUSED), served(2.4), served(0.1))).contains(REFUSED);
    assertThat(needless(List.of(served(0.2), REFUSED), served(2.6), REFUSED)).isEmpty();
  }

  @Test
  void aCallWithoutADeadlineMustNotFail() {
    assertThat(needless(List.of(TIMED_OUT), REFUSED, served(0.1))).contains(REFUSED);
  }

  @Test
  void aBurstWhoseCallsAllTimeOutIsJudgedByTheControlToo() {
    assertThat(needless(List.of(TIMED_OUT), served(0.2), TIMED_OUT)).contains(TIMED_OUT);
    assertThat(needless(List.of(TIMED_OUT), served(6), TIMED_OUT)).isEmpty();
  }

  @Test
  void aMachineThatWasSlowOnceIsNoFault() {
    assertThat(needless(List.of(served(2.6), REFUSED), served(0.2), served(0.2))).isEmpty();
  }

  private static Outcome served(double seconds) {
    return new Outcome(Status.OK, seconds);
  }

  private static Optional<Outcome> needless(List<Outcome> burst, Outcome control, Outcome again) {
    return new Outcomes(5, burst)
        .needlessFailure(
            deadline -> new Outcomes(deadline, List.of(deadline == 0 ? control : again)));
  }
}
