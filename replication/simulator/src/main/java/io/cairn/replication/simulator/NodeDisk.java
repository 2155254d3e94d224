package io.cairn.replication.simulator;

import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/** The disk of a node, with all that outlives a process. */
final class NodeDisk {
  /** Unique among the disks of a run. */
  final int number;

  final UUID storeId;
  final SimulatedDisk log;
  final SimulatedStore store;
  final DiskTruth truth;

  /** The incarnations of all processes that ran on it. */
  final Set<Long> starts = new HashSet<>();

  /** The new shards that the node has created on this disk when the simulated shard was divided. */
  final Set<Integer> parts = new HashSet<>();

  /** True if this disk is a copy that has taken the place of the original. */
  final boolean isCopy;

  /** True if a process on this disk has registered with the cluster. */
  boolean accepted;

  /** True while a snapshot replaces log and store. They cannot be used until that is done. */
  boolean rebuilding;

  /** True if the snapshot has replaced the log, but not the store yet. */
  boolean halfRebuilt;

  NodeDisk(int number, UUID storeId, SimulatedStore store, DiskTruth truth) {
    this(number, storeId, new SimulatedDisk(), store, truth, false);
  }

  private NodeDisk(
      int number,
      UUID storeId,
      SimulatedDisk log,
      SimulatedStore store,
      DiskTruth truth,
      boolean isCopy) {
    this.isCopy = isCopy;
    this.number = number;
    this.storeId = storeId;
    this.log = log;
    this.store = store;
    this.truth = truth;
  }

  /** Returns the same disk with an empty folder for the shard. */
  NodeDisk withEmptyFolder(SimulatedStore emptyStore) {
    NodeDisk emptied =
        new NodeDisk(number, storeId, new SimulatedDisk(), emptyStore, truth, isCopy);
    emptied.starts.addAll(starts);
    emptied.parts.addAll(parts);
    return emptied;
  }

  /** Returns a copy of the disk's current state. The copy may replace the disk later. */
  NodeDisk copy(int newNumber, SimulatedStore emptyStore) {
    NodeDisk copy = new NodeDisk(newNumber, storeId, log.copy(), emptyStore, truth.oldCopy(), true);
    store.copyTo(copy.store);
    copy.starts.addAll(starts);
    copy.parts.addAll(parts);
    copy.rebuilding = rebuilding;
    copy.halfRebuilt = halfRebuilt;
    return copy;
  }
}
