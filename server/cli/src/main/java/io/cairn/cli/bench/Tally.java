package io.cairn.cli.bench;

import io.cairn.rig.load.Latencies;
import io.cairn.rig.load.Timeline;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The results of the operations of one {@link Mix.Share}. Not thread-safe. */
final class Tally {

  private final Mix.Share share;
  private final Timeline answers = new Timeline(0);
  private final Map<String, Long> failures = new TreeMap<>();
  private final Map<String, Long> unknownOutcomes = new TreeMap<>();
  private long missing;

  /**
   * @param seconds the length of the measured time window, rounded up
   */
  Tally(Mix.Share share, int seconds) {
    this.share = share;
    answers.end(TimeUnit.SECONDS.toNanos(seconds));
  }

  /**
   * @param second the second of the measured window in which the answer came; beyond the last
   *     second if it came after the window
   */
  void onAnswer(long latencyNanos, long second, boolean found) {
    answers.onAnswer(TimeUnit.SECONDS.toNanos(second), latencyNanos);
    if (!found) {
      missing++;
    }
  }

  void onFailure(String reason, boolean outcomeUnknown) {
    (outcomeUnknown ? unknownOutcomes : failures).merge(reason, 1L, Long::sum);
  }

  Mix.Share share() {
    return share;
  }

  /** Returns the latencies of answered operations. Failed operations are not included. */
  Latencies latencies() {
    return answers.latencies();
  }

  /** Returns the number of answers in one second of the measured window. */
  long answersInSecond(int second) {
    return answers.second(second).answered();
  }

  /** Returns the number of answers, without those that came after the measured window. */
  long answersInWindow() {
    return answers.answered();
  }

  /** Returns how many gets found no key. They count as answered. */
  long missing() {
    return missing;
  }

  /** Returns, by reason, how many operations were not applied and how many reads got no answer. */
  Map<String, Long> failures() {
    return failures;
  }

  /** Returns, by reason, how many writes may or may not have been applied. */
  Map<String, Long> unknownOutcomes() {
    return unknownOutcomes;
  }
}
