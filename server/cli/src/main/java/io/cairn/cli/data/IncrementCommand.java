package io.cairn.cli.data;

import static java.util.Objects.requireNonNullElse;

import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Units;
import io.cairn.client.Bounds;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.IncrementResult;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn increment}. */
@Command(
    name = "increment",
    description = {
      "Add to a counter, and print its new value. A missing key counts as 0.",
      "The increment is atomic, and automatic retries never apply it twice.",
      "If the sum would be outside --min or --max, nothing is written and the exit code is 4. With"
          + " either option, -o json also has applied, and ttl_millis for a key that expires."
    },
    footer = {
      "  cairn increment visits                    adds 1",
      "  cairn increment stock 20",
      "  cairn increment calls/ann --ttl 1m        a new count each minute",
      "  cairn increment calls/ann --ttl 1m --max 100      a rate limit",
      "  cairn increment stock --min 0 -- -3       only if three are left",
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

  @Option(names = "--min", order = 1, paramLabel = "N", description = "The lowest sum allowed.")
  @Nullable Long min;

  @Option(names = "--max", order = 2, paramLabel = "N", description = "The highest sum allowed.")
  @Nullable Long max;

  @Mixin TtlOption ttl;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    if (min != null && max != null && min > max) {
      throw CliException.usage("--min " + min + " is above --max " + max + ".");
    }
  }

  @Override
  protected int run(CairnClient client) {
    byte[] counter = keyBytes(client, ConsistencyLevel.STRONG);
    if (min != null || max != null) {
      Bounds bounds =
          Bounds.between(
              requireNonNullElse(min, Long.MIN_VALUE), requireNonNullElse(max, Long.MAX_VALUE));
      return report(client.tryIncrement(counter, delta, bounds, ttl.with()));
    }
    long sum = client.increment(counter, delta, ttl.with());
    print(json -> json.name("value").value(sum), Long.toString(sum));
    return ExitCode.OK;
  }

  private int report(IncrementResult result) {
    if (result.applied() || format.isJson()) {
      print(
          json -> {
            json.name("applied").value(result.applied()).name("value").value(result.value());
            JsonLinesCodec.writeExpiry(json, 0, result.ttlMillis());
          },
          Long.toString(result.value()));
    }
    if (result.applied()) {
      return ExitCode.OK;
    }
    say(
        "Nothing is written: the sum would be out of bounds. The counter is %s%s."
            .formatted(
                result.value(),
                result.ttlMillis() == 0
                    ? ""
                    : ", and expires in " + Units.millis(result.ttlMillis())));
    return ExitCode.OUT_OF_BOUNDS;
  }
}
