package io.cairn.replication.journal;

import io.cairn.replication.core.record.LogRecord;

/**
 * Settings of one log. Segments grow for records of up to {@link LogRecord#MAX_BYTES}, because a
 * follower must accept what its leader accepted.
 *
 * @param segmentBytes size of a segment's file, in which its records must fit
 * @param blockBytes size of the pieces in which a file is mapped; a power of two. A record must fit
 *     into a quarter of it.
 * @param retentionBytes the most that is kept of the log even if no longer needed; 0 for none. Logs
 *     with a {@link SharedJournal} also share its limit. With less free space than twice {@code
 *     reserveBytes} nothing is kept.
 * @param reserveBytes free space below which puts are refused. Below a quarter of it, deletes are
 *     refused too; that quarter is for records that have been accepted.
 * @param inFlightBytes the most bytes that may be accepted but not yet appended when space runs
 *     out. Logs with a {@link SharedJournal} fill this much ahead together.
 * @param recentBytes size of the newest records kept in memory for readers near the log's end;
 *     shared in the same way
 */
public record JournalOptions(
    long segmentBytes,
    int blockBytes,
    long retentionBytes,
    long reserveBytes,
    long inFlightBytes,
    long recentBytes) {

  /** Smallest memory mapping that Chronicle Queue accepts. */
  static final int MIN_BLOCK_BYTES = 64 << 10;

  /** Smallest segment: Chronicle Queue's own pages, plus as much again for records. */
  static final int MIN_SEGMENT_BYTES = 2 * ActiveSegment.OWN_BYTES;

  public JournalOptions {
    if (inFlightBytes < 1) {
      throw new IllegalArgumentException("inFlightBytes must be at least 1, not " + inFlightBytes);
    }
    if (retentionBytes < 0 || recentBytes < 0) {
      throw new IllegalArgumentException(
          "retentionBytes ("
              + retentionBytes
              + ") and recentBytes ("
              + recentBytes
              + ") must not be negative");
    }
    if (blockBytes < MIN_BLOCK_BYTES || Integer.bitCount(blockBytes) != 1) {
      throw new IllegalArgumentException(
          "blockBytes must be a power of two from " + MIN_BLOCK_BYTES + " on, not " + blockBytes);
    }
    if (segmentBytes < MIN_SEGMENT_BYTES) {
      throw new IllegalArgumentException(
          "segmentBytes must be at least " + MIN_SEGMENT_BYTES + ", not " + segmentBytes);
    }
    if (inFlightBytes > segmentBytes) {
      throw new IllegalArgumentException(
          "inFlightBytes ("
              + inFlightBytes
              + ") must not be larger than segmentBytes ("
              + segmentBytes
              + "): one segment is prepared ahead, and must hold what was accepted");
    }
    if (reserveBytes / 4 < inFlightBytes) {
      throw new IllegalArgumentException(
          "reserveBytes ("
              + reserveBytes
              + ") must be at least four times inFlightBytes ("
              + inFlightBytes
              + ")");
    }
  }

  /** True if a record of this length fits into an empty segment. */
  boolean hold(int recordBytes) {
    return recordBytes <= blockBytes / 4 - Entry.OVERHEAD_BYTES
        && recordBytes <= segmentBytes - ActiveSegment.OWN_BYTES;
  }

  /** Returns these options with segments that {@link #hold} a record of this length. */
  JournalOptions holding(int recordBytes) {
    int block = blockBytes;
    while (recordBytes > block / 4 - Entry.OVERHEAD_BYTES) {
      block *= 2;
    }
    return new JournalOptions(
        Math.max(segmentBytes, (long) recordBytes + ActiveSegment.OWN_BYTES),
        block,
        retentionBytes,
        reserveBytes,
        inFlightBytes,
        recentBytes);
  }
}
