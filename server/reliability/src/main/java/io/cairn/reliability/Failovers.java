package io.cairn.reliability;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** How long it took, after each kill of a shard's leader, until a STRONG write was confirmed. */
final class Failovers {
  private final List<Long> leaders = new ArrayList<>();
  private final List<Long> controllers = new ArrayList<>();
  private final List<Long> unlocks = new ArrayList<>();

  /**
   * @param unlockMillis time from the first confirmed write until no transaction locked a key
   */
  synchronized void add(boolean wasController, long millis, long unlockMillis) {
    (wasController ? controllers : leaders).add(millis);
    unlocks.add(unlockMillis);
  }

  private static String text(String what, List<Long> millis) {
    if (millis.isEmpty()) {
      return what + ": none";
    }
    List<Long> sorted = new ArrayList<>(millis);
    Collections.sort(sorted);
    return String.format(
        Locale.ROOT,
        "%s: %d, median %d ms, 90 %% %d ms, worst %d ms",
        what,
        sorted.size(),
        sorted.get((sorted.size() - 1) / 2),
        sorted.get((int) Math.ceil(sorted.size() * 0.9) - 1),
        sorted.get(sorted.size() - 1));
  }

  synchronized int count() {
    return leaders.size() + controllers.size();
  }

  @Override
  public synchronized String toString() {
    return text("failovers from a leader that was not the controller", leaders)
        + "\n"
        + text("failovers from a leader that was the controller too", controllers)
        + "\n"
        + text("from the first write until all keys were unlocked", unlocks);
  }
}
