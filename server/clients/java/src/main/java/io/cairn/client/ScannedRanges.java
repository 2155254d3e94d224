package io.cairn.client;

import io.cairn.api.Positions;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.TxnRequest;
import java.util.List;

/** The ranges that a transaction has scanned, and how far it has seen each of their keys. */
final class ScannedRanges {
  private KeySelection keys = KeySelection.of(List.of());
  private Frontier read = Frontier.EMPTY;

  /**
   * Adds a scan that has read all of this range.
   *
   * @param seen see {@link ResumingScan#read}
   */
  void add(KeyRange range, Frontier seen) {
    KeySelection scanned =
        KeySelection.of(List.of(new Range(Key.of(range.start()), Key.of(range.end()))));
    keys = keys.or(scanned);
    read = seen.within(scanned).with(read); // a key must be unchanged since its first scan
  }

  boolean isEmpty() {
    return keys.isEmpty();
  }

  /** Makes the request depend on the ranges. */
  void addTo(TxnRequest.Builder request) {
    keys.ranges().forEach(range -> request.addUnchanged(Positions.toWire(range)));
    read.spans().forEach(span -> request.addRead(Positions.toWire(span)));
  }
}
