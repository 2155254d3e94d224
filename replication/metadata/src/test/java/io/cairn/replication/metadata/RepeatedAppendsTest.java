package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.platform.commons.support.ReflectionSupport.tryToReadFieldValue;

import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test is the leader of one member, and repeats entries while that member fsyncs them. */
class RepeatedAppendsTest {
  private RatisCluster cluster;
  private ManagedChannel channel;
  private Stream stream;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster = new RatisCluster(3, 3, directory, options -> options);
    cluster.start(1);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.peers.get(0).port())
            .usePlaintext()
            .build();
    stream = new Stream(1);
    assertThat(stream.heartbeat().getNextIndex()).isZero();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  @Test
  void aRepeatWithMoreEntriesIsAppendedWhole() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> first;
    CompletableFuture<AppendEntriesReplyProto> longer;
    synchronized (lockOfFsyncs()) {
      first = stream.append(2);
      longer = stream.append(3);
      stream.heartbeat();
    }
    assertThat(first.join().getMatchIndex()).isEqualTo(1);
    assertThat(longer.join().getMatchIndex()).isEqualTo(2);
    assertThat(stream.heartbeat().getNextIndex()).as("the end of its log").isEqualTo(3);
  }

  @Test
  void aRepeatOnANewStreamIsNotAcknowledgedBeforeTheFsync() throws Exception {
    Stream other = new Stream(1);
    CompletableFuture<AppendEntriesReplyProto> first;
    synchronized (lockOfFsyncs()) {
      first = stream.append(2);
      stream.heartbeat();
      AppendEntriesReplyProto early = other.append(2).join();
      assertThat(early.getResult()).isEqualTo(AppendResult.INCONSISTENCY);
      assertThat(early.getNextIndex()).isZero();
    }
    assertThat(first.join().getMatchIndex()).isEqualTo(1);
    assertThat(other.append(2).join().getMatchIndex()).isEqualTo(1);
  }

  @Test
  void replacedEntriesDoNotCountAsFsynced() throws Exception {
    assertThat(stream.append(5).join().getMatchIndex()).isEqualTo(4);
    Stream next = new Stream(2);
    CompletableFuture<Void> both;
    synchronized (lockOfWrites()) {
      CompletableFuture<?> stalled = stream.append(6);
      stream.heartbeat();
      both = CompletableFuture.allOf(stalled, next.append(3));
      next.heartbeat();
      assertThat(new Stream(2).append(3).join().getResult()).isEqualTo(AppendResult.INCONSISTENCY);
    }
    both.join();
    await().atMost(RatisCluster.LIMIT).until(() -> next.append(3).join().getMatchIndex() == 2);
  }

  @Test
  void anAppendThatANewerTermHasOvertakenIsNotAcknowledged() throws Exception {
    CompletableFuture<AppendEntriesReplyProto> overtaken;
    synchronized (lockOfWrites()) {
      overtaken = stream.append(2);
      stream.heartbeat();
      new Stream(2).heartbeat();
    }
    assertThat(overtaken.join().getResult()).isEqualTo(AppendResult.NOT_LEADER);
    assertThat(overtaken.join().getTerm()).isEqualTo(2);
  }

  /** The thread of Ratis' log needs it after each write. */
  private Object lockOfWrites() throws Exception {
    Object member = part(part(cluster.member(1), "supervisor"), "member");
    RaftServer.Division division = (RaftServer.Division) part(member, "division");
    return part(part(division.getRaftLog(), "fileLogWorker"), "writeTasks");
  }

  /** An fsync ends only when {@link RaftHardState} has noted it. */
  private Object lockOfFsyncs() throws Exception {
    return part(part(cluster.member(1), "supervisor"), "hardState");
  }

  private static Object part(Object whole, String name) throws Exception {
    return tryToReadFieldValue(whole.getClass().getDeclaredField(name), whole).get();
  }

  private final class Stream implements StreamObserver<AppendEntriesReplyProto> {
    private final Map<Long, CompletableFuture<AppendEntriesReplyProto>> replies =
        new ConcurrentHashMap<>();
    private final StreamObserver<AppendEntriesRequestProto> requests =
        RaftServerProtocolServiceGrpc.newStub(channel).appendEntries(this);
    private final long term;

    Stream(long term) {
      this.term = term;
    }

    /** Returns once the member has read all earlier requests. It waits for no fsync. */
    AppendEntriesReplyProto heartbeat() {
      return append(0).join();
    }

    /** Sends the first entries of the log. */
    CompletableFuture<AppendEntriesReplyProto> append(int count) {
      long callId = replies.size();
      var request = AppendEntriesRequestProto.newBuilder().setLeaderTerm(term).setLeaderCommit(-1);
      request
          .getServerRequestBuilder()
          .setCallId(callId)
          .setRequestorId(RatisSettings.peerId(2).toByteString())
          .setReplyId(RatisSettings.peerId(1).toByteString())
          .getRaftGroupIdBuilder()
          .setId(RatisSettings.group(cluster.options(1)).getGroupId().toByteString());
      for (int index = 0; index < count; index++) {
        request
            .addEntriesBuilder()
            .setTerm(term)
            .setIndex(index)
            .getMetadataEntryBuilder()
            .setCommitIndex(-1);
      }
      CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
      replies.put(callId, reply);
      requests.onNext(request.build());
      return reply.orTimeout(RatisCluster.LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void onNext(AppendEntriesReplyProto reply) {
      Objects.requireNonNull(replies.get(reply.getServerReply().getCallId())).complete(reply);
    }

    @Override
    public void onError(Throwable failed) {
      replies.values().forEach(reply -> reply.completeExceptionally(failed));
    }

    @Override
    public void onCompleted() {}
  }
}
