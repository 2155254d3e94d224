package io.cairn.backup;

import io.cairn.api.Failure;
import io.cairn.api.Positions;
import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.Gap;
import io.cairn.backup.files.RunWriter;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.core.position.Cut;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.LastCut;
import io.cairn.v1.UnfinishedRestore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that a single or continuous backup reads. Takes restore points (<i>cuts</i>) from it,
 * and reports the stored ones back to it. Detects if another cluster takes over its address, so
 * that one directory never mixes the backups of two clusters.
 */
final class SourceCluster {

  /** A cut that is taken, but not yet stored. */
  record Draft(Cut cut, long timeMillis, long takenNanos, BackupOrigin origin, List<Gap> gaps) {}

  private final CairnClient client;
  private final CutCoordinator cutCoordinator;
  private final BackupDirectory directory;

  /** The cluster's identity as last seen; null before the first {@link #describe}. */
  private @Nullable BackupOrigin known;

  SourceCluster(CairnClient client, CutCoordinator cutCoordinator, BackupDirectory directory) {
    this.client = client;
    this.cutCoordinator = cutCoordinator;
    this.directory = directory;
  }

  CairnClient client() {
    return client;
  }

  /**
   * Returns the cluster's description, after checking its identity.
   *
   * @throws BackupException if it is not the cluster seen before, or not the one whose backups the
   *     directory holds
   */
  DescribeResponse describe() throws IOException {
    DescribeResponse cluster = ask();
    if (known != null && !BackupOrigin.of(cluster).continues(known)) {
      // A cluster that is being founded does not name its stores yet. A read waits until it serves.
      client.exists(new byte[1]);
      cluster = ask();
    }
    BackupOrigin origin = BackupOrigin.of(cluster);
    if (known == null) {
      directory.refuseOtherCluster(directory.catalog(), earlier -> continues(origin, earlier));
    } else if (!continues(origin, known)) {
      throw replaced();
    }
    if (known == null || !origin.storeIds().isEmpty()) {
      known = origin;
    }
    return cluster;
  }

  /** Fetches the description. A client of several nodes detects a replaced cluster by itself. */
  private DescribeResponse ask() {
    try {
      return client.describe();
    } catch (CairnException failed) {
      throw failed.reason() == Failure.OTHER_CLUSTER ? replaced() : failed;
    }
  }

  private BackupException replaced() {
    return new BackupException(
        "There is now another cluster at this address, or a node that has lost its data. The backups in "
            + directory.place()
            + " are unchanged: restore them, and give the new cluster a directory of its own.");
  }

  /**
   * True if the present cluster is the earlier one, or has grown from it. Cuts of the first release
   * with backups have no store ids to compare, so this also asks the cluster for its former id.
   */
  boolean continues(BackupOrigin present, BackupOrigin earlier) {
    return present.continues(earlier)
        || backupStatus().getFormerClusterId().equals(earlier.clusterId());
  }

  Draft takeCut(DescribeResponse cluster) throws CutDroppedException, InterruptedException {
    Cut cut = cutCoordinator.take(cluster);
    // The time is read afterwards: a restore to a time must not have a write that began later.
    BackupClock clock = directory.clock();
    return new Draft(cut, clock.millis(), clock.nanos(), BackupOrigin.of(cluster), restoreGaps());
  }

  /** Returns the ranges that an unfinished restore may have left half written. */
  private List<Gap> restoreGaps() {
    List<Range> ranges = new ArrayList<>();
    try {
      for (UnfinishedRestore restore : backupStatus().getUnfinishedRestoresList()) {
        ranges.add(Positions.range(restore.getKeys().getStart(), restore.getKeys().getEnd()));
      }
    } catch (CairnException unknown) {
      // Fall back on whether a shard's leader reported a restore when the cut was taken.
    }
    return (ranges.isEmpty() && cutCoordinator.sawRestore() ? KeySelection.ALL.ranges() : ranges)
        .stream().map(keys -> new Gap(Gap.Kind.RESTORING, keys)).toList();
  }

  /** Returns the names of the runs that unfinished restores need. */
  List<String> runsBeingRestored() {
    return backupStatus().getUnfinishedRestoresList().stream()
        .map(UnfinishedRestore::getRun)
        .toList();
  }

  /** Tells the cluster of a stored cut, for its status and metrics. */
  void report(RunWriter run, Draft cut, Duration interval) {
    LastCut.Builder last =
        LastCut.newBuilder()
            .setRun(run.name())
            .setCut(run.lastPart())
            .setAgeMillis(Duration.ofNanos(directory.clock().nanos() - cut.takenNanos).toMillis())
            .setIntervalMillis(interval.toMillis());
    try {
      client.backups(BackupsRequest.newBuilder().setStoredCut(last).build());
    } catch (CairnException failed) {
      directory
          .listener()
          .say("Warning: the cluster's status may lack this cut. " + failed.getMessage());
    }
  }

  private BackupStatus backupStatus() {
    return client.backups(BackupsRequest.getDefaultInstance());
  }
}
