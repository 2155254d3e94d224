package io.cairn.reliability.run;

import io.cairn.reliability.bed.Installation;
import io.cairn.reliability.faults.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Chooses the rows of each round. No row comes twice before all have come, unless none of the
 * others can join.
 */
final class Dealer {
  /** Faults of all three could leave no replica with all writes. */
  private static final Set<Row.Part> TOO_MUCH =
      Set.of(Row.Part.PROCESSES, Row.Part.NETWORK, Row.Part.DISKS);

  private final List<Row> all;
  private final List<Row> beside;
  private final int each;
  private final SplittableRandom random;
  private final List<Row> left = new ArrayList<>();
  private int dealt;

  Dealer(Plan plan) {
    Installation installation = plan.installation();
    beside = plan.beside();
    all =
        plan.named().stream()
            .filter(row -> row.fits().test(installation) && canJoin(beside, row))
            .toList();
    each = plan.each();
    random = new SplittableRandom(~plan.seed());
    if (all.isEmpty()) {
      throw new IllegalArgumentException(
          "None of the rows " + plan.rows() + " can run beside the others.");
    }
  }

  boolean hasNext() {
    return each == 0 || dealt < each * all.size();
  }

  /** Returns the next mixture, which may be empty. */
  List<Row> next() {
    List<Row> mixture = new ArrayList<>(beside);
    if (each > 0) {
      mixture.add(all.get(dealt++ % all.size()));
      return mixture;
    }
    for (int count = Installation.pick(random, 0, 1, 1, 2, 2, 2, 2, 3, 3, 4); count > 0; count--) {
      if (left.isEmpty()) {
        left.addAll(all);
      }
      List<Row> candidates = left.stream().filter(row -> canJoin(mixture, row)).toList();
      if (!candidates.isEmpty()) {
        Row row = candidates.get(random.nextInt(candidates.size()));
        left.remove(row);
        mixture.add(row);
      }
    }
    return mixture;
  }

  /** A companion keeps its parts until the others have ended, so they must not wait for one. */
  private static boolean canJoin(List<Row> mixture, Row row) {
    Set<Row.Part> parts = new HashSet<>(row.parts());
    mixture.forEach(other -> parts.addAll(other.parts()));
    return !parts.containsAll(TOO_MUCH)
        && mixture.stream()
            .filter(other -> other.isCompanion() || row.isCompanion())
            .allMatch(other -> Collections.disjoint(other.parts(), row.parts()));
  }
}
