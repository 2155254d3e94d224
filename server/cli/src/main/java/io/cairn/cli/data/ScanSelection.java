package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ReadLevelOption;
import io.cairn.client.CairnClient;
import io.cairn.client.ScanOptions;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that select what {@code scan} and {@code keys} print, and how it is written. */
final class ScanSelection {

  @Mixin RangeOptions range;

  @Option(
      names = "--limit",
      order = 4,
      paramLabel = "N",
      description = "Print at most N; 0 for all.")
  long limit;

  @Option(names = "--reverse", order = 5, description = "Begin with the last key.")
  boolean reverse;

  @Mixin BytesOption bytes;
  @Mixin ReadLevelOption consistency;
  @Mixin MomentOption moment;

  /** Refuses invalid options, before any node is asked. */
  void check() {
    bytes.check();
    consistency.check();
    options();
  }

  /** Returns the scan, unless {@link BytesOption#refusePrinted} refuses a key of its range. */
  ScanOptions options(CairnClient client) {
    range.refusePrinted(client, bytes, consistency.level());
    return options();
  }

  private ScanOptions options() {
    if (limit < 0) {
      throw CliException.usage("--limit must be 0 (for all) or more, not " + limit + ".");
    }
    ScanOptions options = ScanOptions.in(range.range(bytes)).limit(limit).at(consistency.level());
    return moment.addTo(reverse ? options.reversed() : options);
  }
}
