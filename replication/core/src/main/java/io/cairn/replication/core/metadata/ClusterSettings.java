package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * The values of all {@linkplain ClusterSetting settings}; immutable.
 *
 * @param values all but the read lease; a setting that is absent has its default, 0
 * @param readLease stored separately, because it also records the longest lease ever set
 * @param randomId see {@link AssignId}; empty if none was assigned
 */
public record ClusterSettings(
    Map<ClusterSetting, Integer> values, ReadLease readLease, String randomId) {
  public static final ClusterSettings DEFAULTS = new ClusterSettings(Map.of(), ReadLease.NONE, "");

  public ClusterSettings {
    Invariant.check(
        !values.containsKey(ClusterSetting.READ_LEASE), "the read lease has its own place");
    values.forEach((setting, value) ->
        Invariant.check(
            0 < value && value <= setting.max(), "a value has its limits", setting, value));
    values = Collections.unmodifiableMap(copy(values));
  }

  private static Map<ClusterSetting, Integer> copy(Map<ClusterSetting, Integer> values) {
    Map<ClusterSetting, Integer> copy = new EnumMap<>(ClusterSetting.class);
    copy.putAll(values);
    return copy;
  }

  public int get(ClusterSetting setting) {
    return setting == ClusterSetting.READ_LEASE
        ? readLease.millis()
        : values.getOrDefault(setting, 0);
  }

  public ClusterSettings with(ClusterSetting setting, int value) {
    if (setting == ClusterSetting.READ_LEASE) {
      return new ClusterSettings(values, readLease.of(value), randomId);
    }
    Map<ClusterSetting, Integer> changed = copy(values);
    if (value == 0) {
      changed.remove(setting);
    } else {
      changed.put(setting, value);
    }
    return new ClusterSettings(changed, readLease, randomId);
  }

  public ClusterSettings withRandomId(String assigned) {
    return new ClusterSettings(values, readLease, assigned);
  }
}
