package io.cairn.client;

import io.cairn.v1.Entry;
import io.cairn.v1.ScanResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a scan with its time of expiry, for Cairn's own modules. The time left grows stale
 * while the entry waits in a buffer, but this time does not.
 *
 * @param entry as the node has sent it
 * @param expiresMillis since 1970 on the cluster's clock; 0 if the key never expires, or the node
 *     has not said when
 */
public record ScanEntry(Entry entry, long expiresMillis) {

  /** Opens a scan, as {@link CairnClient#scan} does. */
  public static CloseableIterator<ScanEntry> scan(CairnClient client, ScanOptions options) {
    return client.openScan(ScanRpc.ENTRIES, options);
  }

  static List<ScanEntry> allOf(ScanResponse chunk) {
    List<ScanEntry> all = new ArrayList<>(chunk.getEntriesCount());
    int times = 0;
    for (Entry entry : chunk.getEntriesList()) {
      boolean hasTime =
          entry.getValue().getTtlMillis() != 0 && times < chunk.getExpiresMillisCount();
      all.add(new ScanEntry(entry, hasTime ? chunk.getExpiresMillis(times++) : 0));
    }
    return all;
  }

  /** Returns a copy of the key. */
  public byte[] key() {
    return entry.getKey().toByteArray();
  }

  /** Returns a copy of the value. */
  public VersionedValue value() {
    return Results.fromWire(entry.getValue());
  }
}
