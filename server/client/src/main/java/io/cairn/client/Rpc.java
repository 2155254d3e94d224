package io.cairn.client;

import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.BackupsResponse;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeResponse;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.ExistsResponse;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.OptionalValue;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.Seen;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.Value;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A unary gRPC method of the node: how to call it, how to read the answer, and whether the request
 * may be sent again. A new kind of call has a constant here and a method in {@link
 * AsyncCairnClient}.
 *
 * @param <Q> request
 * @param <A> answer
 * @param <R> result for the user
 * @param pipedOrNull null if the method is not available on a pipelined stream
 */
record Rpc<Q, A, R extends @Nullable Object>(
    MethodDescriptor<Q, A> method,
    RetryRule retryRule,
    Function<A, ResponseHeader> header,
    Function<A, R> result,
    @Nullable Piped<Q, A> pipedOrNull,
    String name) {

  Rpc(
      MethodDescriptor<Q, A> method,
      RetryRule retryRule,
      Function<A, ResponseHeader> header,
      Function<A, R> result,
      @Nullable Piped<Q, A> pipedOrNull) {
    this(
        method, retryRule, header, result, pipedOrNull, String.valueOf(method.getBareMethodName()));
  }

  /**
   * The envelopes of request and answer on a pipelined stream.
   *
   * @param request puts the request into an operation
   * @param answer takes the answer out of its envelope; returns null if the envelope holds another
   *     kind of answer
   */
  record Piped<Q, A>(
      BiConsumer<PipelineOperation.Builder, Q> request,
      Function<PipelineAnswer, @Nullable A> answer) {}

  static final Rpc<GetRequest, GetResponse, @Nullable VersionedValue> GET =
      new Rpc<>(
          KvGrpc.getGetMethod(),
          RetryRule.READ,
          GetResponse::getHeader,
          answer -> answer.hasValue() ? fromWire(answer.getValue()) : null,
          new Piped<>(
              PipelineOperation.Builder::setGet,
              answer -> answer.hasGet() ? answer.getGet() : null));

  static final Rpc<MultiGetRequest, MultiGetResponse, MultiGetResponse> MULTI_GET =
      new Rpc<>(
          KvGrpc.getMultiGetMethod(),
          RetryRule.READ,
          MultiGetResponse::getHeader,
          Function.identity(),
          new Piped<>(
              PipelineOperation.Builder::setMultiGet,
              answer -> answer.hasMultiGet() ? answer.getMultiGet() : null));

  static final Rpc<ExistsRequest, ExistsResponse, Boolean> EXISTS =
      new Rpc<>(
          KvGrpc.getExistsMethod(),
          RetryRule.READ,
          ExistsResponse::getHeader,
          ExistsResponse::getExists,
          new Piped<>(
              PipelineOperation.Builder::setExists,
              answer -> answer.hasExists() ? answer.getExists() : null));

  static final Rpc<PutRequest, PutResponse, Long> PUT =
      new Rpc<>(
          KvGrpc.getPutMethod(),
          RetryRule.WRITE_WITH_ID,
          PutResponse::getHeader,
          PutResponse::getVersion,
          new Piped<>(
              PipelineOperation.Builder::setPut,
              answer -> answer.hasPut() ? answer.getPut() : null));

  static final Rpc<DeleteRequest, DeleteResponse, Long> DELETE =
      new Rpc<>(
          KvGrpc.getDeleteMethod(),
          RetryRule.WRITE_WITH_ID,
          DeleteResponse::getHeader,
          DeleteResponse::getVersion,
          new Piped<>(
              PipelineOperation.Builder::setDelete,
              answer -> answer.hasDelete() ? answer.getDelete() : null));

  /** A put with a condition. */
  static final Rpc<PutRequest, PutResponse, Written> PUT_IF =
      new Rpc<>(
          KvGrpc.getPutMethod(),
          RetryRule.WRITE_WITH_ID,
          PutResponse::getHeader,
          answer -> written(answer.getNotMet(), answer.getVersion(), answer.getFound()),
          PUT.pipedOrNull());

  /** A delete with a condition. */
  static final Rpc<DeleteRequest, DeleteResponse, Written> DELETE_IF =
      new Rpc<>(
          KvGrpc.getDeleteMethod(),
          RetryRule.WRITE_WITH_ID,
          DeleteResponse::getHeader,
          answer -> written(answer.getNotMet(), answer.getVersion(), answer.getFound()),
          DELETE.pipedOrNull());

  static final Rpc<IncrementRequest, IncrementResponse, Long> INCREMENT =
      new Rpc<>(
          KvGrpc.getIncrementMethod(),
          RetryRule.WRITE_WITH_ID,
          IncrementResponse::getHeader,
          IncrementResponse::getValue,
          new Piped<>(
              PipelineOperation.Builder::setIncrement,
              answer -> answer.hasIncrement() ? answer.getIncrement() : null));

  static final Rpc<SetExpiryRequest, SetExpiryResponse, SetExpiryResponse> SET_EXPIRY =
      new Rpc<>(
          KvGrpc.getSetExpiryMethod(),
          RetryRule.WRITE_WITH_ID,
          SetExpiryResponse::getHeader,
          Function.identity(),
          new Piped<>(
              PipelineOperation.Builder::setSetExpiry,
              answer -> answer.hasSetExpiry() ? answer.getSetExpiry() : null));

  static final Rpc<TxnRequest, TxnResponse, TxnResult> TXN =
      new Rpc<>(
          KvGrpc.getTxnMethod(),
          RetryRule.WRITE_WITH_ID,
          TxnResponse::getHeader,
          Rpc::fromWire,
          new Piped<>(
              PipelineOperation.Builder::setTxn,
              answer -> answer.hasTxn() ? answer.getTxn() : null));

  /** A transaction that writes nothing. */
  static final Rpc<TxnRequest, TxnResponse, TxnResult> TXN_READ =
      new Rpc<>(
          KvGrpc.getTxnMethod(),
          RetryRule.READ,
          TxnResponse::getHeader,
          Rpc::fromWire,
          TXN.pipedOrNull());

  /** The result is the range that another node has to clear; null for none. */
  static final Rpc<ClearRequest, ClearResponse, @Nullable KeyRange> CLEAR =
      new Rpc<>(
          KvGrpc.getClearMethod(),
          RetryRule.WRITE_ONCE,
          ClearResponse::getHeader,
          answer -> answer.hasRest() ? KeyRange.fromWire(answer.getRest()) : null,
          new Piped<>(
              PipelineOperation.Builder::setClear,
              answer -> answer.hasClear() ? answer.getClear() : null));

  static final Rpc<StatusRequest, StatusResponse, StatusResponse> STATUS =
      new Rpc<>(
          ClusterGrpc.getStatusMethod(),
          RetryRule.ANY_NODE,
          StatusResponse::getHeader,
          Function.identity(),
          null);

  static final Rpc<DescribeRequest, DescribeResponse, DescribeResponse> DESCRIBE =
      new Rpc<>(
          ClusterGrpc.getDescribeMethod(),
          RetryRule.ANY_NODE,
          DescribeResponse::getHeader,
          Function.identity(),
          null);

  static final Rpc<ChangeRequest, ChangeResponse, Long> CHANGE =
      new Rpc<>(
          ClusterGrpc.getChangeMethod(),
          RetryRule.WRITE_ONCE,
          ChangeResponse::getHeader,
          ChangeResponse::getVersion,
          null);

  static final Rpc<BackupsRequest, BackupsResponse, BackupStatus> BACKUPS =
      new Rpc<>(
          ClusterGrpc.getBackupsMethod(),
          RetryRule.ANY_NEWER_NODE,
          BackupsResponse::getHeader,
          BackupsResponse::getStatus,
          null);

  /** Returns this method with the node's whole answer as its result. */
  Rpc<Q, A, A> whole() {
    return returning(Function.identity());
  }

  /** Returns this method with another result. */
  <T> Rpc<Q, A, T> returning(Function<A, T> other) {
    return new Rpc<>(method, retryRule, header, other, pipedOrNull, name);
  }

  /** Returns how far an answer has seen its keys; null if it is of a kind that has one key. */
  static @Nullable List<Seen> positionsOrNull(Object answer) {
    if (answer instanceof TxnResponse txn) {
      return txn.getSeenList();
    }
    if (answer instanceof MultiGetResponse values) {
      return values.getSeenList();
    }
    return answer instanceof ClearResponse cleared ? cleared.getSeenList() : null;
  }

  private static Written written(boolean notMet, long version, Value found) {
    boolean hasFound = notMet && found.getVersion() != 0;
    return new Written(!notMet, version, hasFound ? fromWire(found) : null);
  }

  static VersionedValue fromWire(Value value) {
    return new VersionedValue(
        value.getData().toByteArray(),
        value.getVersion(),
        value.getModifiedMillis(),
        value.getTtlMillis());
  }

  private static TxnResult fromWire(TxnResponse answer) {
    return new TxnResult(
        !answer.getNotMet(),
        answer.getFailedCheck(),
        List.copyOf(answer.getVersionsList()),
        fromWire(answer.getFoundList()),
        fromWire(answer.getCheckedList()));
  }

  static List<@Nullable VersionedValue> fromWire(MultiGetResponse answer) {
    return fromWire(answer.getValuesList());
  }

  private static List<@Nullable VersionedValue> fromWire(List<OptionalValue> found) {
    List<@Nullable VersionedValue> values = new ArrayList<>(found.size());
    for (OptionalValue value : found) {
      values.add(value.hasValue() ? fromWire(value.getValue()) : null);
    }
    return Collections.unmodifiableList(values);
  }
}
