package io.cairn.replication.journal;

import org.jspecify.annotations.Nullable;

/**
 * A segment's entry in the manifest.
 *
 * @param number unique among all segments that this log ever had
 * @param epoch epoch of all its records
 * @param baseOffset its first offset
 * @param previousCrc CRC of the record before its first, 0 if there is none
 * @param salt random; see {@link Entry#check}
 * @param sealOrNull its end; null while the process that created it appends to it
 */
record SegmentInfo(
    long number,
    long epoch,
    long baseOffset,
    int previousCrc,
    long salt,
    @Nullable Seal sealOrNull) {
  static final String NAME_PREFIX = "seg-";

  /**
   * The final end of a segment.
   *
   * @param endOffset offset after its last operation
   * @param endPosition position in the file after its last record
   * @param lastCrc CRC of its last record
   */
  record Seal(long endOffset, long endPosition, int lastCrc) {}

  /**
   * Name of its directory. The number makes it unique; the epoch and base offset are only for
   * people. Those two alone are not unique, because after a cut a segment with the same two values
   * may still await deletion.
   */
  String name() {
    return NAME_PREFIX + number + "-" + epoch + "-" + baseOffset;
  }

  SegmentInfo sealed(Seal seal) {
    return new SegmentInfo(number, epoch, baseOffset, previousCrc, salt, seal);
  }
}
