package io.cairn.replication.simulator.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Searches for an order of the operations of one key that explains all answers and respects real
 * time. It places one operation after the other, depth first. A configuration is the set of placed
 * operations with the resulting state; none is visited twice. This is the algorithm of Wing and
 * Gong, with Lowe's memory of configurations.
 *
 * <p>These rules make it fast:
 *
 * <ul>
 *   <li>An operation without a change is placed as soon as it fits. That never hurts, so only
 *       changes need a choice.
 *   <li>Among changes of the same kind, only the one that returned first is tried. If an order
 *       begins with another one, the two can be exchanged.
 *   <li>An optional change is placed only if the next operation needs its state. Otherwise it can
 *       be left out.
 *   <li>A configuration is also skipped if a visited one was the same, but had used fewer optional
 *       operations.
 *   <li>A state that another operation still needs is left only if it can be restored in time.
 * </ul>
 *
 * <p>The choices are in a list, so the thread's stack does not limit the length of a history.
 */
final class Search {

  enum Outcome {
    PLACED,
    IMPOSSIBLE,
    /** Reached the limit. */
    UNDECIDED
  }

  /**
   * A configuration.
   *
   * @param firstOpen the first required operation that is not placed
   * @param placedFrom the placed ones after it
   * @param state the resulting state
   * @param mustBeSeen see {@link #mustBeSeen()}
   */
  private record Configuration(int firstOpen, BitSet placedFrom, int state, boolean mustBeSeen) {}

  /** A branch point: the writes that may be placed next, and the search state to backtrack to. */
  private static final class Choice {
    final int[] changes;
    final int state;
    final int firstOpen;
    final int placedCount;
    int next;

    Choice(int[] changes, int state, int firstOpen, int placedCount) {
      this.changes = changes;
      this.state = state;
      this.firstOpen = firstOpen;
      this.placedCount = placedCount;
    }
  }

  private final KeyHistory history;
  private final long maxConfigurations;
  private final boolean leavesNeededStates;

  private int state = KeyHistory.ABSENT;
  private final BitSet placed = new BitSet();
  private final BitSet placedOptional = new BitSet();

  /** The first required operation that is not placed. */
  private int firstOpen;

  private int openRequired;
  private final int[] order;
  private int orderSize;

  /** For each kind (see {@link KeyHistory}), the next optional operation to place. */
  private final int[] nextOptional;

  private final Demand demand;

  /** Visited configurations, each with the sets of optional operations that were placed. */
  private final Map<Configuration, List<BitSet>> visited = new HashMap<>();

  private long configurations;
  private final ArrayDeque<Choice> choices = new ArrayDeque<>();

  private int longestRequired = -1;
  private int[] longest = new int[0];

  /**
   * @param leavesNeededStates true to search without the last rule of the class comment. That is
   *     slower, but the order then ends at the impossible read itself, which gives a better
   *     explanation.
   */
  Search(KeyHistory history, long maxConfigurations, boolean leavesNeededStates) {
    this.history = history;
    this.maxConfigurations = maxConfigurations;
    this.leavesNeededStates = leavesNeededStates;
    openRequired = history.required;
    order = new int[history.operations.size()];
    nextOptional = Arrays.copyOf(history.firstOptional, history.firstOptional.length - 1);
    demand = new Demand(history);
  }

  Outcome run() {
    if (!leavesNeededStates && !demand.canBeMet()) {
      return Outcome.IMPOSSIBLE;
    }
    descend();
    while (openRequired > 0) {
      Choice choice = choices.getLast();
      if (choice.next == choice.changes.length) {
        keepLongest();
        choices.removeLast();
        if (choices.isEmpty()) {
          return Outcome.IMPOSSIBLE;
        }
        returnTo(choices.getLast());
      } else if (configurations >= maxConfigurations) {
        keepLongest();
        return Outcome.UNDECIDED;
      } else {
        place(choice.changes[choice.next++]);
        descend();
      }
    }
    keepLongest();
    return Outcome.PLACED;
  }

  /**
   * Places the operations that need no choice. Then adds the next {@link Choice}, or backtracks if
   * this configuration was already visited.
   */
  private void descend() {
    long limit = placeWhatFits();
    if (visit()) {
      choices.addLast(new Choice(changes(limit), state, firstOpen, orderSize));
    } else {
      returnTo(choices.getLast());
    }
  }

