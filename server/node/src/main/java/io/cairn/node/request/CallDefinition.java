package io.cairn.node.request;

import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Admission;
import io.micrometer.core.instrument.Timer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A kind of call, as declared in the table in {@code Calls}.
 *
 * @param timer counts the calls that succeed, and their time
 * @param access what the call may do with the data
 * @param check finds the first problem of a request
 * @param bytes the part of the node's memory budget ({@link Admission}) that a request takes when
 *     it arrives
 * @param action carries out a request that the {@link Gate} has let in
 * @param <Q> the request
 * @param <C> the receiver of the answer
 */
public record CallDefinition<Q, C extends Refusable>(
    Timer timer, Access access, Check<Q> check, ToLongFunction<Q> bytes, Action<Q, C> action) {

  public CallDefinition<Q, C> withCheck(Check<Q> newCheck) {
    return new CallDefinition<>(timer, access, newCheck, bytes, action);
  }

  public CallDefinition<Q, C> withAction(Action<Q, C> newAction) {
    return new CallDefinition<>(timer, access, check, bytes, newAction);
  }

  /** Effect of a call on the data. */
  public enum Access {
    READ,
    WRITE
  }

  /** Checks a request against the rules and limits of this node. */
  public interface Check<Q> {

    /** Returns null if the request is good. */
    @Nullable FailureStatus problemOrNull(Q request);
  }

  /** Carries out requests. */
  public interface Action<Q, C> {

    /**
     * Starts the request. Runs on the thread that received it, before the service's method returns.
     *
     * @param bytes the share of the memory budget that the request holds, to be given back when it
     *     ends
     */
    void begin(Q request, long bytes, C caller);
  }
}
