package io.cairn.node.request;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.flow.Admission;
import io.cairn.node.flow.Limit;

/**
 * The only entry point for requests that read or write data, whether they come as single calls or
 * on a pipelined stream. It checks a request, takes its share of the node's memory budget ({@link
 * Admission}), and starts it. Thread-safe.
 */
public record Gate(Admission admission, Answers answers) {
  private static final FailureStatus SHED =
      Limit.CONNECTION_QUEUE.refusal(
          "Calls arrive faster than the node reads them: try again later.");

  /** Like {@link #enter}, but spends no work on a call that has waited too long to be decoded. */
  public <Q, R> void enterOrShed(
      CallDefinition<Q, Caller<R>> call, Q request, UnaryCaller<R> caller) {
    if (caller.isShed(call.access())) {
      answers.refuse(call.access(), caller, SHED);
    } else {
      caller.listen();
      enter(call, request, caller);
    }
  }

  public <Q, C extends Refusable> void enter(CallDefinition<Q, C> call, Q request, C caller) {
    enter(call, request, 0, caller);
  }

  /**
   * @param leastBytes the size of a message around the request, which the call keeps
   */
  <Q, C extends Refusable> void enter(
      CallDefinition<Q, C> call, Q request, long leastBytes, C caller) {
    FailureStatus problem = call.check().problemOrNull(request);
    if (problem != null) {
      answers.refuse(call.access(), caller, problem);
      return;
    }
    long bytes = Math.max(leastBytes, call.bytes().applyAsLong(request));
    Failure refused = admission.enterOrRefuse(bytes);
    if (refused != null) {
      answers.refuse(call.access(), caller, answers.notAdmitted(refused));
      return;
    }
    call.action().begin(request, bytes, caller);
  }
}
