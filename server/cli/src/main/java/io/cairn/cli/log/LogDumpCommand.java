package io.cairn.cli.log;

import io.cairn.cli.shell.BaseCommand;
import io.cairn.cli.shell.BytesOption;
import io.cairn.cli.shell.DataOut;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.journal.LogInspector;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code cairn log dump}. */
@Command(
    name = "dump",
    description = {
      "Print all segments and records in the log of a stopped node.",
      "Exit code 1 if there is corruption."
    },
    footer = {
      "  cairn log dump",
      "  cairn log dump --keys --from 100000       each operation and its key, from this offset on",
      "  cairn log dump --data-dir /var/lib/cairn/data --shard 0"
    })
final class LogDumpCommand extends BaseCommand implements LogInspector.Visitor {

  @Mixin StoppedLogs logs;

  @Option(
      names = "--from",
      order = 3,
      paramLabel = "OFFSET",
      description = "Only operations from this offset on.")
  long from;

  @Option(names = "--keys", order = 4, description = "Print each operation too, with its key.")
  boolean keys;

  @Mixin BytesOption bytes;

  private final OperationCursor cursor = new OperationCursor();

  @Override
  public Integer call() throws IOException {
    bytes.check();
    return logs.inspect(
        shell().out(),
        (shard, log) -> {
          println("shard " + shard + ": " + log);
          return this;
        });
  }

  @Override
  public void onSegment(LogInspector.SegmentFound segment) {
    println(
        String.format(
            Locale.ROOT,
            "segment %s: epoch %d, from offset %d, %s",
            segment.name(),
            segment.epoch(),
            segment.baseOffset(),
            segment.sealed() ? "sealed at " + segment.endOffset() : "not sealed"));
  }

  @Override
  public void onRecord(LogInspector.RecordFound found) {
    LogRecord record = found.record();
    if (record.endOffset() <= from) {
      return;
    }
    println(
        String.format(
            Locale.ROOT,
            "  record at byte %d: offsets [%d, %d), epoch %d, %s, %d bytes, crc %08x, %s",
            found.position(),
            record.baseOffset(),
            record.endOffset(),
            record.epoch(),
            lower(record.type()),
            record.lengthBytes(),
            record.crc(),
            Instant.ofEpochMilli(record.timestampMillis())));
    if (keys) {
      printOperations(record);
    }
  }

  private void printOperations(LogRecord record) {
    DataOut out = shell().out();
    cursor.wrap(record);
    while (cursor.next()) {
      if (cursor.offset() >= from) {
        byte[] key =
            Arrays.copyOfRange(
                cursor.array(), cursor.keyPosition(), cursor.keyPosition() + cursor.keyLength());
        out.print("    " + cursor.offset() + " " + lower(cursor.kind()) + " ");
        out.write(bytes.formatOnOneLine(key));
        out.println(" (value of " + cursor.valueLength() + " bytes)");
      }
    }
  }

  @Override
  public void onProblem(LogInspector.Problem problem) {
    println(line(problem));
  }

  static String line(LogInspector.Problem problem) {
    return String.format(
        Locale.ROOT,
        "  %s in %s at byte %d: %s",
        problem.corruption() ? "CORRUPTION" : "torn tail",
        problem.segment(),
        problem.position(),
        problem.text());
  }

  private static String lower(Enum<?> name) {
    return name.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
