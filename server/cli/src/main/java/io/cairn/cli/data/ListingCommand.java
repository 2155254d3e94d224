package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ReadLevelOption;
import io.cairn.client.CairnClient;
import io.cairn.client.ScanOptions;
import java.time.Duration;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that prints a range of keys: {@code scan} or {@code keys}. */
abstract class ListingCommand extends ClientCommand {

  @Mixin RangeOptions range;

  @Option(
      names = "--limit",
      order = 4,
      paramLabel = "N",
      description = "Print at most N; 0 for all.")
  long limit;

  @Option(names = "--reverse", order = 5, description = "Begin with the last key.")
  boolean reverse;

  @Option(
      names = "--after",
      order = 6,
      paramLabel = "KEY",
      description =
          "Begin after this key, such as the last one of the previous page. With --reverse, that"
              + " is the next smaller key.")
  String after = "";

  @Mixin BytesOption bytes;
  @Mixin ReadLevelOption consistency;
  @Mixin SnapshotReadOption snapshotRead;
  @Mixin DataFormat format;

  @Override
  protected final void checkArguments() {
    bytes.check();
    consistency.check();
    options();
  }

  @Override
  protected final Duration maxStaleness() {
    return consistency.maxStaleness();
  }

  /** Returns the scan, unless {@link BytesOption#refusePrinted} refuses a key of its range. */
  final ScanOptions options(CairnClient client) {
    range.refusePrinted(client, bytes, consistency.level());
    bytes.refusePrinted("--after", after, key -> client.exists(key, consistency.level()));
    return options();
  }

  private ScanOptions options() {
    if (limit < 0) {
      throw CliException.usage("--limit must be 0 (for all) or more, not " + limit + ".");
    }
    ScanOptions options =
        ScanOptions.in(range.range(bytes))
            .after(bytes.parse("--after", after))
            .limit(limit)
            .at(consistency.level());
    return snapshotRead.addTo(reverse ? options.reversed() : options, false);
  }
}
