package io.cairn.reliability.size;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ScanOptions;
import io.cairn.rig.load.Lanes;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/** The bulk of the data: incompressible values, spread evenly over 64 prefixes. */
record Documents(long count) {
  static final int PREFIXES = 64;
  static final int VALUE_BYTES = 4 << 10;

  static Documents ofMib(int mib) {
    return new Documents(((long) mib << 20) / VALUE_BYTES);
  }

  /** Gives each prefix a shard. */
  static String splitKeys() {
    return IntStream.range(1, PREFIXES)
        .mapToObj(Documents::prefix)
        .collect(Collectors.joining(","));
  }

  static String prefix(long number) {
    return (10 + number % PREFIXES) + "/";
  }

  static byte[] key(long prefix, String kind, long number) {
    return (prefix(prefix) + kind + "/" + (1_000_000_000 + number)).getBytes(UTF_8);
  }

  static byte[] value(int bytes) {
    byte[] value = new byte[bytes];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  private byte[] keyOf(long number) {
    return key(number * PREFIXES / count, "document", number);
  }

  byte[] anyKey() {
    return keyOf(ThreadLocalRandom.current().nextLong(count));
  }

  void load(CairnClient client) throws InterruptedException {
    Lanes.run(
        256,
        count,
        (number, answer) -> answer.from(client.async().put(keyOf(number), value(VALUE_BYTES))));
  }

  /** Returns the number of all keys, and a checksum of them and their values. */
  static String digest(CairnClient client) {
    CRC32C sum = new CRC32C();
    long keys =
        client
            .async()
            .scan(
                ScanOptions.all(),
                entry -> {
                  sum.update(entry.key());
                  sum.update(entry.value().value());
                })
            .join();
    return keys + " keys with checksum " + Long.toHexString(sum.getValue());
  }
}
