package io.cairn.cli.demo;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.rig.LocalNode;
import java.util.function.Consumer;

/**
 * The data of one demo node, read by an EVENTUAL scan over a channel to that node only.
 *
 * @param digest of all keys, versions and values in key order
 */
record DemoCheck(long keys, String digest) {

  static DemoCheck of(LocalNode node, KeyRange range, Consumer<KeyValue> onEntry) {
    Hasher digest = Hashing.sha256().newHasher();
    long keys = 0;
    try (CairnClient client =
            CairnClient.builder().channel(() -> DemoNodes.channelTo(node.address())).build();
        CloseableIterator<KeyValue> entries =
            client.scan(ScanOptions.in(range).at(ConsistencyLevel.EVENTUAL))) {
      for (; entries.hasNext(); keys++) {
        KeyValue entry = entries.next();
        digest
            .putBytes(entry.key())
            .putLong(entry.value().version())
            .putBytes(entry.value().value());
        onEntry.accept(entry);
      }
    }
    return new DemoCheck(keys, digest.hash().toString());
  }
}
