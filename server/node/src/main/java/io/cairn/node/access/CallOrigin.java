package io.cairn.node.access;

import com.google.protobuf.Message;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.KeyPermissions.Denial;
import io.cairn.node.trace.KeyText;
import io.cairn.node.trace.Trace;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.grpc.Context;
import io.grpc.Status;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The source of a call: its connection, and the token that came with it or the caller that a
 * forwarding node names. It finds the caller's user, checks that user's permissions, and reports
 * calls to the audit log and the {@link Sampler}. Each check uses the newest access file. Calls
 * from the same source share an instance. Thread-safe.
 *
 * <p>Two kinds of claim can come with a call. A <i>forwarded</i> call names the caller on whose
 * behalf it is made, by a <i>principal</i>: that caller's token or certificate name, as {@link
 * Principals} encodes it. This decides whose permissions apply. A <i>relayed</i> call has a header
 * which says that a node has passed it on. This only keeps {@code cairn top} from counting the call
 * twice.
 */
public final class CallOrigin {
  /** Hands the origin of a pipelined stream to its service, which checks each operation with it. */
  static final Context.Key<CallOrigin> CURRENT = Context.key("cairn-origin");

  /** The size at which {@link #callers} is emptied. */
  private static final int MAX_REMEMBERED = 1_000;

  /** The user that this origin was found to be in one version of the access file. */
  private record Found(Users users, User user) {}

  private final Access access;
  private final Connection connection;

  /** The call's authorization header, which holds its token; null for none, or if forwarded. */
  private final @Nullable String header;

  /** The credentials by which the user is looked up: the direct caller's, or the claimed ones. */
  private final String principal;

  /** True if the call is made on behalf of another caller, whom the principal names. */
  private final boolean isForwarded;

  /** True if another node has counted the calls for its samples. */
  private final boolean isRelayed;

  /**
   * If this origin is a node, the origins of the callers for whom it has called, by principal.
   * Keeping them saves hashing a token for each call.
   */
  private final Map<String, CallOrigin> callers = new ConcurrentHashMap<>();

  private volatile @Nullable Found found;

  /** The cached result of {@link #asRelayed}. */
  private volatile @Nullable CallOrigin relayed;

  /**
   * @param header the call's authorization; null for none
   */
  CallOrigin(Access access, Connection connection, @Nullable String header) {
    this(access, connection, header, Principals.of(connection, header), false, false);
  }

  private CallOrigin(
      Access access,
      Connection connection,
      @Nullable String header,
      String principal,
      boolean isForwarded,
      boolean isRelayed) {
    this.isRelayed = isRelayed;
    this.access = access;
    this.connection = connection;
    this.header = header;
    this.principal = principal;
    this.isForwarded = isForwarded;
  }

  /** Returns the origin of the stream that is being opened; null for one of this process. */
  public static @Nullable CallOrigin currentOrNull() {
    return CURRENT.get();
  }

  /** Returns this origin if it has that header, else another on the same connection. */
  CallOrigin with(@Nullable String newHeader) {
    return Objects.equals(header, newHeader) ? this : new CallOrigin(access, connection, newHeader);
  }

  /**
   * Returns the origin of a call that claims to be forwarded for another caller. Only a node's
   * claim is trusted.
   *
   * @param claimed the principal that the call names; empty if it claims nothing
   */
  CallOrigin onBehalfOf(String claimed) {
    if (claimed.isEmpty()) {
      return this;
    }
    if (!isNode()) {
      // With an access file, the claim of a caller that is no node gets no permissions. Without
      // one, this node may ask for no certificate, and so cannot recognise nodes. It then keeps a
      // claimed token, which proves itself wherever it is checked, and ignores any other claim.
      String harmless =
          access.usersOrNull() == null ? Principals.tokenOrNull(claimed) : Principals.INVALID;
      return harmless == null
          ? this
          : new CallOrigin(access, connection, null, harmless, true, false);
    }
    CallOrigin known = callers.get(claimed);
    if (known == null) {
      if (callers.size() >= MAX_REMEMBERED) {
        callers.clear();
      }
      known = new CallOrigin(access, connection, null, claimed, true, false);
      callers.put(claimed, known);
    }
    return known;
  }

  /**
   * Returns the origin of a call whose header says that a node has relayed it, and so has already
   * sampled it. With an access file, only a node's claim is trusted, so that no user can hide from
   * {@code cairn top}.
   */
  CallOrigin asRelayed() {
    if (!connection.isNode() && access.usersOrNull() != null) {
      return this;
    }
    CallOrigin twin = relayed;
    if (twin == null) {
      twin = new CallOrigin(access, connection, header, principal, isForwarded, true);
      relayed = twin;
    }
    return twin;
  }

