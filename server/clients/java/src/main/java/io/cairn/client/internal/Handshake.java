package io.cairn.client.internal;

import io.cairn.api.Capability;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a request from reaching a node that is too old for it, and would ignore its new fields.
 * This class knows the capabilities of the node behind one channel, and fetches them with a {@code
 * Describe} call when a request needs one. Thread-safe.
 *
 * <p>The capabilities hold for one connection only, because gRPC reconnects unnoticed, and the node
 * may have been rolled back meanwhile. Call credentials are gRPC's only hook between choosing a
 * call's connection and sending on it, so the check takes that form. A connection is identified by
 * its {@link Attributes}.
 */
final class Handshake {
  private static final long TIMEOUT_SECONDS = 10;

  private static final Status RECONNECTED =
      Status.UNAVAILABLE.withDescription("the connection was replaced");

  private record Known(Attributes connection, Set<Capability> capabilities) {}

  private final String node;
  private final Function<CallOptions, ClientCall<DescribeRequest, DescribeResponse>> describe;
  private volatile @Nullable Known known;

  /** The calls that wait for the description that is being fetched. */
  private final List<Consumer<Status>> waiting = new ArrayList<>(); // guarded by this

  /**
   * @param node the node's name, for messages
   * @param describe makes a call of {@link ClusterGrpc#getDescribeMethod} on the channel
   */
  Handshake(
      String node, Function<CallOptions, ClientCall<DescribeRequest, DescribeResponse>> describe) {
    this.node = node;
    this.describe = describe;
  }

  void onDescribed(Attributes connection, DescribeResponse description) {
    known = new Known(connection, Capability.of(description));
  }

  /** A call broke off. If there is a proxy, its connection may now lead to another release. */
  void forget() {
    known = null;
  }

  /** True if the node at this connection is known to have the capability. */
  boolean allows(@Nullable Attributes connection, Capability needed) {
    Known now = knownOrNull(connection);
    return now != null && now.capabilities.contains(needed);
  }

  @SuppressWarnings("ReferenceEquality") // a later connection may have the same addresses
  private @Nullable Known knownOrNull(@Nullable Attributes connection) {
    Known now = known;
    return now != null && now.connection == connection ? now : null;
  }

  /** Returns options with which a call fails unsent if its node lacks the capability. */
  CallOptions require(Capability needed, CallOptions options) {
    return options.withCallCredentials(
        new CallCredentials() {
          @Override
          public void applyRequestMetadata(
              RequestInfo call, Executor executor, MetadataApplier applier) {
            Attributes connection = call.getTransportAttrs();
            if (!decide(connection, needed, applier)) {
              ask(status -> {
                if (!decide(connection, needed, applier)) {
                  applier.fail(status.isOk() ? RECONNECTED : status);
                }
              });
            }
          }
        });
  }

  /** Lets the call go or fails it. Returns false and does neither if the connection is unknown. */
  private boolean decide(
      Attributes connection, Capability needed, CallCredentials.MetadataApplier applier) {
    Known now = knownOrNull(connection);
    if (now == null) {
      return false;
    }
    if (now.capabilities.contains(needed)) {
      applier.apply(new Metadata());
    } else {
      applier.fail(Status.UNIMPLEMENTED.withCause(new OlderNodeException(needed.refusal(node))));
    }
    return true;
  }

  private void ask(Consumer<Status> then) {
    synchronized (this) {
      waiting.add(then);
      if (waiting.size() > 1) {
        return;
      }
    }
    ClientCall<DescribeRequest, DescribeResponse> call =
        describe.apply(Node.ON_EVENT_LOOP.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(DescribeResponse description) {
            onDescribed(call.getAttributes(), description);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            takeWaiting().forEach(each -> each.accept(status));
          }
        },
        new Metadata());
    call.request(2); // the second is for the end of the stream
    call.sendMessage(DescribeRequest.getDefaultInstance());
    call.halfClose();
  }

  private synchronized List<Consumer<Status>> takeWaiting() {
    List<Consumer<Status>> all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }

  /** Carries the refusal through gRPC, as the cause of the call's status. */
  static final class OlderNodeException extends Exception {
    private static final long serialVersionUID = 1L;

    OlderNodeException(String refusal) {
      super(refusal, null, false, false);
    }
  }
}
