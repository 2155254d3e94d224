package io.cairn.node.access;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Tokens;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.grpc.Context;
import io.grpc.Status;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The source of calls: a connection, and the token that came on it. Each question is answered by
 * the newest access file. Thread-safe.
 */
public final class Origin {
  static final Context.Key<Origin> CURRENT = Context.key("cairn-origin");

  private record Found(Users users, User user) {}

  private final Access access;
  private final Connection connection;
  private final @Nullable String header;
  private volatile @Nullable Found found;

  /**
   * @param header the call's authorization; null for none
   */
  Origin(Access access, Connection connection, @Nullable String header) {
    this.access = access;
    this.connection = connection;
    this.header = header;
  }

  /** Returns the origin of the stream that is being opened; null for one of this process. */
  public static @Nullable Origin currentOrNull() {
    return CURRENT.get();
  }

  /** Returns this origin if it has that header, else another on the same connection. */
  Origin with(@Nullable String newHeader) {
    return Objects.equals(header, newHeader) ? this : new Origin(access, connection, newHeader);
  }

  @SuppressWarnings("ReferenceEquality") // each reading of the file makes a new object
  User user() {
    Users users = access.usersOrNull();
    if (users == null) {
      return User.ANYBODY;
    }
    Found last = found;
    if (last == null || last.users != users) {
      last = new Found(users, find(users));
      found = last;
      if (last.user.isAnonymous() && last.user.has(Duty.USE)) {
        access.log().anonymous(this);
      }
    }
    return last.user;
  }

  /** A token wins over a certificate, and a wrong token never means anonymous. */
  private User find(Users users) {
    if (header != null) {
      int scheme = Tokens.SCHEME.length();
      return header.regionMatches(true, 0, Tokens.SCHEME, 0, scheme)
          ? users
              .byToken()
              .getOrDefault(Tokens.hash(header.substring(scheme).strip()), User.WRONG_TOKEN)
          : User.WRONG_TOKEN;
    }
    return connection.isNode()
        ? User.NODE
        : users.byCertificate().getOrDefault(connection.commonName(), users.anonymous());
  }

  /**
   * Returns null if the user may make the call.
   *
   * @param request null if it has not arrived yet
   */
  <Q> @Nullable FailureStatus refusalOrNull(String call, Rules.Rule<Q> rule, @Nullable Q request) {
    User user = user();
    if (!user.has(rule.duty())) {
      return refuse(user, "call " + call + ", which needs " + rule.duty().holders);
    }
    String denied = request == null ? null : rule.keys().apply(user, request);
    return denied == null ? null : refuse(user, denied);
  }

  /** Returns null if the operation of a pipelined stream may begin. */
  public @Nullable FailureStatus admitOrRefuse(PipelineOperation operation) {
    User user = user();
    String denied = user.has(Duty.ADMINISTER) ? null : KeyRights.operation(user, operation);
    if (denied != null) {
      return refuse(user, denied);
    }
    if (operation.hasClear() || operation.hasTxn()) {
      access.log().began(this, operation);
    }
    return null;
  }

  /** Called when the answer to an operation of a pipelined stream is sent. */
  public void onAnswer(PipelineOperation operation, PipelineAnswer answer, long nanos) {
    if (operation.hasClear() || operation.hasTxn() || access.log().isSlow(nanos)) {
      Status.Code code = Status.fromCodeValue(answer.getFailure().getCode()).getCode();
      access.log().ended(this, operation, answer, code, nanos);
    }
  }

  private FailureStatus refuse(User user, String denied) {
    access.log().refused(this, user, denied);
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
    return connection.address();
  }

  @Override
  public String toString() {
    return user().name() + " at " + address();
  }
}
