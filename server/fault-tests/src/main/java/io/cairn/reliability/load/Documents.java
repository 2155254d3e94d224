package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.reliability.bed.Keys;
import io.cairn.timing.Lanes;
import java.util.concurrent.ThreadLocalRandom;
import java.util.zip.CRC32C;

/** The bulk of the data: incompressible values, spread evenly over 64 prefixes. */
public record Documents(long count) {
  public static final KeyRange ALL = KeyRange.prefix(Keys.DOCUMENTS.getBytes(UTF_8));
  static final int VALUE_BYTES = 4 << 10;

  public static Documents ofMib(int mib) {
    return new Documents(((long) mib << 20) / VALUE_BYTES);
  }

  public static byte[] key(long prefix, String kind, long number) {
    return (Keys.documents(prefix) + kind + "/" + (1_000_000_000 + number)).getBytes(UTF_8);
  }

  public static byte[] value(int bytes) {
    byte[] value = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  private byte[] keyOf(long number) {
    return key(number * Keys.DOCUMENT_PARTS / count, "document", number);
  }

  public byte[] anyKey() {
    return keyOf(ThreadLocalRandom.current().nextLong(count));
  }

  public void load(CairnClient client) throws InterruptedException {
    Lanes.run(
        256,
        count,
        (number, answer) -> answer.from(client.async().put(keyOf(number), value(VALUE_BYTES))));
  }

  /** Returns the number of keys, and a checksum of them and their values. */
  public static String digest(CairnClient client) {
    CRC32C sum = new CRC32C();
    long keys =
        client
            .async()
            .scan(
                ScanOptions.in(ALL),
                entry -> {
                  sum.update(entry.key());
                  sum.update(entry.value().value());
                })
            .join();
    return keys + " keys with checksum " + Long.toHexString(sum.getValue());
  }
}
