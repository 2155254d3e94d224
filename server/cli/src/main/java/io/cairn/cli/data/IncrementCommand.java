package io.cairn.cli.data;

import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn increment}. */
@Command(
    name = "increment",
    description = {
      "Add to a counter, and print its new value. A missing key counts as 0.",
      "The increment is atomic, and automatic retries never apply it twice."
    },
    footer = {
      "  cairn increment visits                    adds 1",
      "  cairn increment stock 20",
      "  cairn increment calls/ann --ttl 1m        a new count each minute",
      "  cairn increment stock -- -3               after --, nothing is an option"
    })
public final class IncrementCommand extends KeyCommand {

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "N",
      defaultValue = "1",
      description = "What to add; default 1.")
  long delta;

  @Mixin TtlOption ttl;

  @Override
  protected int run(CairnClient client) {
    long sum = client.increment(keyBytes(client, ConsistencyLevel.STRONG), delta, ttl.with());
    print(json -> json.name("value").value(sum), Long.toString(sum));
    return ExitCode.OK;
  }
}
