package io.cairn.node.snapshot;

import io.cairn.node.thread.NodeThread;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The connections that carry only copies, so that no record or acknowledgement queues behind one.
 * Copies in a row share a connection, because a new one needs many round trips to reach its speed.
 * Used by the fetcher's thread; any thread may close it.
 */
final class SourceChannels implements AutoCloseable {
  private static final long IDLE_MILLIS = 2_000;

  private final IntFunction<@Nullable ManagedChannel> newChannel;
  private final NodeThread thread;
  private final Map<Integer, ManagedChannel> open = new ConcurrentHashMap<>();
  private long calls;

  SourceChannels(IntFunction<@Nullable ManagedChannel> newChannel, NodeThread thread) {
    this.newChannel = newChannel;
    this.thread = thread;
  }

  /** Returns null if the node's address is unknown. */
  @Nullable Channel channelOrNull(int nodeId) {
    return open.computeIfAbsent(nodeId, newChannel::apply);
  }

  /** Closes the connection to a node, because it may be dead, or the node may have moved. */
  void onFailed(int nodeId) {
    ManagedChannel failed = open.remove(nodeId);
    if (failed != null) {
      failed.shutdownNow();
    }
  }

  /** Closes all connections unless another call follows soon. */
  void onCallEnded() {
    long ended = ++calls;
    thread.after(
        IDLE_MILLIS,
        () -> {
          if (calls == ended) {
            close();
          }
        });
  }

  @Override
  public void close() {
    open.values().forEach(ManagedChannel::shutdownNow);
    open.clear();
  }
}
