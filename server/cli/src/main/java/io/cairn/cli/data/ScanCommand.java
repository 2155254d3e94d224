package io.cairn.cli.data;

import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.Json;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanEntry;
import picocli.CommandLine.Command;

/** {@code cairn scan}. */
@Command(
    name = "scan",
    description = {
      "Print keys and values in key order: key, tab, value.",
      "Tabs, line feeds, backslashes and bytes that are not text are printed as \\t, \\n, \\\\ and \\xNN.",
      "--escaped accepts arguments in this form. A terminal shows tuples as --tuple does."
    },
    footer = {
      "  cairn scan                                everything",
      "  cairn scan --prefix user/ --limit 10",
      "  cairn scan --prefix user/ --limit 10 --after user/42      the next page",
      "  cairn scan --tuple --prefix '(\"order\", 7)'",
      "  cairn scan --from a --to n                from a, up to but not including n",
      "  cairn scan --reverse --limit 1            the last key",
      "  cairn scan -o json                        with versions, one object per line"
    })
public final class ScanCommand extends ListingCommand {

  @Override
  protected int run(CairnClient client) {
    DataOut out = shell().out();
    try (CloseableIterator<ScanEntry> entries = ScanEntry.scan(client, options(client))) {
      while (entries.hasNext()) {
        ScanEntry entry = entries.next();
        if (format.isJson()) {
          out.println(Json.entry(entry, bytes));
        } else {
          out.write(bytes.formatOnOneLine(entry.key()));
          out.write('\t');
          out.write(bytes.lineNotation().write(entry.value().value()));
          out.write('\n');
        }
      }
    }
    return ExitCode.OK;
  }
}
