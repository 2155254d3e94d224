package io.cairn.cli.data;

import io.cairn.cli.shell.CliException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.ScanOptions;
import picocli.CommandLine.Option;

/** The option that reads a whole range as it was at one moment. */
final class MomentOption {
  @Option(
      names = "--one-moment",
      order = 83,
      description =
          "Read a consistent snapshot across shards, with no partial transactions. Fails if"
              + " a node that holds the snapshot is lost.")
  boolean isWanted;

  ScanOptions addTo(ScanOptions options) {
    if (isWanted && options.level() != ConsistencyLevel.STRONG) {
      throw CliException.usage(
          "--one-moment is always strong: ask for no other consistency or staleness.");
    }
    return isWanted ? options.atOneMoment() : options;
  }
}
