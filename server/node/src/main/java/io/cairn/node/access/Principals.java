package io.cairn.node.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Tokens;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the identity of a caller for other nodes. A principal holds the caller's credentials
 * rather than a user name, so each node looks the user up in its own access file. It may contain a
 * token, and must never be logged.
 */
public final class Principals {
  /** The node itself, or any caller in a cluster without TLS. */
  public static final String NONE = "";

  private static final String TOKEN = "token:";
  private static final String CLIENT = "client:";
  private static final String NODE = "node:";
  private static final String ANONYMOUS = "anonymous:";

  /** Has no permissions at a node with an access file. */
  static final String INVALID = TOKEN;

  private static final Context.Key<String> CURRENT =
      Context.keyWithDefault("cairn-principal", NONE);

  /** Enough for any valid token, and well within gRPC's limit for headers. */
  private static final int MAX_CHARS = 4_000;

  private Principals() {}

  /** Returns the caller of the gRPC call whose service method runs on this thread. */
  public static String current() {
    return CURRENT.get();
  }

  /** Returns the caller that the headers name. Only a node may be believed. */
  public static String claimedBy(Metadata headers) {
    return Objects.requireNonNullElse(headers.get(Tokens.PRINCIPAL), NONE);
  }

  /** Keeps the caller of a call that the node's relay makes to the node itself. */
  public static ServerInterceptor withinProcess() {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return start(claimedBy(headers), call, headers, next);
      }
    };
  }

  /** Starts a call whose service gets this principal from {@link #current}. */
  static <Q, R> ServerCall.Listener<Q> start(
      String principal, ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> service) {
    return principal.isEmpty()
        ? service.startCall(call, headers)
        : Contexts.interceptCall(
            Context.current().withValue(CURRENT, principal), call, headers, service);
  }

  /** Returns the principal of a direct caller. A token takes precedence over a certificate. */
  static String of(Connection connection, @Nullable String authorization) {
    String name = connection.commonName();
    if (authorization != null) {
      return encode(TOKEN, authorization);
    }
    if (connection.isNode()) {
      return encode(NODE, Objects.requireNonNullElse(name, ""));
    }
    return name == null ? ANONYMOUS : encode(CLIENT, name);
  }

  /**
   * URL-encodes the text, because gRPC drops a header with unusual characters, and a call without
   * this header would count as the node's own.
   */
  private static String encode(String kind, String text) {
    String principal = kind + URLEncoder.encode(text, UTF_8);
    return principal.length() > MAX_CHARS ? INVALID : principal;
  }

  /**
   * Returns the claimed principal if it is a token, and otherwise null. A token proves itself, so
   * anybody may claim one.
   */
  static @Nullable String tokenOrNull(String claimed) {
    return claimed.startsWith(TOKEN) ? encode(TOKEN, textOf(claimed)) : null;
  }

  /** Returns the user of a principal. A wrong token never falls back to the anonymous user. */
  static User find(String principal, Users users) {
    String text = textOf(principal);
    int scheme = Tokens.SCHEME.length();
    return switch (principal.substring(0, principal.indexOf(':') + 1)) {
      case TOKEN ->
          text.regionMatches(true, 0, Tokens.SCHEME, 0, scheme)
              ? users
                  .byToken()
                  .getOrDefault(Tokens.hash(text.substring(scheme).strip()), User.WRONG_TOKEN)
              : User.WRONG_TOKEN;
      case CLIENT -> users.byCertificate().getOrDefault(text, users.anonymous());
      // The node that was called may not know that the name is a user's.
      case NODE -> users.byCertificate().getOrDefault(text, User.NODE);
      case ANONYMOUS -> users.anonymous();
      default -> User.WRONG_TOKEN;
    };
  }

  private static String textOf(String principal) {
    try {
      return URLDecoder.decode(principal.substring(principal.indexOf(':') + 1), UTF_8);
    } catch (IllegalArgumentException malformed) {
      return "";
    }
  }
}
