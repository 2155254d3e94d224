package io.cairn.cli.data;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn expire}. */
@Command(
    name = "expire",
    description = {
      "Set or remove the time to live of a key, and keep its value.",
      "Prints the key's new version. If the key does not exist, the exit code is 1."
    },
    footer = {
      "  cairn expire session/7 30m",
      "  cairn expire session/7 --never            makes the key permanent"
    })
public final class ExpireCommand extends KeyCommand {

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "TIME",
      converter = DurationConverter.TimeToLive.class,
      description = "The key expires after this time, such as 500ms, 30s, 5m, 12h or 7d.")
  @Nullable Duration ttl;

  @Option(names = "--never", description = "Remove the time to live.")
  boolean never;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    if (never == (ttl != null)) {
      throw CliException.usage("Give either a time, such as 30m, or --never.");
    }
  }

  @Override
  protected int run(CairnClient client) {
    return report(
        client.setExpiryIf(keyBytes(client, ConsistencyLevel.STRONG), ttl, Condition.present()));
  }
}
