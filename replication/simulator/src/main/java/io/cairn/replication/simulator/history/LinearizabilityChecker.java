package io.cairn.replication.simulator.history;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Checks that the STRONG operations of a history are linearizable. Each must take effect at one
 * moment between its invocation and its return, and these moments must explain all answers. At
 * first all keys are absent.
 *
 * <p>EVENTUAL writes and writes with unknown outcome may take effect at any time after their
 * invocation, or never. The {@link SessionChecker} checks EVENTUAL reads.
 *
 * <p>Clients should write each value only once, because then violations are found fast. If many
 * clients write few values at the same time, the checker may not come to a decision.
 *
 * <p>Each key is checked separately. For operations on single keys, that is equivalent to checking
 * the whole history. A CLEAR counts as a delete of each key in its range. So the checker does not
 * notice if it took effect on one key earlier than on another.
 */
public final class LinearizabilityChecker {
  private static final long DEFAULT_MAX_CONFIGURATIONS = 1_000_000;

  private final long maxConfigurations;

  public LinearizabilityChecker() {
    this(DEFAULT_MAX_CONFIGURATIONS);
  }

  /**
   * @param maxConfigurations the largest number of configurations (see {@link Search}) to visit for
   *     a key. Each takes about 200 bytes.
   */
  public LinearizabilityChecker(long maxConfigurations) {
    this.maxConfigurations = maxConfigurations;
  }

  /** The result of a check. */
  public enum Verdict {
    LINEARIZABLE,
    VIOLATION,
    /** The search has reached its limit. */
    UNDECIDED
  }

  /**
   * @param explanation a text for people
   * @param operations the number of operations that had to be ordered
   * @param configurations the number of configurations that were visited
   */
  public record Result(Verdict verdict, String explanation, long operations, long configurations) {

    public boolean isOk() {
      return verdict == Verdict.LINEARIZABLE;
    }

    @Override
    public String toString() {
      return explanation;
    }
  }

  /** Reports a violation on one key even if other keys are undecided. */
  public Result check(Collection<OperationRecord> history) {
    List<String> undecided = new ArrayList<>();
    long operations = 0;
    long configurations = 0;
    SortedMap<String, List<OperationRecord>> byKey = Partition.byKey(history);
    for (Map.Entry<String, List<OperationRecord>> entry : byKey.entrySet()) {
      String key = entry.getKey();
      List<OperationRecord> ofKey = entry.getValue();
      KeyHistory keyHistory = new KeyHistory(ofKey);
      Search search = new Search(keyHistory, maxConfigurations, false);
      Search.Outcome outcome = search.run();
      operations += keyHistory.required;
      configurations += search.visitedConfigurations();
      if (outcome == Search.Outcome.IMPOSSIBLE) {
        String explanation = new Explanation(key, ofKey, maxConfigurations).text();
        return new Result(Verdict.VIOLATION, explanation, operations, configurations);
      } else if (outcome == Search.Outcome.UNDECIDED) {
        undecided.add(key);
      }
    }
    if (!undecided.isEmpty()) {
      String explanation =
          "undecided after " + maxConfigurations + " configurations a key: keys " + undecided;
      return new Result(Verdict.UNDECIDED, explanation, operations, configurations);
    }
    String explanation = "linearizable: " + operations + " operations, " + byKey.size() + " keys";
    return new Result(Verdict.LINEARIZABLE, explanation, operations, configurations);
  }
}
