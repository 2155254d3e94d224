package io.cairn.node.kv.commit;

import io.cairn.peer.v1.Commit;
import io.cairn.peer.v1.CommitAnswer;
import io.cairn.peer.v1.CommitRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A request-response layer on the one-way messages between nodes, for cross-shard transactions
 * ({@link Commits}). It numbers the requests, matches the answers to them, and gives up a request
 * after a timeout or a lost connection. While the commit thread is busy, outgoing requests and
 * answers accumulate, and each node then gets them in one message.
 */
final class CommitCalls {
  /**
   * The timeout of a request. It is longer than a transaction's coordinator waits for the answer.
   */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The size limit of a batch. A larger message would delay the log records queued behind it. */
  private static final int LARGE_BYTES = 1 << 20;

  /** A request without an answer. */
  private record Open(
      int nodeId, long sentNanos, Consumer<CommitAnswer> answer, Runnable unanswered) {}

  private static final class Outgoing {
    final Commit.Builder message = Commit.newBuilder();
    int bytes;
  }

  private final CommitLinks links;
  private final Executor thread;

  /** The unanswered requests, by number. Used only on the commit thread. */
  private final Map<Long, Open> open = new HashMap<>();

  /**
   * The number of the last request. It starts at a random value, so that an answer meant for an
   * earlier process matches no request.
   */
  private long number = ThreadLocalRandom.current().nextLong();

  private final Map<Integer, Outgoing> gathered = new HashMap<>(); // guarded by this

  /**
   * @param thread runs one task after the other
   */
  CommitCalls(CommitLinks links, Executor thread) {
    this.links = links;
    this.thread = thread;
  }

  /**
   * Sends a request. Must be called on the commit thread, where the callbacks also run.
   *
   * @param unanswered runs if an answer can no longer be expected
   */
  void ask(
      int nodeId,
      CommitRequest.Builder request,
      Consumer<CommitAnswer> answer,
      Runnable unanswered) {
    open.put(++number, new Open(nodeId, System.nanoTime(), answer, unanswered));
    CommitRequest numbered = request.setNumber(number).build();
    gather(nodeId, numbered.getSerializedSize(), message -> message.addRequests(numbered));
  }

  /** Answers a request of another node. May be called from any thread. */
  void answer(int nodeId, CommitAnswer answer) {
    gather(nodeId, answer.getSerializedSize(), message -> message.addAnswers(answer));
  }

  private synchronized void gather(int nodeId, int bytes, Consumer<Commit.Builder> add) {
    if (gathered.isEmpty()) {
      thread.execute(this::sendAll); // after the tasks that wait now
    }
    Outgoing outgoing = gathered.computeIfAbsent(nodeId, _ -> new Outgoing());
    if (outgoing.bytes > 0 && outgoing.bytes + bytes > LARGE_BYTES) {
      send(nodeId, outgoing);
      outgoing = new Outgoing();
      gathered.put(nodeId, outgoing);
    }
    add.accept(outgoing.message);
    outgoing.bytes += bytes;
  }

  private synchronized void sendAll() {
    gathered.forEach(this::send);
    gathered.clear();
  }

  private void send(int nodeId, Outgoing outgoing) {
    if (!links.send(nodeId, outgoing.message.build())) {
      thread.execute(() -> onLost(nodeId));
    }
  }

  /** Passes an answer to its request's callback, unless the request was given up. */
  void onAnswer(CommitAnswer answer) {
    Open request = open.remove(answer.getNumber());
    if (request != null) {
      request.answer.accept(answer);
    }
  }

  /** Gives up the open requests to a node, because messages to or from it may have been lost. */
  void onLost(int nodeId) {
    giveUp(request -> request.nodeId == nodeId);
  }

  void onTick() {
    long now = System.nanoTime();
    giveUp(request -> now - request.sentNanos > TIMEOUT_NANOS);
  }

  private void giveUp(Predicate<Open> which) {
    List<Open> unanswered = open.values().stream().filter(which).toList();
    open.values().removeIf(which);
    unanswered.forEach(request -> request.unanswered.run());
  }
}
