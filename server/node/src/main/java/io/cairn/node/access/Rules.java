package io.cairn.node.access;

import static io.cairn.node.access.KeyRights.read;
import static io.cairn.node.access.KeyRights.write;

import io.cairn.node.access.KeyRights.Denial;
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

/** The table of the rights that each call needs. */
final class Rules {

  /**
   * @param duty is checked when the call begins
   * @param keys checks each request; see {@link KeyRights}
   */
  record Rule<Q>(Duty duty, BiFunction<User, Q, @Nullable Denial> keys) {}

  private static final Map<String, Rule<?>> RULES = new HashMap<>();

  static {
    keys(KvGrpc.getGetMethod(), (user, request) -> read(user, request.getKey()));
    keys(KvGrpc.getExistsMethod(), (user, request) -> read(user, request.getKey()));
    keys(KvGrpc.getMultiGetMethod(), KeyRights::multiGet);
    keys(KvGrpc.getScanMethod(), (user, request) -> read(user, request.getRange()));
    keys(KvGrpc.getKeysMethod(), (user, request) -> read(user, request.getRange()));
    keys(MomentsGrpc.getOpenMethod(), (user, request) -> read(user, request.getRange()));
    keys(KvGrpc.getPutMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getDeleteMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getIncrementMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getSetExpiryMethod(), (user, request) -> write(user, request.getKey()));
    keys(KvGrpc.getClearMethod(), (user, request) -> write(user, request.getRange()));
    keys(KvGrpc.getTxnMethod(), KeyRights::txn);
    keys(ChangeFeedGrpc.getWatchMethod(), KeyRights::watch);
    keys(ClusterGrpc.getBackupsMethod(), KeyRights::backups);
    duty(KvGrpc.getPipelineMethod(), Duty.USE); // the stream asks its Origin about each operation
    duty(ClusterGrpc.getDescribeMethod(), Duty.USE);
    duty(ClusterGrpc.getStatusMethod(), Duty.MONITOR);
    duty(ClusterGrpc.getChangeMethod(), Duty.OPERATE);
    duty(ClusterGrpc.getDigestMethod(), Duty.OPERATE);
    duty(ClusterGrpc.getSampleMethod(), Duty.ADMINISTER); // it shows the keys of all users
    duty(ClusterGrpc.getCutMethod(), Duty.BACK_UP);
    duty(MomentsGrpc.getHoldMethod(), Duty.BACK_UP); // its caller decides how long writes pause
  }

  private static final Rule<HoldRequest> HOLD_FOR_SCAN =
      new Rule<>(Duty.USE, (user, request) -> read(user, request.getScan().getRange()));

  private Rules() {}

  private static <Q> void keys(
      MethodDescriptor<Q, ?> method, BiFunction<User, Q, @Nullable Denial> keys) {
    RULES.put(method.getFullMethodName(), new Rule<>(Duty.USE, keys));
  }

  private static void duty(MethodDescriptor<?, ?> method, Duty duty) {
    RULES.put(method.getFullMethodName(), withoutKeys(duty));
  }

  private static <Q> Rule<Q> withoutKeys(Duty duty) {
    return new Rule<>(duty, (user, request) -> null);
  }

  /** True for gRPC's health and reflection services, which anybody may call. */
  static boolean isOpen(String service) {
    return service.startsWith("grpc.health.") || service.startsWith("grpc.reflection.");
  }

  /** The rule for a call that a node makes for a user. The node decides how long a hold lasts. */
  @SuppressWarnings("unchecked") // Q is HoldRequest
  static <Q> Rule<Q> ofForwarded(MethodDescriptor<Q, ?> method) {
    return method.getFullMethodName().equals(MomentsGrpc.getHoldMethod().getFullMethodName())
        ? (Rule<Q>) HOLD_FOR_SCAN
        : of(method);
  }

  /** A call that the table lacks is for administrators only. */
  @SuppressWarnings("unchecked") // each rule was added with its own method
  static <Q> Rule<Q> of(MethodDescriptor<Q, ?> method) {
    return (Rule<Q>) RULES.getOrDefault(method.getFullMethodName(), withoutKeys(Duty.ADMINISTER));
  }
}
