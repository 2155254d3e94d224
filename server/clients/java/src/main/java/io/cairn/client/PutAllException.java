package io.cairn.client;

import io.cairn.api.FailureStatus;
import io.cairn.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A {@link CairnClient#putAll putAll} that has not written all its entries. It names entries by
 * their position in the order of iteration, from 0. The call has read the first {@link
 * #entriesRead} entries, and has written those, except for the {@link #failures}.
 *
 * <p>The cause and the {@link #reason} are those of the failure that ended the call. {@link
 * #outcomeUnknown} is true if the outcome of any entry is unknown.
 */
public final class PutAllException extends CairnException {

  private static final long serialVersionUID = 1L;

  /** The result of one entry. */
  public enum Outcome {
    /** Written, or replaced by a later entry of its key that was written. */
    WRITTEN,
    /** Written, but on too few replicas, as after a {@link BelowLevelException}. */
    BELOW_LEVEL,
    /** May have been written, or may still be. */
    UNKNOWN,
    /** Not written, and never will be. */
    NOT_WRITTEN
  }

  private final long entriesRead;
  private final TreeMap<Long, CairnException> failures;

  PutAllException(CairnException cause, long entriesRead, Map<Long, CairnException> failures) {
    super(status(cause, entriesRead, failures), cause);
    this.entriesRead = entriesRead;
    this.failures = new TreeMap<>(failures);
  }

  private static FailureStatus status(
      CairnException cause, long entriesRead, Map<Long, CairnException> failures) {
    long unknown = failures.values().stream().filter(CairnException::outcomeUnknown).count();
    long below = failures.values().stream().filter(BelowLevelException.class::isInstance).count();
    String message =
        "putAll stopped after "
            + entriesRead
            + " entries: "
            + (entriesRead - failures.size())
            + " written, "
            + (below == 0 ? "" : below + " on too few replicas, ")
            + (unknown == 0 ? "" : unknown + " unknown, ")
            + (failures.size() - unknown - below)
            + " not written. "
            + cause.getMessage();
    return cause
        .status()
        .withMessage(message)
        .withWriteOutcome(
            unknown > 0
                ? WriteOutcome.WRITE_OUTCOME_UNKNOWN
                : WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
  }

  /** The number of entries that the call has read. No later entry was written. */
  public long entriesRead() {
    return entriesRead;
  }

  /** The entries that were read but are not {@link Outcome#WRITTEN}, by position. */
  public NavigableMap<Long, CairnException> failures() {
    return Collections.unmodifiableNavigableMap(failures);
  }

  /** Returns what has become of the entry at a position. */
  public Outcome outcomeOf(long position) {
    CairnException failure = failures.get(position);
    if (failure == null) {
      return position >= 0 && position < entriesRead ? Outcome.WRITTEN : Outcome.NOT_WRITTEN;
    }
    if (failure instanceof BelowLevelException) {
      return Outcome.BELOW_LEVEL;
    }
    return failure.outcomeUnknown() ? Outcome.UNKNOWN : Outcome.NOT_WRITTEN;
  }

  /**
   * Returns the entries that are not {@link Outcome#WRITTEN}, in their order.
   *
   * @param entries those of the call, in the same order
   */
  public <T> List<T> remaining(Iterable<? extends T> entries) {
    List<T> remaining = new ArrayList<>();
    long position = 0;
    for (T entry : entries) {
      if (outcomeOf(position++) != Outcome.WRITTEN) {
        remaining.add(entry);
      }
    }
    return remaining;
  }

  /** True only if no entry was written, and the same call may succeed later. */
  @Override
  public boolean isRetryable() {
    return super.isRetryable()
        && failures.size() == entriesRead
        && failures.values().stream().noneMatch(BelowLevelException.class::isInstance);
  }

  /** Returns the cause with the caller's stack, as a single put would throw it. */
  CairnException asSingleFailure() {
    CairnException cause = (CairnException) Objects.requireNonNull(getCause());
    cause.fillInStackTrace();
    return cause;
  }
}
