package io.cairn.node.kv;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Admission;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Forwards;
import io.cairn.node.forward.Routing;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.kv.read.ForwardedScans;
import io.cairn.node.kv.read.ReadPool;
import io.cairn.node.kv.read.ScanSink;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Gate;
import io.cairn.node.request.LocalCalls;
import io.cairn.node.request.PipelinePath;
import io.cairn.node.request.PipelinedCall;
import io.cairn.node.request.ScanQuery;
import io.cairn.node.request.UnaryCaller;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.BindableService;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.ServerCalls.ServerStreamingMethod;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;

/**
 * The key-value gRPC service. It binds each method to its entry in {@link Calls}, so that every
 * request passes the {@link Gate}, whether it is a unary call, a scan or an operation on a
 * pipelined stream. Called on event loops; nothing here waits.
 */
public final class KvService implements BindableService {
  /** The calls as this node serves them itself, without forwarding. */
  private final Calls own;

  private final Gate gate;
  private final PipelinePath pipelines;
  private final int scanChunkBytes;

  /** The unary calls whose large answers are still being sent, and may be evicted if unread. */
  private final Set<Admission.Results> leaving = ConcurrentHashMap.newKeySet();

  public KvService(
      CallContext callContext,
      ReadPool pool,
      NodeMetrics metrics,
      NodeConfig config,
      Commits commits,
      Forwarder forwarder,
      LongPredicate holdsLease) {
    NodeConfig.Limits limits = config.limits();
    own = new Calls(callContext, pool, metrics, config, commits, forwarder, holdsLease);
    gate = new Gate(callContext.admission(), callContext.answers());
    pipelines = new PipelinePath(gate, metrics, limits);
    scanChunkBytes = limits.scanChunkBytes();
    callContext.admission().watch(leaving);
    callContext.shards().onTick(pipelines::tick);
    callContext.shards().onTick(() -> callContext.admission().onTick(System.nanoTime()));
    callContext.shards().onTick(metrics::tick);
  }

  /** Binds the service as it is called within the process, where it forwards nothing. */
  @Override
  public ServerServiceDefinition bindService() {
    return bind(own, own, false);
  }

  /** Returns this service for the network, where it forwards unless the client routes. */
  public BindableService forwarding(Forwarder forwarder, int maxScans) {
    ForwardedScans scans = new ForwardedScans(forwarder, maxScans);
    return Routing.choosing(routing ->
        routing == Routing.CLIENT
            ? () -> bind(own, own, true)
            : () ->
                bind(
                    new Calls(own, new Forwards(forwarder, routing, false), scans),
                    new Calls(own, new Forwards(forwarder, routing, true), scans),
                    true));
  }

  private ServerServiceDefinition bind(Calls calls, Calls pipelined, boolean isRemote) {
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(KvGrpc.getServiceDescriptor());
    Map<MethodDescriptor<?, ?>, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
    calls.unary().forEach((method, declared) -> methods.put(method, bindUnary(method, declared)));
    methods.put(KvGrpc.getPipelineMethod(), bindPipeline(pipelined));
    if (isRemote) {
      List.<ServerMethodDefinition<?, ?>>of(
              UnboundedClears.guard(calls, it -> bindUnary(KvGrpc.getClearMethod(), it.clear)),
              UnboundedClears.guard(calls, it -> bindUnary(KvGrpc.getTxnMethod(), it.txn)),
              UnboundedClears.guard(pipelined, this::bindPipeline))
          .forEach(method -> methods.put(method.getMethodDescriptor(), method));
    }
    methods.values().forEach(service::addMethod);
    ServerStreamingMethod<ScanRequest, ScanResponse> scan =
        (request, observer) ->
            gate.enter(
                calls.scan,
                ScanQuery.of(request),
                new ScanSink.Entries(observer, calls.scan.timer(), scanChunkBytes));
    ServerStreamingMethod<KeysRequest, KeysResponse> keys =
        (request, observer) ->
            gate.enter(
                calls.keys,
                ScanQuery.of(request),
                new ScanSink.Keys(observer, calls.keys.timer(), scanChunkBytes));
    return service
        .addMethod(KvGrpc.getScanMethod(), ServerCalls.asyncServerStreamingCall(scan))
        .addMethod(KvGrpc.getKeysMethod(), ServerCalls.asyncServerStreamingCall(keys))
        .build();
  }

  private ServerMethodDefinition<PipelineRequest, PipelineResponse> bindPipeline(
      PipelinePath.Table table) {
    return ServerMethodDefinition.create(
        KvGrpc.getPipelineMethod(),
        ServerCalls.asyncBidiStreamingCall(observer -> pipelines.open(table, observer)));
  }

  @SuppressWarnings("unchecked") // the table has each method's own call
  private <Q, R> ServerMethodDefinition<Q, R> bindUnary(
      MethodDescriptor<?, ?> method, PipelinedCall<Q, R> declared) {
    CallDefinition<Q, Caller<R>> call = declared.call();
    return ServerMethodDefinition.create(
        (MethodDescriptor<Q, R>) method,
        ServerCalls.asyncUnaryCall((request, observer) ->
            gate.enterOrShed(call, request, new UnaryCaller<>(observer, call.timer(), leaving))));
  }

  /**
   * Returns an interceptor that lets unary calls from this process bypass gRPC. Scans still use
   * gRPC.
   */
  public ClientInterceptor localCalls() {
    return new LocalCalls(gate, own.unary());
  }

  /** Ends the pipelined streams. Otherwise they would stay open for as long as clients like. */
  public void endPipelines() {
    pipelines.end();
  }
}
