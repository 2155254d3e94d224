package io.cairn.reliability.ordinary;

import io.grpc.Status;
import java.util.List;
import java.util.Optional;

/** How a group of calls with the same deadline has ended, and whether Cairn was right to fail. */
record Outcomes(double deadlineSeconds, List<Outcome> all) {
  /** The end of one call, so many seconds after it was sent. */
  record Outcome(Status status, double seconds) {}

  /**
   * Returns a call that failed in the first half of its deadline, although no call of the group had
   * to wait longer than that. A call that fails later could not have been served in that time.
   */
  Optional<Outcome> earlyFailure() {
    return slowestSeconds() >= deadlineSeconds / 2
        ? Optional.empty()
        : all.stream().filter(each -> !each.status().isOk()).findFirst();
  }

  /**
   * True if the control shows that an early failure was needless. The control repeats the calls
   * without a deadline, so that nothing is shed: it either serves them in half of the deadline, or
   * it fails calls that were willing to wait.
   */
  boolean isRefutedBy(Outcomes control) {
    return control.failures() > 0 || control.slowestSeconds() < deadlineSeconds / 2;
  }

  long failures() {
    return all.stream().filter(each -> !each.status().isOk()).count();
  }

  double slowestSeconds() {
    return all.stream().mapToDouble(Outcome::seconds).max().orElse(0);
  }
}
