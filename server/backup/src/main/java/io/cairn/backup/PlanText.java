package io.cairn.backup;

import io.cairn.backup.files.BackupOrigin;
import io.cairn.backup.files.Gap;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.time.Duration;

/** The messages in which a restore describes its restore point. */
final class PlanText {

  private PlanText() {}

  static String cut(CutSelection selection, long nowMillis) {
    long millis = selection.cut().timeMillis();
    return "The cut is of %s, in run %s. It is %s %s."
        .formatted(
            Times.text(millis),
            selection.run(),
            length(Duration.ofMillis(nowMillis - millis).abs()),
            millis <= nowMillis ? "old" : "ahead of this machine's clock");
  }

  private static String length(Duration time) {
    if (time.toDays() > 0) {
      return time.toDays() + "d " + time.toHoursPart() + "h";
    }
    return time.toHours() > 0
        ? time.toHours() + "h " + time.toMinutesPart() + "m"
        : time.toMinutes() + "m " + time.toSecondsPart() + "s";
  }

  static String origin(BackupOrigin backup, BackupOrigin cluster) {
    if (cluster.continues(backup)) {
      return "It is a backup of this cluster, '" + cluster.shownId() + "'.";
    }
    return "Warning: it is a backup of ANOTHER cluster, '"
        + backup.shownId()
        + (backup.clusterId().equals(cluster.clusterId())
            ? "'. This one only has the same name."
            : "'. This one is '" + cluster.shownId() + "'.");
  }

  static String gap(Gap gap) {
    String keys = range(gap.keys());
    return switch (gap.kind()) {
      case MISSING -> "MISSING: " + keys + ". The cluster's keys there are left alone.";
      case IN_DOUBT -> "IN DOUBT: " + keys + ". A write of a transaction is left out.";
      case BEHIND -> "BEHIND: " + keys + ". The cut may lack confirmed writes.";
      case RESTORING -> "RESTORING: " + keys + ". The cut has a half-done restore.";
    };
  }

  static String range(Range keys) {
    if (keys.isSingleKey()) {
      return "the key " + quoted(keys.start());
    }
    return "all keys"
        + (keys.start().length() == 0 ? "" : " from " + quoted(keys.start()))
        + (keys.end().length() == 0 ? "" : " below " + quoted(keys.end()));
  }

  /** Returns the key as one word for a shell, in the notation of --escaped. */
  static String quoted(Key key) {
    return "'" + key.toEscapedText().replace("'", "\\x27") + "'";
  }
}
