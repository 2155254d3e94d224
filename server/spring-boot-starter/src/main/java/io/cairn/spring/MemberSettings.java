package io.cairn.spring;

import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.springframework.boot.context.properties.bind.BindResult;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;

/** Binds {@code cairn.member.*} one by one, because Spring does not relax the keys of a map. */
final class MemberSettings {

  private MemberSettings() {}

  /**
   * Returns the settings by the node's names. Unknown names stay, so that the node reports them.
   */
  static Map<String, String> of(Binder binder) {
    Map<String, String> settings =
        new HashMap<>(
            binder
                .bind("cairn.member", Bindable.mapOf(String.class, String.class))
                .orElseGet(Map::of));
    for (Setting setting : Settings.ALL) {
      String property = "cairn.member." + setting.key();
      BindResult<String> value =
          setting.equals(Settings.CLUSTER_MEMBERS) || setting.equals(Settings.SPLIT_KEYS)
              ? binder
                  .bind(property, Bindable.listOf(String.class))
                  .map(list -> join(property, list))
              : binder.bind(property, String.class);
      if (value.isBound()) {
        settings.keySet().removeIf(given -> letters(given).equals(letters(setting.key())));
        settings.put(setting.key(), value.get());
      }
    }
    return settings;
  }

  private static String join(String property, List<String> elements) {
    if (elements.stream().anyMatch(element -> element.contains(","))) {
      throw new IllegalStateException("An element of " + property + " must not contain a comma.");
    }
    return String.join(",", elements);
  }

  /** Removes separators, case and the index in a list. */
  private static String letters(String name) {
    return name.replaceAll("\\.\\d+$|[-_.]", "").toLowerCase(Locale.ROOT);
  }
}
