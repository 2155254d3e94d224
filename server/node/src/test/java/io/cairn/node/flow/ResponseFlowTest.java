package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.node.request.StreamResets;
import io.cairn.node.thread.EventLoops;
import io.cairn.node.thread.FailStop;
import io.cairn.node.tls.TlsFiles;
import io.cairn.v1.KeysRequest;
import io.cairn.v1.KeysResponse;
import io.cairn.v1.KvGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class ResponseFlowTest {
  private final BlockingQueue<ResponseFlow> opened = new LinkedBlockingQueue<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  private final class LargeKeys extends KvGrpc.KvImplBase {
    @Override
    public void keys(KeysRequest request, StreamObserver<KeysResponse> answer) {
      opened.add(ResponseFlow.ofCurrentCall());
      answer.onNext(
          KeysResponse.newBuilder().addKeys(ByteString.copyFrom(new byte[1 << 20])).build());
    }
  }

  @Test
  void eachStreamShowsItsOwnWindowAndItsConnection() throws Exception {
    try (EventLoops loops = new EventLoops("outflow", 1, new FailStop(failure -> {}))) {
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .bossEventLoopGroup(loops.group())
              .workerEventLoopGroup(loops.group())
              .channelFactory(InputQueue.on(TlsFiles.listening(null, "client")))
              .addStreamTracerFactory(new StreamResets())
              .directExecutor()
              .addService(new LargeKeys())
              .build()
              .start();
      try {
        ManagedChannel shared = channelTo(server);
        ClientCall<?, ?> call = unreadCall(shared);
        ResponseFlow read = opened.take();
        unreadCall(shared);
        ResponseFlow stalled = opened.take();
        unreadCall(channelTo(server));
        assertThat(read.connection())
            .isSameAs(stalled.connection())
            .isNotSameAs(opened.take().connection());
        await().until(() -> read.window().getAsInt() == 0 && stalled.window().getAsInt() == 0);

        call.request(1);

        await().until(() -> read.window().getAsInt() > 0);
        assertThat(stalled.window().getAsInt()).isZero();
      } finally {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow().awaitTermination();
      }
    }
  }

  private ManagedChannel channelTo(Server server) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().get(0))
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build();
    channels.add(channel);
    return channel;
  }

  private static ClientCall<?, ?> unreadCall(ManagedChannel channel) {
    ClientCall<KeysRequest, KeysResponse> call =
        channel.newCall(KvGrpc.getKeysMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(KeysRequest.getDefaultInstance());
    call.halfClose();
    return call;
  }
}
