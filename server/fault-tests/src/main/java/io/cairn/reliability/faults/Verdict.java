package io.cairn.reliability.faults;

import com.google.common.base.Ascii;
import io.cairn.reliability.bed.Alarm;
import io.cairn.reliability.bed.Moment;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** The violations of a round, and the nodes that its faults have hit. Thread-safe. */
public final class Verdict {
  private static final int MAX_CHARACTERS = 2_000;

  private final Set<Integer> harmed = new ConcurrentSkipListSet<>();
  private final Set<Alarm> caused = ConcurrentHashMap.newKeySet();
  private final Set<String> kinds = ConcurrentHashMap.newKeySet();
  private volatile int away;

  /** Prints a line with the time of day, by which it is found in the nodes' logs. */
  public static void note(String line) {
    System.out.println("  " + Moment.now() + " " + line);
  }

  /** Fails the round. Violations that differ only in numbers print once. */
  public void fail(String violation) {
    if (kinds.add(violation.replaceAll("\\d+", ""))) {
      note("WRONG: " + Ascii.truncate(violation, MAX_CHARACTERS, "..."));
    }
  }

  public void failOnAny(String what, Collection<?> found) {
    if (!found.isEmpty()) {
      fail(what + " (" + found.size() + "): " + found.stream().limit(3).toList());
    }
  }

  public boolean hasPassed() {
    return kinds.isEmpty();
  }

  void harm(Collection<Integer> ids) {
    harmed.addAll(ids);
  }

  /** The nodes that some fault of the round has hit. */
  public Set<Integer> harmed() {
    return Set.copyOf(harmed);
  }

  void cause(Alarm alarm) {
    caused.add(alarm);
  }

  /** The alarms that are true for some node, so that the others may speak of them too. */
  public Set<Alarm> caused() {
    return Set.copyOf(caused);
  }

  void setAway(int id) {
    away = id;
  }

  /** The node that an operator is restarting; 0 for none. */
  public int away() {
    return away;
  }
}
