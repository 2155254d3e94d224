package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.CallState;
import io.cairn.client.internal.Nodes;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.Timer;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.v1.Seen;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state that all views and calls of one {@link CairnClient} share. To the routing and retry
 * state of {@link CallState} it adds the public API's exceptions, the call listener, and the open
 * locks, elections, watches and kept keys. Thread-safe.
 */
final class ClientState extends CallState implements AutoCloseable {
  private final ClientOptions options;
  private final CallReports reports;
  private final OpenResources openResources;
  private final Locks locks;
  private final AsyncCairnClient ownCalls;

  /** Removes the hook that {@link #endBefore} has registered with an embedded node. */
  private volatile Runnable onClosed = () -> {};

  ClientState(
      Nodes nodes,
      ClientOptions options,
      Timer timer,
      DoubleSupplier random,
      long clientId,
      CallReports reports) {
    super(nodes, options, timer, random, clientId);
    this.options = options;
    this.reports = reports;
    openResources = new OpenResources();
    locks = new Locks();
    ownCalls = AsyncCairnClient.ofOwnCalls(this);
  }

  /** Makes a view of a shared state for the calls that a node forwards on behalf of one caller. */
  ClientState(ClientState shared, String principal, boolean isLastHop) {
    super(shared, principal, isLastHop);
    options = shared.options;
    reports = shared.reports;
    openResources = shared.openResources;
    locks = shared.locks;
    ownCalls = shared.ownCalls;
  }

  @Override
  protected CairnException exceptionOf(FailureStatus status, @Nullable Throwable cause) {
    return CairnException.of(status, cause);
  }

  @Override
  protected void onEnd(Rpc<?, ?, ?> rpc, long nanos, int attempts, @Nullable Failure failure) {
    reports.onEnd(rpc, nanos, attempts, failure);
  }

  @Override
  public ClientOptions options() {
    return options;
  }

  /** Returns what a read must see. Only a SESSION read depends on earlier calls. */
  List<Seen> seen(ConsistencyLevel level, Route route) {
    return level == ConsistencyLevel.SESSION ? route.seen() : List.of();
  }

  /** Returns how old the data of a read may be; 0 if the level alone decides. */
  int maxStalenessMillis(ConsistencyLevel level) {
    return level == ConsistencyLevel.SESSION ? (int) options.maxStaleness().toMillis() : 0;
  }

  /** Like {@link OpenResources#await}, but returns at once in the callback of a call. */
  void awaitIfMayBlock(CompletableFuture<?> future, long nanos) {
    if (callbacks().mayBlock()) {
      OpenResources.await(future, nanos);
    }
  }

  OpenResources openResources() {
    return openResources;
  }

  Locks locks() {
    return locks;
  }

  /**
   * Returns the client for the calls of locks, kept keys and cursors. Its single-key calls ignore
   * the limit of outstanding calls.
   */
  AsyncCairnClient ownCalls() {
    return ownCalls;
  }

  /** Ends the locks, elections, watches and kept keys before the node in this process stops. */
  void endBefore(EmbeddedNode node) {
    onClosed =
        node.beforeClose(() -> {
          var _ = openResources.end(); // the first caller has waited
        });
  }

  @Override
  public void close() {
    if (callbacks().mayBlock() || openResources.isEmpty()) {
      var _ = openResources.end().thenRun(this::disconnect); // it does not fail
    } else {
      callbacks().execute(this::close); // this thread must deliver the responses to the last writes
    }
  }

  @Override
  protected void disconnect() {
    super.disconnect();
    onClosed.run();
  }
}
