package io.cairn.cli.data;

import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.shell.ClientCommand;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code cairn keys}. */
@Command(
    name = "keys",
    description = {
      "Print keys in key order, one per line.",
      "Tabs, line feeds, backslashes and bytes that are not text are printed as \\t, \\n, \\\\ and \\xNN.",
      "--escaped accepts arguments in this form."
    },
    footer = {
      "  cairn keys | wc -l                        how many there are",
      "  cairn keys --prefix user/ --limit 10",
      "  cairn keys --hex --reverse",
      "  cairn keys | while IFS= read -r key; do cairn get --escaped \"$key\"; done"
    })
public final class KeysCommand extends ClientCommand {

  @Mixin ScanSelection selection;
  @Mixin DataFormat format;

  @Override
  protected void checkArguments() {
    selection.check();
  }

  @Override
  protected Duration maxStaleness() {
    return selection.consistency.maxStaleness();
  }

  @Override
  protected int run(CairnClient client) {
    DataOut out = shell().out();
    try (CloseableIterator<byte[]> keys = client.keys(selection.options(client))) {
      while (keys.hasNext()) {
        byte[] key = keys.next();
        if (format.isJson()) {
          out.println(Json.object(json -> JsonLinesCodec.writeBytes(json, "key", key)));
        } else {
          out.write(selection.bytes.formatOnOneLine(key));
          out.write('\n');
        }
      }
    }
    return ExitCode.OK;
  }
}
