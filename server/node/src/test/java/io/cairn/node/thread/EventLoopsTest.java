package io.cairn.node.thread;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.grpc.netty.shaded.io.netty.channel.IoHandler;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EventLoopsTest {
  private final CompletableFuture<FailStop.Failure> failure = new CompletableFuture<>();
  private final FailStop failStop = new FailStop(failure::complete);

  @Test
  void aLoopThatDiesStopsTheNode() throws Exception {
    IoHandlerFactory dying =
        loop -> {
          IoHandler real = NioIoHandler.newFactory().newHandler(loop);
          return Reflection.newProxy(
              IoHandler.class,
              (proxy, method, arguments) -> {
                if (method.getName().equals("run")) {
                  throw new OutOfMemoryError("planted");
                }
                return method.invoke(real, arguments);
              });
        };
    try (EventLoops loops =
        new EventLoops("cairn-test", failStop, new MultiThreadIoEventLoopGroup(2, dying))) {
      assertThat(failure.get().reason()).isEqualTo("cairn-test failed: planted");
      var _ = loops.group().terminationFuture().await();
    }
  }

  @Test
  void loopsThatAreClosedDoNotStopTheNode() throws Exception {
    try (EventLoops loops = new EventLoops("cairn-test", 2, failStop)) {
      loops.group().submit(() -> {}).get();
    }
    GlobalEventExecutor.INSTANCE.submit(() -> {}).get(); // it tells the listeners
    assertThat(failure).isNotDone();
  }
}
