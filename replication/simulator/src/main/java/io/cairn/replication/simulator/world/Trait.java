package io.cairn.replication.simulator.world;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A property that some runs have. The seed draws each one. A planted bug names the traits of the
 * runs in which it shows.
 */
public enum Trait {
  /** One shard that is never split. */
  ONE_SHARD(550),
  /** Shards are split all the time, and the product's placement moves, repairs and merges them. */
  RESHAPING(600),
  /** Faults strike just when a shard is split or merged. */
  STRIKES_AT_RESHAPING(500),
  /** Writes keep to few keys, so that most shards fall unused and are merged. */
  MERGING(500),
  ONE_REPLICA(150),
  FIVE_REPLICAS(200),
  /** There are more nodes than replicas of a shard. */
  SPARE_NODES(350),

  CONDITIONS(300),
  TRANSACTIONS(350),
  EXPIRY(250),
  LOCKS(150),
  SESSIONS(200),
  /** Session reads limit the age of their data. */
  BOUNDED_STALENESS(500),
  /** All requests concern one or two keys. */
  HOT_KEYS(250),
  /** There are 3 to 8 clients instead of 9 to 30. */
  FEW_CLIENTS(600),
  /** Some clients only read. They stay with a former leader as long as it answers. */
  READERS(200),
  /** Clients retry soon, so that several attempts of a write are under way. */
  HASTY_CLIENTS(100),

  READ_LEASE(170),
  /** One read lease outlasts several changes of leader. */
  LONG_READ_LEASE(170),
  /** The operator moves leaders and replicas every few ticks. */
  RESTLESS_OPERATOR(250),
  /** The operator removes replicas and adds them again at once. */
  REPLICAS_COME_BACK(150),
  /** The only large faults are those that leave a leader running after another has taken over. */
  DEPOSED_LEADERS(100),
  /** The only large faults are crashes. */
  CRASHES(50),
  /** No large faults, and no crashes or failing disks. */
  CALM(70),
  /** Logs and stores fail often. */
  FAILING_DISKS(40),
  /** Many messages and threads are late. */
  DELAYS(100),
  /** Stores are seldom flushed, so logs are seldom trimmed. */
  LONG_LOGS(100),
  /** A process first gets metadata that is some versions old, and registers late. */
  LAGGING_QUORUM(150),
  WALL_CLOCK_JUMPS(300),
  /** So many disks are lost that the operator must force a leader. Histories are not checked. */
  FORCED_LEADERS(200),
  /** Disks are replaced by old copies of themselves. */
  OLD_COPIES(220),
  /** Data directories run twice or are not mounted. Limits and addresses of nodes change. */
  OPERATOR_FAULTS(270),
  /** Files of replicas get damaged. Never drawn: these runs have a batch of their own. */
  BIT_ROT(0),
  /**
   * Replicas share a small budget, and start from commit marks. Never drawn: a batch of its own.
   */
  SMALL_HEAPS(0),

  /** Backups take cuts. Never drawn: these runs have a batch of their own. */
  BACKUPS(0),
  /** Scans read one moment of a range. Never drawn: these runs have a batch of their own. */
  MOMENTS(0),
  /** Disks hang or crawl. Never drawn: these runs have a batch of their own. */
  SICK_DISKS(0),
  /**
   * The operator moves one leader at a time, and nothing else goes wrong, so no write may be lost.
   * Never drawn: a batch of its own.
   */
  PLANNED_MOVES(0),
  /**
   * One node's wall clock is far off, which must not shorten lives. Never drawn: a batch of its
   * own.
   */
  ONE_WRONG_CLOCK(0),
  /** Restores of the same keys take over from each other. Never drawn: a batch of its own. */
  OVERLAPPING_RESTORES(0),
  /** A run of the liveness mode. Never drawn, and no other trait is drawn with it. */
  LASTING_FAULT(0),
  /** Days of the liveness mode, in which processes also end. Never drawn. */
  ORDINARY_LIFE(0);

  /** Of each of these sets a run has one trait at most. */
  private static final List<Set<Trait>> EXCLUSIVE =
      List.of(
          EnumSet.of(ONE_SHARD, RESHAPING),
          EnumSet.of(ONE_REPLICA, FIVE_REPLICAS),
          EnumSet.of(ONE_REPLICA, FORCED_LEADERS, OLD_COPIES, BIT_ROT),
          EnumSet.of(OPERATOR_FAULTS, BIT_ROT),
          EnumSet.of(CALM, BIT_ROT),
          EnumSet.of(FORCED_LEADERS, OPERATOR_FAULTS),
          EnumSet.of(FORCED_LEADERS, SESSIONS),
          EnumSet.of(FORCED_LEADERS, LOCKS),
          EnumSet.of(FORCED_LEADERS, BACKUPS),
          EnumSet.of(FORCED_LEADERS, MOMENTS),
          EnumSet.of(OLD_COPIES, OPERATOR_FAULTS),
          EnumSet.of(READ_LEASE, LONG_READ_LEASE),
          EnumSet.of(WALL_CLOCK_JUMPS, ONE_WRONG_CLOCK),
          EnumSet.of(DEPOSED_LEADERS, CRASHES, CALM),
          EnumSet.of(DEPOSED_LEADERS, FAILING_DISKS, CALM));

  private final int perMille;

  Trait(int perMille) {
    this.perMille = perMille;
  }

  /** Draws the traits of a run. */
  static Set<Trait> draw(Chance chance, Bias bias) {
    Set<Trait> traits = EnumSet.noneOf(Trait.class);
    traits.addAll(bias.with());
    for (Trait trait : values()) {
      if (trait.perMille > 0
          && chance.perMille(trait.perMille)
          && !bias.without().contains(trait)
          && trait.fits(traits)) {
        traits.add(trait);
      }
    }
    return traits;
  }

  private boolean fits(Set<Trait> others) {
    // A forced leader may lose its part of a transaction, or keys that another shard gave it.
    return (this != FORCED_LEADERS || others.contains(ONE_SHARD))
        && ((this != MERGING && this != STRIKES_AT_RESHAPING) || others.contains(RESHAPING))
        && EXCLUSIVE.stream()
            .noneMatch(set -> set.contains(this) && !Collections.disjoint(set, others));
  }
}
