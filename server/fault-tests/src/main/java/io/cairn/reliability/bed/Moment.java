package io.cairn.reliability.bed;

import io.cairn.rig.Waits;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** A point in time, in seconds of the monotonic clock. */
public record Moment(double seconds) {
  public static Moment now() {
    return new Moment(System.nanoTime() / 1e9);
  }

  public Moment plus(double moreSeconds) {
    return new Moment(seconds + moreSeconds);
  }

  public double secondsAfter(Moment earlier) {
    return seconds - earlier.seconds;
  }

  public boolean isAfter(Moment other) {
    return seconds > other.seconds;
  }

  public double ageSeconds() {
    return now().secondsAfter(this);
  }

  public void await() {
    Waits.pauseMillis((long) (-1_000 * ageSeconds()));
  }

  /** The time of day, by which the moment is found in the nodes' logs. */
  @Override
  public String toString() {
    return LocalTime.now(ZoneId.systemDefault())
        .minusNanos((long) (ageSeconds() * 1e9))
        .format(DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT));
  }
}
