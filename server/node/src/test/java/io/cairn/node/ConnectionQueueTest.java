package io.cairn.node;

import static io.cairn.node.TestNodes.inFlightBytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KvGrpc;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node counts the time that unary calls wait to be decoded. */
@Timeout(120)
class ConnectionQueueTest extends OwnNodeTest {
  private static final GetRequest GET =
      GetRequest.newBuilder().setKey(ByteString.copyFromUtf8("k".repeat(4_000))).build();

  @Test
  void aBacklogRefusesOnlyCallsWhoseTimeItHasUsedUp() throws Exception {
    start();

    assertThat(burst("1M")).doesNotContainNull();
    assertThat(refusals()).isZero();

    await().until(() -> burst("100u").contains(null) && refusals() > 0);

    assertThat(burst("1M")).doesNotContainNull();
    await().until(() -> inFlightBytes(node) == 0);
  }

  private double refusals() throws Exception {
    return TestNodes.metric(node, "cairn_limit_refusals_total{limit=\"connection-queue\"}");
  }

  /** Only the node sees the timeout, so the stub sends every call. A failed one yields null. */
  private List<GetResponse> burst(String timeout) throws InterruptedException, ExecutionException {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER), timeout);
    KvGrpc.KvFutureStub stub =
        KvGrpc.newFutureStub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    return Futures.successfulAsList(Stream.generate(() -> stub.get(GET)).limit(500).toList()).get();
  }
}