  /** True if the caller is a node itself: it has a node's certificate, and names nobody else. */
  private boolean isNode() {
    return connection.isNode() && header == null && !isForwarded;
  }

  boolean isForwarded() {
    return isForwarded;
  }

  /** Returns the caller as this node names it to others. */
  String principal() {
    return access.hasSecurePeers() ? principal : Principals.NONE;
  }

  /** Returns the caller of an operation of a pipelined stream; see {@link Principals}. */
  public String principalOf(PipelineOperation operation) {
    return onBehalfOf(operation.getPrincipal()).principal();
  }

  @SuppressWarnings("ReferenceEquality") // each reading of the file makes a new object
  User user() {
    Users users = access.usersOrNull();
    if (users == null) {
      return User.ANYBODY;
    }
    Found last = found;
    if (last == null || last.users != users) {
      last = new Found(users, isNode() ? User.NODE : Principals.find(principal, users));
      found = last;
      if (!isForwarded && last.user.isAnonymous() && last.user.has(Privilege.USE)) {
        access.log().anonymous(this);
      }
    }
    return last.user;
  }

  /**
   * Returns null if the user may make the call.
   *
   * @param request null if it has not arrived yet
   */
  <Q> @Nullable FailureStatus refusalOrNull(
      String call, AccessRules.Rule<Q> rule, @Nullable Q request) {
    User user = user();
    if (!user.has(rule.privilege())) {
      return refuse(user, _ -> "call " + call + ", which needs " + rule.privilege().holders);
    }
    Denial denied = request == null ? null : rule.keys().apply(user, request);
    return denied == null ? null : refuse(user, denied);
  }

  /** Returns null if the operation of a pipelined stream may begin. */
  public @Nullable FailureStatus admitOrRefuse(PipelineOperation operation) {
    CallOrigin caller = onBehalfOf(operation.getPrincipal());
    User user = caller.user();
    Denial denied =
        user.has(Privilege.ADMINISTER) ? null : KeyPermissions.operation(user, operation);
    if (denied != null) {
      return caller.refuse(user, denied);
    }
    if (operation.hasClear() || operation.hasTxn()) {
      access.log().began(caller, operation);
    }
    return null;
  }

  /** Called when the answer to an operation of a pipelined stream is sent. */
  public void onAnswer(
      PipelineOperation operation,
      PipelineAnswer answer,
      long arrivedNanos,
      long nowNanos,
      Trace trace) {
    countOperation(operation, answer);
    boolean isSlow = access.slowCalls().isSlow(nowNanos - arrivedNanos);
    if (operation.hasClear() || operation.hasTxn() || isSlow) {
      CallOrigin caller = onBehalfOf(operation.getPrincipal());
      Status.Code code = Status.fromCodeValue(answer.getFailure().getCode()).getCode();
      access.log().ended(caller, operation, answer, code);
      if (isSlow) {
        Message request = (Message) CallLog.unwrapped(operation);
        access.slowCalls().onEnd(caller, request, answer, code, arrivedNanos, trace);
      }
    }
  }

  /** Called for an operation that is refused for overload, whose caller a sample must not miss. */
  public void onShed(PipelineOperation operation) {
    countOperation(operation, null);
  }

  private void countOperation(PipelineOperation operation, @Nullable PipelineAnswer answer) {
    if (isSampled()) {
      onBehalfOf(operation.getPrincipal()).count(operation, answer);
    }
  }

  /**
   * Shows a call to the {@link Sampler}, which is nearly free while that is off. A call with one
   * answer is counted when it ends. A scan is counted when it begins, and again with each response.
   *
   * @param request null if none has been admitted
   * @param response null if there is none
   */
  void count(@Nullable Object request, @Nullable Object response) {
    if (isSampled() && request != null) {
      access.sampler().count(this, request, response);
    }
  }

  private boolean isSampled() {
    return access.sampler().isOn() && !isRelayed;
  }

  private FailureStatus refuse(User user, Denial denial) {
    access.log().refused(this, user, denial);
    String denied = denial.text(KeyText.MASKED);
    if (user.equals(User.WRONG_TOKEN)) {
      return FailureStatus.ofRead(
          Failure.UNAUTHENTICATED, "No user in this node's access file has the token.");
    }
    return user.isAnonymous()
        ? FailureStatus.ofRead(
            Failure.UNAUTHENTICATED,
            "A caller without the token or certificate of a user may not " + denied + ".")
        : FailureStatus.ofRead(
            Failure.PERMISSION_DENIED, "The user " + user.name() + " may not " + denied + ".");
  }

  String address() {
    return isForwarded && connection.isNode()
        ? "node " + connection.address()
        : connection.address();
  }

  @Override
  public String toString() {
    return user().name() + " at " + address();
  }
}
