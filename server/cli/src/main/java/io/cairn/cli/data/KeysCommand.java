package io.cairn.cli.data;

import io.cairn.cli.rows.JsonLinesCodec;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import picocli.CommandLine.Command;

/** {@code cairn keys}. */
@Command(
    name = "keys",
    description = {
      "Print keys in key order, one per line.",
      "Tabs, line feeds, backslashes and bytes that are not text are printed as \\t, \\n, \\\\ and \\xNN.",
      "--escaped accepts arguments in this form. A terminal shows tuples as --tuple does."
    },
    footer = {
      "  cairn keys | wc -l                        how many there are",
      "  cairn keys --prefix user/ --limit 10",
      "  cairn keys --tuple --prefix '(\"score\")' --reverse --limit 10 --after '(\"score\", 90, \"ann\")'",
      "  cairn keys --hex --reverse",
      "  cairn keys | while IFS= read -r key; do cairn get --escaped \"$key\"; done"
    })
public final class KeysCommand extends ListingCommand {

  @Override
  protected int run(CairnClient client) {
    DataOut out = shell().out();
    try (CloseableIterator<byte[]> keys = client.keys(options(client))) {
      while (keys.hasNext()) {
        byte[] key = keys.next();
        if (format.isJson()) {
          out.println(
              Json.object(json -> JsonLinesCodec.writeKey(json, "key", key, bytes.hasTuples())));
        } else {
          out.write(bytes.formatOnOneLine(key));
          out.write('\n');
        }
      }
    }
    return ExitCode.OK;
  }
}
