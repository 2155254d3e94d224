package io.cairn.reliability.load;

import io.cairn.reliability.bed.Moment;
import java.util.Comparator;
import java.util.Deque;
import java.util.Locale;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;

/** The successful calls of one kind in one home. Thread-safe. */
public final class Series {
  /** The time between two successful calls of one series. */
  public record Stop(String series, double seconds) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%.2f s (%s)", seconds, series);
    }
  }

  record Call(Moment start, Moment end) {}

  private final String kind;
  private final String home;
  private final Deque<Call> newestFirst = new ConcurrentLinkedDeque<>();

  Series(String kind, String home) {
    this.kind = kind;
    this.home = home;
  }

  String kind() {
    return kind;
  }

  void onSuccess(Moment start) {
    newestFirst.addFirst(new Call(start, Moment.now()));
  }

  Stream<Call> begunSince(Moment start) {
    return newestFirst.stream().takeWhile(call -> call.start().isAfter(start));
  }

  /** Includes a stop that has not ended. */
  static Stop longestStop(Stream<Series> all, Moment start) {
    return all.map(series -> series.longestStop(start))
        .max(Comparator.comparingDouble(Stop::seconds))
        .orElseThrow();
  }

  private Stop longestStop(Moment start) {
    Moment next = Moment.now();
    double seconds = 0;
    for (Call call : newestFirst) {
      if (start.isAfter(call.end())) {
        break;
      }
      seconds = Math.max(seconds, next.secondsAfter(call.end()));
      next = call.end();
    }
    return new Stop(toString(), Math.max(seconds, next.secondsAfter(start)));
  }

  @Override
  public String toString() {
    return kind + " " + home;
  }
}
