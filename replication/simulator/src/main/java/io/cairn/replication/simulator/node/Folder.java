package io.cairn.replication.simulator.node;

import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.simulator.check.FolderTruth;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Snapshot;
import org.jspecify.annotations.Nullable;

/** The log and the store of one replica. They outlive a process. */
public final class Folder {
  /** The damage of a folder by bit rot. Checksums reveal it, so no read returns wrong data. */
  enum Rot {
    NONE,
    /** In data that the replica can run without. */
    COLD,
    /** In data that is needed to open the replica. */
    VITAL
  }

  Rot rot = Rot.NONE;
  CommitMark mark = CommitMark.NONE;

  /** The history that was saved before the last trim. Kept only in runs with bit rot. */
  ReplicaHistory epochs = ReplicaHistory.NONE;

  /** False if the store has made room for a copy. */
  boolean hasStore = true;

  /** True if the replica has committed records that its leader lacks. */
  boolean hasDiverged;

  final SimulatedDisk log;
  public final SimulatedStore store;
  public final FolderTruth truth;

  /**
   * A whole snapshot that has not yet replaced both log and store. The next process finishes that.
   */
  @Nullable Snapshot staged;

  Folder(SimulatedDisk log, SimulatedStore store, FolderTruth truth) {
    this.log = log;
    this.store = store;
    this.truth = truth;
  }

  void replaceLog(SimulatedLog opened, Snapshot snapshot) {
    staged = snapshot;
    epochs = snapshot.history();
    truth.onInstalled(snapshot);
    opened.reset(snapshot.offset(), snapshot.previousCrc(), snapshot.previousEpoch());
  }

  void replaceStore(Snapshot snapshot) {
    store.install(snapshot.entries(), snapshot.offset(), snapshot.clock());
    staged = null;
    rot = Rot.NONE;
    hasStore = true;
    hasDiverged = false;
  }

  /** Appends the records of another log that follow this one, which must not be open. */
  void copyTail(SimulatedLog from) {
    SimulatedLog own = new SimulatedLog(log);
    ReplicaLog.Reader reader = from.read(own.endOffset());
    for (LogRecord record = reader.nextOrNull(); record != null; record = reader.nextOrNull()) {
      own.append(record);
      truth.onLogAppended(record);
    }
    own.fsync();
    truth.onFsynced(own.endOffset());
  }

  boolean opens() {
    return rot != Rot.VITAL || staged != null;
  }

  /** Replaces log and store, which must not be open. */
  void install(Snapshot snapshot) {
    replaceLog(new SimulatedLog(log), snapshot);
    replaceStore(snapshot);
  }
}
