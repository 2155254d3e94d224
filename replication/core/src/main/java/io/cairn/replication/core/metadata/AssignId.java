package io.cairn.replication.core.metadata;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;

/**
 * Gives a random id to a cluster that was founded without one. The first id stays.
 *
 * @param randomId 32 hex digits
 */
public record AssignId(String randomId) implements MetadataChange {

  @Override
  public ChangeResult applyTo(ClusterMetadata before) {
    if (before.level() < FeatureLevel.CLUSTER_ID || !randomId.matches("[0-9a-f]{32}")) {
      return ClusterMetadata.refused(
          Refusal.INVALID,
          "a cluster's id has 32 hex digits, and needs feature level " + FeatureLevel.CLUSTER_ID);
    }
    ClusterSettings settings = before.settings();
    return new Applied(
        settings.randomId().isEmpty()
            ? before.withSettings(settings.withRandomId(randomId))
            : before);
  }
}
