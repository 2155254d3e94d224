package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks on a plain Ratis server what its interfaces do not promise. Decision 4 has the list. */
@Tag("cluster")
class RatisInternalsTest {

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init")
  private RaftServer.Division division;

  private RaftServer server(int members, BaseStateMachine machine) throws IOException {
    RatisOptions options = new RatisCluster(members, members, directory, same -> same).options(1);
    RaftGroup group = RatisSettings.group(options);
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(RatisSettings.peerId(1))
            .setGroup(group)
            .setStateMachine(machine)
            .setProperties(RatisSettings.properties(options))
            .build();
    division = server.getDivision(group.getGroupId());
    return server;
  }

  @Test
  void theFlushIsAwaitedAfterTheWriteAndBeforeTheEntryCounts() throws Exception {
    record Seen(long index, int entriesInFile, long flushIndex) {}
    CompletableFuture<Seen> first = new CompletableFuture<>();
    BaseStateMachine machine =
        new BaseStateMachine() {
          @Override
          public CompletableFuture<Void> flush(long index) {
            return new CompletableFuture<>() {
              @Override
              public @Nullable Void get() throws ExecutionException {
                Path log = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
                try {
                  int entries = new LogFiles(log, new DamageReport()).after(-1).size();
                  first.complete(new Seen(index, entries, division.getRaftLog().getFlushIndex()));
                  return null;
                } catch (IOException failed) {
                  throw new ExecutionException(failed);
                }
              }
            };
          }
        };
    try (RaftServer server = server(1, machine)) {
      server.start();
      assertThat(first).succeedsWithin(RatisCluster.LIMIT).isEqualTo(new Seen(0, 1, -1));
    }
  }

  @Test
  @SuppressWarnings("try") // the socket only has to stay silent
  void aCandidateThatWaitsForVotesHasNotGivenUp() throws Exception {
    try (RaftServer server = server(2, new BaseStateMachine());
        ServerSocket silent =
            new ServerSocket(portOfOther(), 50, InetAddress.getLoopbackAddress())) {
      server.start();
      RaftServer.Division candidate = division;
      ElectionTrigger electionTrigger = new ElectionTrigger(division, () -> false);
      await()
          .atMost(RatisCluster.LIMIT)
          .until(() -> {
            synchronized (candidate) {
              return division.getInfo().isCandidate() && !electionTrigger.hasGivenUp();
            }
          });
    }
  }

  private int portOfOther() {
    String address = division.getGroup().getPeer(RatisSettings.peerId(2)).getAddress();
    return Integer.parseInt(address.substring(address.indexOf(':') + 1));
  }
}
