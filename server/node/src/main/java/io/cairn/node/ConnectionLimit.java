package io.cairn.node;

import io.cairn.node.upkeep.FileBudget;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;

/** Closes the connections that a listening channel accepts beyond the node's {@link FileBudget}. */
final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  private final FileBudget files;

  ConnectionLimit(FileBudget files) {
    this.files = files;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // addListener returns the same future
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (files.tryConnect()) {
      connection.closeFuture().addListener(closed -> files.onDisconnected());
      context.fireChannelRead(accepted);
    } else {
      connection.unsafe().closeForcibly(); // close() needs an event loop, which it has not got yet
    }
  }
}
