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

/** Whether the client or the node routes a call, as the call's headers say. */
public enum Routing {
  /** The client has turned forwarding off. */
  CLIENT,
  /** The client has turned forwarding on. */
  NODE,
  /** Another node cannot reach the leader. This one forwards, but takes no detour itself. */
  LAST_HOP,
  /**
   * The client has said nothing. The node forwards, unless the request is of a kind that routes.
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

  /** True for a call of Cairn's Java client, which unlike a generated stub names its routing. */
  public static boolean isOfJavaClient(Metadata headers) {
    String agent = headers.get(USER_AGENT);
    return headers.containsKey(Forwarding.HEADER) && agent != null && agent.startsWith("grpc-java");
  }

  /**
   * @param routes true if the request is partial, or pipelined
   */
  public boolean forwards(boolean routes) {
    return this == NODE || this == LAST_HOP || (this != CLIENT && !routes);
  }

  /** True if the call has no header about forwarding, as with a generated stub. */
  public boolean isPlain() {
    return this == BY_REQUEST;
  }

  /** Returns a service that gives each call to the variant for its headers. */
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
