package io.cairn.cli.data;

import com.google.common.io.CountingInputStream;
import io.cairn.cli.rows.AmendedRows;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.ReadOptions;
import io.cairn.cli.rows.RowFormat;
import io.cairn.cli.rows.RowInput;
import io.cairn.cli.rows.RowLimit;
import io.cairn.cli.rows.RowReader;
import io.cairn.cli.rows.WrongFileException;
import io.cairn.cli.shell.BulkCommand;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.LevelOption;
import io.cairn.cli.shell.OptionRange;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.Limits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.io.input.CloseShieldInputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code cairn import}. Opens the file in its format, lets an {@link ImportRun} write the rows, and
 * prints a summary.
 */
@Command(
    name = "import",
    description = {
      "Import keys and values, or whole documents, from TSV, CSV or JSON; or plain lines as keys.",
      "A bad row is reported with its line number and skipped. The others are written, and the exit"
          + " code is 1. If an import ends early, run it again: writing a row twice changes nothing.",
      "",
      "tsv    key, tab, value; \\t \\n \\r \\\\ mean tab, line feed, carriage return, backslash, and \\xNN"
          + " any byte",
      "csv    key, comma or semicolon, value; with quotes as spreadsheets write them",
      "jsonl  {\"key\": \"...\", \"value\": \"...\"}, or key_base64 and value_base64 for bytes that are not text;",
      "       \"expires\": \"2026-12-24T17:30:00Z\" for a key that expires, or else \"ttl_millis\": 60000,",
      "       which counts from the import; an array of such objects is read too",
      "lines  each line is a key, unchanged; its value is the line's number",
      "",
      "With --key, each JSON object is a value, as the file has it. So is each row of a table with a"
          + " header, as a JSON object of strings."
    },
    footer = {
      "  cairn import rows.tsv",
      "  cairn import rows.jsonl",
      "  cairn import --key id --prefix user/ users.json",
      "  cairn import --key id --tuple --prefix '(\"user\")' users.jsonl      keys such as (\"user\", 7)",
      "  cairn import --key sku --prefix product/ --ttl 7d products.csv",
      "  cairn import --header --columns sku,price --encoding windows-1252 products.csv",
      "  cairn import --format lines /usr/share/dict/words",
      "  zcat rows.tsv.gz | cairn import --format tsv -",
      "  cairn export --format jsonl | cairn import --endpoints other:7400 --format jsonl -     copy a store"
    })
public final class ImportCommand extends BulkCommand {

  private static final int MAX_MESSAGES = 20;

  @Parameters(paramLabel = "FILE", description = "The file; - is stdin.")
  String file;

  @Option(
      names = "--format",
      order = 1,
      paramLabel = "tsv|csv|jsonl|lines",
      description = "Default: by the file's name (.tsv, .csv, .jsonl, .ndjson, .json).")
  @Nullable RowFormat format;

  @Option(
      names = "--key",
      order = 1,
      paramLabel = "FIELD",
      description = "Import whole objects or rows as values, with this field or column as the key.")
  @Nullable String keyField;

  @Option(
      names = "--prefix",
      order = 1,
      paramLabel = "KEY",
      description = "Put this in front of each key.")
  @Nullable String prefix;

  @Option(
      names = "--ttl",
      order = 1,
      paramLabel = "TIME",
      converter = DurationConverter.TimeToLive.class,
      description = "Keys expire after this time, such as 30m or 7d, unless their rows say when.")
  @Nullable Duration ttl;

  @Option(
      names = "--header",
      negatable = true,
      order = 2,
      description = "The first row names the columns and is not imported.")
  @Nullable Boolean header;

  @Option(
      names = "--columns",
      order = 3,
      split = ",",
      paramLabel = "KEY,VALUE",
      hideParamSyntax = true,
      description =
          "The two columns to import, by name or by number from 1. The others are ignored.")
  List<String> columns = new ArrayList<>();

  @Mixin DelimiterOption delimiter;

  @Option(
      names = "--quoted",
      negatable = true,
      order = 6,
      description =
          "The TSV file is from a spreadsheet: it has quotes as in CSV, and backslashes are text.")
  @Nullable Boolean quoted;

  @Option(
      names = "--encoding",
      order = 7,
      paramLabel = "NAME",
      description = "Such as windows-1252. Default: what a byte order mark says, else UTF-8.")
  @Nullable String encoding;

  @Option(
      names = "--in-flight",
      order = 8,
      paramLabel = "N",
      defaultValue = "4000",
      description = "Maximum rows that are sent but not yet acknowledged. Default: 4000.")
  int inFlight;

  @Mixin BytesOption bytes;
  @Mixin LevelOption consistency;

