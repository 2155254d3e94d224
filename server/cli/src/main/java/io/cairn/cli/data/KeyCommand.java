package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Written;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** A command for one key. */
abstract class KeyCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String key;

  @Mixin BytesOption notation;
  @Mixin DataFormat format;

  /** Refuses a key that cannot be parsed, before any node is asked. */
  @Override
  protected void checkArguments() {
    notation.check();
    notation.parse("KEY", key);
  }

  /** Returns the key's bytes, unless {@link BytesOption#refusePrinted} refuses it. */
  final byte[] keyBytes(CairnClient client, ConsistencyLevel level) {
    notation.refusePrinted("KEY", key, bytes -> client.exists(bytes, level));
    return notation.parse("KEY", key);
  }

  /** Prints the version of a conditional write, or reports that nothing was written. */
  final int report(Written result) {
    if (result.done()) {
      return reportVersion(result.version());
    }
    say(
        "Nothing is written: "
            + (result.found() == null
                ? "the key does not exist."
                : "the key has version " + result.found().version() + "."));
    return ExitCode.FAILED;
  }

  final int reportVersion(long version) {
    print(json -> json.name("version").value(version), "ok, version " + version);
    return ExitCode.OK;
  }

  /** Prints the command's result in the chosen format. */
  final void print(Json.Fields json, String plain) {
    println(format.isJson() ? Json.object(json) : plain);
  }
}
