package io.cairn.reliability.bed;

import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Where each part of a run keeps its keys, in their order.
 *
 * <p>First come the <em>homes</em> "1/", "2/" and so on. Unless the installation has only one
 * shard, each home begins in a shard of its own, so that each node can lead one. Every kind of call
 * goes to them.
 */
public final class Keys {
  /** The prefix of keys that spread evenly over any number of further shards. */
  public static final String SPREAD = "s/";

  /** The prefix of an installation's bulk data, which has {@link #DOCUMENT_PARTS} equal parts. */
  public static final String DOCUMENTS = "v";

  public static final int DOCUMENT_PARTS = 64;

  /** The prefix of the accounts that show whether a backup is of one moment. */
  public static final String BOOKINGS = "w";

  /**
   * The prefix of keys that are written only once. A shard with only these is idle, so it gets
   * merged.
   */
  public static final String COLD = "x";

  public static final int COLD_KEYS = 100;

  /** The last shard. No load writes to it, so the size of its snapshot is known. */
  public static final String IDLE = "y";

  private Keys() {}

  public static String home(int number) {
    return number + "/";
  }

  /**
   * Returns the spread key with this number. Its bits are reversed, so successive keys are far
   * apart.
   */
  public static String spread(int number) {
    return SPREAD + HexFormat.of().toHexDigits(Integer.reverse(number));
  }

  /** Returns the prefix of a part of the bulk data. Numbers wrap around. */
  public static String documents(long part) {
    return DOCUMENTS + (10 + part % DOCUMENT_PARTS) + "/";
  }

  /** Returns the keys that divide the spread keys into equal parts. */
  public static List<String> spreadSplits(int parts) {
    return IntStream.range(1, parts)
        .mapToObj(part -> SPREAD + HexFormat.of().toHexDigits((int) (part * (1L << 32) / parts)))
        .toList();
  }
}
