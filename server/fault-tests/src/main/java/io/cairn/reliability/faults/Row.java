package io.cairn.reliability.faults;

import io.cairn.reliability.bed.Installation;
import java.io.IOException;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A row of the {@link Table}: a fault, or something that an ordinary day brings.
 *
 * @param parts what it needs for itself. Rows with a common part take turns, and others run at the
 *     same time.
 * @param fits the installations on which it can run
 * @param hasTargetsOn those on which its own targets hold, if it runs alone
 * @param isMeasured true if it needs a light load, because it is measured or brings a load of its
 *     own
 * @param isCompanion true if it goes on for as long as the other rows of its round
 */
public record Row(
    String name,
    Set<Part> parts,
    Predicate<Installation> fits,
    Predicate<Installation> hasTargetsOn,
    boolean isMeasured,
    boolean isCompanion,
    Steps steps) {
  /** A part of the installation. */
  public enum Part {
    PROCESSES,
    NETWORK,
    DISKS,
    SHARDS,
    LEADERS,
    CALLS,
    BACKUP
  }

  /** Causes the fault, and judges what is special to it. The run then ends what is left of it. */
  @FunctionalInterface
  public interface Steps {
    void run(Site site, Trial trial) throws IOException, InterruptedException;
  }

  static Row of(String name, Steps steps, Part... parts) {
    return new Row(name, Set.of(parts), any -> true, any -> true, false, false, steps);
  }

  Row needing(Predicate<Installation> more) {
    return new Row(name, parts, fits.and(more), hasTargetsOn, isMeasured, isCompanion, steps);
  }

  Row measured() {
    return measuredOn(any -> true);
  }

  Row measuredOn(Predicate<Installation> installations) {
    return new Row(name, parts, fits, installations, true, isCompanion, steps);
  }

  Row asCompanion() {
    return new Row(name, parts, fits, hasTargetsOn, isMeasured, true, steps);
  }
}
