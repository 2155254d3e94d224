package io.cairn.benchmarks.compare;

import io.cairn.timing.Spread;
import java.util.ArrayList;
import java.util.List;

/**
 * Compares one benchmark before and after a change. Each round measures both, one after the other.
 * Other work on the machine then affects both, so only the ratio within a round is meaningful.
 *
 * @param base scores in the order of the rounds
 * @param head scores of the same rounds
 */
record Comparison(List<Score> base, List<Score> head) {

  /** The minimum rounds for a verdict. Fewer do not show the ratio's random variation. */
  static final int ROUNDS_TO_JUDGE = 3;

  /** Smaller changes of the ratio are not reported, however steady they are. */
  static final double MIN_CHANGE = 0.02;

  /** Smaller changes of the bytes allocated by an operation are not reported. */
  static final double MIN_BYTES = 1;

  Comparison {
    base = List.copyOf(base);
    head = List.copyOf(head);
    if (base.isEmpty() || base.size() != head.size()) {
      throw new IllegalArgumentException(
          "rounds come in pairs, not " + base.size() + " and " + head.size());
    }
  }

  private static List<Double> values(List<Score> scores) {
    return scores.stream().map(Score::value).toList();
  }

  private static List<Double> bytes(List<Score> scores) {
    return scores.stream().map(Score::bytes).toList();
  }

  double baseMedian() {
    return Spread.of(values(base)).median();
  }

  double headMedian() {
    return Spread.of(values(head)).median();
  }

  double baseBytes() {
    return Spread.of(bytes(base)).median();
  }

  double headBytes() {
    return Spread.of(bytes(head)).median();
  }

  /** Returns each round's score after the change (head) divided by that before it (base). */
  List<Double> ratios() {
    List<Double> ratios = new ArrayList<>();
    for (int i = 0; i < base.size(); i++) {
      ratios.add(head.get(i).value() / base.get(i).value());
    }
    return ratios;
  }

  double ratio() {
    return Spread.of(ratios()).median();
  }

  /** Reports changes that are larger than the variation between rounds; empty if there are none. */
  List<String> verdicts() {
    List<String> verdicts = new ArrayList<>();
    if (base.size() < ROUNDS_TO_JUDGE) {
      return verdicts;
    }
    double change = ratio() - 1;
    if (Math.abs(change) > Math.max(MIN_CHANGE, Spread.of(ratios()).range())) {
      boolean faster = (change > 0) == head.getFirst().isThroughput();
      verdicts.add(faster ? "faster" : "slower");
    }
    double more = headBytes() - baseBytes();
    double spread = Spread.of(bytes(base)).range() + Spread.of(bytes(head)).range();
    if (Math.abs(more) > Math.max(MIN_BYTES, spread)) { // never for NaN
      verdicts.add(more > 0 ? "more bytes" : "fewer bytes");
    }
    return verdicts;
  }
}
