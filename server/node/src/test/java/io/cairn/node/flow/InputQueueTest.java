package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The buffers are numbered, and a pass of the loop takes ten nanoseconds. */
class InputQueueTest {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_QUEUED = InputQueue.MAX_BYTES / BUFFER_BYTES;

  private final List<Connection> connections = new ArrayList<>();
  private long nowNanos;

  private final class Connection extends SimpleChannelInboundHandler<ByteBuf> {
    final List<Integer> decoded = new ArrayList<>();
    final List<InputWait> waits = new ArrayList<>();
    final List<Runnable> planned = new ArrayList<>();
    final EmbeddedChannel channel =
        new EmbeddedChannel(new InputQueue(planned::add, () -> nowNanos), this);
    int read;

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf buffer) {
      decoded.add(buffer.readInt());
      waits.add(InputQueue.waitOfDecoded());
    }

    void pass(int buffers) {
      for (int i = 0; i < buffers; i++) {
        channel.pipeline().fireChannelRead(Unpooled.buffer(BUFFER_BYTES).writeInt(read++));
      }
      if (buffers > 0) {
        channel.pipeline().fireChannelReadComplete();
      }
      if (!planned.isEmpty()) {
        planned.remove(0).run();
      }
      nowNanos += 10;
    }

    int queued() {
      return read - decoded.size();
    }
  }

  private Connection connect() {
    Connection connection = new Connection();
    connections.add(connection);
    return connection;
  }

  @AfterEach
  void close() {
    connections.forEach(connection -> connection.channel.finishAndReleaseAll());
  }

  @Test
  void aConnectionThatTheLoopKeepsUpWithNeverWaits() {
    Connection connection = connect();
    IntStream.range(0, 3).forEach(_ -> connection.pass(1));

    assertThat(connection.decoded).containsExactly(0, 1, 2);
    assertThat(connection.waits).containsOnly(InputWait.NONE);
  }

  @Test
  void aBacklogIsDecodedOneBufferInEachPassAndEachKnowsItsWait() {
    Connection connection = connect();
    IntStream.of(2, 2, 0, 0, 2, 0).forEach(connection::pass);

    assertThat(connection.decoded).containsExactly(0, 1, 2, 3, 4, 5);
    assertThat(connection.waits)
        .containsExactly(
            InputWait.NONE,
            new InputWait(10, 0),
            new InputWait(10, 10),
            new InputWait(20, 10),
            InputWait.NONE,
            new InputWait(10, 0));
    assertThat(InputQueue.waitOfDecoded()).isEqualTo(InputWait.NONE);
  }

  @Test
  void theConnectionsOfALoopShareOneBudgetWhichAClosedOneGivesBack() {
    Connection first = connect();
    Connection second = connect();
    IntStream.range(0, 3 * MAX_QUEUED).forEach(_ -> first.pass(2));
    second.pass(2);
    assertThat(first.queued()).isEqualTo(MAX_QUEUED);
    assertThat(second.queued()).isZero();

    first.channel.finishAndReleaseAll();
    second.pass(2);

    assertThat(first.decoded).isEqualTo(IntStream.range(0, first.read).boxed().toList());
    assertThat(second.queued()).isEqualTo(1);
  }

  @Test
  void aLastingBacklogStandsIfItTakesHalfOfTheTimeout() {
    Connection connection = connect();
    IntStream.range(0, 5 * MAX_QUEUED).forEach(_ -> connection.pass(2));
    InputWait last = connection.waits.get(connection.waits.size() - 1);

    assertThat(last).isEqualTo(new InputWait(80, 80));
    assertThat(last.stands(150)).isTrue();
    assertThat(last.stands(160)).isFalse();
    assertThat(last.isLate(80)).isFalse();
    assertThat(last.isLate(79)).isTrue();
    assertThat(InputWait.NONE.isLate(-1) || InputWait.NONE.stands(-1)).isFalse();
  }

  @Test
  void aPauseDoesNotMakeABusyConnectionStand() {
    Connection connection = connect();
    IntStream.range(0, 500).forEach(_ -> connection.pass(2));
    nowNanos += 800;
    IntStream.range(0, 500).forEach(_ -> connection.pass(2));

    assertThat(connection.waits)
        .anyMatch(wait -> wait.waitedNanos() > 800)
        .noneMatch(wait -> wait.stands(1_000) || wait.isLate(1_000));
  }
}
