package io.cairn.node.peer;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.flow.Account;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.peer.v1.Heartbeat;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.metadata.ProcessId;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PeerLinkTest {
  private final AtomicInteger streams = new AtomicInteger();
  private final AtomicInteger unreachable = new AtomicInteger();

  @Test
  void whoNeverAnswersIsReportedAndCalledAgain() throws IOException {
    String name = InProcessServerBuilder.generateName();
    Server silent =
        InProcessServerBuilder.forName(name).addService(new OtherNode(List.of())).build().start();
    HastyTimer timer = new HastyTimer();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      await().until(() -> streams.get() > 1);
      assertThat(unreachable).hasPositiveValue();
      assertThat(link.addresses().problems())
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
    HastyTimer timer = new HastyTimer();
    AtomicInteger failures = new AtomicInteger();
    Function<String, PeerConnection> channels =
        address -> {
          if (address.equals("new:7401") && failures.incrementAndGet() < 3) {
            throw new IllegalStateException("The address is rejected.");
          }
          String there = address.equals("new:7401") ? name : "nobody";
          return connectionTo(there);
        };
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("old:7401", "new:7401"),
            channels,
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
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
    HastyTimer timer = new HastyTimer();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      await()
          .until(
              () -> link.addresses().problems().toString().contains("its greeting is malformed"));
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  /** Otherwise a path with a wrong MTU would look healthy again after each reconnect. */
  @Test
  void aGreetingDoesNotFitInAJumboFrame() throws IOException {
    String name = InProcessServerBuilder.generateName();
    OtherNode other = new OtherNode(List.of());
    Server server = InProcessServerBuilder.forName(name).addService(other).build().start();
    NodeThread timer = new NodeThread("timer", new FailStop(failure -> {}));
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      await().until(() -> other.greetingBytes.get() > 0);
      assertThat(other.greetingBytes).hasValueGreaterThan(9_216);
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  /** The receiver reads no record, as if a large one were on its way. */
  @Test
  void aHeartbeatDoesNotWaitBehindRecords() throws IOException {
    String name = InProcessServerBuilder.generateName();
    BusyNode busy = new BusyNode();
    Server server = InProcessServerBuilder.forName(name).addService(busy).build().start();
    NodeThread timer = new NodeThread("timer", new FailStop(failure -> {}));
    PeerMessage heartbeat =
        PeerMessage.newBuilder().setHeartbeat(Heartbeat.getDefaultInstance()).build();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      await().until(() -> link.send(null, PeerMessage.newBuilder().setShard(7).build()));
      Callable<Boolean> beat =
          () -> {
            link.sendHeartbeat(heartbeat);
            return busy.heard.get() != null;
          };
      await().until(beat);

      // The link is whole again after only the stream of the heartbeats has failed.
      requireNonNull(busy.heard.get()).onError(Status.INTERNAL.asException());
      await().until(() -> streams.get() == 4);
      busy.heard.set(null);
      await().until(beat);
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', false",
    "0.1.0-SNAPSHOT, false",
    "0.6.0+22a0f22d, false",
    "0.7.0+5fdcfb8b, true",
    "0.10.0, true"
  })
  void onlyANodeOfThePreviousReleaseOrLaterIsConnectedAndAsked(String version, boolean isAccepted)
      throws IOException {
    String name = InProcessServerBuilder.generateName();
    Hello.Builder answer = PeerCodec.hello("test", new ProcessId(2, new UUID(1, 2), 3));
    answer.getReleaseBuilder().setVersion(version);
    OtherNode other = new OtherNode(List.of(answer.build()));
    Server server = InProcessServerBuilder.forName(name).addService(other).build().start();
    NodeThread timer = new NodeThread("timer", new FailStop(failure -> {}));
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            Hello.newBuilder().setNodeId(1).build(),
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      PeerMessage message = PeerMessage.newBuilder().setShard(7).build();
      await().until(() -> link.send(null, message) || !link.addresses().problems().isEmpty());

      assertThat(link.send(null, message)).isEqualTo(isAccepted);
      assertThat(link.channelOrNull() != null).isEqualTo(isAccepted);
      assertThat(link.addresses().problems())
          .hasSize(isAccepted ? 0 : 1)
          .allMatch(
              problem -> problem.contains("before 0.7") && problem.contains("Stop all nodes"));
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  @Test
  void anUnchangedHeartbeatIsSentAsAMark() throws IOException {
    String name = InProcessServerBuilder.generateName();
    Hello hello = PeerCodec.hello("test", new ProcessId(2, new UUID(1, 2), 3)).build();
    OtherNode other = new OtherNode(List.of(hello));
    Server server =
        InProcessServerBuilder.forName(name).directExecutor().addService(other).build().start();
    NodeThread timer = new NodeThread("timer", new FailStop(failure -> {}));
    Heartbeat first = Heartbeat.newBuilder().setKnownVersion(1).build();
    Heartbeat second = Heartbeat.newBuilder().setKnownVersion(2).build();
    Heartbeat mark = Heartbeat.newBuilder().setUnchanged(true).build();
    try (PeerLink link =
        new PeerLink(
            2,
            List.of("two:7401"),
            address -> connectionTo(name),
            timer,
            hello,
            timer,
            Account.fixed(128 << 20),
            new Listener())) {
      link.connect();
      for (Heartbeat next : List.of(first, first, second)) {
        int before = other.heard.size();
        await()
            .until(() -> {
              link.sendHeartbeat(PeerMessage.newBuilder().setHeartbeat(next).build());
              return other.heard.size() > before;
            });
      }

      assertThat(other.heard).startsWith(first, mark).contains(second);
    } finally {
      timer.shutdownNow();
      server.shutdownNow();
    }
  }

  private static PeerConnection connectionTo(String name) {
    return new PeerConnection(InProcessChannelBuilder.forName(name).build(), () -> null);
  }

  /** Reads each stream only up to its first message of a shard. */
  private final class BusyNode extends PeerGrpc.PeerImplBase {
    /** The stream on which a heartbeat has arrived. */
    final AtomicReference<@Nullable StreamObserver<Hello>> heard = new AtomicReference<>();

    @Override
    public StreamObserver<PeerMessage> stream(StreamObserver<Hello> answers) {
      streams.incrementAndGet();
      ServerCallStreamObserver<Hello> call = (ServerCallStreamObserver<Hello>) answers;
      call.disableAutoRequest();
      call.request(1);
      return new StreamObserver<>() {
        @Override
        public void onNext(PeerMessage message) {
          if (message.hasHello()) {
            call.onNext(PeerCodec.hello("test", new ProcessId(2, new UUID(1, 2), 3)).build());
            call.request(1);
          } else if (message.hasHeartbeat()) {
            heard.set(call);
          }
        }

        @Override
        public void onError(Throwable cancelled) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  /** Answers a greeting with these messages. Without any, it stays silent. */
  private final class OtherNode extends PeerGrpc.PeerImplBase {
    final List<Heartbeat> heard = new CopyOnWriteArrayList<>();
    final AtomicInteger greetingBytes = new AtomicInteger();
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
          if (message.hasHeartbeat()) {
            heard.add(message.getHeartbeat());
          } else {
            greetingBytes.set(message.getSerializedSize());
            greetings.forEach(answers::onNext);
          }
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
