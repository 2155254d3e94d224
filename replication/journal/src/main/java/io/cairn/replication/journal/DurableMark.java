package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.Invariant;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import net.openhft.chronicle.core.io.IOTools;

/**
 * A small file that records how far the newest segment was fsynced. It distinguishes damage to the
 * last records from a torn tail.
 *
 * <p>It is written after each fsync but never fsynced itself: after a power cut it may be too low,
 * but never too high. Two slots are written alternately, because a kill can tear one. The file is
 * mapped, so that a write costs no system call.
 */
final class DurableMark implements AutoCloseable {
  static final String NAME = "durable";
  private static final int SLOT_BYTES = 64;
  private static final int CRC_POSITION = 16;
  private static final int FILE_BYTES = 4096;

  private final MappedByteBuffer page;
  private final byte[] bytes = new byte[CRC_POSITION + Integer.BYTES];
  private final ByteBuffer fields = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  private final CRC32C crc = new CRC32C();
  private int slot;
  private boolean closed;

  private DurableMark(MappedByteBuffer page) {
    this.page = page;
  }

  /** Opens the file for writing and clears it, which also takes its space on the disk. */
  static DurableMark create(Path directory, Disk disk) throws IOException {
    Path file = directory.resolve(NAME);
    try (FileChannel channel =
        DurableFiles.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      disk.write(channel, file, ByteBuffer.allocate(FILE_BYTES), 0);
      return new DurableMark(channel.map(FileChannel.MapMode.READ_WRITE, 0, FILE_BYTES));
    }
  }

  synchronized void write(long segmentNumber, long durableEndOffset) {
    Invariant.check(!closed, "a durable mark is written only while it is mapped");
    fields.putLong(0, segmentNumber).putLong(8, durableEndOffset);
    crc.reset();
    crc.update(bytes, 0, CRC_POSITION);
    fields.putInt(CRC_POSITION, (int) crc.getValue());
    page.put(slot * SLOT_BYTES, bytes);
    slot = 1 - slot;
  }

  /** Returns how far the segment is known to have been fsynced; 0 if nothing is known. */
  static long read(Path directory, SegmentInfo segment) throws IOException {
    Path file = directory.resolve(NAME);
    if (Files.notExists(file)) {
      return 0;
    }
    byte[] bytes;
    try {
      bytes = DurableFiles.readSmall(file);
    } catch (FileSystemException notOpened) {
      throw notOpened;
    } catch (IOException unreadable) {
      return 0;
    }
    long newest = 0;
    for (int at = 0; at + SLOT_BYTES <= Math.min(bytes.length, 2 * SLOT_BYTES); at += SLOT_BYTES) {
      ByteBuffer slot = ByteBuffer.wrap(bytes, at, SLOT_BYTES).slice();
      slot.order(ByteOrder.LITTLE_ENDIAN);
      CRC32C crc = new CRC32C();
      crc.update(bytes, at, CRC_POSITION);
      boolean intact = slot.getInt(CRC_POSITION) == (int) crc.getValue();
      if (intact && slot.getLong(0) == segment.number()) {
        newest = Math.max(newest, slot.getLong(8));
      }
    }
    return newest;
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      IOTools.clean(page);
    }
  }
}
