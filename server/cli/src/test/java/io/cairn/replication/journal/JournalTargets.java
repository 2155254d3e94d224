package io.cairn.replication.journal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.cairn.files.CheckedText;
import io.cairn.fuzz.FuzzTarget;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import io.cairn.replication.core.log.ReplicaLog.LogFailedException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.transaction.RecordTargets;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/** The files of a log and of the shared journal. */
public final class JournalTargets {
  private static final SegmentInfo SEGMENT = new SegmentInfo(1, 1, 0, 0, 42, null);

  private JournalTargets() {}

  public static List<FuzzTarget> all() {
    List<SegmentInfo> segments = List.of(SEGMENT.sealed(new SegmentInfo.Seal(5, 99, 7)), SEGMENT);
    String manifest = new Manifest(3, LogStart.ORIGIN, segments).encode();
    return List.of(
        FuzzTarget.of(
                "manifest",
                JournalTargets::readManifest,
                manifest.substring(0, manifest.lastIndexOf("crc ")).getBytes(ISO_8859_1))
            .refusing(LogCorruptedException.class)
            .refusing(LogFailedException.class),
        FuzzTarget.of("segment", JournalTargets::readSegment, segment()),
        FuzzTarget.of(
                "journal-copies",
                input -> JournalReader.visitCopies(ByteBuffer.wrap(input), (_, _, _) -> {}),
                copy())
            .refusing(LogCorruptedException.class),
        FuzzTarget.of(
                "checked-text",
                input -> CheckedText.read(FuzzTarget.file(input)),
                "# crc32c 00000000\n".getBytes(ISO_8859_1))
            .refusing(CheckedText.DamagedException.class));
  }

  private static void readManifest(byte[] input) {
    CRC32C crc = new CRC32C();
    crc.update(input);
    String sum = HexFormat.of().toHexDigits((int) crc.getValue());
    Manifest.decode(new String(input, ISO_8859_1) + "crc " + sum + "\n");
  }

  private static void readSegment(byte[] input) throws IOException {
    try (FileWindow window = FileWindow.openPastBadPages(FuzzTarget.file(input))) {
      SegmentCursor.firstPreviousCrc(window);
      for (SegmentCursor at = new SegmentCursor(window, SEGMENT, input.length);
          at != null;
          at = at.afterGapOrNull()) {
        at.skipAll();
        at.isTorn();
      }
    }
  }

  private static byte[] segment() {
    byte[] record = RecordTargets.record(List.of(Operation.noOp()));
    ByteBuffer file = ByteBuffer.allocate(256);
    file.order(ByteOrder.LITTLE_ENDIAN);
    for (int copy = 0; copy < 2; copy++) {
      file.position((int) Entry.align(file.position()));
      file.putInt(Entry.PREFIX_BYTES + record.length).putLong(0);
      file.putInt(Entry.check(SEGMENT.salt(), 0, LogRecord.parse(record).crc())).put(record);
    }
    return file.array();
  }

  private static byte[] copy() {
    ByteBuffer copy = ByteBuffer.allocate(JournalReader.HEADER_BYTES + 3);
    copy.order(ByteOrder.LITTLE_ENDIAN).putLong(SEGMENT.salt()).putLong(4_096).putInt(3);
    return copy.array();
  }
}
