package io.cairn.client.internal;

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
import io.cairn.v1.PageRequest;
import io.cairn.v1.PageResponse;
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
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A unary gRPC method of the node: how to call it, how to read the answer, and whether the request
 * may be sent again. A new kind of call has a constant here and a method in {@code
 * AsyncCairnClient}.
 *
 * @param <Q> request
 * @param <A> answer
 * @param <R> result for the user
 * @param pipedOrNull null if the method is not available on a pipelined stream
 */
public record Rpc<Q, A, R extends @Nullable Object>(
    MethodDescriptor<Q, A> method,
    RetryRule retryRule,
    Function<A, ResponseHeader> header,
    Function<A, R> result,
    @Nullable Piped<Q, A> pipedOrNull,
    String name) {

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

  public static final Rpc<GetRequest, GetResponse, GetResponse> GET =
      of(
          KvGrpc.getGetMethod(),
          RetryRule.READ,
          GetResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setGet,
              answer -> answer.hasGet() ? answer.getGet() : null));

  public static final Rpc<MultiGetRequest, MultiGetResponse, MultiGetResponse> MULTI_GET =
      of(
          KvGrpc.getMultiGetMethod(),
          RetryRule.READ,
          MultiGetResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setMultiGet,
              answer -> answer.hasMultiGet() ? answer.getMultiGet() : null));

  public static final Rpc<ExistsRequest, ExistsResponse, ExistsResponse> EXISTS =
      of(
          KvGrpc.getExistsMethod(),
          RetryRule.READ,
          ExistsResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setExists,
              answer -> answer.hasExists() ? answer.getExists() : null));

  public static final Rpc<PageRequest, PageResponse, PageResponse> PAGE =
      of(
          KvGrpc.getPageMethod(),
          RetryRule.READ,
          PageResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setPage,
              answer -> answer.hasPage() ? answer.getPage() : null));

  public static final Rpc<PutRequest, PutResponse, PutResponse> PUT =
      of(
          KvGrpc.getPutMethod(),
          RetryRule.WRITE_WITH_ID,
          PutResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setPut,
              answer -> answer.hasPut() ? answer.getPut() : null));

  public static final Rpc<DeleteRequest, DeleteResponse, DeleteResponse> DELETE =
      of(
          KvGrpc.getDeleteMethod(),
          RetryRule.WRITE_WITH_ID,
          DeleteResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setDelete,
              answer -> answer.hasDelete() ? answer.getDelete() : null));

  public static final Rpc<IncrementRequest, IncrementResponse, IncrementResponse> INCREMENT =
      of(
          KvGrpc.getIncrementMethod(),
          RetryRule.WRITE_WITH_ID,
          IncrementResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setIncrement,
              answer -> answer.hasIncrement() ? answer.getIncrement() : null));

  public static final Rpc<SetExpiryRequest, SetExpiryResponse, SetExpiryResponse> SET_EXPIRY =
      of(
          KvGrpc.getSetExpiryMethod(),
          RetryRule.WRITE_WITH_ID,
          SetExpiryResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setSetExpiry,
              answer -> answer.hasSetExpiry() ? answer.getSetExpiry() : null));

  public static final Rpc<TxnRequest, TxnResponse, TxnResponse> TXN =
      of(
          KvGrpc.getTxnMethod(),
          RetryRule.WRITE_WITH_ID,
          TxnResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setTxn,
              answer -> answer.hasTxn() ? answer.getTxn() : null));

  /** A transaction that writes nothing. */
  public static final Rpc<TxnRequest, TxnResponse, TxnResponse> TXN_READ =
      of(KvGrpc.getTxnMethod(), RetryRule.READ, TxnResponse::getHeader, TXN.pipedOrNull());

  public static final Rpc<ClearRequest, ClearResponse, ClearResponse> CLEAR =
      of(
          KvGrpc.getClearMethod(),
          RetryRule.WRITE_ONCE,
          ClearResponse::getHeader,
          new Piped<>(
              PipelineOperation.Builder::setClear,
              answer -> answer.hasClear() ? answer.getClear() : null));

  public static final Rpc<StatusRequest, StatusResponse, StatusResponse> STATUS =
      of(ClusterGrpc.getStatusMethod(), RetryRule.ANY_NODE, StatusResponse::getHeader, null);

  public static final Rpc<DescribeRequest, DescribeResponse, DescribeResponse> DESCRIBE =
      of(ClusterGrpc.getDescribeMethod(), RetryRule.ANY_NODE, DescribeResponse::getHeader, null);

  public static final Rpc<ChangeRequest, ChangeResponse, ChangeResponse> CHANGE =
      of(ClusterGrpc.getChangeMethod(), RetryRule.WRITE_ONCE, ChangeResponse::getHeader, null);

  public static final Rpc<BackupsRequest, BackupsResponse, BackupsResponse> BACKUPS =
      of(ClusterGrpc.getBackupsMethod(), RetryRule.READ, BackupsResponse::getHeader, null);

  /** Returns a method whose result is the node's whole answer. */
  private static <Q, A> Rpc<Q, A, A> of(
      MethodDescriptor<Q, A> method,
      RetryRule retryRule,
      Function<A, ResponseHeader> header,
      @Nullable Piped<Q, A> piped) {
    String name = String.valueOf(method.getBareMethodName());
    return new Rpc<>(method, retryRule, header, Function.identity(), piped, name);
  }

  /** Returns this method with another result. */
  public <T extends @Nullable Object> Rpc<Q, A, T> returning(Function<A, T> other) {
    return new Rpc<>(method, retryRule, header, other, pipedOrNull, name);
  }

  /** Returns the keys that a scan reads from a shard, with the position of that shard's header. */
  public static Seen servedAt(ResponseHeader header, Seen read) {
    return read.toBuilder()
        .setShard(header.getShard())
        .setEpoch(header.getEpoch())
        .setOffset(header.getOffset())
        .build();
  }

  /**
   * Returns the log positions at which an answer has seen its keys; null for the kinds of answer
   * that report their position only in the header.
   */
  static @Nullable List<Seen> positionsOrNull(Object answer) {
    if (answer instanceof TxnResponse txn) {
      return txn.getSeenList();
    }
    if (answer instanceof MultiGetResponse values) {
      return values.getSeenList();
    }
    if (answer instanceof PageResponse page) {
      return page.hasRead() ? List.of(servedAt(page.getHeader(), page.getRead())) : List.of();
    }
    return answer instanceof ClearResponse cleared ? cleared.getSeenList() : null;
  }
}
