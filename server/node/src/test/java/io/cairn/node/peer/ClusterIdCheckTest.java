package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.TestNodes;
import io.cairn.node.data.DataDirectory;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.SeatAnswer;
import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.core.metadata.IsrMember;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A node has the id a or b, is a member of a quorum without an id (none), is new, or runs release
 * 0.1 or 0.2 (old).
 */
class ClusterIdCheckTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    // caller, callee, the callee knows the caller's disk, refusal, the caller's id afterwards
    "a,    a,    false, '',              a",
    "a,    b,    true,  another cluster, a",
    "new,  a,    false, '',              ''",
    "a,    new,  false, '',              a",
    "none, none, false, '',              ''",
    "none, a,    true,  '',              a",
    "none, a,    false, another cluster, ''",
    "a,    none, true,  '',              a",
    "a,    none, false, another cluster, a",
    "old,  none, false, Stop all nodes,  ''",
    "none, old,  false, Stop all nodes,  ''",
    "old,  a,    true,  Stop all nodes,  ''",
    "a,    old,  true,  Stop all nodes,  a",
  })
  void aCallPassesOnlyWithinACluster(
      String caller, String callee, boolean isKnown, String refusal, String idAfterwards)
      throws IOException {
    String name = InProcessServerBuilder.generateName();
    InProcessServerBuilder server = InProcessServerBuilder.forName(name).addService(new Seats());
    InProcessChannelBuilder channel = InProcessChannelBuilder.forName(name);
    try (DataDirectory from = open("caller", caller);
        DataDirectory to = open("callee", callee)) {
      if (!caller.equals("old")) {
        channel.intercept(new ClusterIdCheck(from, new Memory(!caller.equals("new"), false)));
      }
      if (!callee.equals("old")) {
        server.intercept(new ClusterIdCheck(to, new Memory(!callee.equals("new"), isKnown)));
      }

      String failure = call(server.build().start(), channel.build());

      assertThat(failure).contains(refusal);
      assertThat(failure.isEmpty()).isEqualTo(refusal.isEmpty());
      assertThat(from.identity().randomId()).isEqualTo(idAfterwards.repeat(32));
      assertThat(from.identity().level()).isEqualTo(idAfterwards.isEmpty() ? 1 : 2);
    }
  }

  private DataDirectory open(String name, String kind) throws IOException {
    DataDirectory opened = TestNodes.openDirectory(directory.resolve(name));
    opened.noteRandomId(kind.length() == 1 ? kind.repeat(32) : "");
    return opened;
  }

  /** Returns the message of the failure; empty if there was none. */
  private static String call(Server server, ManagedChannel channel) {
    try {
      var _ = PeerGrpc.newBlockingStub(channel).takeSeat(SeatRequest.getDefaultInstance());
      return "";
    } catch (StatusRuntimeException refused) {
      return String.valueOf(refused.getMessage());
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private record Memory(boolean isFounded, boolean knowsAll)
      implements ClusterIdCheck.ClusterIdentity {
    @Override
    public boolean knows(IsrMember disk) {
      return knowsAll;
    }
  }

  private static final class Seats extends PeerGrpc.PeerImplBase {
    @Override
    public void takeSeat(SeatRequest request, StreamObserver<SeatAnswer> answers) {
      answers.onNext(SeatAnswer.getDefaultInstance());
      answers.onCompleted();
    }
  }
}
