package io.cairn.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.cairn.v1.KeyRange;
import io.cairn.v1.Seen;

/** Converts positions to and from the wire. Internal: for Cairn's client and node only. */
public final class Positions {

  private Positions() {}

  public static Seen toWire(Span span) {
    return Seen.newBuilder()
        .setShard(span.bound().shard())
        .setEpoch(span.bound().epoch())
        .setOffset(span.bound().offset())
        .setStart(bytes(span.keys().start()))
        .setEnd(bytes(span.keys().end()))
        .build();
  }

  public static KeyRange toWire(Range keys) {
    return KeyRange.newBuilder().setStart(bytes(keys.start())).setEnd(bytes(keys.end())).build();
  }

  /** Only for a message that {@linkplain Seen#hasStart names its keys}. */
  public static Span span(Seen seen) {
    return new Span(range(seen.getStart(), seen.getEnd()), bound(seen));
  }

  /**
   * The numbers are unsigned on the wire. Numbers that no log can reach are treated as the largest
   * one.
   */
  public static Bound bound(Seen seen) {
    return new Bound(seen.getShard(), saturated(seen.getEpoch()), saturated(seen.getOffset()));
  }

  private static long saturated(long unsigned) {
    return unsigned < 0 ? Long.MAX_VALUE : unsigned;
  }

  public static Range range(ByteString start, ByteString end) {
    return new Range(Key.of(start.toByteArray()), Key.of(end.toByteArray()));
  }

  public static ByteString bytes(Key key) {
    return UnsafeByteOperations.unsafeWrap(key.array(), key.position(), key.length());
  }
}
