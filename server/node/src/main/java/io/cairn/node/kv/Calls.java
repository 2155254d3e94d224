package io.cairn.node.kv;

import com.google.protobuf.ByteString;
import io.cairn.api.ItemCounter;
import io.cairn.api.TxnKeys;
import io.cairn.client.Relay;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Admission;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Forwards;
import io.cairn.node.kv.commit.CommandCalls;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.kv.read.DiskReads;
import io.cairn.node.kv.read.ForwardedScans;
import io.cairn.node.kv.read.MultiGetCall;
import io.cairn.node.kv.read.PageCall;
import io.cairn.node.kv.read.ReadCall;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.kv.read.ScanSink;
import io.cairn.node.kv.read.Scans;
import io.cairn.node.kv.write.ClearCall;
import io.cairn.node.kv.write.WriteCall;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.CallDefinition.Access;
import io.cairn.node.request.PipelinePath;
import io.cairn.node.request.PipelinedCall;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.request.ScanQuery;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.ClearResponse;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DeleteResponse;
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
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.grpc.MethodDescriptor;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The table of all calls that read or write data. Each entry declares a call's latency timer,
 * whether it reads or writes, its validation, the memory that admission control charges for it, and
 * its handler. {@link KvService} uses the same entries for unary calls and for pipelined streams.
 */
final class Calls implements PipelinePath.Table {
  /**
   * Approximate bytes of the objects that the node makes for each key, besides the key and the
   * value.
   */
  private static final int KEY_BYTES = 256;

  final PipelinedCall<GetRequest, GetResponse> get;
  final PipelinedCall<MultiGetRequest, MultiGetResponse> multiGet;
  final PipelinedCall<ExistsRequest, ExistsResponse> exists;
  final PipelinedCall<PageRequest, PageResponse> page;
  final PipelinedCall<PutRequest, PutResponse> put;
  final PipelinedCall<DeleteRequest, DeleteResponse> delete;
  final PipelinedCall<IncrementRequest, IncrementResponse> increment;
  final PipelinedCall<SetExpiryRequest, SetExpiryResponse> setExpiry;
  final PipelinedCall<TxnRequest, TxnResponse> txn;
  final PipelinedCall<ClearRequest, ClearResponse> clear;
  final CallDefinition<ScanQuery, ScanSink<?>> scan;
  final CallDefinition<ScanQuery, ScanSink<?>> keys;

  private final NodeConfig.Limits limits;

