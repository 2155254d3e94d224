package io.cairn.replication.simulator.world;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The kinds of large faults. */
public enum Strike {
  CRASH,
  CRASH_LEADER,
  CRASH_ALL,
  STOP,
  WIPE,
  PAUSE,
  PAUSE_LEADER,
  ISOLATE,
  ISOLATE_LEADER,
  ONE_WAY,
  PARTITION,
  BREAK_CONNECTION,
  CONTROLLER_AWAY,
  CUT_OFF_FROM_CONTROLLER,
  CUT_OFF_LEADER_FROM_CONTROLLER,
  PARTITION_AROUND_LEADER,
  FULL_DISK;

  /** Draws the kinds that a run uses. */
  static List<Strike> draw(Chance chance, Set<Trait> traits) {
    if (traits.contains(Trait.CALM)) {
      return List.of();
    } else if (traits.contains(Trait.DEPOSED_LEADERS)) {
      return List.of(
          PARTITION_AROUND_LEADER, PARTITION_AROUND_LEADER, CUT_OFF_LEADER_FROM_CONTROLLER);
    } else if (traits.contains(Trait.CRASHES)) {
      return List.of(CRASH, CRASH_LEADER, CRASH_ALL);
    }
    boolean wipes = traits.contains(Trait.FORCED_LEADERS);
    return Stream.of(values())
        .filter(kind -> chance.perMille(400) || (wipes && kind == WIPE))
        // A lease is revoked by a majority of disks, so it needs them to last.
        .filter(kind -> kind != WIPE || !traits.contains(Trait.OVERLAPPING_RESTORES))
        .toList();
  }
}
