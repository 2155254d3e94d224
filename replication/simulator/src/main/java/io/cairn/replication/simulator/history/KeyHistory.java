package io.cairn.replication.simulator.history;

import io.cairn.replication.core.replica.Consistency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The operations of one key, prepared for the {@link Search}. Values are numbered, and operations
 * without any influence are left out.
 *
 * <p>First come the <b>required</b> operations, in the order of their invocations. Each must take
 * effect between its invocation and its return.
 *
 * <p>Then come the <b>optional</b> ones, which may take effect at any time after their invocation,
 * or never. These are writes with unknown outcome, and EVENTUAL writes, which a failover may lose
 * or delay. They are sorted by kind, then by invocation. Operations of the same <b>kind</b> have
 * the same effect on every state.
 */
final class KeyHistory {
  /** The state of a key that is absent. */
  static final int ABSENT = 0;

  /** Stands for all values that no operation saw or expected. They need not be distinguished. */
  private static final int UNSEEN = 1;

  /**
   * In {@link #needs}: the operation fits any state. In {@link #after}: it does not change the
   * state.
   */
  static final int NONE = -1;

  final List<OperationRecord> operations;
  final int required;
  final long[] invokeTimes;
  final long[] returnTimes;

  /** For each operation, the state (numbered value) that the key must have before it. */
  final int[] needs;

  /** For each operation, the state that the key must not have before it. */
  final int[] refuses;

  /** The state after the operation. */
  final int[] after;

  final int[] kinds;
  final int states;

  /**
   * For each kind, the index of its first optional operation. One extra element at the end holds
   * the number of all operations.
   */
  final int[] firstOptional;

  /** The kinds that have optional changes. */
  final int[] optionalKinds;

  private record Effect(int needs, int refuses, int after) {}

  private final Map<@Nullable String, Integer> numbers = new HashMap<>();

  KeyHistory(List<OperationRecord> ofKey) {
    numbers.put(null, ABSENT);
    for (String value : seenValues(ofKey)) {
      numbers.put(value, numbers.size() + 1);
    }
    states = numbers.size() + 1;

    Map<Effect, Integer> kindNumbers = new HashMap<>();
    List<OperationRecord> required = new ArrayList<>();
    List<List<OperationRecord>> optional = new ArrayList<>();
    List<OperationRecord> byInvocation = new ArrayList<>(ofKey);
    byInvocation.sort(Comparator.comparingLong(OperationRecord::invokeTime));
    for (OperationRecord operation : byInvocation) {
      if (isRequired(operation) || isOptional(operation)) {
        int kind = kindNumbers.computeIfAbsent(effect(operation), e -> kindNumbers.size());
        if (kind == optional.size()) {
          optional.add(new ArrayList<>());
        }
        (isRequired(operation) ? required : optional.get(kind)).add(operation);
      }
    }
    this.required = required.size();
    firstOptional = new int[optional.size() + 1];
    operations = required;
    for (int kind = 0; kind < optional.size(); kind++) {
      firstOptional[kind] = operations.size();
      operations.addAll(optional.get(kind));
    }
    firstOptional[optional.size()] = operations.size();
    optionalKinds =
        IntStream.range(0, optional.size()).filter(k -> !optional.get(k).isEmpty()).toArray();

    int size = operations.size();
    invokeTimes = new long[size];
    returnTimes = new long[size];
    needs = new int[size];
    refuses = new int[size];
    after = new int[size];
    kinds = new int[size];
    for (int i = 0; i < size; i++) {
      OperationRecord operation = operations.get(i);
      Effect effect = effect(operation);
      invokeTimes[i] = operation.invokeTime();
      returnTimes[i] = isRequired(operation) ? operation.returnTime() : OperationRecord.OPEN;
      needs[i] = effect.needs;
      refuses[i] = effect.refuses;
      after[i] = effect.after;
      kinds[i] = kindNumbers.getOrDefault(effect, NONE);
    }
  }

  /** Returns all values that a read returned or a CAS expected. */
  private static Set<String> seenValues(List<OperationRecord> operations) {
    Set<String> seen = new HashSet<>();
    for (OperationRecord operation : operations) {
      String value =
          operation.action().isRead() ? operation.answer().value() : operation.action().expected();
      if (value != null) {
        seen.add(value);
      }
    }
    return seen;
  }

  /**
   * True for a STRONG operation with a known result. EVENTUAL answers promise nothing about the
   * order.
   */
  static boolean isRequired(OperationRecord operation) {
    return operation.level() == Consistency.STRONG && operation.answer().isOk();
  }

  static boolean isOptional(OperationRecord operation) {
    return operation.mayHaveWritten() && !isRequired(operation);
  }

  private Effect effect(OperationRecord operation) {
    Action action = operation.action();
    int after = state(action.valueAfter());
    return switch (action.kind()) {
      case READ -> new Effect(state(operation.answer().value()), NONE, NONE);
      case WRITE, DELETE, CLEAR -> new Effect(NONE, NONE, after);
      case CAS -> {
        int expected = state(action.expected());
        boolean wrote = operation.answer().succeeded() || isOptional(operation);
        yield wrote
            ? new Effect(expected, NONE, after == expected ? NONE : after)
            : new Effect(NONE, expected, NONE);
      }
    };
  }

  private int state(@Nullable String value) {
    return numbers.getOrDefault(value, UNSEEN);
  }

  boolean isOptional(int operation) {
    return operation >= required;
  }

  boolean changesNothing(int operation) {
    return after[operation] == NONE;
  }

  boolean fits(int operation, int state) {
    return (needs[operation] == NONE || needs[operation] == state) && refuses[operation] != state;
  }
}