  Calls(
      CallContext callContext,
      ReadPool pool,
      NodeMetrics metrics,
      NodeConfig config,
      Commits commits,
      Forwarder forwarder,
      LongPredicate holdsLease) {
    limits = config.limits();
    RequestValidator checks = new RequestValidator(limits);
    DiskReads diskReads = pool.diskReads();
    CommandCalls commands = new CommandCalls(callContext, diskReads, commits, holdsLease, config);
    Scans scans = new Scans(forwarder, pool, metrics, limits.maxScans());
    long scanBytes = Admission.CALL_BYTES + 2L * limits.scanChunkBytes();

    get =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.GET),
                Access.READ,
                checks::get,
                request -> bytes(request.getKey()) + items(request.getSeenCount()),
                (request, bytes, caller) ->
                    new ReadCall.Get(callContext, diskReads, request, bytes, caller).begin()),
            PipelineOperation::getGet,
            PipelineAnswer.Builder::setGet);
    multiGet =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.MULTI_GET),
                Access.READ,
                checks::multiGet,
                // This memory estimate excludes the values, which are counted when they are read.
                request ->
                    Admission.CALL_BYTES
                        + (long) request.getSerializedSize()
                        + (long) KEY_BYTES * request.getKeysCount()
                        + items(request.getSeenCount()),
                (request, bytes, caller) ->
                    new MultiGetCall(callContext, request, bytes, caller, limits.maxMessageBytes())
                        .begin(pool.multiReaders())),
            PipelineOperation::getMultiGet,
            PipelineAnswer.Builder::setMultiGet);
    exists =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.EXISTS),
                Access.READ,
                checks::exists,
                request -> bytes(request.getKey()) + items(request.getSeenCount()),
                (request, bytes, caller) ->
                    new ReadCall.Exists(
                            callContext,
                            diskReads,
                            request,
                            commands.lockWaiters(request.getKey()),
                            bytes,
                            caller)
                        .begin()),
            PipelineOperation::getExists,
            PipelineAnswer.Builder::setExists);
    page =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.SCAN),
                Access.READ,
                checks::page,
                request ->
                    Admission.CALL_BYTES
                        + (long) request.getSerializedSize()
                        + items(request.getSeenCount()),
                (request, bytes, caller) ->
                    new PageCall(
                            callContext, pool, request, bytes, caller, limits.maxMessageBytes())
                        .begin()),
            PipelineOperation::getPage,
            PipelineAnswer.Builder::setPage);
    put =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.PUT),
                Access.WRITE,
                checks::put,
                request ->
                    bytes(request.getKey())
                        + request.getValue().size()
                        + request.getCondition().getValue().size(),
                (request, bytes, caller) -> {
                  if (request.hasCondition()
                      || request.getReturnFound()
                      || request.getKeepExpiry()) {
                    commands.put(request, bytes, caller);
                  } else {
                    WriteCall.put(callContext, diskReads, request, bytes, caller);
                  }
                }),
            PipelineOperation::getPut,
            PipelineAnswer.Builder::setPut);
    delete =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.DELETE),
                Access.WRITE,
                checks::delete,
                request -> bytes(request.getKey()) + request.getCondition().getValue().size(),
                (request, bytes, caller) -> {
                  if (request.hasCondition() || request.getReturnFound()) {
                    commands.delete(request, bytes, caller);
                  } else {
                    WriteCall.delete(callContext, diskReads, request, bytes, caller);
                  }
                }),
            PipelineOperation::getDelete,
            PipelineAnswer.Builder::setDelete);
    increment =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.INCREMENT),
                Access.WRITE,
                checks::increment,
                request -> bytes(request.getKey()),
                commands::increment),
            PipelineOperation::getIncrement,
            PipelineAnswer.Builder::setIncrement);
    setExpiry =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.SET_EXPIRY),
                Access.WRITE,
                checks::setExpiry,
                request -> bytes(request.getKey()) + request.getCondition().getValue().size(),
                commands::setExpiry),
            PipelineOperation::getSetExpiry,
            PipelineAnswer.Builder::setSetExpiry);
    txn =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.TXN),
                Access.WRITE,
                request -> checks.txn(request, config.maxTransactionBytes()),
                request ->
                    Admission.CALL_BYTES
                        + 2L * request.getSerializedSize() // it is encoded before the decision
                        + (long) KEY_BYTES
                            * (request.getChecksCount()
                                + request.getGetsCount()
                                + request.getWritesCount())
                        + items(request.getReadCount() + request.getUnchangedSinceShardsCount()),
                commands::txn),
            PipelineOperation::getTxn,
            PipelineAnswer.Builder::setTxn);
    clear =
        new PipelinedCall<>(
            new CallDefinition<>(
                metrics.call(NodeMetrics.Call.CLEAR),
                Access.WRITE,
                checks::clear,
                request ->
                    (Admission.CALL_BYTES + (long) request.getSerializedSize())
                        * callContext.shards().all().size(),
                (request, bytes, caller) ->
                    new ClearCall(forwarder, request, bytes, caller).begin()),
            PipelineOperation::getClear,
            PipelineAnswer.Builder::setClear);
    scan =
        new CallDefinition<>(
            metrics.call(NodeMetrics.Call.SCAN),
            Access.READ,
            checks::scan,
            query -> scanBytes,
            scans::begin);
    keys =
        new CallDefinition<>(
            metrics.call(NodeMetrics.Call.KEYS),
            Access.READ,
            checks::scan,
            query -> scanBytes,
            scans::begin);
  }

  /** Copies a table, and adds forwarding to other nodes to each of its calls. */
  Calls(Calls own, Forwards via, ForwardedScans scans) {
    limits = own.limits;
    get = via.read(own.get, Relay::get, GetRequest::getKey, GetRequest::getConsistency);
    multiGet = via.multiGet(own.multiGet, limits.maxMessageBytes());
    exists =
        via.read(own.exists, Relay::exists, ExistsRequest::getKey, ExistsRequest::getConsistency);
    page = via.page(own.page);
    put =
        via.write(
            own.put,
            Relay::put,
            PutRequest::getKey,
            PutRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build());
    delete =
        via.write(
            own.delete,
            Relay::delete,
            DeleteRequest::getKey,
            DeleteRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build());
    increment =
        via.write(
            own.increment,
            Relay::increment,
            IncrementRequest::getKey,
            IncrementRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build());
    setExpiry =
        via.write(
            own.setExpiry,
            Relay::setExpiry,
            SetExpiryRequest::getKey,
            SetExpiryRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build());
    txn =
        via.write(
            own.txn,
            Relay::txn,
            TxnKeys::deciding,
            TxnRequest::getWriteId,
            (it, id) -> it.toBuilder().setWriteId(id).build());
    clear = via.clear(own.clear);
    scan = scans.addTo(own.scan, via);
    keys = scans.addTo(own.keys, via);
  }

  private static long bytes(ByteString key) {
    return (long) Admission.CALL_BYTES + key.size();
  }

  private static long items(int count) {
    return (long) ItemCounter.ITEM_BYTES * count;
  }

  /** Returns the calls that have one answer, by their gRPC methods. */
  Map<MethodDescriptor<?, ?>, PipelinedCall<?, ?>> unary() {
    return Map.of(
        KvGrpc.getGetMethod(), get,
        KvGrpc.getMultiGetMethod(), multiGet,
        KvGrpc.getExistsMethod(), exists,
        KvGrpc.getPageMethod(), page,
        KvGrpc.getPutMethod(), put,
        KvGrpc.getDeleteMethod(), delete,
        KvGrpc.getIncrementMethod(), increment,
        KvGrpc.getSetExpiryMethod(), setExpiry,
        KvGrpc.getTxnMethod(), txn,
        KvGrpc.getClearMethod(), clear);
  }

  @Override
  public @Nullable PipelinedCall<?, ?> callOrNull(PipelineOperation operation) {
    return switch (operation.getRequestCase()) {
      case GET -> get;
      case MULTI_GET -> multiGet;
      case EXISTS -> exists;
      case PAGE -> page;
      case PUT -> put;
      case DELETE -> delete;
      case CLEAR -> clear;
      case INCREMENT -> increment;
      case SET_EXPIRY -> setExpiry;
      case TXN -> txn;
      case REQUEST_NOT_SET -> null;
    };
  }
}
