package io.cairn.node.cluster;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.client.CairnException;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutResponse;
import io.cairn.v1.Value;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Calls to the nodes of a test, which do not forward them. The first attempt skips the initial
 * delay of {@code await}.
 */
public final class TestCalls {

  /** The failures of a sound cluster that starts, changes its leaders or is short of time. */
  private static final Set<Failure> TRANSIENT =
      Set.of(
          Failure.NOT_SERVING,
          Failure.NOT_LEADER,
          Failure.LEADERSHIP_LOST,
          Failure.NOT_ENOUGH_REPLICAS,
          Failure.BELOW_LEVEL,
          Failure.SHUTTING_DOWN,
          Failure.STOPPED,
          Failure.OVERLOADED,
          Failure.UNREACHABLE,
          Failure.DEADLINE_EXCEEDED);

  private TestCalls() {}

  /** True if a call of a stub or a client has failed for a reason that passes by itself. */
  public static boolean isTransient(Throwable thrown) {
    return failedWith(thrown, TRANSIENT);
  }

  static boolean failedWith(Throwable thrown, Set<Failure> reasons) {
    if (thrown instanceof StatusRuntimeException call) {
      return reasons.contains(FailureStatus.read(call.getStatus(), call.getTrailers()).failure());
    }
    return thrown instanceof CairnException call && reasons.contains(call.reason());
  }

  /** Puts a key. Tries again while the node does not serve yet. */
  static void put(CairnNode node, String key, String value) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(TestCalls::isTransient)
        .until(() -> putOnce(node, key, value) != null);
  }

  /** Puts a key. Each attempt goes to the present leader. */
  static void put(TestCluster cluster, String key, String value) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(TestCalls::isTransient)
        .until(() -> {
          int leader = cluster.leader();
          return leader != NodeMetadata.NONE && putOnce(cluster.node(leader), key, value) != null;
        });
  }

  /** Puts in a single attempt. */
  static PutResponse putOnce(CairnNode node, String key, String value) {
    return withStub(node, stub -> stub.put(TestNodes.put(key, value)));
  }

  static String get(CairnNode node, String key, Consistency level) {
    Value value =
        withStub(
            node,
            stub ->
                stub.get(
                        GetRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key))
                            .setConsistency(level)
                            .build())
                    .getValue());
    return value.getData().toStringUtf8();
  }

  /** Waits until a read has this value. The node is chosen anew for each attempt. */
  static void awaitValue(Supplier<CairnNode> node, String key, Consistency level, String value) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(TestCalls::isTransient)
        .until(() -> get(node.get(), key, level), value::equals);
  }

  static <T> T withStub(CairnNode node, Function<KvGrpc.KvBlockingStub, T> call) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", node.ports().client())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false)))
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    try {
      return call.apply(KvGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS));
    } finally {
      channel.shutdownNow();
    }
  }
}
