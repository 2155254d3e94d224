package io.cairn.client.internal;

import com.google.protobuf.Int32Value;
import com.google.protobuf.StringValue;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Moves a connection away from a node that cannot serve, if its address may be a load balancer's.
 * Such a node keeps answering, and a balancer chooses a node only once for each connection.
 *
 * <p>While the connection is in use, the client polls its node's health each second, as the
 * balancer does. After each negative answer, a trial connection is opened. That replaces the old
 * one only if it has reached a node that serves, so EVENTUAL reads go on when the whole cluster has
 * lost its quorum. Thread-safe.
 */
final class HealthCheck {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * gRPC's standard health check. Protobuf's wrapper types have the same encoding as its messages,
   * which saves the user a dependency.
   */
  private static final MethodDescriptor<StringValue, Int32Value> CHECK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(StringValue.getDefaultInstance()),
              ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  private static final int SERVING = 1;

  private enum Health {
    SERVES,
    CANNOT_SERVE,
    UNKNOWN
  }

  private final Node node;
  private final Timer timer;
  private final AtomicBoolean isRunning = new AtomicBoolean();

  /** True if a request was sent since the last check. Polling stops while the node is idle. */
  private volatile boolean wasUsed;

  HealthCheck(Node node, Timer timer) {
    this.node = node;
    this.timer = timer;
  }

  /** Called for each request. */
  void onUsed() {
    if (!wasUsed) {
      wasUsed = true;
      maybeStart();
    }
  }

  private void maybeStart() {
    if (isRunning.compareAndSet(false, true)) {
      timer.schedule(this::check, PAUSE_NANOS);
    }
  }

  private void check() {
    ConnectionLiveness liveness = node.pulse();
    if (!wasUsed && !node.isBusy()) {
      liveness.setCannotServe(false); // it would be outdated at the next use
      isRunning.set(false);
      if (wasUsed) {
        maybeStart();
      }
      return;
    }
    wasUsed = false;
    timer.schedule(this::check, PAUSE_NANOS);
    ask(node.channel(), health -> onChecked(liveness, health));
  }

  private void onChecked(ConnectionLiveness liveness, Health health) {
    if (!liveness.equals(node.pulse())) {
      return;
    }
    liveness.setCannotServe(health == Health.CANNOT_SERVE);
    ManagedChannel trial = liveness.cannotServe() ? node.openTrialOrNull() : null;
    if (trial != null) {
      ask(trial, other -> node.endTrial(trial, liveness, other == Health.SERVES));
    }
  }

  private static void ask(ManagedChannel channel, Consumer<Health> then) {
    ClientCall<StringValue, Int32Value> call =
        channel.newCall(
            CHECK,
            Node.ON_EVENT_LOOP.withDeadlineAfter(
                ConnectionLiveness.CONNECT_NANOS, TimeUnit.NANOSECONDS));
    call.start(
        new ClientCall.Listener<>() {
          private Health health = Health.UNKNOWN;

          @Override
          public void onMessage(Int32Value status) {
            health = status.getValue() == SERVING ? Health.SERVES : Health.CANNOT_SERVE;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            then.accept(health);
          }
        },
        new Metadata());
    call.request(2); // the second is for the end of the stream
    call.sendMessage(StringValue.of("servez"));
    call.halfClose();
  }
}
