package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that make a write depend on the key's current state. */
final class ConditionOptions {

  @Option(
      names = "--if-version",
      paramLabel = "N",
      order = 60,
      description = "Only if the key still has this version, from get -o json or from a write.")
  @Nullable Long version;

  @Option(
      names = "--if-value",
      paramLabel = "OLD",
      order = 61,
      description = "Only if the key has this value.")
  @Nullable String value;

  @Option(names = "--if-absent", order = 62, description = "Only if the key does not exist.")
  boolean absent;

  @Option(names = "--if-present", order = 63, description = "Only if the key exists.")
  boolean present;

  /**
   * Refuses more than one condition, and a condition on an EVENTUAL write, whose data may be lost.
   */
  void check(ConsistencyLevel level) {
    long given = Stream.of(version != null, value != null, absent, present).filter(g -> g).count();
    if (given > 1) {
      throw CliException.usage("Give one condition at most.");
    }
    if (given == 1 && level == ConsistencyLevel.EVENTUAL) {
      throw CliException.usage(
          "A write with a condition is always STRONG: leave out --consistency.");
    }
  }

  /** Returns null if there is none. */
  @Nullable Condition conditionOrNull(BytesOption notation) {
    if (version != null) {
      return Condition.version(version);
    }
    if (value != null) {
      return Condition.value(notation.parseValue("OLD", value));
    }
    return absent ? Condition.absent() : present ? Condition.present() : null;
  }
}
