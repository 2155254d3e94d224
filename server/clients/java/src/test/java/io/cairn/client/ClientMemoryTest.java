package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that has no direct memory left for a request. */
class ClientMemoryTest {

  /** A small put is pipelined, and a large one is a call of its own. */
  @ParameterizedTest
  @ValueSource(ints = {2_000, 100_000})
  void theCallEndsAndNamesTheMemory(int valueBytes) throws IOException {
    try (FakeNode node = ClientFixture.cluster(1, 1).nodes.get(0)) {
      ManagedChannel channel = node.channel(new FullMemory());
      try (CairnClient client =
          CairnClient.builder().channel(() -> channel).maxAttempts(1).build()) {
        assertThatThrownBy(() ->
                client.async().put(new byte[1], new byte[valueBytes]).get(1, TimeUnit.MINUTES))
            .hasMessageContaining("The client ran out of direct memory");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Cancels the call without a cause and throws, as gRPC does. */
  private static final class FullMemory implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q message) {
          if (((MessageLite) message).getSerializedSize() > 1_000) {
            cancel("failed with Error", null);
            throw new OutOfMemoryError("Cannot reserve direct buffer memory");
          }
          super.sendMessage(message);
        }
      };
    }
  }
}
