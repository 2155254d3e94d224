package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.LogContractFixture;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Logs that are quick to fill and copy, and records for them. */
final class TestLogs {
  /**
   * Options with 256 KiB segments (including Chronicle Queue's own pages), few records in memory,
   * and no retention.
   */
  static final JournalOptions SMALL =
      new JournalOptions(256 << 10, 64 << 10, 0, 512 << 10, 128 << 10, 64 << 10);

  /** Like {@link #SMALL}, but keeps no records in memory, so that readers use the files. */
  static final JournalOptions FILES_ONLY =
      new JournalOptions(256 << 10, 64 << 10, 0, 512 << 10, 128 << 10, 0);

  /** A disk whose fsyncs take no time and protect nothing. */
  static final Disk UNSAFE =
      new WholeFileDisk() {
        @Override
        public void fsync(FileChannel channel, Path file, boolean metadata) {}

        @Override
        public void fsyncDirectory(Path directory) {}
      };

  private TestLogs() {}

  /**
   * Returns the next record for the log's end, in its last epoch. Its value depends only on its
   * offset.
   */
  static LogRecord next(ReplicaLog log, int valueBytes) {
    return next(log, lastEpoch(log), valueBytes);
  }

  static LogRecord next(ReplicaLog log, long epoch, int valueBytes) {
    return nextOf(log, epoch, operation(log.endOffset(), valueBytes));
  }

  /** Like {@link #next(ReplicaLog, int)}, but with the given value. */
  static LogRecord nextWith(ReplicaLog log, byte[] value) {
    return nextOf(log, lastEpoch(log), operation(log.endOffset(), value));
  }

  private static long lastEpoch(ReplicaLog log) {
    return Math.max(1, log.lastEpoch());
  }

  private static LogRecord nextOf(ReplicaLog log, long epoch, byte[] operation) {
    return LogRecord.of(
        LogRecord.Type.DATA,
        epoch,
        log.endOffset(),
        log.lastRecordCrc(),
        1_000,
        List.of(operation));
  }

  static byte[] operation(long offset, int valueBytes) {
    byte[] value = new byte[valueBytes];
    new Random(offset).nextBytes(value);
    return operation(offset, value);
  }

  private static byte[] operation(long offset, byte[] value) {
    Operation.ByteSource key =
        Operation.ByteSource.of(
            Long.toString(offset).getBytes(java.nio.charset.StandardCharsets.US_ASCII));
    return Operation.put(key, Operation.ByteSource.of(value), Operation.NO_CLIENT, 0);
  }

  static LogRecord append(ReplicaLog log, int valueBytes) {
    LogRecord record = next(log, valueBytes);
    log.append(record);
    return record;
  }

  static LogRecord append(ReplicaLog log, long epoch, int valueBytes) {
    LogRecord record = next(log, epoch, valueBytes);
    log.append(record);
    return record;
  }

  /** Returns the records that the inspector finds in the files of a log. */
  static List<LogInspector.RecordFound> found(Path log) {
    List<LogInspector.RecordFound> found = new ArrayList<>();
    LogInspector.inspect(
        log,
        null,
        new LogInspector.Visitor() {
          @Override
          public void onRecord(LogInspector.RecordFound record) {
            found.add(record);
          }
        });
    return found;
  }

  static List<LogRecord> read(ReplicaLog log, long fromOffset) {
    return LogContractFixture.readAll(log, fromOffset);
  }

  static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    for (Path path : DurableFiles.list(from)) {
      Path target = to.resolve(path.getFileName().toString());
      if (Files.isDirectory(path)) {
        copy(path, target);
      } else {
        Files.copy(path, target);
      }
    }
  }
}
