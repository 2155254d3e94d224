package io.cairn.node.legacy;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** Parses the parts of a data directory that only release 0.1 wrote. */
public final class FirstDirectory {
  /** The file in which that release counted a node's starts. */
  public static final String START_COUNT = "incarnation";

  private static final Pattern SHARDS = Pattern.compile("(?m)^shards=(\\d{1,3})$");

  private FirstDirectory() {}

  /**
   * Returns the number of shards over which the keys are spread by their hashes; 0 if the shards
   * are ranges, as a single one always is.
   *
   * @param identity the text of the node's identity file
   */
  public static int hashedShards(String identity) {
    Matcher shards = SHARDS.matcher(identity);
    int count = shards.find() ? Integer.parseInt(shards.group(1)) : 0;
    return count > 1 ? count : 0;
  }

  /**
   * Returns the incarnations of that release's starts, which it counted from 1. The Raft log may
   * name any of them.
   *
   * @param startCount the text of {@link #START_COUNT}; empty if there is no such file
   */
  public static LongStream incarnations(String startCount) {
    String count = startCount.trim();
    return LongStream.rangeClosed(1, count.matches("[0-9]{1,7}") ? Long.parseLong(count) : 0);
  }
}
