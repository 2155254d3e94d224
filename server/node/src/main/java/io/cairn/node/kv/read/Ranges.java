package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import io.cairn.api.FeedCursors;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.storage.ScanRange;
import io.cairn.v1.KeyRange;
import io.cairn.v1.OpenMomentRequest;
import java.util.List;

/** Converts the key ranges of validated requests to ranges of the store. */
public final class Ranges {

  private Ranges() {}

  public static ScanRange of(KeyRange range) {
    return Shards.rangeOf(FeedCursors.range(range));
  }

  /** Returns the part of a range after a key; in reverse, the part before it. */
  static ScanRange of(KeyRange range, boolean reverse, ByteString after, boolean keysOnly) {
    ScanRange rest = of(range).after(after.toByteArray(), reverse);
    return keysOnly ? rest.withKeysOnly() : rest;
  }

  static ScanRange of(OpenMomentRequest scan) {
    return of(scan.getRange(), scan.getReverse(), scan.getAfter(), scan.getKeysOnly());
  }

  public static KeyRange toWire(ScanRange range) {
    return KeyRange.newBuilder()
        .setStart(ByteString.copyFrom(range.start()))
        .setEnd(ByteString.copyFrom(range.end()))
        .build();
  }

  static KeySelection selection(ScanRange range) {
    return KeySelection.of(List.of(keys(range)));
  }

  public static KeySelection.Range keys(ScanRange range) {
    return new KeySelection.Range(Key.of(range.start()), Key.of(range.end()));
  }
}
