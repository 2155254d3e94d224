package io.cairn.replication.simulator.world;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.replica.ReplicaOptions;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The settings of one run, drawn from its seed.
 *
 * @param replicas the number of replicas of each first shard
 * @param shards the number of first shards
 * @param keys how many of the {@link Keys#REGISTERS} the clients use
 * @param operations the approximate number of operations of all clients
 * @param faultsMicros how long there are faults
 * @param nemesisMicros the longest time between two large faults
 * @param operatorMicros the longest time between two changes by the operator; 0 for no changes
 * @param maxStalenessMicros how old the data of a session read may be; 0 for any age
 * @param mergeAfterMillis the cluster's setting while there are faults
 * @param loadScale the load that a node reports for each operation; 0 to report none
 * @param options the smallest limits of a process
 */
public record Shape(
    Set<Trait> traits,
    int replicas,
    int nodes,
    int shards,
    int clients,
    int keys,
    int readsPerMille,
    int operations,
    int faultsMicros,
    int nemesisMicros,
    List<Strike> strikes,
    int operatorMicros,
    int minInsyncReplicas,
    int readLeaseMillis,
    int maxStalenessMicros,
    Timeouts timeouts,
    int mergeAfterMillis,
    int loadScale,
    Faults faults,
    ReplicaOptions options) {

  /** A process's limits on record size and unapplied bytes are multiplied by up to this factor. */
  private static final int MAX_TIMES_LARGER = 3;

  /** In the liveness mode a byte of a record stands for this many, which keeps runs cheap. */
  public static final int BYTE_SCALE = 256;

  static Shape draw(Chance chance, Bias bias) {
    if (bias.with().contains(Trait.LASTING_FAULT)) {
      return withDefaults(chance, bias);
    }
    Set<Trait> traits = Trait.draw(chance, bias);
    int replicas =
        traits.contains(Trait.ONE_REPLICA) ? 1 : traits.contains(Trait.FIVE_REPLICAS) ? 5 : 3;
    boolean oneShard = traits.contains(Trait.ONE_SHARD);
    boolean reshaping = traits.contains(Trait.RESHAPING);
    int timeoutTicks = chance.between(6, 20);
    return new Shape(
        traits,
        replicas,
        replicas + (traits.contains(Trait.SPARE_NODES) ? chance.between(1, 2) : 0),
        oneShard ? 1 : reshaping ? chance.between(1, 3) : chance.between(2, 3),
        reshaping || traits.contains(Trait.FEW_CLIENTS)
            ? chance.between(3, 8)
            : chance.between(9, 30),
        traits.contains(Trait.HOT_KEYS)
            ? chance.between(1, 2)
            : oneShard ? chance.between(3, 8) : Keys.REGISTERS.size(),
        chance.coin() ? 400 : chance.between(100, 800),
        chance.between(100, 300),
        reshaping
                || traits.contains(Trait.DEPOSED_LEADERS)
                || traits.contains(Trait.OVERLAPPING_RESTORES)
            ? chance.between(5_000_000, 10_000_000)
            : chance.between(2_000_000, 8_000_000),
        nemesisMicros(chance, traits),
        Strike.draw(chance, traits),
        operatorMicros(chance, traits),
        chance.perMille(300) ? chance.between(1, replicas) : chance.maybe(1, 1),
        readLeaseMillis(chance, traits),
        traits.contains(Trait.BOUNDED_STALENESS) ? chance.between(100_000, 900_000) : 0,
        new Timeouts(timeoutTicks, chance.between(2, timeoutTicks), planTicks(chance, traits)),
        mergeAfterMillis(chance, traits),
        chance.perMille(330) ? 5_000 : 0,
        Faults.draw(chance, traits),
        options(chance, traits));
  }

  /**
   * Returns a shape with the product's default timeouts, on which its promise of liveness rests.
   */
  private static Shape withDefaults(Chance chance, Bias bias) {
    Set<Trait> traits = EnumSet.copyOf(bias.with(Trait.TRANSACTIONS, Trait.CONDITIONS).with());
    int replicas = traits.contains(Trait.FIVE_REPLICAS) ? 5 : 3;
    return new Shape(
        traits,
        replicas,
        /* nodes= */ traits.contains(Trait.SPARE_NODES) ? 5 : replicas,
        /* shards= */ 3,
        /* clients= */ 2,
        Keys.REGISTERS.size(),
        /* readsPerMille= */ 300,
        /* operations= */ 20,
        /* faultsMicros= */ 6_000_000,
        /* nemesisMicros= */ 0,
        List.of(),
        /* operatorMicros= */ 0,
        /* minInsyncReplicas= */ 0,
        readLeaseMillis(chance, traits),
        /* maxStalenessMicros= */ 0,
        new Timeouts(20, 4, planTicks(chance, traits)),
        mergeAfterMillis(chance, traits),
        /* loadScale= */ 0,
        Faults.none(),
        scaledDefaults());
  }

  /** Returns the shape of a cluster that has the product's defaults in everything. */
  public static Shape ordinary(int nodes, int shards) {
    return new Shape(
        EnumSet.of(Trait.LASTING_FAULT, Trait.ORDINARY_LIFE, Trait.TRANSACTIONS),
        /* replicas= */ 3,
        nodes,
        shards,
        /* clients= */ 0,
        Keys.REGISTERS.size(),
        /* readsPerMille= */ 0,
        /* operations= */ 0,
        /* faultsMicros= */ 0,
        /* nemesisMicros= */ 0,
        List.of(),
        /* operatorMicros= */ 0,
        /* minInsyncReplicas= */ 0,
        /* readLeaseMillis= */ 0,
        /* maxStalenessMicros= */ 0,
        Timeouts.of(20),
        /* mergeAfterMillis= */ 0,
        /* loadScale= */ 0,
        Faults.none(),
        scaledDefaults());
  }

  private static ReplicaOptions scaledDefaults() {
    ReplicaOptions usual = ReplicaOptions.defaults();
    ReplicaOptions.Replication between = usual.replication();
    return new ReplicaOptions(
        usual.maxRecordBytes() / BYTE_SCALE,
        usual.maxUnappliedBytes() / BYTE_SCALE,
        usual.maxUnsyncedRecords(),
        usual.maxWaitingReads(),
        usual.maxPendingRanges(),
        usual.retryWindowOperations() / BYTE_SCALE,
        usual.retryWindowBytes() / BYTE_SCALE,
        new ReplicaOptions.Replication(
            between.isrLagTicks(),
            between.isrRejoinTicks(),
            between.silenceTicks(),
            between.proposalTicks(),
            between.resendTicks(),
            between.maxInFlightBytes() / BYTE_SCALE,
            between.readBytes() / BYTE_SCALE,
            between.restTicks()));
  }

  private static int nemesisMicros(Chance chance, Set<Trait> traits) {
    // A split needs a leader that stays for a second, and a deposed leader needs a successor.
    if (traits.contains(Trait.DEPOSED_LEADERS)) {
      return chance.between(2_000_000, 4_000_000);
    }
    return traits.contains(Trait.RESHAPING)
        ? chance.between(1_000_000, 6_000_000)
        : chance.between(100_000, 2_000_000);
  }

  /** Placement is hurried if it takes part, so that it acts within the seconds of a run. */
  private static int planTicks(Chance chance, Set<Trait> traits) {
    return traits.contains(Trait.RESHAPING) ? chance.between(1, 4) : 20;
  }

  private static int mergeAfterMillis(Chance chance, Set<Trait> traits) {
    return chance.between(50, traits.contains(Trait.MERGING) ? 300 : 1_500);
  }

  private static int operatorMicros(Chance chance, Set<Trait> traits) {
    if (traits.contains(Trait.RESTLESS_OPERATOR)) {
      return chance.between(20_000, 200_000) * (traits.contains(Trait.RESHAPING) ? 10 : 1);
    }
    return chance.perMille(330) ? chance.between(200_000, 2_000_000) : 0;
  }

  private static int readLeaseMillis(Chance chance, Set<Trait> traits) {
    if (traits.contains(Trait.LONG_READ_LEASE)) {
      return chance.between(1_000, 7_000);
    }
    return traits.contains(Trait.READ_LEASE) ? chance.between(50, 650) : 0;
  }

  /** Returns how many nodes are members of the metadata quorum. They have the lowest ids. */
  public int voters() {
    return !has(Trait.ORDINARY_LIFE) ? nodes : nodes > 5 ? 5 : 3;
  }

  /**
   * True if nodes read each other's wall clocks. In other runs the time of day decides nothing, or
   * they agree.
   */
  public boolean comparesClocks() {
    return has(Trait.EXPIRY) && (has(Trait.WALL_CLOCK_JUMPS) || has(Trait.ONE_WRONG_CLOCK));
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /**
   * Returns the limits of a process. In runs with operator faults they differ between nodes and
   * from one start to the next, as if somebody raised a limit node by node.
   */
  public ReplicaOptions optionsOf(int nodeId, int starts) {
    int factor = has(Trait.OPERATOR_FAULTS) ? 1 + (nodeId + starts) % MAX_TIMES_LARGER : 1;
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
  public int largestRecordBytes() {
    return (has(Trait.OPERATOR_FAULTS) ? MAX_TIMES_LARGER : 1) * options.maxRecordBytes();
  }

  /** Picks small random limits for the replicas, so that the run hits them. */
  private static ReplicaOptions options(Chance chance, Set<Trait> traits) {
    int maxRecordBytes = chance.between(traits.contains(Trait.TRANSACTIONS) ? 250 : 130, 600);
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
            // With 100 ticks, a shard hardly ever counts as idle.
            chance.perMille(330) ? chance.between(1, 20) : 100));
  }
}
