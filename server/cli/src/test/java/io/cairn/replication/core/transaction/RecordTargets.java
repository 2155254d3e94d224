package io.cairn.replication.core.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.fuzz.FuzzTarget;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.zip.CRC32C;

/** Log records, and the parts of transactions in them. */
public final class RecordTargets {
  private static final Key A = Key.of("a".getBytes(UTF_8));
  private static final Key B = Key.of("b".getBytes(UTF_8));
  private static final List<byte[]> WRITES =
      List.of(
          Operation.deleteRange(A, B, 0, 0),
          Operation.put(A, B, 5_000, 7, 1),
          Operation.delete(B, 7, 2));

  private RecordTargets() {}

  public static List<FuzzTarget> all() {
    KeySelection unchanged = KeySelection.of(List.of(new KeySelection.Range(A, B)));
    return List.of(
        FuzzTarget.of(
                "record",
                RecordTargets::read,
                record(WRITES),
                record(List.of(Operation.imported(new byte[1], new byte[2], 3, 4, 5))),
                record(List.of(Operation.epochStart(9), Operation.keepRange(A, B))))
            .refusing(CorruptRecordException.class),
        FuzzTarget.of(
                "transaction-part",
                input -> {
                  TransactionPart part = TransactionPart.of(Key.of(input));
                  part.isWithin(unchanged);
                  part.writesAnyOf(unchanged);
                },
                new TransactionPart(List.of(A), unchanged, WRITES).toByteArray())
            .refusing(CorruptRecordException.class));
  }

  public static byte[] record(List<byte[]> operations) {
    return LogRecord.of(LogRecord.Type.DATA, 1, 0, 0, 1_000, operations).bytes();
  }

  /** Gives a record the right length and checksum. */
  public static byte[] sealed(byte[] record) {
    if (record.length >= LogRecord.HEADER_BYTES) {
      int crcPosition = LogRecord.HEADER_BYTES - Integer.BYTES;
      ByteBuffer fields = ByteBuffer.wrap(record).order(ByteOrder.LITTLE_ENDIAN);
      fields.putInt(4, record.length);
      CRC32C crc = new CRC32C();
      crc.update(record, 0, crcPosition);
      crc.update(record, LogRecord.HEADER_BYTES, record.length - LogRecord.HEADER_BYTES);
      fields.putInt(crcPosition, (int) crc.getValue());
    }
    return record;
  }

  private static void read(byte[] input) {
    OperationCursor cursor = new OperationCursor().wrap(LogRecord.parse(sealed(input)));
    while (cursor.next()) {
      if (!cursor.key().equals(Operation.key(cursor.operation()))) {
        throw new AssertionError("the cursor and the operation have different keys");
      }
      cursor.value().toByteArray();
      Operation.value(cursor.operation()).toByteArray();
    }
  }
}
