package io.cairn.replication.simulator;

import io.cairn.replication.core.replica.ReplicaOptions;
import java.util.EnumSet;
import java.util.Set;

/**
 * The settings of one run, drawn from its seed. Some settings use no random number and are derived
 * from others, so that older seeds still give the same runs.
 *
 * @param replicas the number of initial replicas; they are on the nodes with the lowest ids
 * @param spares further nodes, which may become replicas
 * @param operations the approximate number of operations of all clients
 * @param faultsMicros how long there are faults
 * @param nemesisMicros the longest time between two large faults
 * @param kinds the kinds of large faults in this run
 * @param operatorMicros the longest time between two changes by the operator; 0 for no changes
 * @param givesUp true if so many disks may be lost that the operator has to force a leader, with
 *     loss of committed writes. Then histories are not checked.
 * @param timeoutTicks a silent node counts as failed after this time
 * @param hintTicks the timeout for a node after a hint that it may have failed
 * @param options the smallest limits of a process
 */
record World(
    int replicas,
    int spares,
    int clients,
    int keys,
    int readsPerMille,
    int operations,
    int faultsMicros,
    int nemesisMicros,
    Set<Nemesis.Kind> kinds,
    int operatorMicros,
    int minInsyncReplicas,
    boolean givesUp,
    int timeoutTicks,
    int hintTicks,
    Faults faults,
    ReplicaOptions options) {

  /** A process's limits on record size and unapplied bytes are multiplied by up to this factor. */
  private static final int MOST_TIMES_LARGER = 3;

  static World draw(Chance chance) {
    int replicas = new int[] {1, 3, 3, 3, 3, 5}[chance.between(0, 5)];
    Set<Nemesis.Kind> kinds = EnumSet.noneOf(Nemesis.Kind.class);
    for (Nemesis.Kind kind : Nemesis.Kind.values()) {
      if (chance.perMille(400)) {
        kinds.add(kind);
      }
    }
    int timeoutTicks = chance.between(6, 20);
    return new World(
        replicas,
        chance.perMille(300) ? chance.between(1, 2) : 0,
        chance.coin() ? chance.between(3, 8) : chance.between(9, 30),
        chance.between(1, 6),
        chance.coin() ? 400 : chance.between(100, 800),
        chance.between(100, 300),
        chance.between(2_000_000, 8_000_000),
        chance.between(100_000, 2_000_000),
        kinds,
        operatorMicros(chance),
        chance.perMille(300) ? chance.between(1, replicas) : 0,
        replicas > 1 && chance.perMille(100),
        timeoutTicks,
        chance.between(2, timeoutTicks),
        Faults.draw(chance),
        options(chance));
  }

  private static int operatorMicros(Chance chance) {
    return switch (chance.between(1, 4)) {
      case 1 -> chance.between(20_000, 200_000);
      case 2 -> chance.between(200_000, 2_000_000);
      default -> 0;
    };
  }

  int nodes() {
    return replicas + spares;
  }

  /**
   * Returns the read lease's duration; 0 in two thirds of the runs. In half of the others it is so
   * long that several leaders come and go meanwhile. Uses no random number.
   */
  int readLeaseMillis() {
    return switch (operations % 6) {
      case 0 -> 50 + operations % 7 * 100;
      case 3 -> 1_000 + operations % 7 * 1_000;
      default -> 0;
    };
  }

  /** Returns the share of writes with a condition; 0 in most runs. Uses no random number. */
  int conditionsPerMille() {
    return operations % 11 > 7 ? 500 : 0;
  }

  /** Returns the share of writes that are transactions; 0 in most runs. Uses no random number. */
  int transactionsPerMille() {
    return operations % 13 > 9 ? 400 : 0;
  }

  /** Returns the share of EVENTUAL reads that are session reads; 0 in most runs. */
  int sessionsPerMille() {
    return operations % 17 == 3 && !givesUp ? 500 : 0;
  }

  /** Returns how old the data of a session read may be; 0 for any age, in half of the runs. */
  long maxStalenessMicros() {
    return operations % 2 == 0 ? 0 : 100_000 + operations % 5 * 200_000;
  }

  /** Returns the share of puts that expire; 0 in most runs. Uses no random number. */
  int expiringPerMille() {
    return operations % 7 == 4 ? 500 : 0;
  }

  /** Returns how often the shard is divided; 0 in most runs. Uses no random number. */
  int divisions() {
    return operations % 9 == 5 && !givesUp ? 1 + operations % 3 : 0;
  }

  /** True if the run has {@link OldCopies}, as a fifth of the runs do. Uses no random number. */
  boolean restoresOldCopies() {
    return replicas > 1 && !givesUp && operations % 5 == 1;
  }

  /**
   * True if the run has {@link OperatorFaults}, as a fifth of the runs do. Uses no random number.
   */
  boolean hasOperatorFaults() {
    return !givesUp && operations % 5 == 2;
  }

  /**
   * Returns the limits of a process. In runs with operator faults they differ between nodes and
   * from one start to the next, as if somebody raised a limit node by node.
   */
  ReplicaOptions optionsOf(int nodeId, int starts) {
    int factor = hasOperatorFaults() ? 1 + (nodeId + starts) % MOST_TIMES_LARGER : 1;
    return new ReplicaOptions(
        factor * options.maxRecordBytes(),
        factor * options.maxUnappliedBytes(),
        options.maxUnsyncedRecords(),
        options.maxWaitingReads(),
        options.maxPendingRanges(),
        options.retryWindowOperations(),
        options.retryWindowBytes(),
        options.replication());
  }

  /** Returns the size of the largest record that any process may make. */
  int largestRecordBytes() {
    return (hasOperatorFaults() ? MOST_TIMES_LARGER : 1) * options.maxRecordBytes();
  }

  /** Picks small random limits for the replicas, so that the run hits them. */
  private static ReplicaOptions options(Chance chance) {
    int maxRecordBytes = chance.between(130, 600);
    return new ReplicaOptions(
        maxRecordBytes,
        chance.between(maxRecordBytes, 4000),
        chance.between(1, 4),
        chance.between(1, 5),
        chance.between(1, 3),
        chance.coin() ? chance.between(1, 12) : chance.between(12, 200),
        chance.between(200, 20_000),
        new ReplicaOptions.Replication(
            chance.between(3, 20),
            chance.between(1, 4),
            chance.between(4, 12),
            chance.between(2, 5),
            chance.between(2, 20),
            chance.between(100, 5_000),
            chance.between(1, 3_000),
            // restTicks, derived without a random number. With 100, the shard hardly ever counts as
            // idle.
            maxRecordBytes % 3 == 0 ? 1 + maxRecordBytes % 20 : 100));
  }
}
