package io.cairn.node.cluster;

import io.cairn.node.peer.PeerCodec;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.CorruptRecordException;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams on which other nodes send their messages to this one. Each stream begins with the
 * sender's {@link Hello}, which this node refuses or answers with its own. Later messages go to the
 * {@link PeerRouter}. Runs on the threads of the network.
 */
final class IncomingStreams {

  private static final Logger LOG = LoggerFactory.getLogger(IncomingStreams.class);

  private final Supplier<Hello> ownHello;
  private final PeerRouter router;
  private final Function<Hello, @Nullable String> refusal;
  private final Set<Incoming> open = ConcurrentHashMap.newKeySet();

  /**
   * @param refusal gives the reason why the sender of a Hello is refused, or null
   */
  IncomingStreams(
      Supplier<Hello> ownHello, PeerRouter router, Function<Hello, @Nullable String> refusal) {
    this.ownHello = ownHello;
    this.router = router;
    this.refusal = refusal;
  }

  StreamObserver<PeerMessage> accept(ServerCallStreamObserver<Hello> answers) {
    return new Incoming(answers);
  }

  /** One stream from another node. */
  private final class Incoming implements StreamObserver<PeerMessage> {
    private final ServerCallStreamObserver<Hello> answers;
    private @Nullable ProcessId from;

    /** The last full heartbeat. While it stays the same, the sender only says so. */
    private @Nullable HeartbeatMessage heartbeat;

    /** The number of the sender's attempt to connect. A later attempt replaces this stream. */
    private long attempt;

    private volatile boolean ended;

    Incoming(ServerCallStreamObserver<Hello> answers) {
      this.answers = answers;
      answers.setOnCancelHandler(this::end);
    }

    @Override
    public void onNext(PeerMessage message) {
      if (ended) {
        return;
      }
      ProcessId known = from;
      if (known == null) {
        greet(message);
        return;
      }
      try {
        if (message.hasBatch()) {
          message.getBatch().getMessagesList().forEach(each -> deliver(known, each));
        } else {
          deliver(known, message);
        }
      } catch (CorruptRecordException damaged) {
        LOG.warn("A message of {} cannot be read: {}", known, damaged.getMessage());
        end();
        answers.onError(
            Status.DATA_LOSS
                .withDescription("The message cannot be read: " + damaged.getMessage())
                .asRuntimeException());
      }
    }

    private void deliver(ProcessId sender, PeerMessage message) {
      if (message.hasProbe()) {
        answers.onNext(Hello.newBuilder().setEchoNanos(message.getProbe().getSentNanos()).build());
      }
      if (!message.hasHeartbeat()) {
        router.onMessage(sender, message);
        return;
      }
      if (!message.getHeartbeat().getUnchanged()) {
        heartbeat = HeartbeatMessage.of(sender.nodeId(), message.getHeartbeat());
      }
      if (heartbeat == null) {
        throw new CorruptRecordException("it repeats a heartbeat that was never sent");
      }
      router.onHeartbeat(sender, heartbeat);
    }

    private void greet(PeerMessage message) {
      String problem = refusal.apply(message.getHello());
      if (problem != null) {
        LOG.warn("Another node is refused: {}", problem);
        ended = true;
        PeerService.refuse(problem, answers);
        return;
      }
      Hello hello = message.getHello();
      ProcessId sender =
          PeerCodec.process(hello.getNodeId(), hello.getStoreId(), hello.getIncarnation());
      from = sender;
      attempt = hello.getAttempt();
      // A dead connection may be noticed here only seconds later, and would then disturb the new
      // one.
      for (Incoming older : open) {
        if (sender.equals(older.from) && older.attempt < attempt) {
          older.end();
        }
      }
      open.add(this);
      answers.onNext(ownHello.get());
      router.onHello(hello);
    }

    @Override
    public void onError(Throwable failed) {
      end();
    }

    @Override
    public void onCompleted() {
      end();
      answers.onCompleted();
    }

    private void end() {
      ended = true;
      if (open.remove(this) && from != null) {
        router.onDisconnected(from);
      }
    }
  }
}
