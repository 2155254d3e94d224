package io.cairn.replication.metadata;

import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Lets a follower acknowledge only entries that are on its disk. If a new stream repeats entries
 * that wait for their force, Ratis acknowledges them at once. The leader is asked to send them
 * again instead.
 */
final class DurableAcks implements ServerInterceptor {
  private final LongSupplier forcedIndex;

  DurableAcks(LongSupplier forcedIndex) {
    this.forcedIndex = forcedIndex;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // A is AppendEntriesReplyProto
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply ? (A) checked(reply) : message);
          }
        },
        headers);
  }

  private AppendEntriesReplyProto checked(AppendEntriesReplyProto reply) {
    long forced = forcedIndex.getAsLong();
    return reply.getMatchIndex() <= forced
        ? reply
        : reply.toBuilder()
            .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
            .setResult(AppendResult.INCONSISTENCY)
            .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
            .setNextIndex(forced + 1)
            .build();
  }
}
