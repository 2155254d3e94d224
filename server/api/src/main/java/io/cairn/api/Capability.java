package io.cairn.api;

import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.Consistency;
import io.cairn.v1.CutRequest;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.OpenMomentRequest;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WatchRequest;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A part of the API that not every release understands. A node skips fields that it does not know,
 * so it would take a conditional put for a plain one. Therefore each node names its capabilities in
 * {@code DescribeResponse}, and a client sends a request only to a node that has what it needs.
 *
 * <p>A new call, or a new field that must not be skipped, gets a constant at the end and a case in
 * {@link #neededByOrNull}. The names go over the wire and never change.
 */
public enum Capability {
  CONDITIONS("A lock, or a write with a condition,"),
  TIME_TO_LIVE("A time to live"),
  INCREMENTS("An increment"),
  TRANSACTIONS("A transaction"),
  SESSION_READS("A SESSION read"),
  WATCHES("A watch"),
  /** Settings by name, feature levels, splits and the draining of nodes. */
  CLUSTER_CHANGES("This change of the cluster"),
  KEPT_EXPIRY("A put that keeps the key's expiry"),
  CUTS("A backup"),
  /** No request needs it, because a node that does not forward answers NOT_LEADER. */
  FORWARDING("Forwarding"),
  BACKUP_NOTES("A note of a backup or a restore"),
  ONE_MOMENT("A scan of one moment"),
  SET_EXPIRY("Setting or removing an expiry");

  /** Release 01994544 names no capabilities. It has these, and release 149962e has none. */
  private static final Set<Capability> UNANNOUNCED =
      Collections.unmodifiableSet(EnumSet.range(CONDITIONS, CLUSTER_CHANGES));

  private final String subject;

  Capability(String subject) {
    this.subject = subject;
  }

  /** Returns the names that a node of this release announces. */
  public static List<String> names() {
    return Arrays.stream(values()).map(Capability::name).toList();
  }

  /** Returns the capabilities of the node that has sent this description. */
  public static Set<Capability> of(DescribeResponse description) {
    if (description.getCapabilitiesCount() == 0) {
      // Release 01994544 lists every setting, even before its cluster is founded.
      return description.getSettingsCount() > 0 ? UNANNOUNCED : Set.of();
    }
    Set<Capability> named = EnumSet.allOf(Capability.class);
    named.removeIf(each -> !description.getCapabilitiesList().contains(each.name()));
    return Collections.unmodifiableSet(named);
  }

  /**
   * Returns the capability that a request needs; null if every release understands the request. Of
   * several it returns one from the newest release, which has the others too.
   */
  public static @Nullable Capability neededByOrNull(Object request) {
    if (request instanceof GetRequest get) {
      return ofReadOrNull(get.getConsistency());
    } else if (request instanceof PutRequest put) {
      if (put.getKeepExpiry()) {
        return KEPT_EXPIRY;
      } else if (put.hasCondition() || put.getReturnFound()) {
        return CONDITIONS;
      }
      return put.getTtlMillis() != 0 ? TIME_TO_LIVE : null;
    } else if (request instanceof DeleteRequest delete) {
      return delete.hasCondition() || delete.getReturnFound() ? CONDITIONS : null;
    } else if (request instanceof ExistsRequest exists) {
      return ofReadOrNull(exists.getConsistency());
    } else if (request instanceof MultiGetRequest multiGet) {
      return ofReadOrNull(multiGet.getConsistency());
    } else if (request instanceof ScanRequest scan) {
      return ofReadOrNull(scan.getConsistency());
    } else if (request instanceof KeysRequest keys) {
      return ofReadOrNull(keys.getConsistency());
    } else if (request instanceof IncrementRequest) {
      return INCREMENTS;
    } else if (request instanceof SetExpiryRequest) {
      return SET_EXPIRY;
    } else if (request instanceof TxnRequest txn) {
      return keepsExpiry(txn) ? KEPT_EXPIRY : TRANSACTIONS;
    } else if (request instanceof WatchRequest) {
      return WATCHES;
    } else if (request instanceof CutRequest) {
      return CUTS;
    } else if (request instanceof BackupsRequest) {
      return BACKUP_NOTES;
    } else if (request instanceof OpenMomentRequest || request instanceof HoldRequest) {
      return ONE_MOMENT;
    }
    return request instanceof ChangeRequest change ? ofChangeOrNull(change) : null;
  }

  private static boolean keepsExpiry(TxnRequest txn) {
    for (int i = 0; i < txn.getWritesCount(); i++) {
      if (txn.getWrites(i).getPut().getKeepExpiry()) {
        return true;
      }
    }
    return false;
  }

  private static @Nullable Capability ofReadOrNull(Consistency level) {
    return switch (level) {
      case CONSISTENCY_SESSION -> SESSION_READS;
      case CONSISTENCY_ONE_MOMENT -> ONE_MOMENT;
      case CONSISTENCY_UNSPECIFIED, CONSISTENCY_STRONG, CONSISTENCY_EVENTUAL, UNRECOGNIZED -> null;
    };
  }

  private static @Nullable Capability ofChangeOrNull(ChangeRequest change) {
    return switch (change.getChangeCase()) {
      case ADD_REPLICAS, REMOVE_REPLICAS, CANCEL_ADDING, TRANSFER, FORCE_LEADER, REMOVE_NODE ->
          null;
      case SET_MIN_INSYNC_REPLICAS, SET_READ_LEASE, CHANGE_NOT_SET -> null;
      case SET_SETTING, RAISE_LEVEL, SPLIT_SHARD, DRAIN_NODE -> CLUSTER_CHANGES;
    };
  }

  /** Returns the sentence for a request that was not sent because its node lacks this. */
  public String refusal(String node) {
    return subject + " needs a newer node: " + node + " runs an older release. Upgrade it first.";
  }
}
