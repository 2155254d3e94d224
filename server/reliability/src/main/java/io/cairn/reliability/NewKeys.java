package io.cairn.reliability;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.ScanOptions;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.Operations;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.Random;

/** Keys that are each written once and spread evenly, with values that cannot be compressed. */
final class NewKeys {
  private NewKeys() {}

  /** Returns operations that each write the ledger's next key. */
  static Operations puts(ConfirmedKeys ledger, CairnClient client, int valueBytes) {
    return ledger.puts(
        number -> {
          byte[] value = new byte[valueBytes];
          new Random(number).nextBytes(value);
          return client.async().put(key(number), value);
        });
  }

  /** Returns the key with this number. Its bits are reversed to spread writes over all shards. */
  private static byte[] key(int number) {
    return hex(Integer.reverse(number)).getBytes(StandardCharsets.US_ASCII);
  }

  private static String hex(int number) {
    return HexFormat.of().toHexDigits(number);
  }

  /** Returns comma-separated split keys that divide the written keys into equal parts. */
  static String splitKeys(int parts) {
    StringBuilder keys = new StringBuilder();
    for (int part = 1; part < parts; part++) {
      keys.append(part == 1 ? "" : ",").append(hex((int) ((part * (1L << 32)) / parts)));
    }
    return keys.toString();
  }

  /** Returns how many confirmed keys the store does not have. */
  static int missing(ConfirmedKeys ledger, CairnClient client) {
    BitSet left = ledger.numbers();
    try (CloseableIterator<byte[]> keys = client.keys(ScanOptions.all())) {
      while (keys.hasNext()) {
        String key = new String(keys.next(), StandardCharsets.US_ASCII);
        left.clear(Integer.reverse(Integer.parseUnsignedInt(key, 16)));
      }
    }
    return left.cardinality();
  }
}
