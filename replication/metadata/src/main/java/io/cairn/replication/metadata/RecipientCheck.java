package io.cairn.replication.metadata;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Refuses messages meant for another member that used to have this member's address. Ratis does not
 * check this: a leader would mistake this member for the other, and count one disk as two.
 */
final class RecipientCheck implements ServerInterceptor {
  private final RaftPeerId self;

  RecipientCheck(RaftPeerId self) {
    this.self = self;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean refused;

      @Override
      public void onMessage(Q message) {
        RaftRpcRequestProto request = requestOrNull(message);
        if (request == null || request.getReplyId().equals(self.toByteString())) {
          super.onMessage(message);
        } else if (!refused) {
          refused = true;
          call.close(
              Status.FAILED_PRECONDITION.withDescription(
                  "node "
                      + self
                      + " is here, not node "
                      + request.getReplyId().toStringUtf8()
                      + ": correct the addresses in cluster.members."),
              new Metadata());
        }
      }

      @Override
      public void onHalfClose() {
        if (!refused) {
          super.onHalfClose();
        }
      }
    };
  }

  /** Returns the request of one member to another; null for a client's request. */
  private static @Nullable RaftRpcRequestProto requestOrNull(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    return message instanceof InstallSnapshotRequestProto snapshot
        ? snapshot.getServerRequest()
        : null;
  }
}
