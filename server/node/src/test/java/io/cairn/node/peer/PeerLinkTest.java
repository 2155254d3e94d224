package io.cairn.node.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class PeerLinkTest {
  private final AtomicInteger streams = new AtomicInteger();
  private final AtomicInteger unreachable = new AtomicInteger();

  @Test
  void whoNeverAnswersIsReportedAndCalledAgain() throws IOException {
    String name = InProcessServerBuilder.generateName();
    Server silent =
        InProcessServerBuilder.forName(name).addService(new OtherNode(List.of())).build().start();
    ScheduledExecutorService timer = new HastyTimer();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> InProcessChannelBuilder.forName(name).build(),
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            new Listener())) {
      link.connect();
      await().until(() -> streams.get() > 1);
      assertThat(unreachable).hasPositiveValue();
      assertThat(link.problems())
          .singleElement()
          .asString()
          .startsWith("Node 2 at two:7401 cannot be reached: ")
          .contains("nobody has answered for 5000 ms");
    } finally {
      timer.shutdownNow();
      silent.shutdownNow();
    }
  }

  @Test
  void aConnectionThatCannotBeMadeIsTriedAgain() throws IOException {
    String name = InProcessServerBuilder.generateName();
    Server silent =
        InProcessServerBuilder.forName(name).addService(new OtherNode(List.of())).build().start();
    ScheduledExecutorService timer = new HastyTimer();
    AtomicInteger failures = new AtomicInteger();
    Function<String, ManagedChannel> channels =
        address -> {
          if (address.equals("new:7401") && failures.incrementAndGet() < 3) {
            throw new IllegalStateException("The address is rejected.");
          }
          String there = address.equals("new:7401") ? name : "nobody";
          return InProcessChannelBuilder.forName(there).build();
        };
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("old:7401", "new:7401"),
            channels,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            new Listener())) {
      link.connect();
      await().until(() -> streams.get() > 0);
      assertThat(failures).hasValueGreaterThanOrEqualTo(3);
    } finally {
      timer.shutdownNow();
      silent.shutdownNow();
    }
  }

  @Test
  void aMalformedGreetingIsNamedAsTheProblem() throws IOException {
    String name = InProcessServerBuilder.generateName();
    OtherNode malformed = new OtherNode(List.of(Hello.getDefaultInstance()));
    Server server = InProcessServerBuilder.forName(name).addService(malformed).build().start();
    ScheduledExecutorService timer = new HastyTimer();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> InProcessChannelBuilder.forName(name).build(),
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            new Listener())) {
      link.connect();
      await().until(() -> link.problems().toString().contains("its greeting is malformed"));
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  /** Answers a greeting with these messages. Without any, it stays silent. */
  private final class OtherNode extends PeerGrpc.PeerImplBase {
    private final List<Hello> greetings;

    OtherNode(List<Hello> greetings) {
      this.greetings = greetings;
    }

    @Override
    public StreamObserver<PeerMessage> stream(StreamObserver<Hello> answers) {
      streams.incrementAndGet();
      return new StreamObserver<>() {
        @Override
        public void onNext(PeerMessage message) {
          greetings.forEach(answers::onNext);
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private final class Listener implements PeerNetwork.Listener {
    @Override
    public void onConnected(ProcessId peer, String address, Hello hello) {}

    @Override
    public void onDisconnected(ProcessId peer) {}

    @Override
    public void onUnreachable(int nodeId) {
      unreachable.incrementAndGet();
    }
  }
}
