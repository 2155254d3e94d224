package io.cairn.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * {@link Codec#DOUBLE} for the keys of one map. It refuses to work with keys that releases up to
 * 0.6 wrote in the text of Java 17, because a lookup would miss them and a put would duplicate
 * them.
 */
final class DoubleKeys implements Codec<Double> {

  /** Java 17 printed other digits only for some numbers outside this range. */
  private static final double SAME_FROM = 1e-3;

  private static final double SAME_BELOW = 0x1p53;

  private static final Pattern SCIENTIFIC = Pattern.compile("-?\\d\\.\\d+E-?\\d+");

  private final CairnClient client;
  private final ByteString prefix;
  private final Set<ByteString> checkedPrefixes;

  /** Shares the result of a check with other maps, because a program may make one per call. */
  DoubleKeys(CairnClient client, byte[] prefix, Set<ByteString> checkedPrefixes) {
    this.client = client;
    this.prefix = ByteString.copyFrom(prefix);
    this.checkedPrefixes = checkedPrefixes;
  }

  @Override
  public byte[] encode(Double key) {
    double size = Math.abs(key);
    if (size >= SAME_BELOW || (size > 0 && size < SAME_FROM)) {
      requireNoOldKeys();
    }
    return DOUBLE.encode(key);
  }

  @Override
  public Double decode(byte[] bytes) {
    requireNotOld(bytes);
    return DOUBLE.decode(bytes);
  }

  /** Reads the map's keys, unless an earlier call has found them all current. */
  void requireNoOldKeys() {
    if (!checkedPrefixes.contains(prefix)) {
      ScanOptions all =
          ScanOptions.in(KeyRange.prefix(prefix.toByteArray())).at(ConsistencyLevel.STRONG);
      Pages.ofKeys(client, all)
          .forEachRemaining(
              key -> requireNotOld(Arrays.copyOfRange(key, prefix.size(), key.length)));
      checkedPrefixes.add(prefix);
    }
  }

  private static void requireNotOld(byte[] key) {
    if (SCIENTIFIC.matcher(new String(key, ISO_8859_1)).matches()
        && !Arrays.equals(key, DOUBLE.encode(DOUBLE.decode(key)))) {
      throw new IllegalStateException(
          "This map has Codec.DOUBLE keys in the text of Java 17, which lookups would miss. Call"
              + " DistributedKVStore.reencodeKeys once, as the changelog of 0.8 describes.");
    }
  }
}
