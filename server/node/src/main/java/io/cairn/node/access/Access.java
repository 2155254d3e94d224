package io.cairn.node.access;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.api.Tokens;
import io.cairn.node.config.ConfigException;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.Settings;
import io.cairn.node.config.WatchedFiles;
import io.cairn.node.tls.TlsFiles;
import io.cairn.node.trace.SlowCalls;
import io.cairn.node.trace.Trace;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates and authorises the calls of the client port. It intercepts every service, so a call
 * is checked against its {@link AccessRules rule} before the node serves or forwards it. Calls from
 * this process bypass it. One thread calls {@link #maybeReload}; the other methods are thread-safe.
 */
public final class Access {

  /** The origin of a connection's latest call. Keeping it saves hashing the token for each call. */
  private static final Attributes.Key<AtomicReference<CallOrigin>> LATEST =
      Attributes.Key.create("cairn-origin");

  /** The calls with which an operator finds out why a node does not serve. */
  private static final Set<String> DIAGNOSTIC =
      Set.of(
          ClusterGrpc.getStatusMethod().getFullMethodName(),
          ClusterGrpc.getDescribeMethod().getFullMethodName());

  private static final FailureStatus HELD_BACK =
      FailureStatus.ofRead(
          Failure.NOT_SERVING,
          "This node has no access.file, and waits to hear from most members that they have none either.");

  private final @Nullable WatchedFiles<Users> file;
  private final @Nullable TlsFiles tls;
  private final CallLog log;
  private final SlowCalls slowCalls;
  private final Sampler sampler = new Sampler();
  private final boolean hasSecurePeers;
  private final boolean requiresCertificate;

  /** By node id, the origins of the requests that other nodes bring to the peer port. */
  private final Map<Integer, CallOrigin> peers = new ConcurrentHashMap<>();

  /** The open streaming calls, which are checked again when the access file changes. */
  private final Set<GuardedStream<?, ?>> streams = ConcurrentHashMap.newKeySet();

  /**
   * True while a node without an access file refuses clients, because it does not know yet whether
   * its cluster is secured ({@code OpenNodeCheck}).
   */
  private volatile boolean isHeldBack;

  /**
   * @param onRefusal counts a refused call
   * @throws ConfigException if the access file cannot be used
   */
  public Access(
      NodeConfig.Network network, @Nullable TlsFiles tls, SlowCalls slowCalls, Runnable onRefusal) {
    file = network.accessFile() == null ? null : watch(network.accessFile(), network);
    this.tls = tls;
    hasSecurePeers = network.tls() != null && network.tls().peerCa() != null;
    requiresCertificate = network.requiresCertificate();
    log = new CallLog(network, onRefusal);
    this.slowCalls = slowCalls;
    if (file != null) {
      log.uses(file.value());
    }
  }

  static WatchedFiles<Users> watch(Path path, NodeConfig.Network network) {
    boolean hasClientAuthority = network.tls() != null && network.tls().clientCa() != null;
    return new WatchedFiles<>(
        "The access file",
        Map.of(Settings.ACCESS_FILE, path),
        (contents, _) ->
            AccessFile.parse(
                path,
                Objects.requireNonNull(contents.get(Settings.ACCESS_FILE)),
                hasClientAuthority));
  }

  /** Refuses new calls for now, or admits them again. */
  public void holdBack(boolean holds) {
    isHeldBack = holds;
  }

  /** Reloads the access file if it has changed, and ends the streams that it no longer allows. */
  public void maybeReload() {
    if (file != null && file.maybeReload()) {
      log.uses(file.value());
      streams.forEach(GuardedStream::check);
    }
  }

  /** Returns the filter that a server with guarded services needs. */
  public ServerTransportFilter connections() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes transport) {
        CallOrigin first = new CallOrigin(Access.this, Connection.of(transport, tls), null);
        return transport.toBuilder().set(LATEST, new AtomicReference<>(first)).build();
      }
    };
  }

  public ServerServiceDefinition guard(ServerServiceDefinition service) {
    if (AccessRules.isOpen(service.getServiceDescriptor().getName())) {
      return service;
    }
    ServerServiceDefinition.Builder guarded =
        ServerServiceDefinition.builder(service.getServiceDescriptor());
    service.getMethods().forEach(method -> guarded.addMethod(guard(method)));
    return guarded.build();
  }

  private <Q, R> ServerMethodDefinition<Q, R> guard(ServerMethodDefinition<Q, R> method) {
    AccessRules.Rule<Q> rule = AccessRules.of(method.getMethodDescriptor());
    return method.withServerCallHandler(
        (call, headers) -> begin(call, headers, rule, method.getServerCallHandler()));
  }

  private <Q, R> ServerCall.Listener<Q> begin(
      ServerCall<Q, R> call,
      Metadata headers,
      AccessRules.Rule<Q> usual,
      ServerCallHandler<Q, R> service) {
    CallOrigin caller = originOf(call, headers);
    CallOrigin origin = headers.containsKey(Forwarding.RELAYED) ? caller.asRelayed() : caller;
    AccessRules.Rule<Q> rule =
        origin.isForwarded() ? AccessRules.ofForwarded(call.getMethodDescriptor()) : usual;
    FailureStatus refusal =
        isHeldBack && !DIAGNOSTIC.contains(GuardedCall.name(call))
            ? HELD_BACK
            : origin.refusalOrNull(GuardedCall.name(call), rule, null);
    if (refusal != null) {
      GuardedCall.refuse(call, refusal);
      return new ServerCall.Listener<>() {};
    }
    if (call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY) {
      GuardedCall<Q, R> guarded = new GuardedCall<>(call, origin, rule, log, slowCalls);
      return guarded.guard(Principals.start(origin.principal(), guarded, headers, service));
    }
    if (GuardedCall.name(call).equals(KvGrpc.getPipelineMethod().getFullMethodName())) {
      // This stream checks each operation itself, and is never ended for lack of permission,
      // because that would leave the outcome of its writes unknown.
      return Contexts.interceptCall(
          Context.current().withValue(CallOrigin.CURRENT, origin), call, headers, service);
    }
    GuardedStream<Q, R> guarded = new GuardedStream<>(call, origin, rule, log);
    return guarded.guard(Principals.start(origin.principal(), guarded, headers, service), streams);
  }

  private CallOrigin originOf(ServerCall<?, ?> call, Metadata headers) {
    AtomicReference<CallOrigin> latest = Objects.requireNonNull(call.getAttributes().get(LATEST));
    CallOrigin last = Objects.requireNonNull(latest.get());
    if (file == null && !hasSecurePeers) {
      return last;
    }
    CallOrigin origin = last.with(headers.get(Tokens.HEADER));
    latest.lazySet(origin);
    return origin.onBehalfOf(Principals.claimedBy(headers));
  }

  /**
   * Judges a caller's request that another node has brought to the peer port. Null if it is
   * allowed.
   */
  public <Q> @Nullable FailureStatus refusalOrNull(
      int nodeId, String principal, MethodDescriptor<Q, ?> method, Q request) {
    if (file == null) {
      return null;
    }
    return peers
        .computeIfAbsent(
            nodeId, id -> new CallOrigin(this, new Connection(id.toString(), true, null), null))
        .onBehalfOf(principal)
        .refusalOrNull(method.getFullMethodName(), AccessRules.of(method), request);
  }

  /** True if other nodes may have an access file, which needs TLS between the nodes. */
  public boolean hasSecurePeers() {
    return hasSecurePeers;
  }

  /** True if a caller without a token or certificate may do everything. */
  public boolean isOpen() {
    return file == null || file.value().anonymous().has(Privilege.ADMINISTER);
  }

  /** True if only clients with a certificate can connect. */
  public boolean requiresCertificate() {
    return requiresCertificate;
  }

  /** Returns null if the node has no access file. */
  @Nullable Users usersOrNull() {
    return file == null ? null : file.value();
  }

  /** True if the access file has a user with this common name. */
  public boolean hasCertificate(String commonName) {
    return file != null && file.value().byCertificate().containsKey(commonName);
  }

  /** Returns the trace of the single call whose service method runs on this thread. */
  public static Trace currentTrace() {
    return GuardedCall.STARTING.get();
  }

  public SlowCalls slowCalls() {
    return slowCalls;
  }

  public Sampler sampler() {
    return sampler;
  }

  CallLog log() {
    return log;
  }

  /** Returns the start of the SHA-256 of the access file in use; empty if there is none. */
  public String digest() {
    return file == null ? "" : file.value().digest();
  }

  /** Returns what an operator should know about the file in use. */
  public List<String> advice() {
    return file == null ? List.of() : file.value().advice();
  }

  /** Returns why the file on disk is not in use, or null. */
  public @Nullable String problemOrNull() {
    return file == null ? null : file.problemOrNull();
  }
}
