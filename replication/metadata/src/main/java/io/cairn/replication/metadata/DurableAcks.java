package io.cairn.replication.metadata;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Lets a follower acknowledge only entries that are on its disk, and only in their leader's term.
 * Ratis does not wait for the fsync of entries that are repeated, or that follow a truncation. It
 * also appends outside its lock, so a vote or another stream's append can come in between.
 */
final class DurableAcks implements ServerInterceptor {
  private final LongSupplier fsyncedIndex;
  private final LongSupplier ownTerm;
  private final Object appending = new Object();

  DurableAcks(LongSupplier fsyncedIndex, LongSupplier ownTerm) {
    this.fsyncedIndex = fsyncedIndex;
    this.ownTerm = ownTerm;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    AtomicLong leaderTerm = new AtomicLong(); // a leader opens new streams in each term
    ServerCall<Q, A> checking =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // A is AppendEntriesReplyProto
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (A) checked(reply, leaderTerm.get())
                    : message);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(checking, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          leaderTerm.set(append.getLeaderTerm());
          synchronized (appending) {
            super.onMessage(message);
          }
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  private AppendEntriesReplyProto checked(AppendEntriesReplyProto reply, long leaderTerm) {
    if (reply.getMatchIndex() == RaftLog.INVALID_LOG_INDEX) {
      return reply; // a refusal, or the answer to a heartbeat
    }
    long fsynced = fsyncedIndex.getAsLong();
    long term = ownTerm.getAsLong();
    return reply.getMatchIndex() <= fsynced && term <= leaderTerm
        ? reply
        : reply.toBuilder()
            .setServerReply(reply.getServerReply().toBuilder().setSuccess(false))
            .setResult(term > leaderTerm ? AppendResult.NOT_LEADER : AppendResult.INCONSISTENCY)
            .setTerm(term)
            .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
            .setNextIndex(fsynced + 1)
            .build();
  }
}
