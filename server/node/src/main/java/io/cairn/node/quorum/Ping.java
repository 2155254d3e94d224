package io.cairn.node.quorum;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.concurrent.TimeUnit;

/**
 * A round trip on a channel to a peer port, because gRPC sends keepalives at most every 10 s. It
 * calls a method that no node has, so a node of any release answers, and does no work.
 */
public final class Ping {
  private static final long LIMIT_SECONDS = 30;
  private static final MethodDescriptor.Marshaller<Empty> EMPTY =
      ProtoUtils.marshaller(Empty.getDefaultInstance());
  private static final MethodDescriptor<Empty, Empty> METHOD =
      MethodDescriptor.newBuilder(EMPTY, EMPTY)
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("cairn.peer.v1.Nobody/Ping")
          .build();

  private Ping() {}

  /** Runs the callback on a network thread if the other node answers. */
  public static void send(Channel channel, Runnable onAnswer) {
    ClientCall<Empty, Empty> call =
        channel.newCall(
            METHOD, CallOptions.DEFAULT.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            if (status.getCode() == Status.Code.UNIMPLEMENTED) {
              onAnswer.run();
            }
          }
        },
        new Metadata());
    call.halfClose();
  }
}
