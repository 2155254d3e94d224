package io.cairn.cli.data;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.LevelOption;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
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
      "  cairn put --tuple '(\"user\", 7)' ann       a key of several parts",
      "  cairn put owner me --if-absent            only if the key does not exist",
      "  cairn put session/7 ann --ttl 30m         it expires after half an hour",
      "  cairn put --consistency eventual greeting hello"
    })
public final class PutCommand extends KeyCommand {

  @Parameters(
      index = "1",
      paramLabel = "VALUE",
      description = "The value. - reads it from stdin, byte for byte.")
  String value;

  @Mixin ConditionOptions conditions;
  @Mixin TtlOption ttl;
  @Mixin LevelOption consistency;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    conditions.check(consistency.level);
    if (!value.equals("-")) {
      notation.parseValue("VALUE", value);
    }
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    byte[] valueBytes = value.equals("-") ? readInput(client) : notation.parseValue("VALUE", value);
    byte[] keyBytes = keyBytes(client, consistency.level);
    Condition condition = conditions.conditionOrNull(notation);
    return condition == null
        ? reportVersion(client.put(keyBytes, valueBytes, ttl.with(consistency.level)))
        : report(client.putIf(keyBytes, valueBytes, condition, ttl.with()));
  }

  private byte[] readInput(CairnClient client) throws IOException {
    int maxBytes = client.describe().getLimits().getMaxValueBytes();
    byte[] input = shell().in().readNBytes(maxBytes + 1);
    if (input.length > maxBytes) {
      throw CliException.failed(
          "The value on stdin is larger than limits.max-value (%s); nothing was written."
              .formatted(Units.bytes(maxBytes)));
    }
    return input;
  }
}
