package io.cairn.cli.data;

import io.cairn.api.Failure;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.Row;
import io.cairn.cli.rows.RowFormat;
import io.cairn.cli.rows.RowWriter;
import io.cairn.cli.shell.BulkCommand;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.ExitCode;
import io.cairn.cli.shell.LevelOption;
import io.cairn.cli.shell.Progress;
import io.cairn.cli.shell.Units;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanEntry;
import io.cairn.client.ScanOptions;
import io.cairn.client.VersionedValue;
import io.cairn.files.DurableFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code cairn export}. */
@Command(
    name = "export",
    description = {
      "Write a snapshot of the keys and values to a file or stdout, as JSON Lines, TSV or CSV.",
      "`cairn import` reads each format back losslessly. Only jsonl can hold keys that expire.",
      "The file appears only when it is complete, and only its owner can read it."
    },
    footer = {
      "  cairn export backup.jsonl",
      "  cairn export users.tsv --prefix user/ --overwrite",
      "  cairn export --header --delimiter ';' --drop-ttls sheet.csv",
      "  cairn export --format jsonl | gzip > backup.jsonl.gz"
    })
public final class ExportCommand extends BulkCommand {

  private static final int BUFFER_BYTES = 256 * 1024;

  /**
   * The most attempts of an export to a file. It starts over if a failover or a shard's move ends
   * its snapshot.
   */
  private static final int MAX_ATTEMPTS = 3;

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      defaultValue = "-",
      description =
          "The file. A pipe or a device is written to directly. Default: -, which is stdout.")
  String file;

  @Option(
      names = "--format",
      order = 4,
      paramLabel = "tsv|csv|jsonl",
      description = "Default: by the file's name (.tsv, .csv, .jsonl, .ndjson); tsv for stdout.")
  @Nullable RowFormat format;

  @Option(
      names = "--header",
      order = 6,
      description = "Begin with a row that names the columns. Import then needs --header too.")
  boolean header;

  @Option(
      names = "--escape-formulas",
      negatable = true,
      order = 7,
      description =
          "Stop spreadsheets from evaluating cells: write =1+1 as \\x3d1+1. Import reverses"
              + " this automatically. Default: on.")
  @Nullable Boolean escapesFormulas;

  @Option(
      names = "--drop-ttls",
      order = 8,
      description =
          "Export keys that expire as if they did not. An import then keeps them for ever.")
  boolean dropsTtls;

  @Option(names = "--overwrite", order = 9, description = "Replace the file if it is not empty.")
  boolean overwrites;

  @Mixin DelimiterOption delimiter;
  @Mixin RangeOptions range;
  @Mixin BytesOption bytes;
  @Mixin LevelOption consistency;
  @Mixin SnapshotReadOption snapshotRead;

  @Override
  protected void checkArguments() {
    bytes.check();
    options();
    delimiter.orNull(format());
    if (Boolean.TRUE.equals(escapesFormulas)
        && (!format().isTable() || bytes.notation() == Notation.BASE64)) {
      throw CliException.usage("--escape-formulas is for tsv and csv only, without --base64.");
    }
    if (header && !format().isTable()) {
      throw CliException.usage("--header is for tsv and csv only.");
    }
  }

  private ScanOptions options() {
    return snapshotRead.addTo(ScanOptions.in(range.range(bytes)).at(consistency.level), true);
  }

  private RowFormat format() {
    RowFormat known = format == null ? RowFormat.ofFileNameOrNull(file) : format;
    if (known == null && file.equals("-")) {
      return RowFormat.TSV;
    }
    if (known == null || known == RowFormat.LINES) {
      throw CliException.usage(
          known == null
              ? "The name '" + file + "' does not show its format; give --format tsv, csv or jsonl."
              : "The format lines has no values, so it cannot be exported; `cairn keys` lists keys.");
    }
    return known;
  }

  @Override
  protected int run(CairnClient client) throws IOException {
    try (Progress progress = new Progress(shell(), "export")) {
      Totals totals =
          file.equals("-")
              ? writeStream(client, shell().out(), progress)
              : writeFile(client, Path.of(file).toAbsolutePath(), progress);
      progress.erase();
      say(
          "exported: %s (%s) in %s, %s"
              .formatted(
                  Units.count(totals.rows, "row"),
                  Units.bytes(totals.bytes),
                  Units.duration(Duration.ofNanos(progress.nanos())),
                  Units.rate(totals.rows, progress.nanos())));
      if (totals.marked > 0) {
        say(
            (totals.marked == 1 ? "1 row is" : Units.count(totals.marked) + " rows are")
                + " written as in TSV, with 'escaped' in a third column; import reads that back.");
      }
    }
    return ExitCode.OK;
  }

  /**
   * Replaces a regular file, but writes directly to a pipe or device, which must not be replaced.
   */
  private Totals writeFile(CairnClient client, Path named, Progress progress) throws IOException {
    if (Files.isDirectory(named)) {
      throw CliException.failed(named + " is a folder, not a file.");
    }
    if (Files.isSymbolicLink(named) && !Files.exists(named)) {
      throw CliException.failed(named + " is a link to a file that does not exist.");
    }
    if (Files.exists(named) && !Files.isRegularFile(named)) {
      try (OutputStream out =
          new BufferedOutputStream(
              Files.newOutputStream(named, StandardOpenOption.WRITE), BUFFER_BYTES)) {
        return writeStream(client, out, progress);
      }
    }
    Path target = Files.exists(named) ? named.toRealPath() : named;
    for (int attempt = 1; ; attempt++) {
      try {
        return replaceFile(client, target, progress);
      } catch (CairnException failed) {
        if (failed.reason() != Failure.MOMENT_LOST || attempt == MAX_ATTEMPTS) {
          throw failed;
        }
        progress.erase();
        say("The snapshot was lost, so the export starts over.");
      }
    }
  }

  /** Writes a temporary file beside the target, fsyncs it, renames it, and fsyncs the folder. */
  private Totals replaceFile(CairnClient client, Path target, Progress progress)
      throws IOException {
    refuseOverwrite(target);
    Path temporary =
        target.resolveSibling(target.getFileName() + ".part-" + ProcessHandle.current().pid());
    temporary.toFile().deleteOnExit(); // also when the command is interrupted
    try (FileChannel channel = PrivateFiles.createSuccessor(temporary, target)) {
      OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
      Totals totals = write(client, out, progress);
      channel.force(true);
      refuseOverwrite(target); // again, because another export may have finished meanwhile
      DurableFiles.move(temporary, target);
      return totals;
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** An earlier export may be the only copy of its keys. */
  private void refuseOverwrite(Path target) throws IOException {
    if (!overwrites && Files.exists(target) && Files.size(target) > 0) {
      throw CliException.failed(
          target + " already exists. Choose another name, or add --overwrite to replace it.");
    }
  }

  /**
   * Writes to a stream. Rows that were written cannot be taken back, so a failure is marked after
   * them.
   */
  private Totals writeStream(CairnClient client, OutputStream out, Progress progress)
      throws IOException {
    try {
      return write(client, out, progress);
    } catch (CairnException | CliException failed) {
      if (!writesToTerminal()) {
        out.write((RowWriter.FAILURE_MARK + "\n").getBytes(StandardCharsets.UTF_8));
      }
      throw failed;
    }
  }

  private static final class Totals {
    private long rows;
    private long bytes;

    /** The CSV rows that had to be escaped, which a third cell marks. */
    private long marked;
  }

  private Totals write(CairnClient client, OutputStream out, Progress progress) throws IOException {
    range.refusePrinted(client, bytes, consistency.level);
    long expectedRows =
        range.isEverything() && shell().errorsAreTerminal() ? keysOnNode(client) : 0;
    RowWriter writer = writer(out);
    if (header) {
      writer.writeHeader();
    }
    Totals totals = new Totals();
    try (CloseableIterator<ScanEntry> entries = ScanEntry.scan(client, options())) {
      while (entries.hasNext()) {
        Row row = rowOf(entries.next());
        writer.write(row, !entries.hasNext());
        totals.rows++;
        totals.bytes += row.key().length + (long) row.value().length;
        progress.update(totals.rows, totals.rows, expectedRows);
      }
    }
    out.flush();
    totals.marked = writer.markedRows();
    return totals;
  }

  private Row rowOf(ScanEntry entry) {
    VersionedValue value = entry.value();
    if (dropsTtls || value.ttlMillis() == 0) {
      return new Row(entry.key(), value.value());
    }
    if (format().isTable()) {
      throw CliException.failed(
          "Some keys expire, which %s cannot store. Export them as jsonl, or add --drop-ttls."
              .formatted(format()));
    }
    return new Row(entry.key(), value.value(), entry.expiresMillis(), value.ttlMillis());
  }

  private boolean writesToTerminal() {
    return file.equals("-") && shell().outputIsTerminal();
  }

  private RowWriter writer(OutputStream out) {
    Notation notation =
        writesToTerminal() && bytes.notation() == Notation.PLAIN
            ? Notation.ESCAPED
            : bytes.notation();
    String between = Objects.requireNonNullElse(delimiter.orNull(format()), ",");
    return new RowWriter(
        format(),
        notation,
        bytes.hasTuples(),
        between.charAt(0),
        !Boolean.FALSE.equals(escapesFormulas),
        out);
  }
}
