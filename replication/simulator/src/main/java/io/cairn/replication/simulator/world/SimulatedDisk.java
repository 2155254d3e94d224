package io.cairn.replication.simulator.world;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The disk under a log: the bytes of its records, and how many of them were fsynced. A crash keeps
 * the fsynced records and a prefix of the others. The last record of that prefix may be torn.
 */
public final class SimulatedDisk {
  public final List<byte[]> records = new ArrayList<>();

  /** How many of {@link #records} were fsynced. */
  public int fsynced;

  /** The offset after the last record that was fsynced. */
  public long fsyncedEndOffset;

  public long startOffset;

  /** The CRC of the record before the first one. */
  int crcBeforeStart;

  /** The epoch of the record before the first one; 0 if there is none. */
  long epochBeforeStart;

  public LogSpace space = LogSpace.AVAILABLE;
  public boolean failing;

  /** Makes all calls of the log fail until the process has ended. */
  public void fail() {
    failing = true;
  }

  /** The process was killed or the power failed. Loses some of what was not fsynced. */
  public void crash(Chance chance) {
    failing = false;
    int kept = chance.between(fsynced, records.size());
    records.subList(kept, records.size()).clear();
    if (kept > fsynced && chance.coin()) {
      records.set(kept - 1, torn(records.get(kept - 1), chance));
    }
  }

  /** Returns the record truncated, or with a part of it zeroed. Pages reach a disk in any order. */
  private static byte[] torn(byte[] record, Chance chance) {
    int from = chance.between(0, record.length - 1);
    if (chance.coin()) {
      return Arrays.copyOf(record, from);
    }
    byte[] torn = record.clone();
    Arrays.fill(torn, from, chance.between(from + 1, record.length), (byte) 0);
    return torn;
  }

  /** Returns a copy, as a snapshot of a virtual disk would be. */
  public SimulatedDisk copy() {
    SimulatedDisk copy = new SimulatedDisk();
    copy.records.addAll(records);
    copy.fsynced = fsynced;
    copy.fsyncedEndOffset = fsyncedEndOffset;
    copy.startOffset = startOffset;
    copy.crcBeforeStart = crcBeforeStart;
    copy.epochBeforeStart = epochBeforeStart;
    return copy;
  }

  /** Returns all records. Removes a torn one that was never fsynced. */
  List<LogRecord> recover() {
    List<LogRecord> whole = new ArrayList<>();
    for (int i = 0; i < records.size(); i++) {
      try {
        whole.add(LogRecord.parse(records.get(i)));
      } catch (CorruptRecordException torn) {
        if (i < fsynced) {
          throw torn;
        }
        records.subList(i, records.size()).clear();
      }
    }
    fsynced = records.size();
    fsyncedEndOffset = whole.isEmpty() ? startOffset : whole.getLast().endOffset();
    return whole;
  }
}
