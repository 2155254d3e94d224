package io.cairn.node.flow;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Moves a connection's backlog out of its socket, where the node could not see how long it waits.
 * gRPC counts a call's timeout from the moment at which it decodes the call. An event loop that has
 * fallen behind would therefore serve calls whose clients have given up, and never catch up. See
 * {@link InputWait} for what the node does with the wait.
 *
 * <p>Each pass of the loop reads two buffers but decodes only one, so that answers and other
 * connections get their turn in between. A connection that the loop keeps up with has no queue.
 */
public final class InputQueue extends ChannelInboundHandlerAdapter {
  /** For all connections of an event loop. Beyond this, the rest stays in the sockets. */
  static final int MAX_BYTES = 1 << 20;

  private static final int BUFFERS_PER_PASS = 2;

  private static final ThreadLocal<Loop> LOOP = ThreadLocal.withInitial(Loop::new);

  /** The state that all connections of one event loop share. */
  private static final class Loop {
    long queuedBytes;

    /** Measures the wait of the buffer that is being decoded; null unless it was queued. */
    @Nullable Supplier<InputWait> decoded;

    /** The connection whose input is being decoded. */
    @Nullable Channel channel;
  }

  /**
   * A buffer that was read from the socket, but not decoded yet.
   *
   * @param formerNanos how long the head of the queue had waited when this buffer joined it
   */
  private record Queued(ByteBuf buffer, long sinceNanos, long formerNanos) {}

  private final Executor afterPoll;
  private final LongSupplier nanoTime;
  private final Queue<Queued> queue = new ArrayDeque<>(1);

  /** True if a buffer has been decoded in this pass of the loop. */
  private boolean hasDecoded;

  private boolean isTurnPlanned;

  /**
   * @param afterPoll runs a task on the event loop, but no task twice without a poll in between
   */
  InputQueue(Executor afterPoll, LongSupplier nanoTime) {
    this.afterPoll = afterPoll;
    this.nanoTime = nanoTime;
  }

  /** Returns a factory of ports whose connections read ahead. */
  public static ChannelFactory<ServerChannel> on(ChannelFactory<ServerChannel> ports) {
    return () -> {
      ServerChannel listening = ports.newChannel();
      listening.pipeline().addFirst(new Acceptor());
      return listening;
    };
  }

  private static final class Acceptor extends ChannelInboundHandlerAdapter {
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the pipeline catches what its handlers throw
    public void channelRead(ChannelHandlerContext context, Object message) {
      Channel accepted = (Channel) message;
      MaxMessagesRecvByteBufAllocator reads = accepted.config().getRecvByteBufAllocator();
      reads.maxMessagesPerRead(BUFFERS_PER_PASS);
      // Netty polls before it looks for scheduled tasks again, but not between plain tasks.
      Executor afterPoll = task -> accepted.eventLoop().schedule(task, 0, TimeUnit.NANOSECONDS);
      accepted.pipeline().addFirst(new InputQueue(afterPoll, System::nanoTime));
      context.fireChannelRead(accepted);
    }
  }

  /** Returns the wait of the input that this thread is decoding. */
  static InputWait waitOfDecoded() {
    Supplier<InputWait> decoded = LOOP.get().decoded;
    return decoded == null ? InputWait.NONE : decoded.get();
  }

  static @Nullable Channel decodedChannelOrNull() {
    return LOOP.get().channel;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!hasDecoded && queue.isEmpty()) {
      decode(context, message);
      return;
    }
    ByteBuf buffer = (ByteBuf) message;
    long nowNanos = nanoTime.getAsLong();
    Queued head = queue.peek();
    queue.add(new Queued(buffer, nowNanos, head == null ? 0 : nowNanos - head.sinceNanos));
    Loop loop = LOOP.get();
    loop.queuedBytes += buffer.capacity();
    while (loop.queuedBytes > MAX_BYTES && !queue.isEmpty()) {
      decodeOldest(context);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    context.fireChannelReadComplete();
    if (queue.isEmpty()) {
      hasDecoded = false;
    } else {
      planTurn(context);
    }
  }

  private void planTurn(ChannelHandlerContext context) {
    if (!isTurnPlanned) {
      isTurnPlanned = true;
      afterPoll.execute(() -> onTurn(context));
    }
  }

  private void onTurn(ChannelHandlerContext context) {
    isTurnPlanned = false;
    if (!hasDecoded && !queue.isEmpty()) {
      decodeOldest(context);
      context.fireChannelReadComplete();
    }
    hasDecoded = false;
    if (!queue.isEmpty()) {
      planTurn(context);
    }
  }

  private void decodeOldest(ChannelHandlerContext context) {
    Queued oldest = queue.remove();
    Loop loop = LOOP.get();
    loop.queuedBytes -= oldest.buffer.capacity();
    loop.decoded =
        () -> new InputWait(nanoTime.getAsLong() - oldest.sinceNanos, oldest.formerNanos);
    decode(context, oldest.buffer);
    loop.decoded = null;
  }

  private void decode(ChannelHandlerContext context, Object input) {
    hasDecoded = true;
    Loop loop = LOOP.get();
    loop.channel = context.channel();
    context.fireChannelRead(input);
    loop.channel = null;
  }

  /** Input that has been read is still decoded, as it would be without the queue. */
  @Override
  public void channelInactive(ChannelHandlerContext context) {
    while (!queue.isEmpty()) {
      decodeOldest(context);
    }
    context.fireChannelInactive();
  }
}
