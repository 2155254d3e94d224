package io.cairn.cli.data;

import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.ReadLevelOption;
import io.cairn.client.CairnClient;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn exists}. */
@Command(
    name = "exists",
    description = {"Print whether a key exists: true or false.", "Exit code 1 if it does not."},
    footer = {
      "  cairn exists greeting",
      "  if cairn exists greeting > /dev/null; then echo yes; fi"
    })
public final class ExistsCommand extends KeyCommand {

  @Mixin ReadLevelOption consistency;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    consistency.check();
  }

  @Override
  protected Duration maxStaleness() {
    return consistency.maxStaleness();
  }

  @Override
  protected int run(CairnClient client) {
    boolean exists = client.exists(keyBytes(client, consistency.level()), consistency.level());
    print(json -> json.name("exists").value(exists), String.valueOf(exists));
    return exists ? ExitCode.OK : ExitCode.FAILED;
  }
}
