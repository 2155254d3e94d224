package io.cairn.replication.simulator;

import io.cairn.replication.core.cluster.BackupNoteReplicator;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.simulator.node.Parts;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Bugs in planned moves, the cluster's clock and the lease of a restore. */
final class ClusterRuleBug {
  private static final String MOVE_LOSES = "a planned move has lost a confirmed EVENTUAL write";
  private static final String RESTORE_UNDOES = "a revoked restore has undone a newer write";

  /** Trap 31: a leader acknowledges writes until it hears that its replica was removed. */
  static final PlantedBug LEADER_REMOVED_UNPREPARED =
      unprepared(change -> change instanceof ReplicaChange.RemoveReplica);

  /** Trap 31: a leader acknowledges writes while it proposes the ISR that replaces its replica. */
  static final PlantedBug LEADER_REPLACED_UNPREPARED =
      unprepared(change -> change instanceof IsrChange.AlterIsr);

  /** Trap 32: a restarted shard asks the clock of its leader alone how long it was down. */
  static final PlantedBug ONE_CLOCK_TELLS_THE_DOWNTIME =
      new PlantedBug(
          "a key expired too early",
          ClusterRuleSimulationTest.WRONG_CLOCK,
          new Parts() {
            @Override
            public long timeOfDay(long agreedMillis, long ownMillis) {
              return ownMillis;
            }
          });

  /** Trap 33: the writes of a restore are not fenced. */
  static final PlantedBug RESTORE_WITHOUT_LEASE =
      new PlantedBug(
          RESTORE_UNDOES,
          ClusterRuleSimulationTest.RESTORES,
          new Parts() {
            @Override
            public boolean holdsLease(BackupNoteReplicator rounds, BooleanSupplier isInNotes) {
              return true;
            }
          });

  /** Trap 33: a node relies on its notes however old they are. */
  static final PlantedBug LEASE_TRUSTED_FOR_EVER =
      new PlantedBug(
          RESTORE_UNDOES,
          ClusterRuleSimulationTest.RESTORES_INTO_ONE_REPLICA,
          new Parts() {
            @Override
            public boolean holdsLease(BackupNoteReplicator rounds, BooleanSupplier isInNotes) {
              return isInNotes.getAsBoolean();
            }
          });

  /** Trap 33: a restore begins at once, although a node has missed its note. */
  static final PlantedBug REVOCATION_NOT_AWAITED =
      new PlantedBug(
          RESTORE_UNDOES,
          ClusterRuleSimulationTest.RESTORES_INTO_ONE_REPLICA,
          new Parts() {
            @Override
            public int revocationMillis(int toldMillis) {
              return 0;
            }
          });

  private ClusterRuleBug() {}

  private static PlantedBug unprepared(Predicate<MetadataChange> isOverlooked) {
    return new PlantedBug(
        MOVE_LOSES,
        ClusterRuleSimulationTest.MOVES,
        new Parts() {
          @Override
          public boolean preparesMoves(MetadataChange change) {
            return !isOverlooked.test(change);
          }
        });
  }
}
