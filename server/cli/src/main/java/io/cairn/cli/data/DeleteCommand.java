package io.cairn.cli.data;

import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.LevelOption;
import io.cairn.client.CairnClient;
import io.cairn.client.Condition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn delete}. */
@Command(
    name = "delete",
    description = {
      "Delete a key, and report whether it existed. Exit code 0 in both cases.",
      "Prints the version of the deletion. If a condition fails, nothing is deleted and"
          + " the exit code is 1."
    },
    footer = {
      "  cairn delete greeting",
      "  cairn delete --hex 00ff",
      "  cairn clear --prefix user/                many keys at once: see `cairn clear --help`"
    })
public final class DeleteCommand extends KeyCommand {

  @Mixin ConditionOptions conditions;
  @Mixin LevelOption consistency;

  @Override
  protected void checkArguments() {
    super.checkArguments();
    conditions.check(consistency.level);
  }

  @Override
  protected int run(CairnClient client) {
    byte[] keyBytes = keyBytes(client, consistency.level);
    Condition condition = conditions.conditionOrNull(notation);
    if (condition != null) {
      return report(client.deleteIf(keyBytes, condition));
    }
    // A separate request asks whether the key exists. A delete does not read the key, so that it is
    // as cheap as a put.
    boolean existed = client.exists(keyBytes, consistency.level);
    long version = client.delete(keyBytes, consistency.level);
    print(
        json -> json.name("version").value(version).name("existed").value(existed),
        existed ? "ok, version " + version : "there was no such key, version " + version);
    return ExitCode.OK;
  }
}
