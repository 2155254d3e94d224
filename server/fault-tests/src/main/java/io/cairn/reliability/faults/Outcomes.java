package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Moment;
import io.grpc.Status;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleFunction;
import java.util.function.Supplier;

/** How a group of calls with the same deadline has ended, and whether Cairn was right to fail. */
record Outcomes(double deadlineSeconds, List<Outcome> all) {
  /** A call without a deadline is given up after this time. */
  private static final int HANG_SECONDS = 120;

  /** The end of one call, so many seconds after it was sent. */
  record Outcome(Status status, double seconds) {
    static CompletableFuture<Outcome> of(Supplier<CompletableFuture<?>> call) {
      Moment sent = Moment.now();
      Outcome hung =
          new Outcome(Status.DEADLINE_EXCEEDED.withDescription("it hangs"), HANG_SECONDS);
      return call.get()
          .handle((answer, failure) ->
              new Outcome(
                  failure == null ? Status.OK : Status.fromThrowable(failure), sent.ageSeconds()))
          .completeOnTimeout(hung, HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public String toString() {
      return String.format(
          Locale.ROOT, "after %.2f s: %s: %s", seconds, status.getCode(), status.getDescription());
    }
  }

  /**
   * Returns a failure that was needless. After any failure the control repeats the calls without a
   * deadline, so that nothing is shed. It must serve them all, and excuses the failure if that
   * takes half of the deadline.
   *
   * <p>If some call of the group really waited that long, the machine may just have been slow for a
   * moment. Then the calls must also fail once more after the control.
   *
   * @param repeat sends the calls again, with this deadline in seconds or with 0 for none
   */
  Optional<Outcome> needlessFailure(DoubleFunction<Outcomes> repeat) {
    if (failures().isEmpty()) {
      return Optional.empty();
    }
    Outcomes control = repeat.apply(0);
    if (!control.failures().isEmpty() || control.slowestSeconds() >= deadlineSeconds / 2) {
      return control.failures().stream().findFirst();
    }
    Outcomes judged = slowestSeconds() < deadlineSeconds / 2 ? this : repeat.apply(deadlineSeconds);
    return judged.failures().stream().findFirst();
  }

  List<Outcome> failures() {
    return all.stream().filter(each -> !each.status().isOk()).toList();
  }

  double slowestSeconds() {
    return all.stream().mapToDouble(Outcome::seconds).max().orElse(0);
  }
}
