package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.simulator.check.FolderTruth;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.Snapshot;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** The disk of a node, with all that outlives a process. */
public final class NodeDisk {
  /** Unique among the disks of a run. */
  final int number;

  public final UUID storeId;
  public final DiskDelay delay = new DiskDelay();

  /** By shard. */
  public final SortedMap<Integer, Folder> folders = new TreeMap<>();

  /** The shards whose damage a process has noted. Some have no folder. */
  final Set<Integer> damaged = new TreeSet<>();

  /** The incarnations of all processes that ran on it. */
  final Set<Long> starts = new HashSet<>();

  /** The shards that were deleted from it, each with the version of the metadata then. */
  final Map<Integer, Long> deleted = new HashMap<>();

  /** True if this disk is a copy that has taken the place of the original. */
  final boolean isCopy;

  /** True if a copy has taken the place of this disk, which is the older one from then on. */
  boolean isOvertaken;

  /** True if a process on this disk has registered with the cluster. */
  boolean accepted;

  /** See {@link SimulatedNotes}. */
  long newestLease;

  LogSpace space = LogSpace.AVAILABLE;

  private final Cluster cluster;
  private final Map<Integer, FolderTruth> truths = new TreeMap<>();

  /** Makes an empty disk. */
  NodeDisk(Cluster cluster) {
    this(cluster, cluster.world.chance.uuid(), false);
    cluster.truth.onDisk(storeId, truths);
  }

  private NodeDisk(Cluster cluster, UUID storeId, boolean isCopy) {
    this.cluster = cluster;
    this.storeId = storeId;
    this.isCopy = isCopy;
    number = cluster.nextDiskNumber();
  }

  /** True if another disk has run under this store id. */
  boolean hasTwin() {
    return isCopy || isOvertaken;
  }

  /** Makes the folder of a shard. */
  Folder create(int shard, Snapshot content) {
    Folder folder = empty(new FolderTruth(cluster.truth.shard(shard)));
    folder.install(content);
    if (hasTwin()) {
      folder.truth.mayBeOld(); // the twin may have had this folder
    }
    put(shard, folder);
    return folder;
  }

  private Folder empty(FolderTruth truth) {
    return new Folder(new SimulatedDisk(), cluster.parts.store(), truth);
  }

  private void put(int shard, Folder folder) {
    folder.log.space = space;
    folders.put(shard, folder);
    truths.put(shard, folder.truth);
  }

  void delete(int shard, long version) {
    folders.remove(shard);
    truths.remove(shard);
    damaged.remove(shard);
    deleted.put(shard, version);
  }

  /** Flips a bit in a folder. Nobody knows until a checksum is verified. */
  public void rot(int shard, boolean isVital) {
    Invariant.checkPresent(folders.get(shard), "a folder").rot =
        isVital ? Folder.Rot.VITAL : Folder.Rot.COLD;
  }

  public boolean isSound() {
    return damaged.isEmpty() && folders.keySet().stream().allMatch(this::isSound);
  }

  boolean isSound(int shard) {
    Folder folder = folders.get(shard);
    return !damaged.contains(shard) && (folder == null || folder.rot == Folder.Rot.NONE);
  }

  /** Replaces each folder by an empty one, which nobody expects. */
  void emptyFolders() {
    folders.replaceAll((shard, folder) -> empty(folder.truth));
  }

  /** True if the disk is a copy that may lack committed records of the shard. */
  boolean isOld(int shard) {
    Folder folder = folders.get(shard);
    return folder == null ? hasTwin() : folder.truth.isOld();
  }

  /** Returns a copy of the disk's current state. The copy may replace the disk later. */
  public NodeDisk copy() {
    NodeDisk copy = new NodeDisk(cluster, storeId, true);
    folders.forEach((shard, folder) -> {
      Folder copied = new Folder(folder.log.copy(), cluster.parts.store(), folder.truth.oldCopy());
      folder.store.copyTo(copied.store);
      copied.staged = folder.staged;
      copy.put(shard, copied);
    });
    copy.starts.addAll(starts);
    return copy;
  }

  /** From now on the cluster counts on this copy. A process may still run on the original. */
  void takePlaceOf(NodeDisk original) {
    original.isOvertaken = true;
    truths.forEach((shard, truth) -> {
      truth.mayBeOld();
      FolderTruth replaced = original.truths.get(shard);
      if (replaced != null) {
        replaced.replacedBy(truth);
      }
    });
    cluster.truth.onDisk(storeId, truths);
  }
}
