package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.OfferedWrite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * A file that keeps, for the operator, the operations that were <i>cut off</i> (truncated) from a
 * shard's log because a new leader does not have them. Some may have been acknowledged. An EVENTUAL
 * write is acknowledged before it is replicated, and a leader that was forced, or that runs on an
 * old copy of its disk, may lack even STRONG writes ({@link InDoubtReports}).
 *
 * <p>The replica may <i>offer</i> such an operation to the new leader, to be written again. A later
 * line with the same offset and epoch then reports the outcome: {@code PLACED} if the leader has
 * committed the operation again, or {@code SUPERSEDED} if its key has a newer value.
 *
 * <p>The node appends one JSON object per line, fsyncs the file, and never reads it:
 *
 * <pre>
 *   {"offset":17,"epoch":3,"timestamp":1700000000000,"operation":"PUT","key_base64":"…","value_base64":"…"}
 *   {"offset":17,"epoch":3,"outcome":"PLACED"}
 * </pre>
 */
public record CutOffFile(Path path) {

  /**
   * Appends a line for each operation of the records, except for no-ops, clock readings and system
   * operations.
   */
  public void append(List<LogRecord> records) throws IOException {
    StringBuilder lines = new StringBuilder();
    OperationCursor cursor = new OperationCursor();
    for (LogRecord record : records) {
      cursor.wrap(record);
      while (cursor.next()) {
        if (cursor.kind() != Operation.Kind.NO_OP
            && cursor.kind() != Operation.Kind.CLOCK
            && !cursor.isSystem()) {
          appendLine(lines, record, cursor);
        }
      }
    }
    write(lines);
  }

  /**
   * Appends the outcomes of cut-off operations that were offered to the new leader. An operation
   * gets no line if the leader cannot tell whether its key has a newer value.
   */
  public void settle(Effect.OfferSettled settled) throws IOException {
    StringBuilder lines = new StringBuilder();
    settled.placed().forEach(write -> outcome(lines, write, "PLACED"));
    settled.superseded().forEach(write -> outcome(lines, write, "SUPERSEDED"));
    write(lines);
  }

  private static void outcome(StringBuilder lines, OfferedWrite write, String outcome) {
    lines.append("{\"offset\":").append(write.offset());
    lines.append(",\"epoch\":").append(write.epoch());
    lines.append(",\"outcome\":\"").append(outcome).append("\"}\n");
  }

  private void write(StringBuilder lines) throws IOException {
    if (lines.isEmpty()) {
      return;
    }
    DurableFiles.createDirectory(path.resolveSibling(""));
    try (FileChannel channel =
        DurableFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      ByteBuffer bytes = ByteBuffer.wrap(lines.toString().getBytes(StandardCharsets.US_ASCII));
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
    DurableFiles.fsyncDirectory(path.resolveSibling(""));
  }

  private static void appendLine(StringBuilder lines, LogRecord record, OperationCursor cursor) {
    boolean isRange = cursor.kind() == Operation.Kind.DELETE_RANGE;
    lines.append("{\"offset\":").append(cursor.offset());
    lines.append(",\"epoch\":").append(record.epoch());
    lines.append(",\"timestamp\":").append(record.timestampMillis());
    lines.append(",\"operation\":\"").append(cursor.kind()).append('"');
    field(lines, isRange ? "start" : "key", cursor, cursor.keyPosition(), cursor.keyLength());
    if (cursor.kind() != Operation.Kind.DELETE) {
      field(lines, isRange ? "end" : "value", cursor, cursor.valuePosition(), cursor.valueLength());
    }
    lines.append("}\n");
  }

  private static void field(
      StringBuilder lines, String name, OperationCursor cursor, int position, int length) {
    byte[] bytes = Arrays.copyOfRange(cursor.array(), position, position + length);
    lines.append(",\"").append(name).append("_base64\":\"");
    lines.append(Base64.getEncoder().encodeToString(bytes)).append('"');
  }
}
