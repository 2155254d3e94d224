package io.cairn.client;

import io.cairn.api.Positions;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.TxnRequest;
import java.util.List;

/**
 * The key ranges that a transaction has scanned, and the position in their history at which it read
 * them. The transaction commits only if no key in these ranges has changed since that position.
 */
final class ScannedRanges {
  private KeySelection keys = KeySelection.of(List.of());
  private Frontier readAt = Frontier.EMPTY;

  /**
   * Adds a scan that has read all of this range.
   *
   * @param seen the position at which the scan read each part of the range, from {@link
   *     ResumingScan#read}
   */
  void add(KeyRange range, Frontier seen) {
    KeySelection scanned =
        KeySelection.of(List.of(new Range(Key.of(range.start()), Key.of(range.end()))));
    keys = keys.or(scanned);
    // Where scans overlap, the earlier position wins: a key must be unchanged since its first scan.
    readAt = seen.within(scanned).with(readAt);
  }

  /** Adds the check that the scanned ranges are unchanged to the request. */
  void addTo(TxnRequest.Builder request) {
    keys.ranges().forEach(range -> request.addUnchanged(Positions.toWire(range)));
    readAt.spans().forEach(span -> request.addRead(Positions.toWire(span)));
  }
}
