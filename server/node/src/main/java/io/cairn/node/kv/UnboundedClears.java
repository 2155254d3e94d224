package io.cairn.node.kv;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.forward.Routing;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.PipelinePath;
import io.cairn.node.request.PipelinedCall;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.grpc.ServerMethodDefinition;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the table of calls so that it refuses to clear a range without bounds. On the wire, an
 * empty prefix or a forgotten range looks the same as all keys. Only Cairn's Java client is exempt:
 * it tells them apart itself, and nodes forward through it.
 */
final class UnboundedClears implements PipelinePath.Table {
  private static final FailureStatus REFUSAL =
      FailureStatus.ofRead(
          Failure.INVALID_RANGE,
          "The range to clear has no prefix, start or end, which would delete all keys. To do that"
              + " on purpose, set its start to a single zero byte.");

  final PipelinedCall<ClearRequest, ClearResponse> clear;
  final PipelinedCall<TxnRequest, TxnResponse> txn;
  private final Calls calls;

  private UnboundedClears(Calls calls, boolean isOfJavaClient) {
    this.calls = calls;
    clear =
        refusing( // the Java client's clears are all partial
            calls.clear, it -> isUnbounded(it.getRange()) && !(isOfJavaClient && it.getPartial()));
    txn = isOfJavaClient ? calls.txn : refusing(calls.txn, UnboundedClears::clearsAll);
  }

  /** Binds a method for both kinds of callers, and chooses by the headers of each call. */
  static <Q, R> ServerMethodDefinition<Q, R> guard(
      Calls calls, Function<UnboundedClears, ServerMethodDefinition<Q, R>> bind) {
    ServerMethodDefinition<Q, R> ofJavaClient = bind.apply(new UnboundedClears(calls, true));
    ServerMethodDefinition<Q, R> ofOthers = bind.apply(new UnboundedClears(calls, false));
    return ofOthers.withServerCallHandler((call, headers) ->
        (Routing.isOfJavaClient(headers) ? ofJavaClient : ofOthers)
            .getServerCallHandler()
            .startCall(call, headers));
  }

  private static <Q, R> PipelinedCall<Q, R> refusing(
      PipelinedCall<Q, R> pipelined, Predicate<Q> clearsAll) {
    CallDefinition.Check<Q> usual = pipelined.call().check();
    return pipelined.with(
        pipelined
            .call()
            .withCheck(
                request -> clearsAll.test(request) ? REFUSAL : usual.problemOrNull(request)));
  }

  private static boolean clearsAll(TxnRequest txn) {
    // Range deletes come first.
    for (int i = 0; i < txn.getWritesCount() && txn.getWrites(i).hasClear(); i++) {
      if (isUnbounded(txn.getWrites(i).getClear())) {
        return true;
      }
    }
    return false;
  }

  private static boolean isUnbounded(KeyRange range) {
    return range.getPrefix().isEmpty() && range.getStart().isEmpty() && range.getEnd().isEmpty();
  }

  @Override
  public @Nullable PipelinedCall<?, ?> callOrNull(PipelineOperation operation) {
    return operation.hasClear() ? clear : operation.hasTxn() ? txn : calls.callOrNull(operation);
  }
}
