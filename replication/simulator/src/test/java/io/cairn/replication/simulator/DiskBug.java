package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.PLAIN;
import static io.cairn.replication.simulator.world.Trait.FAILING_DISKS;

import io.cairn.replication.core.host.DamagedReplicaState;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Trait;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Bugs in log and store. */
final class DiskBug {
  /** Trap 2: a failed fsync counts as a successful one. */
  static final PlantedBug FAILED_FSYNC_IGNORED =
      new PlantedBug(
          "I1: a follower acknowledged the log",
          PLAIN.with(FAILING_DISKS),
          new Parts() {

            @Override
            public SimulatedLog log(SimulatedDisk disk) {
              return new SimulatedLog(disk) {
                private boolean failed;

                @Override
                public void fsync() {
                  try {
                    super.fsync();
                  } catch (LogFailedException ignored) {
                    failed = true;
                  }
                }

                @Override
                public long durableEndOffset() {
                  return failed ? endOffset() : super.durableEndOffset();
                }
              };
            }
          });

  /** Trap 18: after a crash the applied offset is ahead of the data. */
  static final PlantedBug APPLIED_OFFSET_AHEAD_OF_THE_DATA =
      new PlantedBug(
          "the store holds ",
          PLAIN,
          new Parts() {

            @Override
            public SimulatedStore store() {
              return new SimulatedStore() {
                private @Nullable LogRecord held;

                @Override
                public void apply(LogRecord record) {
                  if (held != null) {
                    super.apply(held);
                  }
                  held = record;
                }

                @Override
                public long appliedOffset() {
                  return held == null ? super.appliedOffset() : held.endOffset();
                }
              };
            }
          });

  /** Recovery removes the last record as if it were torn. */
  static final PlantedBug LAST_RECORD_CUT_OFF =
      new PlantedBug(
          "I5: fsynced records are missing after a restart",
          PLAIN,
          new Parts() {

            @Override
            public SimulatedLog log(SimulatedDisk disk) {
              if (!disk.records.isEmpty()) {
                disk.records.remove(disk.records.size() - 1);
                disk.fsynced = Math.min(disk.fsynced, disk.records.size());
                disk.fsyncedEndOffset = disk.startOffset;
              }
              return new SimulatedLog(disk);
            }
          });

  /** Recovery finds a record that nobody wrote, such as the old content of a reused file. */
  static final PlantedBug FOREIGN_RECORD_FOUND =
      new PlantedBug(
          "the log has changed in a restart",
          PLAIN,
          new Parts() {

            @Override
            public SimulatedLog log(SimulatedDisk disk) {
              SimulatedLog found = new SimulatedLog(disk);
              LogRecord foreign =
                  LogRecord.of(
                      LogRecord.Type.DATA,
                      Math.max(1, found.lastEpoch()),
                      found.endOffset(),
                      found.lastRecordCrc(),
                      0,
                      List.of(Operation.noOp()));
              disk.records.add(foreign.bytes());
              return new SimulatedLog(disk);
            }
          });

  /** Trap 20: a copy of a store is used without verifying its blocks. */
  static final PlantedBug DAMAGED_COPY_USED =
      new PlantedBug(
          "the store holds ",
          PLAIN.with(Trait.BIT_ROT),
          new Parts() {
            @Override
            public boolean verifiesCopies() {
              return false;
            }
          });

  /** A damaged replica is emptied while it may still be elected. */
  static final PlantedBug DAMAGED_REPLICA_EMPTIED =
      new PlantedBug(
          "I4: node",
          PLAIN.with(Trait.BIT_ROT),
          new Parts() {
            @Override
            public boolean keepsDamagedFiles() {
              return false;
            }
          });

  /** The ends of epochs are trimmed with the log, as in release 0.6. */
  static final PlantedBug EPOCHS_TRIMMED =
      new PlantedBug("a repair reports lost writes", PLAIN.with(Trait.BIT_ROT), new Release06());

  /** Release 0.6 also compares a replica again whose store it has deleted. */
  static final PlantedBug DELETED_STORE_COMPARED_AGAIN =
      new PlantedBug(
          "a repair that has deleted the store reports lost writes",
          PLAIN.with(Trait.BIT_ROT),
          new Release06());

  /** A repair does not look at the records after the last one that is known to be committed. */
  static final PlantedBug LAST_COPY_DELETED =
      new PlantedBug(
          "a repair deletes the last copy",
          PLAIN.with(Trait.BIT_ROT, Trait.CRASHES),
          new Parts() {
            @Override
            public DamagedReplicaState remains(DamagedReplicaState known) {
              long committed = known.committedOffset();
              return new DamagedReplicaState(
                  known.history(), known.mark(), committed, committed, true);
            }
          });

  private static final class Release06 extends Parts {
    @Override
    public ReplicaHistory history(ReplicaHistory saved, SimulatedLog log) {
      return ReplicaHistory.of(log);
    }

    @Override
    public DamagedReplicaState remains(DamagedReplicaState known) {
      return new DamagedReplicaState(
          known.history(), known.mark(), known.endOffset(), known.endOffset(), true);
    }
  }

  private DiskBug() {}
}
