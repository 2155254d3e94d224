package io.cairn.cli.data;

import io.cairn.cli.shell.CliException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.ScanOptions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --one-moment}, which makes a scan a snapshot read. */
final class SnapshotReadOption {
  @Option(
      names = "--one-moment",
      negatable = true,
      order = 83,
      description =
          "Read a consistent snapshot across shards, with no partial transactions. Fails if"
              + " a node that holds the snapshot is lost. Default: only for a strong export.")
  @Nullable Boolean isWanted;

  /**
   * @param byDefault true to read a snapshot unless the user has asked for less
   */
  ScanOptions addTo(ScanOptions options, boolean byDefault) {
    boolean isStrong = options.level() == ConsistencyLevel.STRONG;
    if (!Objects.requireNonNullElse(isWanted, byDefault && isStrong)) {
      return options;
    }
    if (!isStrong) {
      throw CliException.usage(
          "--one-moment is always strong: ask for no other consistency or staleness.");
    }
    return options.atOneMoment();
  }
}
