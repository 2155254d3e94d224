package io.cairn.testdefaults;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A seed that changes with each commit, so that each commit draws its share of the checks that are
 * too many for one build. {@code -Dcairn.commit.seed=S} replaces it.
 */
public final class CommitSeed {
  private CommitSeed() {}

  /** Returns a seed from the hash of the commit; 0 without git or a repository. */
  public static long get() {
    Long given = Long.getLong("cairn.commit.seed");
    if (given != null) {
      return given;
    }
    try {
      Process git =
          new ProcessBuilder("git", "rev-parse", "HEAD").redirectErrorStream(true).start();
      String hash = new String(git.getInputStream().readAllBytes(), UTF_8).trim();
      return hash.matches("[0-9a-f]{40,64}") ? Long.parseLong(hash.substring(0, 12), 16) : 0;
    } catch (IOException noGit) {
      return 0;
    }
  }

  /** Returns every n-th of these checks. The commit decides with which they begin. */
  public static <T> Stream<T> oneIn(int n, List<T> checks) {
    return IntStream.iterate(Math.floorMod(get(), n), at -> at < checks.size(), at -> at + n)
        .mapToObj(checks::get);
  }
}
