package io.cairn.backup.files;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import java.util.Collections;
import java.util.List;

/**
 * The cluster from which a backup was taken.
 *
 * @param clusterId as in the header of the cluster's answers
 * @param randomId tells the cluster from others of its name; empty if it has none
 * @param storeIds the ids of its nodes' data directories; empty if they are not known
 */
public record BackupOrigin(String clusterId, String randomId, List<String> storeIds) {

  public static BackupOrigin of(DescribeResponse cluster) {
    return new BackupOrigin(
        cluster.getHeader().getClusterId(),
        cluster.getRandomId(),
        cluster.getNodesList().stream().map(NodeDescription::getStoreId).toList());
  }

  /** Returns the id that {@code cairn cluster status} prints. */
  public String shownId() {
    return randomId.isEmpty() ? clusterId : randomId;
  }

  /** True if this is the same cluster, or has grown from that standalone node. */
  public boolean continues(BackupOrigin earlier) {
    boolean sharesStore = !Collections.disjoint(storeIds, earlier.storeIds);
    if (!clusterId.equals(earlier.clusterId)) {
      return sharesStore && earlier.storeIds.size() == 1 && earlier.randomId.isEmpty();
    }
    if (!randomId.isEmpty() && !earlier.randomId.isEmpty()) {
      return randomId.equals(earlier.randomId);
    }
    return sharesStore || storeIds.isEmpty() || earlier.storeIds.isEmpty();
  }
}
