package io.cairn.replication.simulator.world;

import java.util.Set;

/**
 * The rates of small faults in one run, drawn from its seed. Some runs are calm, and some lose
 * every tenth message. A large fault is a {@link Strike}. All rates but the first are per mille.
 *
 * @param crash crashes of a process, per hundred thousand of its events
 * @param logFailure failures of an append or an fsync
 * @param storeFailure failures of the store
 * @param lostMessage messages that are lost
 * @param doubledMessage messages that arrive twice
 * @param lateMessage messages that arrive late
 * @param lateReport late reports to the replica, from log, applier or flush
 * @param stall stalls of an fsync, the applier, or a hand-off between threads
 * @param spaceChange changes of the free space on the log's disk
 * @param flush flushes of the store (not a fault)
 */
public record Faults(
    int crash,
    int logFailure,
    int storeFailure,
    int lostMessage,
    int doubledMessage,
    int lateMessage,
    int lateReport,
    int stall,
    int spaceChange,
    int flush) {

  static Faults draw(Chance chance, Set<Trait> traits) {
    if (traits.contains(Trait.PLANNED_MOVES)) {
      return none();
    }
    boolean sound = traits.contains(Trait.CALM) || traits.contains(Trait.DEPOSED_LEADERS);
    boolean slow = traits.contains(Trait.DELAYS);
    return new Faults(
        sound ? 0 : chance.maybe(1, 100),
        traits.contains(Trait.FAILING_DISKS)
            ? chance.between(5, 30)
            : sound ? 0 : chance.maybe(1, 3),
        sound ? 0 : chance.maybe(1, 2),
        chance.maybe(1, 100),
        slow ? chance.between(50, 200) : chance.maybe(1, 50),
        slow ? chance.between(100, 300) : chance.maybe(1, 100),
        chance.maybe(1, 100),
        slow ? chance.between(30, 100) : chance.maybe(1, 50),
        sound ? 0 : chance.maybe(1, 10),
        traits.contains(Trait.LONG_LOGS) ? 5 : chance.between(50, 900));
  }

  static Faults none() {
    return new Faults(0, 0, 0, 0, 0, 0, 0, 0, 0, 500);
  }
}
