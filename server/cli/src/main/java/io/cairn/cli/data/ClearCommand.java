package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.LevelOption;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn clear}. */
@Command(
    name = "clear",
    description = {
      "Delete all keys, or a range of keys. Only a backup can bring them back.",
      "Asks for confirmation unless --yes is given. Without a terminal, --yes is required."
    },
    footer = {
      "  cairn clear                               everything, after confirmation",
      "  cairn clear --prefix session/ --yes       a prefix, without confirmation",
      "  cairn clear --from a --to b --yes"
    })
public final class ClearCommand extends ClientCommand {

  @Mixin RangeOptions range;

  @Option(names = "--yes", order = 4, description = "Do not ask for confirmation.")
  boolean yes;

  @Mixin BytesOption bytes;
  @Mixin LevelOption consistency;

  @Override
  protected Duration defaultTimeout() {
    return Duration.ofSeconds(60);
  }

  /** Returns the whole deadline: a clear without an answer must not be sent again. */
  @Override
  protected Duration longestAttempt(Duration deadline) {
    return deadline;
  }

  @Override
  protected void checkArguments() {
    bytes.check();
    range.refuseEmpty();
    range.range(bytes);
    if (!yes && !shell().inputIsTerminal()) {
      throw CliException.usage(
          "clear asks before it deletes, but stdin is not a terminal; add --yes to delete"
              + " without confirmation.");
    }
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    range.refusePrinted(client, bytes, consistency.level);
    if (!yes && !confirmed(client)) {
      say("Nothing was deleted.");
      return ExitCode.FAILED;
    }
    KeyRange keys = range.range(bytes);
    boolean wasEmpty = RangeOptions.isEmpty(client, keys, consistency.level);
    client.clear(keys, consistency.level);
    say(wasEmpty ? "There was no such key." : "Cleared.");
    return ExitCode.OK;
  }

  private boolean confirmed(CairnClient client) throws IOException {
    long keys = keysOnNode(client);
    return shell()
        .confirms(
            String.format(
                Locale.ROOT,
                "This deletes %s at %s%s.",
                range.isEverything() ? "every key" : "every key of the range",
                endpoints(),
                keys == 0 ? "" : " (which has about " + Units.count(keys, "key") + ")"));
  }
}
