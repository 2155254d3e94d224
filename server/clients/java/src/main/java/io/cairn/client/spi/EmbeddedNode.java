package io.cairn.client.spi;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;

/** A node that runs in this process. */
public interface EmbeddedNode extends AutoCloseable {

  /** The node's number in its cluster. */
  int nodeId();

  /** Opens a channel to the node, with all its services. The caller shuts it down. */
  ManagedChannel newChannel();

  /** The credentials for calls to the other nodes of its cluster. */
  default ChannelCredentials credentials() {
    return InsecureChannelCredentials.create();
  }

  /**
   * Has {@link #close} run a task first, while the node still serves. A client releases its locks
   * then.
   *
   * @return withdraws the task
   */
  default Runnable beforeClose(Runnable task) {
    return () -> {};
  }

  /** Finishes the requests under way, writes all data to disk and stops. May be called twice. */
  @Override
  void close();
}
