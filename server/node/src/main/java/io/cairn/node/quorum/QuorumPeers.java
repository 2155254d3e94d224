package io.cairn.node.quorum;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.peer.PeerCalls;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.FoundingRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerGrpc;
import io.cairn.replication.core.Scheduler;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC client with which a member of the metadata quorum calls the other members, on their peer
 * ports. Raft's own traffic does not pass here. The answers are handled on the quorum's thread,
 * which is the {@code timer}.
 */
final class QuorumPeers {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumPeers.class);

  private final Hello hello;
  private final RandomId randomId;
  private final long failureTimeoutMillis;
  private final NodeConfig.Member self;
  private final List<NodeConfig.Member> others;
  private final Function<String, ManagedChannel> newChannel;
  private final Scheduler timer;
  private final Map<Integer, ManagedChannel> channels = new TreeMap<>();

  QuorumPeers(
      Hello hello,
      RandomId randomId,
      List<NodeConfig.Member> members,
      Function<String, ManagedChannel> newChannel,
      Scheduler timer,
      long failureTimeoutMillis) {
    this.hello = hello;
    this.randomId = randomId;
    this.failureTimeoutMillis = failureTimeoutMillis;
    this.newChannel = newChannel;
    this.timer = timer;
    self = members.stream().filter(m -> m.nodeId() == hello.getNodeId()).findFirst().orElseThrow();
    others = members.stream().filter(m -> m.nodeId() != hello.getNodeId()).toList();
  }

  /** Returns the Hello that introduces this process. {@link #helloTo} also names the receiver. */
  Hello hello() {
    return hello;
  }

  RandomId randomId() {
    return randomId;
  }

  /** Returns the silence after which the others count a process as failed. */
  long failureTimeoutMillis() {
    return failureTimeoutMillis;
  }

  NodeConfig.Member self() {
    return self;
  }

  List<NodeConfig.Member> others() {
    return others;
  }

  NodeConfig.Member other(int nodeId) {
    return others.stream().filter(member -> member.nodeId() == nodeId).findFirst().orElseThrow();
  }

  /**
   * Calls a member, and runs one of the two callbacks on the timer. A failure is only logged,
   * because callers ask again.
   */
  <T> void call(
      NodeConfig.Member other,
      long timeoutMillis,
      BiConsumer<PeerGrpc.PeerStub, StreamObserver<T>> method,
      Consumer<T> then,
      Runnable otherwise) {
    ManagedChannel channel =
        channels.computeIfAbsent(
            other.nodeId(), nodeId -> newChannel.apply(other.peer().toString()));
    channel.resetConnectBackoff(); // it grows to two minutes while a name does not resolve
    PeerCalls.call(
        channel,
        timeoutMillis,
        method,
        (answer, status) -> {
          if (answer == null) {
            LOG.debug(
                "A member of the metadata quorum did not answer: {}", status.getDescription());
          }
          later(answer == null ? otherwise : () -> then.accept(answer), 0);
        });
  }

  void askFounding(
      NodeConfig.Member other,
      long timeoutMillis,
      Consumer<FoundingAnswer> then,
      Runnable otherwise) {
    FoundingRequest request = FoundingRequest.newBuilder().setFrom(helloTo(other)).build();
    call(
        other, timeoutMillis, (stub, answer) -> stub.askFounding(request, answer), then, otherwise);
  }

  Hello helloTo(NodeConfig.Member other) {
    return hello.toBuilder().setToNodeId(other.nodeId()).build();
  }

  void later(Runnable task, long millis) {
    timer.after(millis, task);
  }

  /** Closes the channels, which cancels the calls under way. A later call opens a new channel. */
  void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }
}
