package io.cairn.replication.metadata;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the requests to Ratis' gRPC server. It refuses messages meant for another member that
 * used to have this member's address. Ratis does not check this: a leader would mistake this member
 * for the other, and count one disk as two. Also refuses members of another cluster, in plainer
 * words than Ratis would, and the call to campaign while this member stands aside.
 *
 * @param onTerm gets the term of each accepted request before Ratis does
 * @param onCandidate gets the last entry of each candidate that asks for a real vote
 */
record RecipientCheck(
    RaftPeerId self,
    RaftGroupId group,
    BooleanSupplier standsAside,
    LongConsumer onTerm,
    Consumer<TermIndex> onCandidate)
    implements ServerInterceptor {

  /**
   * Returns a request that is addressed to nobody. A member refuses it here, before Ratis sees it,
   * and names itself. Members of earlier releases do the same, so the wording must stay.
   */
  static RequestVoteRequestProto probe(RaftGroupMemberId from) {
    return RequestVoteRequestProto.newBuilder()
        .setPreVote(true)
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(from.getPeerId().toByteString())
                .setRaftGroupId(
                    RaftGroupIdProto.newBuilder().setId(from.getGroupId().toByteString())))
        .build();
  }

  /** True if a {@link #probe} that ended with this status has reached the given member. */
  static boolean isAnswerOf(RaftPeerId member, Status status) {
    return status.getCode() == Status.Code.FAILED_PRECONDITION
        && String.valueOf(status.getDescription()).startsWith("node " + member + " is here,");
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean refused;

      @Override
      public void onMessage(Q message) {
        RaftRpcRequestProto request = requestOrNull(message);
        String problem = request == null ? null : problemOrNull(request);
        if (message instanceof StartLeaderElectionRequestProto && standsAside.getAsBoolean()) {
          problem = "node " + self + " stands aside, because of its disk or its links.";
        }
        if (problem == null) {
          onTerm.accept(termOf(message));
          super.onMessage(message);
          if (message instanceof RequestVoteRequestProto vote && !vote.getPreVote()) {
            onCandidate.accept(TermIndex.valueOf(vote.getCandidateLastEntry()));
          }
        } else if (!refused) {
          refused = true;
          call.close(Status.FAILED_PRECONDITION.withDescription(problem), new Metadata());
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

  private @Nullable String problemOrNull(RaftRpcRequestProto request) {
    if (!request.getRaftGroupId().getId().equals(group.toByteString())) {
      return "node "
          + self
          + " belongs to another cluster: give each cluster addresses of its own.";
    }
    return request.getReplyId().equals(self.toByteString())
        ? null
        : "node "
            + self
            + " is here, not node "
            + request.getReplyId().toStringUtf8()
            + ": correct the addresses in cluster.members.";
  }

  private static long termOf(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getLeaderTerm();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getPreVote() ? 0 : vote.getCandidateTerm();
    }
    return message instanceof InstallSnapshotRequestProto snapshot ? snapshot.getLeaderTerm() : 0;
  }

  /** Returns the request of one member to another; null for a client's request. */
  private static @Nullable RaftRpcRequestProto requestOrNull(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    if (message instanceof StartLeaderElectionRequestProto election) {
      return election.getServerRequest();
    }
    return message instanceof InstallSnapshotRequestProto snapshot
        ? snapshot.getServerRequest()
        : null;
  }
}
