package io.cairn.node.feed;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.flow.Admission;
import io.cairn.node.forward.Forwarder;
import io.cairn.node.forward.Routing;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.request.CallContext;
import io.cairn.node.request.CallDefinition;
import io.cairn.node.request.Gate;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.thread.FailStop;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;

/** The service for change feeds. Called on event loops; nothing here waits. */
public final class ChangeFeedService extends ChangeFeedGrpc.ChangeFeedImplBase
    implements AutoCloseable {
  private final Gate gate;
  private final Feeds feeds;
  private final CallDefinition<WatchRequest, WatchCaller> watch;

  public ChangeFeedService(
      CallContext callContext,
      NodeIdentity identity,
      NodeConfig config,
      NodeMetrics metrics,
      FailStop failStop) {
    gate = new Gate(callContext.admission(), callContext.answers());
    feeds = new Feeds(callContext, identity.clusterId(), metrics, failStop);
    watch =
        new CallDefinition<>(
            metrics.call(NodeMetrics.Call.WATCH),
            CallDefinition.Access.READ,
            request ->
                new RequestValidator(config.limits()).watch(request, config.feed().maxRanges()),
            request -> Admission.CALL_BYTES + (long) request.getSerializedSize(),
            (request, bytes, caller) -> {
              try {
                feeds.begin(request, caller);
              } finally {
                callContext.admission().leave(bytes); // feeds have a budget of their own
              }
            });
    callContext.shards().onTick(feeds::tick);
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> observer) {
    gate.enter(watch, request, new WatchCaller(observer, watch.timer(), false));
  }

  /** Returns this service for the network, where it forwards unless the client routes. */
  public BindableService forwarding(Forwarder forwarder) {
    return Routing.choosing(
        routing -> routing.forwards(false) ? forwarding(forwarder, routing) : this);
  }

  private BindableService forwarding(Forwarder forwarder, Routing routing) {
    CallDefinition<WatchRequest, WatchCaller> forwarding =
        watch.withAction((request, bytes, caller) -> {
          if (request.getShardsCount() == 0) {
            caller.setSuccessor(
                failure -> feeds.forward(forwarder, routing, request, caller, failure));
          }
          watch.action().begin(request, bytes, caller);
        });
    return new ChangeFeedGrpc.ChangeFeedImplBase() {
      @Override
      public void watch(WatchRequest request, StreamObserver<WatchResponse> observer) {
        gate.enter(
            forwarding, request, new WatchCaller(observer, watch.timer(), routing.isPlain()));
      }
    };
  }

  /** Ends the feeds of plain gRPC stubs, which cannot tell that they get only heartbeats. */
  public void dismissPlainStubs(String why) {
    feeds.dismissPlainStubs(
        FailureStatus.ofRead(Failure.NOT_SERVING, why + " Continue at the watch's cursor."));
  }

  /** Ends all feeds. Afterwards none uses a log or a store. */
  @Override
  public void close() {
    feeds.close();
  }
}
