package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.DEPOSED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.FAILING_DISKS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.FIVE_REPLICAS;
import static io.cairn.replication.simulator.world.Trait.FORCED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.LOCKS;
import static io.cairn.replication.simulator.world.Trait.MERGING;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.ONE_SHARD;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;
import static io.cairn.replication.simulator.world.Trait.READERS;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESHAPING;
import static io.cairn.replication.simulator.world.Trait.RESTLESS_OPERATOR;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;

/**
 * A bug that a developer could make, and the check that must find it.
 *
 * @param expected the beginning of the failure message with which the check reports the bug
 * @param bias the kind of run in which the bug shows. The normal batch draws such runs too.
 */
record PlantedBug(String expected, Bias bias, Parts parts) {
  /** Runs with one shard, which are the quickest. */
  static final Bias PLAIN =
      Bias.NONE.with(ONE_SHARD).without(ONE_REPLICA, FIVE_REPLICAS, READERS, LOCKS);

  /** Runs in which a former leader still gets requests. */
  static final Bias DEPOSED =
      Bias.NONE
          .with(ONE_SHARD, DEPOSED_LEADERS, READERS, FEW_CLIENTS)
          .without(
              ONE_REPLICA,
              FIVE_REPLICAS,
              SPARE_NODES,
              HOT_KEYS,
              REPLICAS_COME_BACK,
              LOCKS,
              TRANSACTIONS,
              DELAYS,
              FORCED_LEADERS,
              OLD_COPIES,
              OPERATOR_FAULTS,
              RESTLESS_OPERATOR);

  /** Runs with several shards that stay as they are. */
  static final Bias SHARDED =
      Bias.NONE.without(
          ONE_SHARD,
          RESHAPING,
          FIVE_REPLICAS,
          OLD_COPIES,
          OPERATOR_FAULTS,
          HOT_KEYS,
          REPLICAS_COME_BACK,
          RESTLESS_OPERATOR);

  /** Runs with many splits and merges. */
  static final Bias RESHAPED =
      Bias.NONE
          .with(RESHAPING)
          .without(
              FIVE_REPLICAS,
              OLD_COPIES,
              OPERATOR_FAULTS,
              HOT_KEYS,
              RESTLESS_OPERATOR,
              REPLICAS_COME_BACK,
              FAILING_DISKS);

  /** Runs with splits and forced leaders. The normal batch has none, so they have their own. */
  static final Bias FORCED_AFTER_SPLITS =
      Bias.NONE.with(RESHAPING, FORCED_LEADERS).without(MERGING, TRANSACTIONS);

  /** Runs with many merges. */
  static final Bias MERGED = RESHAPED.with(MERGING, CALM).without(TRANSACTIONS, LOCKS);
}
