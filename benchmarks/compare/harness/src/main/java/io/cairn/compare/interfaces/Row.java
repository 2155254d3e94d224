package io.cairn.compare.interfaces;

import io.cairn.timing.Turn;
import java.util.function.ToDoubleFunction;

/**
 * One comparison of the report: a figure of Cairn, relative to the same figure of another side.
 *
 * @param name GROUP/FEATURE, with the calls in flight and the size of large values
 * @param target the ratio that the figure should reach; 0 for none
 */
record Row(String name, Contender own, Contender other, Figure figure, double target, Pace pace) {
  /** The figure that a row compares. */
  enum Figure {
    RATE("rate", Turn::perSecond),
    TIME("time", turn -> 1 / turn.perSecond()),
    CPU("CPU time", turn -> turn.nodesMicros() + turn.clientMicros());

    final String label;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    final ToDoubleFunction<Turn> of;

    Figure(String label, ToDoubleFunction<Turn> of) {
      this.label = label;
      this.of = of;
    }
  }

  /** How long a turn is. */
  enum Pace {
    /** Calls for one window. */
    SHORT,
    /** Calls for several windows, because a single one is slow, or a queue has to fill. */
    LONG,
    /** One job of many seconds, which gets few rounds. */
    JOB
  }

  Row(String name, Contender own, Contender other) {
    this(name, own, other, Figure.RATE, 0, Pace.SHORT);
  }

  Row atLeast(double ratio) {
    return new Row(name, own, other, Figure.RATE, ratio, pace);
  }

  Row atMost(Figure cost, double ratio) {
    return new Row(name, own, other, cost, ratio, pace);
  }

  Row paced(Pace length) {
    return new Row(name, own, other, figure, target, length);
  }

  String group() {
    return name.substring(0, name.indexOf('/'));
  }

  boolean isMetBy(double ratio) {
    return figure == Figure.RATE ? ratio >= target : ratio <= target;
  }
}
