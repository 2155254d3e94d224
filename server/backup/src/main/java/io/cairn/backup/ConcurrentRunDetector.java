package io.cairn.backup;

import io.cairn.backup.files.Run;
import io.cairn.backup.files.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Detects that another process has stored a restore point (<i>cut</i>) in the directory since it
 * was listed. This takes a few requests, however many files there are.
 *
 * <p>Writers begin new runs or continue the newest, so each check covers those. Only a writer that
 * was paused for long adds to an older run, so the older runs are checked in rotation. Until its
 * turn, cuts of the two writers may have the same number, and are then ordered by their times.
 */
final class ConcurrentRunDetector {
  /** A second {@code follow} and a {@code create} may share a directory with this writer. */
  private static final int NEWEST = 2;

  /** Names only, because a run would keep its whole listing in memory. */
  private record End(String run, String cut) {}

  private final Target target;
  private final String own;

  /** The last cut of each other run that had one, the newest first. */
  private final List<End> ends;

  private int turn;

  ConcurrentRunDetector(Target target, Catalog listing, String own) {
    this.target = target;
    this.own = own;
    ends =
        listing.lastCuts().reversed().stream()
            .filter(cut -> !cut.run().name().equals(own))
            .map(cut -> new End(cut.run().name(), cut.name()))
            .toList();
  }

  /** Returns false if there is a new cut, or if this writer's run is gone. */
  boolean areUnchanged() throws IOException {
    Set<String> withoutCut = new HashSet<>(target.runs());
    if (!withoutCut.remove(own)) {
      return false;
    }
    ends.forEach(end -> withoutCut.remove(end.run));
    for (String run : withoutCut) {
      if (Run.hasCutAfter(target, run, "")) {
        return false;
      }
    }
    for (End end : endsToProbe()) {
      if (Run.hasCutAfter(target, end.run, end.cut)) {
        return false;
      }
    }
    return true;
  }

  private List<End> endsToProbe() {
    if (ends.size() <= NEWEST) {
      return ends;
    }
    List<End> some = new ArrayList<>(ends.subList(0, NEWEST));
    some.add(ends.get(NEWEST + Math.floorMod(turn++, ends.size() - NEWEST)));
    return some;
  }
}
