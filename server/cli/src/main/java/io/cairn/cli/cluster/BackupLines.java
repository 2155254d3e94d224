package io.cairn.cli.cluster;

import io.cairn.api.Printable;
import io.cairn.cli.shell.Units;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.KeyRange;
import io.cairn.v1.LastCut;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.UnfinishedRestore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The status lines about a cluster's backups. They count as advice rather than problems, because
 * scripts wait for "no problems" before they back up or repeat a restore.
 */
final class BackupLines {

  private BackupLines() {}

  /** Joins the notes of all nodes. They differ only for seconds, or while a node is cut off. */
  static BackupStatus merged(ClusterView view) {
    BackupStatus.Builder merged = BackupStatus.newBuilder();
    Set<KeyRange> ranges = new HashSet<>();
    for (StatusResponse status : view.statuses().values()) {
      BackupStatus own = status.getBackups();
      if (own.hasLastCut()
          && (!merged.hasLastCut()
              || own.getLastCut().getAgeMillis() < merged.getLastCut().getAgeMillis())) {
        merged.setLastCut(own.getLastCut());
      }
      for (UnfinishedRestore restore : own.getUnfinishedRestoresList()) {
        if (ranges.add(restore.getKeys())) {
          merged.addUnfinishedRestores(restore);
        }
      }
      if (!own.getFormerClusterId().isEmpty()) {
        merged.setFormerClusterId(own.getFormerClusterId());
      }
    }
    return merged.build();
  }

  static String lastCut(LastCut cut) {
    return Units.millis(cut.getAgeMillis()) + " ago, in run " + Printable.line(cut.getRun());
  }

  static List<String> advice(BackupStatus status) {
    List<String> advice = new ArrayList<>();
    status.getUnfinishedRestoresList().forEach(restore -> advice.add(unfinished(restore)));
    if (status.getLastCut().getOverdue()) {
      advice.add(
          "A backup is overdue: the last one is "
              + Units.millis(status.getLastCut().getAgeMillis())
              + " old. Read the backup's log. If backups have ended on purpose: cairn backup dismiss cut");
    }
    return advice;
  }

  private static String unfinished(UnfinishedRestore restore) {
    KeyRange keys = restore.getKeys();
    return "A restore is unfinished, so keys"
        + (keys.getStart().isEmpty() ? "" : " from " + ClusterView.text(keys.getStart()))
        + (keys.getEnd().isEmpty() ? "" : " before " + ClusterView.text(keys.getEnd()))
        + " may be missing. It began "
        + Units.millis(restore.getAgeMillis())
        + " ago, with the cut of "
        + Instant.ofEpochMilli(restore.getCutTimeMillis())
        + (restore.getOptions().isEmpty() ? "" : " (" + Printable.line(restore.getOptions()) + ")")
        + ". Unless it still runs, repeat it, or give it up: cairn backup dismiss restore";
  }
}
