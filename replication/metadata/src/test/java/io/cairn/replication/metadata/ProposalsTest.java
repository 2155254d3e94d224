package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.MetadataUnavailableException;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

class ProposalsTest implements Proposals.Route {
  private static final long BROKEN_CALL = 9;

  private final List<String> sent = new CopyOnWriteArrayList<>();
  private volatile RaftPeerId leader = RatisSettings.peerId(1);

  @Test
  void theNextLeaderGetsEveryProposalButThatANodeHasFailed() {
    Proposals proposals = new Proposals("proposals", this, 60_000);
    try {
      CompletableFuture<ChangeResult> failed =
          proposals.propose(
              1, new NodeChange.Failed(new ProcessId(2, new UUID(1, 2), 3), List.of()));
      CompletableFuture<ChangeResult> other = proposals.propose(2, Changes.minInsyncReplicas(1));
      await().until(() -> sent.size() == 2);

      leader = RatisSettings.peerId(2);
      proposals.onLeaderChanged();

      await().until(() -> failed.isCompletedExceptionally() && sent.size() > 2);
      assertThat(sent).containsExactly("call 1 to 1", "call 2 to 1", "call 2 to 2");
      assertThat(other).isNotDone();
    } finally {
      proposals.close();
    }
  }

  @Test
  void aProposalThatFailsOnThisNodeSaysWhy() {
    Proposals proposals = new Proposals("proposals", this, 60_000);
    try {
      assertThatThrownBy(proposals.propose(BROKEN_CALL, Changes.minInsyncReplicas(1))::join)
          .hasCauseInstanceOf(MetadataUnavailableException.class)
          .hasRootCauseMessage("planted");
    } finally {
      proposals.close();
    }
  }

  @Override
  public RaftPeerId leaderOrNull() {
    return leader;
  }

  @Override
  public CompletableFuture<RaftClientReply> send(long callId, RaftPeerId to, Message message) {
    if (callId == BROKEN_CALL) {
      throw new NoClassDefFoundError("planted");
    }
    sent.add("call " + callId + " to " + to);
    return new CompletableFuture<>();
  }
}
