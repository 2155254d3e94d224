package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.peer.v1.FetchSnapshotRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SnapshotCallTest {
  private boolean answersPings;

  /** The bytes of an incomplete part that are still to arrive, one in each wait. */
  private int trickle;

  @Test
  void aSilentSourceIsGivenUpSoon() {
    failsWith("it has not answered for 8 ms");
  }

  @Test
  void aBusySourceGetsMoreTime() {
    answersPings = true;
    failsWith("nothing has arrived for 60 ms");
  }

  @Test
  void noLimitAppliesWhileBytesArrive() {
    trickle = 100;
    failsWith("it has not answered for 8 ms");
    assertThat(trickle).isZero();
  }

  private void failsWith(String message) {
    try (SnapshotCall call =
        new SnapshotCall(new Source(), FetchSnapshotRequest.getDefaultInstance(), 1)) {
      assertThatThrownBy(call::nextOrNull).hasMessage(message);
    }
  }

  /** Acts only when it is pinged, so that no result depends on another thread. */
  private final class Source extends Channel {
    private final List<ClientStreamTracer> tracers = new ArrayList<>();

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      for (ClientStreamTracer.Factory factory : options.getStreamTracerFactories()) {
        tracers.add(
            factory.newClientStreamTracer(
                ClientStreamTracer.StreamInfo.newBuilder().build(), new Metadata()));
      }
      return new ClientCall<>() {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          if (trickle > 0) {
            trickle--;
            tracers.forEach(tracer -> tracer.inboundWireSize(1));
          } else if (answersPings && method.getType() == MethodDescriptor.MethodType.UNARY) {
            listener.onClose(Status.UNIMPLEMENTED, new Metadata());
          }
        }

        @Override
        public void request(int count) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }

    @Override
    public String authority() {
      return "source";
    }
  }
}
