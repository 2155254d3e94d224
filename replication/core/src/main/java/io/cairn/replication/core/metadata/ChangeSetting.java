package io.cairn.replication.core.metadata;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;

/** Gives a {@linkplain ClusterSetting setting} another value. */
public record ChangeSetting(ClusterSetting setting, int value) implements MetadataChange {

  @Override
  public ChangeResult applyTo(ClusterMetadata before) {
    return value < 0 || value > setting.max()
        ? ClusterMetadata.refused(
            Refusal.INVALID, setting.title() + " is a number from 0 to " + setting.max())
        : new Applied(before.withSettings(before.settings().with(setting, value)));
  }
}
