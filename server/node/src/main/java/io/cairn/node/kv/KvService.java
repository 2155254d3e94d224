package io.cairn.node.kv;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Forwards;
import io.cairn.node.forward.Routing;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.kv.read.ForwardedScans;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.kv.read.ScanSink;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.Call;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Gate;
import io.cairn.node.request.LocalCalls;
import io.cairn.node.request.PipelinePath;
import io.cairn.node.request.PipelinedCall;
import io.cairn.node.request.ScanQuery;
import io.cairn.node.request.Surroundings;
import io.cairn.node.request.UnaryCaller;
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
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MultiGetRequest;
import io.cairn.v1.MultiGetResponse;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.grpc.BindableService;
import io.grpc.ClientInterceptor;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.function.LongPredicate;

/** The key-value service. Called on event loops; nothing here waits. */
public final class KvService extends KvGrpc.KvImplBase {
  private final Calls calls;
  private final Calls pipelined;
  private final Gate gate;
  private final PipelinePath pipelines;
  private final int scanChunkBytes;

  public KvService(
      Surroundings around,
      ReadPool pool,
      NodeMetrics metrics,
      NodeConfig config,
      Commits commits,
      Forwarder forwarder,
      LongPredicate holdsLease) {
    NodeConfig.Limits limits = config.limits();
    calls = new Calls(around, pool, metrics, config, commits, forwarder, holdsLease);
    pipelined = calls;
    gate = new Gate(around.admission(), around.answers());
    pipelines = new PipelinePath(gate, around.answers(), metrics, limits);
    scanChunkBytes = limits.scanChunkBytes();
    around.shards().onTick(pipelines::tick);
    around.shards().onTick(() -> around.admission().onTick(System.nanoTime()));
    around.shards().onTick(metrics::tick);
  }

  private KvService(KvService own, Calls calls, Calls pipelined) {
    this.calls = calls;
    this.pipelined = pipelined;
    gate = own.gate;
    pipelines = own.pipelines;
    scanChunkBytes = own.scanChunkBytes;
  }

  /** Returns this service for the network, where it forwards unless the client routes. */
  public BindableService forwarding(Forwarder forwarder, int maxScans) {
    ForwardedScans scans = new ForwardedScans(forwarder, maxScans);
    return Routing.choosing(
        routing ->
            routing == Routing.CLIENT
                ? this
                : new KvService(
                    this,
                    new Calls(calls, new Forwards(forwarder, routing, false), scans),
                    new Calls(calls, new Forwards(forwarder, routing, true), scans)));
  }

  @Override
  public void get(GetRequest request, StreamObserver<GetResponse> observer) {
    enter(calls.get, request, observer);
  }

  @Override
  public void multiGet(MultiGetRequest request, StreamObserver<MultiGetResponse> observer) {
    enter(calls.multiGet, request, observer);
  }

  @Override
  public void exists(ExistsRequest request, StreamObserver<ExistsResponse> observer) {
    enter(calls.exists, request, observer);
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    enter(calls.put, request, observer);
  }

  @Override
  public void delete(DeleteRequest request, StreamObserver<DeleteResponse> observer) {
    enter(calls.delete, request, observer);
  }

  @Override
  public void increment(IncrementRequest request, StreamObserver<IncrementResponse> observer) {
    enter(calls.increment, request, observer);
  }

  @Override
  public void setExpiry(SetExpiryRequest request, StreamObserver<SetExpiryResponse> observer) {
    enter(calls.setExpiry, request, observer);
  }

  @Override
  public void txn(TxnRequest request, StreamObserver<TxnResponse> observer) {
    enter(calls.txn, request, observer);
  }

  @Override
  public void clear(ClearRequest request, StreamObserver<ClearResponse> observer) {
    enter(calls.clear, request, observer);
  }

  private <Q, R> void enter(PipelinedCall<Q, R> declared, Q request, StreamObserver<R> observer) {
    Call<Q, Caller<R>> call = declared.call();
    gate.enterOrShed(call, request, new UnaryCaller<>(observer, call.timer()));
  }

  @Override
  public void scan(ScanRequest request, StreamObserver<ScanResponse> observer) {
    gate.enter(
        calls.scan,
        ScanQuery.of(request),
        new ScanSink.Entries(observer, calls.scan.timer(), scanChunkBytes));
  }

  @Override
  public void keys(KeysRequest request, StreamObserver<KeysResponse> observer) {
    gate.enter(
        calls.keys,
        ScanQuery.of(request),
        new ScanSink.Keys(observer, calls.keys.timer(), scanChunkBytes));
  }

  @Override
  public StreamObserver<PipelineRequest> pipeline(StreamObserver<PipelineResponse> observer) {
    return pipelines.open(pipelined, observer);
  }

  /**
   * Returns an interceptor that lets unary calls from this process bypass gRPC. Scans still use
   * gRPC.
   */
  public ClientInterceptor localCalls() {
    return new LocalCalls(
        gate,
        Map.of(
            KvGrpc.getGetMethod(), calls.get,
            KvGrpc.getMultiGetMethod(), calls.multiGet,
            KvGrpc.getExistsMethod(), calls.exists,
            KvGrpc.getPutMethod(), calls.put,
            KvGrpc.getDeleteMethod(), calls.delete,
            KvGrpc.getIncrementMethod(), calls.increment,
            KvGrpc.getSetExpiryMethod(), calls.setExpiry,
            KvGrpc.getTxnMethod(), calls.txn,
            KvGrpc.getClearMethod(), calls.clear));
  }

  /** Ends the pipelined streams. Otherwise they would stay open for as long as clients like. */
  public void endPipelines() {
    pipelines.end();
  }
}
