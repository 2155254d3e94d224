package io.cairn.node.request;

import io.cairn.api.ItemCounter;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.flow.OpenCalls;
import io.cairn.node.flow.PartialRequests;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.util.List;

/**
 * Intercepts every service of the client port, so that no request can exhaust the node's memory.
 * Each call has a {@link RequestMemory}, and each request passes the {@link RequestParser}. The
 * server must run its calls on the event loops, and have this as a tracer.
 */
public final class Intake extends ServerStreamTracer.Factory {
  private final NodeConfig config;
  private final PartialRequests partial;
  private final OpenCalls open;
  private final LimitCounts counts;

  /**
   * @param admittedBytes the most that requests in flight may take
   */
  public Intake(NodeConfig config, long admittedBytes, LimitCounts counts) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    long largestBytes =
        2L * config.limits().maxMessageBytes()
            + (long) ItemCounter.ITEM_BYTES * RequestParser.maxItems(config);
    this.config = config;
    this.counts = counts;
    partial = new PartialRequests(heapBytes); // Java limits network buffers to the heap's size
    open = new OpenCalls(heapBytes, admittedBytes + largestBytes);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new RequestMemory(partial, open, counts);
  }

  /** Returns the service with the parser and the memory accounting added to each of its methods. */
  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    List<ServerMethodDefinition<?, ?>> methods =
        service.getMethods().stream().<ServerMethodDefinition<?, ?>>map(this::guard).toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(guarded::addMethod);
    return guarded.build();
  }

  private <Q, R> ServerMethodDefinition<Q, R> guard(ServerMethodDefinition<Q, R> method) {
    MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
    RequestParser<Q> parser =
        new RequestParser<>(
            (MethodDescriptor.PrototypeMarshaller<Q>) descriptor.getRequestMarshaller(), config);
    return ServerMethodDefinition.create(
        descriptor.toBuilder().setRequestMarshaller(parser).build(),
        (call, headers) -> begin(call, headers, method.getServerCallHandler()));
  }

  private static <Q, R> ServerCall.Listener<Q> begin(
      ServerCall<Q, R> plain, Metadata headers, ServerCallHandler<Q, R> service) {
    RequestMemory requestMemory = RequestMemory.current();
    boolean isUnary = plain.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
    ServerCall<Q, R> call = isUnary ? plain : new Stream<>(plain, requestMemory);
    return requestMemory.begin(call)
        ? new Requests<>(service.startCall(call, headers), requestMemory)
        : new ServerCall.Listener<>() {};
  }

  /** To its service, a refused call looks as if the client had cancelled it. */
  private static final class Requests<Q> extends SimpleForwardingServerCallListener<Q> {
    private final RequestMemory requestMemory;

    Requests(ServerCall.Listener<Q> service, RequestMemory requestMemory) {
      super(service);
      this.requestMemory = requestMemory;
    }

    @Override
    public void onMessage(Q request) {
      if (!requestMemory.isRefused()) {
        super.onMessage(request);
      }
    }

    @Override
    public void onHalfClose() {
      if (!requestMemory.isRefused()) {
        super.onHalfClose();
      }
    }

    @Override
    public void onComplete() {
      if (requestMemory.isRefused()) {
        super.onCancel();
      } else {
        super.onComplete();
      }
    }
  }

  /**
   * A streaming call, which releases a request's heap when the service asks for the next one. It
   * drops what the service sends after a refusal has closed the call. The lock keeps a refusal
   * apart from the answers, which any thread may send.
   */
  private static final class Stream<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final RequestMemory requestMemory;
    private boolean isClosed; // guarded by this

    Stream(ServerCall<Q, R> call, RequestMemory requestMemory) {
      super(call);
      this.requestMemory = requestMemory;
    }

    @Override
    public void request(int count) {
      requestMemory.onRequestDone();
      super.request(count);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!isClosed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!isClosed) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!isClosed) {
        isClosed = true;
        super.close(status, trailers);
      }
    }
  }
}
