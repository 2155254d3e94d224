package io.cairn.node.peer;

import io.cairn.replication.core.link.Dialer;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelException;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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

  /** Linux's {@code struct tcp_info}. Netty's own class for it lacks the count of duplicates. */
  private static final RawUnixChannelOption TCP_INFO =
      new RawUnixChannelOption("TCP_INFO", /* level= */ 6, /* optname= */ 11, /* length= */ 220);

  // The positions of tcpi_retransmits, tcpi_snd_mss, tcpi_total_retrans and tcpi_dsack_dups (Linux
  // 4.19)
  private static final int TIMEOUTS = 2;
  private static final int SEGMENT_BYTES = 16;
  private static final int RETRANSMITTED = 100;
  private static final int DUPLICATES = 216;

  /**
   * Returns the number of segments that this end had to retransmit. TCP also repeats segments when
   * a busy peer is slow to answer. The peer reports those as duplicates, and they do not count.
   */
  long retransmissions() {
    ByteBuffer info = infoOrNull();
    return info == null ? 0 : (long) info.getInt(RETRANSMITTED) - info.getInt(DUPLICATES);
  }

  /** Returns the bytes that fill a packet; 0 if that is unknown. */
  int segmentBytes() {
    ByteBuffer info = infoOrNull();
    return info == null ? 0 : info.getInt(SEGMENT_BYTES);
  }

  /** True if the other machine has stopped acknowledging packets. */
  boolean isDead() {
    ByteBuffer info = infoOrNull();
    return info != null && info.get(TIMEOUTS) >= Dialer.DEAD_AFTER_TIMEOUTS;
  }

  private @Nullable ByteBuffer infoOrNull() {
    try {
      return socket.get() instanceof EpollSocketChannel epoll && epoll.isActive()
          ? epoll.config().getOption(TCP_INFO).order(ByteOrder.nativeOrder())
          : null;
    } catch (ChannelException closedMeanwhile) {
      return null;
    }
  }
}