  /**
   * Marks the current configuration as visited. Returns false if it was visited before with the
   * same optional operations placed, or with a subset of them.
   */
  private boolean visit() {
    BitSet placedFrom = placed.get(firstOpen, Math.max(firstOpen, placed.length()));
    Configuration here = new Configuration(firstOpen, placedFrom, state, mustBeSeen());
    List<BitSet> before = visited.computeIfAbsent(here, h -> new ArrayList<>(1));
    for (int i = 0; i < before.size(); i++) {
      BitSet more = (BitSet) before.get(i).clone();
      more.andNot(placedOptional);
      if (more.isEmpty()) {
        return false;
      }
    }
    before.add((BitSet) placedOptional.clone());
    // The comparisons cost time, too.
    configurations += 1 + before.size() / 4;
    return true;
  }

  /**
   * True if the last placed operation is an optional change, so the next one must need its state.
   */
  private boolean mustBeSeen() {
    return orderSize > 0 && history.isOptional(order[orderSize - 1]);
  }

  /**
   * Places all operations that fit the current state and do not change it. Returns the earliest
   * return time among the operations still unplaced; operations that were invoked later cannot be
   * placed yet. One pass is enough, because the state stays the same.
   */
  private long placeWhatFits() {
    long limit = OperationRecord.OPEN;
    for (int i = firstOpen; i < history.required && history.invokeTimes[i] <= limit; ) {
      if (history.changesNothing(i) && history.fits(i, state)) {
        place(i);
      } else {
        limit = Math.min(limit, history.returnTimes[i]);
      }
      i = placed.nextClearBit(i + 1);
    }
    return limit;
  }

  /** Returns the writes that may be placed next, sorted by return time. */
  private int[] changes(long limit) {
    List<Integer> changes = new ArrayList<>();
    for (int i = firstOpen;
        i < history.required && history.invokeTimes[i] <= limit;
        i = placed.nextClearBit(i + 1)) {
      if (mayBePlaced(i)) {
        changes.add(i);
      }
    }
    for (int kind : history.optionalKinds) {
      int i = nextOptional[kind];
      if (i < history.firstOptional[kind + 1]
          && history.invokeTimes[i] <= limit
          && history.after[i] != state
          && mayBePlaced(i)) {
        changes.add(i);
      }
    }
    changes.sort(Comparator.comparingLong(i -> history.returnTimes[i]));
    BitSet kinds = new BitSet();
    changes.removeIf(i -> {
      boolean first = !kinds.get(history.kinds[i]);
      kinds.set(history.kinds[i]);
      return !first;
    });
    return changes.stream().mapToInt(i -> i).toArray();
  }

  private boolean mayBePlaced(int i) {
    if (history.changesNothing(i) || !history.fits(i, state)) {
      return false;
    }
    if (mustBeSeen() && history.needs[i] != state) {
      return false;
    }
    return leavesNeededStates || history.after[i] == state || demand.allowsToLeave(state, i);
  }

  private void place(int i) {
    order[orderSize++] = i;
    demand.onPlaced(i);
    if (history.isOptional(i)) {
      nextOptional[history.kinds[i]]++;
      placedOptional.set(i - history.required);
    } else {
      openRequired--;
      placed.set(i);
      firstOpen = placed.nextClearBit(firstOpen);
    }
    if (!history.changesNothing(i)) {
      state = history.after[i];
    }
  }

  private void returnTo(Choice choice) {
    while (orderSize > choice.placedCount) {
      int i = order[--orderSize];
      demand.onTakenBack(i);
      if (history.isOptional(i)) {
        nextOptional[history.kinds[i]]--;
        placedOptional.clear(i - history.required);
      } else {
        openRequired++;
        placed.clear(i);
      }
    }
    state = choice.state;
    firstOpen = choice.firstOpen;
  }

  private void keepLongest() {
    int placedRequired = history.required - openRequired;
    if (placedRequired > longestRequired) {
      longestRequired = placedRequired;
      longest = Arrays.copyOf(order, orderSize);
    }
  }

  /** Returns the longest valid order of operations that the search found. */
  List<OperationRecord> longestOrder() {
    return Arrays.stream(longest).mapToObj(history.operations::get).toList();
  }

  long visitedConfigurations() {
    return configurations;
  }
}
