package io.cairn.cli.data;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.LevelOption;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import io.cairn.client.Written;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code cairn put}. */
@Command(
    name = "put",
    description = {
      "Set a key to a value. After exit code 0, the value is on disk.",
      "Prints the key's new version. If a condition fails, nothing is written and the"
          + " exit code is 1."
    },
    footer = {
      "  cairn put greeting hello",
      "  cairn put empty ''                        an empty value",
      "  cairn put photo - < photo.jpg             the value from stdin, byte for byte",
      "  cairn put temperature -- -5               after --, nothing is an option",
      "  cairn put --hex 00ff cafe                 bytes that are not text",
      "  cairn put owner me --if-absent            only if the key does not exist",
      "  cairn put session/7 ann --ttl 30m         it expires after half an hour",
      "  cairn put --consistency eventual greeting hello"
    })
public final class PutCommand extends ClientCommand {

  /**
   * The most bytes read as a value: far above any sensible value limit, and well within the heap.
   */
  private static final int MAX_INPUT_BYTES = 64 << 20;

  @Mixin KeyArgument key;

  @Parameters(
      index = "1",
      paramLabel = "VALUE",
      description = "The value. - reads it from stdin, byte for byte.")
  String value;

  @Mixin ConditionOptions conditions;
  @Mixin TtlOption ttl;
  @Mixin DataFormat format;
  @Mixin LevelOption consistency;

  @Override
  protected void checkArguments() {
    key.check();
    conditions.check(consistency.level);
    if (!value.equals("-")) {
      key.notation.parse("VALUE", value);
    }
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    byte[] valueBytes = value.equals("-") ? readInput() : key.notation.parse("VALUE", value);
    byte[] keyBytes = key.bytes(client, consistency.level);
    Condition condition = conditions.conditionOrNull(key.notation);
    long version;
    if (condition == null) {
      version = client.put(keyBytes, valueBytes, ttl.with(consistency.level));
    } else {
      Written result = client.putIf(keyBytes, valueBytes, condition, ttl.with());
      if (!result.done()) {
        return ConditionOptions.notMet(shell(), result);
      }
      version = result.version();
    }
    shell().out().println(versionLine(version, format));
    return ExitCode.OK;
  }

  private byte[] readInput() throws IOException {
    byte[] input = shell().in().readNBytes(MAX_INPUT_BYTES + 1);
    if (input.length > MAX_INPUT_BYTES) {
      throw CliException.failed("The value on stdin is larger than 64 MiB; nothing was written.");
    }
    return input;
  }

  static String versionLine(long version, DataFormat format) {
    return format.isJson()
        ? Json.object(json -> json.name("version").value(version))
        : "ok, version " + version;
  }
}
