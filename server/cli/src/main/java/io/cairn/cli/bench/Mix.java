package io.cairn.cli.bench;

import com.google.common.base.Enums;
import io.cairn.client.ConsistencyLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The percentage of a benchmark's operations for each kind and consistency level.
 *
 * @param shares at least one; their percents add up to 100
 */
record Mix(List<Share> shares) {

  private static final Pattern SHARE =
      Pattern.compile("([a-z]+)(?:@([a-z]+))?=(\\d{1,3})", Pattern.CASE_INSENSITIVE);

  /**
   * One kind of operation at one consistency level, with its percentage of all operations.
   *
   * @param percent from 1 to 100
   */
  record Share(OperationKind kind, ConsistencyLevel level, int percent) {

    /** Returns the kind and the level, for example "get strong". */
    String name() {
      return kind.word() + " " + levelWord();
    }

    /** Returns the level as a user types it. */
    String levelWord() {
      return level.name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Reads {@code get=95,put=5} or {@code get@eventual=50,get@strong=50}.
   *
   * @param defaultLevel for shares that name no level
   * @throws IllegalArgumentException if the text is wrong; its message is a sentence for the user
   */
  static Mix parse(String text, ConsistencyLevel defaultLevel) {
    List<Share> shares = new ArrayList<>();
    int sum = 0;
    for (String part : text.split(",", -1)) {
      Share share = share(text, part.trim(), defaultLevel);
      for (Share other : shares) {
        if (other.kind() == share.kind() && other.level() == share.level()) {
          throw wrong(text, "has " + share.name() + " twice");
        }
      }
      shares.add(share);
      sum += share.percent();
    }
    if (sum != 100) {
      throw wrong(text, "adds up to " + sum + ", not to 100");
    }
    return new Mix(List.copyOf(shares));
  }

  private static Share share(String text, String part, ConsistencyLevel defaultLevel) {
    Matcher matcher = SHARE.matcher(part);
    if (!matcher.matches()) {
      throw wrong(
          text, "has '" + part + "', which is not a share such as get=95 or get@eventual=95");
    }
    String word = matcher.group(1).toLowerCase(Locale.ROOT);
    OperationKind kind = namedOrNull(OperationKind.class, word);
    if (kind == null) {
      throw wrong(text, "has '" + word + "'; there are get, put, delete and scan");
    }
    int percent = Integer.parseInt(matcher.group(3));
    if (percent < 1 || percent > 100) {
      throw wrong(text, "has a share of " + percent + "; a share is between 1 and 100");
    }
    ConsistencyLevel level = level(text, matcher.group(2), defaultLevel);
    if (level == ConsistencyLevel.SESSION && !kind.isRead()) {
      throw wrong(text, "has a " + word + " of the level session, which is for reads only");
    }
    return new Share(kind, level, percent);
  }

  private static ConsistencyLevel level(
      String text, @Nullable String word, ConsistencyLevel defaultLevel) {
    if (word == null) {
      return defaultLevel;
    }
    ConsistencyLevel level = namedOrNull(ConsistencyLevel.class, word);
    if (level == null) {
      throw wrong(text, "has the level '" + word + "'; there are strong, eventual and session");
    }
    return level;
  }

  private static <E extends Enum<E>> @Nullable E namedOrNull(Class<E> type, String word) {
    return Enums.getIfPresent(type, word.toUpperCase(Locale.ROOT)).orNull();
  }

  private static IllegalArgumentException wrong(String text, String what) {
    return new IllegalArgumentException("The mix '" + text + "' " + what + ".");
  }

  /** True if the mix has operations of this kind. */
  boolean has(OperationKind kind) {
    return shares.stream().anyMatch(share -> share.kind() == kind);
  }

  /**
   * Picks the next operation's {@link Share} at random, weighted by percent, and returns its index.
   */
  int next(SplittableRandom random) {
    int draw = random.nextInt(100);
    int index = 0;
    while (draw >= shares.get(index).percent()) {
      draw -= shares.get(index).percent();
      index++;
    }
    return index;
  }
}
