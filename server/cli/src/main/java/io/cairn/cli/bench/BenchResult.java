package io.cairn.cli.bench;

import io.cairn.rig.load.Latencies;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The result of a run.
 *
 * @param windowNanos the measured time. Shorter than planned after an interruption; 0 if the
 *     interruption came during the warm-up.
 * @param tallies one for each {@link Mix.Share}, in the order of the mix
 * @param sendDelays the times from when an operation was due until it was sent; empty in a closed
 *     loop
 * @param unsent operations that were due before the end, but not sent because too many were in
 *     flight. Their waits are not in the latencies.
 * @param interrupted true if the run was ended early
 */
record BenchResult(
    long windowNanos, List<Tally> tallies, Latencies sendDelays, long unsent, boolean interrupted) {

  /** Returns the latencies of all operations together. */
  Latencies latencies() {
    Latencies all = new Latencies();
    tallies.forEach(tally -> all.add(tally.latencies()));
    return all;
  }

  /** Returns the number of answers, without those that came after the measured time. */
  long answersInWindow() {
    return tallies.stream().mapToLong(Tally::answersInWindow).sum();
  }

  /** Whole seconds that were measured. */
  int seconds() {
    return (int) TimeUnit.NANOSECONDS.toSeconds(windowNanos);
  }

  /** Returns the number of answers in each whole second, for all kinds of operation together. */
  List<Long> answersBySecond() {
    return IntStream.range(0, seconds())
        .mapToObj(
            second -> tallies.stream().mapToLong(tally -> tally.answersInSecond(second)).sum())
        .toList();
  }

  /** True if no operation has failed, or has an unknown outcome. */
  boolean areAllAnswered() {
    return tallies.stream()
        .allMatch(tally -> tally.failures().isEmpty() && tally.unknownOutcomes().isEmpty());
  }
}