  @Override
  protected void checkArguments() {
    OptionRange.check("--in-flight", inFlight, 1, 5000);
    bytes.check();
    RowFormat known = format();
    if (!known.isTable()
        && (Boolean.TRUE.equals(header) || Boolean.TRUE.equals(quoted) || !columns.isEmpty())) {
      throw CliException.usage("--header, --columns and --quoted are for tsv and csv only.");
    }
    if (!columns.isEmpty() && columns.size() != 2) {
      throw CliException.usage("--columns needs two columns: the key's and the value's.");
    }
    delimiter.orNull(known);
    encodingOrNull();
    prefix();
    if (keyField != null) {
      checkDocuments();
    }
  }

  private void checkDocuments() {
    if (format() == RowFormat.LINES) {
      throw CliException.usage("--key is for tsv, csv and jsonl only.");
    }
    if (Boolean.FALSE.equals(header) || !columns.isEmpty()) {
      throw CliException.usage(
          "--key takes all columns, by their names in the header; leave out --no-header and"
              + " --columns.");
    }
    if (bytes.notation() == Notation.HEX || bytes.notation() == Notation.BASE64) {
      throw CliException.usage("--key imports text; leave out --hex and --base64.");
    }
  }

  private byte[] prefix() {
    return prefix == null ? new byte[0] : bytes.parse("--prefix", prefix);
  }

  private ReadOptions options(Limits limits) {
    return new ReadOptions(
        format(),
        bytes.notation(),
        bytes.hasTuples(),
        keyField == null ? header : Boolean.TRUE,
        quoted,
        delimiter.orNull(format()),
        columns,
        RowLimit.maxBytes(limits),
        keyField);
  }

  private @Nullable Charset encodingOrNull() {
    try {
      return encoding == null ? null : Charset.forName(encoding);
    } catch (IllegalArgumentException unknown) {
      throw CliException.usage(
          "--encoding '" + encoding + "' is unknown; try windows-1252 or UTF-16LE.");
    }
  }

  private RowFormat format() {
    RowFormat known = format == null ? RowFormat.ofFileNameOrNull(file) : format;
    if (known == null) {
      throw CliException.usage(
          "The name '"
              + file
              + "' does not show its format; give --format tsv, csv, jsonl or lines.");
    }
    return known;
  }

  @Override
  protected int run(CairnClient client) throws IOException, InterruptedException {
    boolean fromInput = file.equals("-");
    long totalBytes = fromInput ? 0 : sizeOf(Path.of(file));
    try (InputStream in =
            fromInput
                ? CloseShieldInputStream.wrap(shell().in())
                : Files.newInputStream(Path.of(file));
        Progress progress = new Progress(shell(), "import")) {
      BadRows badRows = new BadRows(shell(), progress, MAX_MESSAGES);
      CountingInputStream counted = new CountingInputStream(in);
      RowInput text = RowInput.open(counted, encodingOrNull());
      long askedMillis = System.currentTimeMillis();
      DescribeResponse cluster = client.describe();
      long aheadMillis =
          ImportRun.aheadMillis(cluster.getTimeMillis(), askedMillis, System.currentTimeMillis());
      RowReader rows =
          new AmendedRows(
              options(cluster.getLimits()).open(text, badRows::note),
              prefix(),
              prefix != null && bytes.isTuple(prefix),
              ttl == null ? 0 : ttl.toMillis());
      ImportRun run = new ImportRun(rows, badRows, aheadMillis);
      ImportRun.Summary summary =
          run.run(
              client,
              consistency.level,
              inFlight,
              () -> progress.update(run.confirmedRows(), counted.getCount(), totalBytes));
      progress.erase();
      badRows.tellHowManyMore();
      printSummary(summary, progress.nanos());
      return summary.failure() == null && summary.badRows() == 0 ? ExitCode.OK : ExitCode.FAILED;
    } catch (WrongFileException e) {
      throw CliException.failed(name() + " " + e.getMessage() + " Nothing was written.");
    }
  }

  private String name() {
    return file.equals("-") ? "stdin" : file;
  }

  private static long sizeOf(Path path) throws IOException {
    if (Files.isDirectory(path)) {
      throw CliException.failed(path + " is a folder, not a file.");
    }
    return Files.size(path);
  }

  private void printSummary(ImportRun.Summary summary, long nanos) {
    if (summary.failure() != null) {
      say("cairn: " + summary.failure());
    }
    if (summary.expiredRows() > 0) {
      say(Units.count(summary.expiredRows(), "row") + " had expired; such keys are now absent.");
    }
    say(
        "%s: %s (%s) in %s, %s; %s"
            .formatted(
                summary.failure() == null ? "imported" : "stopped after",
                Units.count(summary.rows(), "row"),
                Units.bytes(summary.bytes()),
                Units.duration(Duration.ofNanos(nanos)),
                Units.rate(summary.rows(), nanos),
                Units.count(summary.badRows(), "bad row")));
  }
}
