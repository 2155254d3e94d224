package io.cairn.node.peer;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelException;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollTcpInfo;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC channel to another node, and what the kernel knows about its TCP connection. Unlike a
 * timeout, the kernel's counters tell a lost packet from a busy process. They exist on Linux only;
 * elsewhere a connection ends when its keepalive fails.
 *
 * @param socket gives the channel's newest socket, if it has one
 */
record PeerConnection(ManagedChannel channel, Supplier<@Nullable Channel> socket) {

  /** TCP doubles its timeout each time, so this takes 3 s in a data centre, and longer on a WAN. */
  private static final int DEAD_AFTER_TIMEOUTS = 4;

  /** Returns the number of segments that this end has retransmitted. */
  long retransmissions() {
    EpollTcpInfo info = infoOrNull();
    return info == null ? 0 : info.totalRetrans();
  }

  /** True if the other machine has stopped acknowledging packets. */
  boolean isDead() {
    EpollTcpInfo info = infoOrNull();
    return info != null && info.retransmits() >= DEAD_AFTER_TIMEOUTS;
  }

  private @Nullable EpollTcpInfo infoOrNull() {
    try {
      return socket.get() instanceof EpollSocketChannel epoll && epoll.isActive()
          ? epoll.tcpInfo()
          : null;
    } catch (ChannelException closedMeanwhile) {
      return null;
    }
  }
}
