package io.cairn.node.transport;

import io.cairn.node.access.Security;
import io.cairn.node.flow.FileBudget;
import io.cairn.node.flow.LimitCounts;
import io.cairn.node.request.Lanes;
import io.grpc.BindableService;
import java.io.IOException;
import java.util.List;

/** Delivers clients' requests to the gRPC services, and provides the threads that answer them. */
public interface Transport {

  Lanes lanes();

  /** Refuses the connections for which the budget has no file. Call it before {@link #start}. */
  default void limitConnections(FileBudget files) {}

  /**
   * Starts to accept calls.
   *
   * @throws IOException when the address cannot be used
   */
  void start(List<BindableService> services, Security security, LimitCounts counts)
      throws IOException;

  /** The port on which it listens; 0 if it uses none. */
  int port();

  /** Asks plain gRPC stubs to make their next calls on a new connection. Ends no call. */
  default void dismissPlainStubs() {}

  /**
   * Refuses new calls, waits for running ones until the timeout, then cuts off the rest. Does
   * nothing if it was never started.
   */
  void stopCalls(long timeoutMillis);

  /** Ends the threads. Call it after closing everything that answers on them. */
  void close();
}
