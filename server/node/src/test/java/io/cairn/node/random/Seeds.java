package io.cairn.node.random;

import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.Tuple;
import net.jqwik.api.Tuple.Tuple1;

/**
 * The seeds of a run. They are fixed, unless {@code -Dcairn.random.seeds=N} asks for N fresh ones
 * or {@code -Dcairn.random.seed=S} for one.
 */
public final class Seeds {
  private Seeds() {}

  public static Iterable<Tuple1<Long>> orElse(long... fixed) {
    Long one = Long.getLong("cairn.random.seed");
    int fresh = Integer.getInteger("cairn.random.seeds", 0);
    LongStream seeds =
        one != null
            ? LongStream.of(one)
            : fresh > 0 ? new Random().longs(fresh, 0, 1_000_000_000) : LongStream.of(fixed);
    return seeds.mapToObj(Tuple::of).toList();
  }

  /** Returns the failure of a step, with the command that repeats the run. */
  public static AssertionError failure(Class<?> test, long seed, String step, Throwable cause) {
    return new AssertionError(
        "Seed "
            + seed
            + ", "
            + readable(step)
            + "\n"
            + readable(cause.toString())
            + "\nRepeat it: ./mvnw -pl server/node -am test -Dsurefire.failIfNoSpecifiedTests=false"
            + " -Dtest="
            + test.getSimpleName()
            + " -Dcairn.random.seed="
            + seed,
        cause);
  }

  /** Escapes what is not printable, and shortens runs of one character. */
  private static String readable(String text) {
    StringBuilder result = new StringBuilder();
    int i = 0;
    while (i < text.length() && result.length() < 6_000) {
      char next = text.charAt(i);
      int end = i;
      while (end < text.length() && text.charAt(end) == next) {
        end++;
      }
      result.append(
          next == '\n' || (next >= ' ' && next <= '~')
              ? String.valueOf(next)
              : "\\x" + Integer.toHexString(0x100 | next).substring(1));
      boolean isLong = end - i > 20;
      result.append(isLong ? "{" + (end - i) + " times}" : "");
      i = isLong ? end : i + 1;
    }
    return result.toString();
  }
}
