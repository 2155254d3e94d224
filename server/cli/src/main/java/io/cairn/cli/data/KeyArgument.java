package io.cairn.cli.data;

import io.cairn.cli.shell.BytesOption;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The argument KEY of a command for one key, and the options for its notation. */
final class KeyArgument {

  @Parameters(index = "0", paramLabel = "KEY", description = "The key.")
  String text;

  @Mixin BytesOption notation;

  /** Refuses a key that cannot be parsed, before any node is asked. */
  void check() {
    notation.check();
    notation.parse("KEY", text);
  }

  /** Returns the key's bytes, unless {@link BytesOption#refusePrinted} refuses it. */
  byte[] bytes(CairnClient client, ConsistencyLevel level) {
    notation.refusePrinted("KEY", text, key -> client.exists(key, level));
    return notation.parse("KEY", text);
  }
}
