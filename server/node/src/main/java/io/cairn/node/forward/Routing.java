package io.cairn.node.forward;

import io.cairn.api.Forwarding;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * Who takes a call to the node that can serve it, as the call's headers say. Either the client
 * <i>routes</i>: it picks the node itself, and tries another one if it is refused. Or the node that
 * gets the call <i>forwards</i> it, and returns the answer.
 */
public enum Routing {
  /** The client has turned forwarding off. */
  CLIENT,
  /** The client has turned forwarding on. */
  NODE,
  /**
   * The call comes from another node, which cannot reach the leader and takes a detour through this
   * node. This node forwards the call, but not through yet another node, so that it cannot loop.
   */
  LAST_HOP,
  /**
   * The call has no header about forwarding. The node forwards it, unless the request itself shows
   * that the client routes; see {@link #forwards}.
   */
  BY_REQUEST;

  private static final Metadata.Key<String> USER_AGENT =
      Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

  static Routing of(Metadata headers) {
    String asked = headers.get(Forwarding.HEADER);
    if (Forwarding.OFF.equals(asked)) {
      return headers.containsKey(Forwarding.LAST_HOP) ? LAST_HOP : CLIENT;
    }
    return Forwarding.ON.equals(asked) ? NODE : BY_REQUEST;
  }

  /**
   * True for a call of Cairn's Java client. Unlike a generated Java stub, it sends the header about
   * forwarding.
   */
  public static boolean isOfJavaClient(Metadata headers) {
    String agent = headers.get(USER_AGENT);
    return headers.containsKey(Forwarding.HEADER) && agent != null && agent.startsWith("grpc-java");
  }

  /**
   * True if the node should forward a request that it cannot serve itself.
   *
   * @param routes true if the request shows that the client routes: it came on a pipelined stream,
   *     or it is a <i>partial</i> scan or clear, whose client asks other nodes for the rest of the
   *     range. That matters only for {@link #BY_REQUEST}.
   */
  public boolean forwards(boolean routes) {
    return this == NODE || this == LAST_HOP || (this != CLIENT && !routes);
  }

  /** True if the call has no header about forwarding, as with a generated stub. */
  public boolean isPlain() {
    return this == BY_REQUEST;
  }

  /**
   * Returns a gRPC service that reads the routing from each call's headers, and passes the call to
   * the service for that routing.
   *
   * @param variants creates the service for a routing; called once for each
   */
  public static BindableService choosing(Function<Routing, BindableService> variants) {
    Map<Routing, ServerServiceDefinition> bound = new EnumMap<>(Routing.class);
    for (Routing each : values()) {
      bound.put(each, variants.apply(each).bindService());
    }
    ServerServiceDefinition own = Objects.requireNonNull(bound.get(CLIENT));
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(own.getServiceDescriptor());
    own.getMethods().forEach(method -> service.addMethod(choosing(method, bound)));
    return service::build;
  }

  @SuppressWarnings("unchecked") // all variants have the same methods
  private static <Q, R> ServerMethodDefinition<Q, R> choosing(
      ServerMethodDefinition<Q, R> method, Map<Routing, ServerServiceDefinition> bound) {
    String name = method.getMethodDescriptor().getFullMethodName();
    Map<Routing, ServerCallHandler<Q, R>> handlers = new EnumMap<>(Routing.class);
    bound.forEach((routing, variant) ->
        handlers.put(
            routing, (ServerCallHandler<Q, R>) variant.getMethod(name).getServerCallHandler()));
    return method.withServerCallHandler((call, headers) ->
        Objects.requireNonNull(handlers.get(of(headers))).startCall(call, headers));
  }
}
