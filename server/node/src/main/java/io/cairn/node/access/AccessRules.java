package io.cairn.node.access;

import static io.cairn.node.access.KeyPermissions.read;
import static io.cairn.node.access.KeyPermissions.write;

import io.cairn.node.access.KeyPermissions.Denial;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.HoldRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.MomentsGrpc;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The table of the permissions that each call needs. A call that is registered with {@link #keys}
 * needs the basic privilege {@code USE}, and permission for the keys in its request. A call that is
 * registered with {@link #privilege} needs only the given privilege.
 */
final class AccessRules {

  /**
   * @param privilege is checked when the call begins
   * @param keys checks each request; see {@link KeyPermissions}
   */
  record Rule<Q>(Privilege privilege, BiFunction<User, Q, @Nullable Denial> keys) {}

  private static final Map<String, Rule<?>> RULES = new HashMap<>();

  static {
    keys(KvGrpc.getGetMethod(), (user, request) -> read(user, request.getKey()));
    keys(KvGrpc.getExistsMethod(), (user, request) -> read(user, request.getKey()));
    keys(KvGrpc.getMultiGetMethod(), KeyPermissions::multiGet);
    keys(KvGrpc.getScanMethod(), (user, request) -> read(user, request.getRange()));
    keys(KvGrpc.getKeysMethod(), (user, request) -> read(user, request.getRange()));
    keys(KvGrpc.getPageMethod(), (user, request) -> read(user, request.getRange()));
    keys(MomentsGrpc.getOpenMethod(), (user, request) -> read(user, request.getRange()));
    keys(KvGrpc.getPutMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getDeleteMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getIncrementMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getSetExpiryMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getClearMethod(), (user, request) -> write(user, request.getRange()));
    keys(KvGrpc.getTxnMethod(), KeyPermissions::txn);
    keys(ChangeFeedGrpc.getWatchMethod(), KeyPermissions::watch);
    keys(ClusterGrpc.getBackupsMethod(), KeyPermissions::backups);
    privilege(
        KvGrpc.getPipelineMethod(),
        Privilege.USE); // each operation on the stream is checked separately, by CallOrigin
    privilege(ClusterGrpc.getDescribeMethod(), Privilege.USE);
    privilege(ClusterGrpc.getStatusMethod(), Privilege.MONITOR);
    privilege(ClusterGrpc.getChangeMethod(), Privilege.OPERATE);
    privilege(ClusterGrpc.getDigestMethod(), Privilege.OPERATE);
    privilege(
        ClusterGrpc.getSampleMethod(), Privilege.ADMINISTER); // it shows the keys of all users
    privilege(ClusterGrpc.getCutMethod(), Privilege.BACK_UP);
    privilege(
        MomentsGrpc.getHoldMethod(), Privilege.BACK_UP); // its caller decides how long writes pause
  }

  /**
   * The rule for a forwarded {@code Hold}. That call pauses the writes of a node's shards, so that
   * a scan of several shards can see them all at one point in time. Here the user only needs
   * permission to read the scan's range.
   */
  private static final Rule<HoldRequest> HOLD_FOR_SCAN =
      new Rule<>(Privilege.USE, (user, request) -> read(user, request.getScan().getRange()));

  private AccessRules() {}

  private static <Q> void keys(
      MethodDescriptor<Q, ?> method, BiFunction<User, Q, @Nullable Denial> keys) {
    RULES.put(method.getFullMethodName(), new Rule<>(Privilege.USE, keys));
  }

  private static void privilege(MethodDescriptor<?, ?> method, Privilege privilege) {
    RULES.put(method.getFullMethodName(), withoutKeys(privilege));
  }

  private static <Q> Rule<Q> withoutKeys(Privilege privilege) {
    return new Rule<>(privilege, (user, request) -> null);
  }

  /** True for gRPC's health and reflection services, which anybody may call. */
  static boolean isOpen(String service) {
    return service.startsWith("grpc.health.") || service.startsWith("grpc.reflection.");
  }

  /**
   * Returns the rule for a call that a node makes on behalf of a user. It differs only for {@code
   * Hold}. A user who calls that directly decides how long writes pause, and so needs the privilege
   * for backups. When a node calls it for a user's scan, the node decides that.
   */
  @SuppressWarnings("unchecked") // Q is HoldRequest
  static <Q> Rule<Q> ofForwarded(MethodDescriptor<Q, ?> method) {
    return method.getFullMethodName().equals(MomentsGrpc.getHoldMethod().getFullMethodName())
        ? (Rule<Q>) HOLD_FOR_SCAN
        : of(method);
  }

  /** A call that the table lacks is for administrators only. */
  @SuppressWarnings("unchecked") // each rule was added with its own method
  static <Q> Rule<Q> of(MethodDescriptor<Q, ?> method) {
    return (Rule<Q>)
        RULES.getOrDefault(method.getFullMethodName(), withoutKeys(Privilege.ADMINISTER));
  }
}
