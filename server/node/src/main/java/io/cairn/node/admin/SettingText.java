package io.cairn.node.admin;

import io.cairn.node.config.Setting.Kind;
import io.cairn.node.config.Values;
import io.cairn.replication.core.metadata.ClusterSetting;

/**
 * Parses and formats the values of cluster settings in the form that operators type: 2, 300ms, on.
 */
final class SettingText {
  private static final String ON = "on";
  private static final String OFF = "off";

  private SettingText() {}

  static String of(ClusterSetting setting, int value) {
    return switch (setting.unit()) {
      case COUNT -> Integer.toString(value);
      case MILLIS -> value == 0 ? "0" : Values.format(Kind.DURATION, value);
      case MEBIBYTES -> value == 0 ? "0" : Values.format(Kind.SIZE, (long) value << 20);
      case SWITCH -> value == 0 ? OFF : ON;
    };
  }

  /**
   * Reads a value; "0" selects the default, for every setting.
   *
   * @throws IllegalArgumentException with a sentence for the operator
   */
  static int parse(ClusterSetting setting, String text) {
    if (text.equals("0")) {
      return 0;
    }
    try {
      long value =
          switch (setting.unit()) {
            case COUNT -> Values.parse(Kind.NUMBER, text);
            case MILLIS -> Values.parse(Kind.DURATION, text);
            case MEBIBYTES -> mebibytes(Values.parse(Kind.SIZE, text));
            case SWITCH -> onOrOff(text);
          };
      if (value > setting.max()) {
        throw new IllegalArgumentException("is more than " + of(setting, setting.max()));
      }
      return (int) value;
    } catch (IllegalArgumentException wrong) {
      throw new IllegalArgumentException(
          setting.title() + " cannot be \"" + text + "\": it " + wrong.getMessage() + ".", wrong);
    }
  }

  private static long mebibytes(long bytes) {
    if (bytes % (1 << 20) != 0) {
      throw new IllegalArgumentException("is not a whole number of MiB");
    }
    return bytes >> 20;
  }

  private static int onOrOff(String text) {
    return switch (text) {
      case ON -> 1;
      case OFF -> 0;
      default -> throw new IllegalArgumentException("is neither on nor off");
    };
  }
}
