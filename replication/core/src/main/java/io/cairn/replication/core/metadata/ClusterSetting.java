package io.cairn.replication.core.metadata;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A setting on which all nodes of a cluster agree. Its value is a number; 0 is the default.
 *
 * <p>A new setting needs only a constant and a sentence here, and the code that obeys it: the
 * metadata, the service for operators and {@code cairn cluster set} handle all settings alike.
 */
public enum ClusterSetting {
  /** In-sync replicas that a STRONG write needs in every shard; 0 for a majority. */
  MIN_INSYNC_REPLICAS(1, "min-insync-replicas", Unit.COUNT, 100),

  /**
   * How long a leader may answer STRONG reads without asking the followers; see {@link ReadLease}.
   */
  READ_LEASE(2, "read-lease", Unit.MILLIS, ReadLease.MAX_MILLIS),

  /** True if the {@linkplain FeatureLevel feature level} rises only by command. */
  UPGRADE_HOLD(3, "upgrade-hold", Unit.SWITCH, 1),

  /**
   * How many nodes hold each shard; 0 means 3, and keeps further replicas that an operator adds.
   */
  REPLICATION_FACTOR(4, "replication-factor", Unit.COUNT, 100),

  /** How long a node may be away before its replicas move to other nodes; 0 for 10 minutes. */
  REPAIR_AFTER(5, "repair-after", Unit.MILLIS, 7 * 24 * 3_600_000),

  /** True if replicas and leaders move only by command. */
  PLACEMENT_HOLD(6, "placement-hold", Unit.SWITCH, 1),

  /** The size above which a shard is split; 0 to choose it by the disks and the nodes. */
  SPLIT_SIZE(7, "split-size", Unit.MEBIBYTES, 1 << 20),

  /** How long a small, unused shard is kept before it is merged; 0 for an hour. */
  MERGE_AFTER(8, "merge-after", Unit.MILLIS, 7 * 24 * 3_600_000);

  /** The unit in which operators enter and read a setting's value. */
  public enum Unit {
    COUNT,
    MILLIS,
    MEBIBYTES,
    /** 0 is off, 1 is on. */
    SWITCH
  }

  private final int number;
  private final String title;
  private final Unit unit;
  private final int max;

  ClusterSetting(int number, String title, Unit unit, int max) {
    this.number = number;
    this.title = title;
    this.unit = unit;
    this.max = max;
  }

  /** Identifies the setting in stored metadata. It never changes. */
  public int number() {
    return number;
  }

  /** The name that operators use, for example {@code read-lease}. */
  public String title() {
    return title;
  }

  public Unit unit() {
    return unit;
  }

  /** The largest value; the smallest is 0. */
  public int max() {
    return max;
  }

  /** Describes the effect of a value to operators, in one sentence. */
  public String sentence(int value) {
    return switch (this) {
      case MIN_INSYNC_REPLICAS ->
          "A STRONG write needs "
              + (value == 0 ? "a majority" : Integer.toString(value))
              + " of a shard's replicas in sync.";
      case READ_LEASE ->
          value == 0
              ? "Every STRONG read asks the other in-sync replicas."
              : "Leaders answer STRONG reads by a lease of " + value + " ms.";
      case UPGRADE_HOLD ->
          value == 0
              ? "The feature level rises automatically after an upgrade."
              : "The feature level rises only by command (cairn cluster upgrade finish).";
      case REPLICATION_FACTOR ->
          value == 0
              ? "Each shard has 3 replicas, or more if you add them."
              : "Each shard has " + value + (value == 1 ? " replica." : " replicas.");
      case REPAIR_AFTER ->
          "When a node has been away for "
              + (value == 0 ? "10 minutes" : value + " ms")
              + ", other nodes get its replicas.";
      case PLACEMENT_HOLD ->
          value == 0
              ? "Replicas and leaders move automatically."
              : "Replicas and leaders move only by command.";
      case SPLIT_SIZE ->
          value == 0
              ? "While all nodes hold a shard, it is split at 32 GiB or at about half of the free disk"
                  + " space. In a larger cluster it is split at 8 GiB or at a sixteenth of its disk."
              : "A shard with more than " + value + " MiB of data is split.";
      case MERGE_AFTER ->
          "A small shard that was not used for "
              + (value == 0 ? "an hour" : value + " ms")
              + " is merged with a neighbour.";
    };
  }

  public static @Nullable ClusterSetting byNumberOrNull(int number) {
    return Arrays.stream(values()).filter(one -> one.number == number).findFirst().orElse(null);
  }

  public static @Nullable ClusterSetting byTitleOrNull(String title) {
    return Arrays.stream(values()).filter(one -> one.title.equals(title)).findFirst().orElse(null);
  }
}
