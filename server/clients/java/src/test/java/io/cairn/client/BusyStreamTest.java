package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.v1.PipelineLimits;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Many calls wait in the client, for a node that takes one at a time. */
class BusyStreamTest {
  private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
  private FakeNode node;
  private CairnClient client;

  @BeforeEach
  void start() throws IOException {
    node = new FakeNode();
    node.limits =
        PipelineLimits.newBuilder().setMaxUnansweredBytes(1).setMaxMessageBytes(1 << 20).build();
    client =
        CairnClient.builder()
            .channel(() -> node.channel())
            .deadline(Duration.ofSeconds(60))
            .build();
    client.put(bytes("first"), bytes("opens the stream"));
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  private List<CompletableFuture<?>> queuePuts(int count, int heldCount) {
    for (int i = 0; i < heldCount; i++) {
      node.faults.add((apply, caller) -> held.add(() -> answer(apply, caller)));
    }
    return IntStream.range(0, count)
        .<CompletableFuture<?>>mapToObj(i -> client.async().put(bytes("key" + i), bytes("value")))
        .toList();
  }

  @SuppressWarnings("unchecked")
  private static void answer(Runnable apply, StreamObserver<?> caller) {
    apply.run();
    ((StreamObserver<PutResponse>) caller).onNext(PutResponse.getDefaultInstance());
    caller.onCompleted();
  }

  @Test
  void theWaitInTheClientIsNoTimeoutWhileTheNodeAnswers() throws IOException {
    // If the machine stalls the node, the client is right to retry, so that round shows nothing.
    for (int round = 1; answerSixtyPutsSlowly() >= 900_000_000; round++) {
      assertThat(round).as("rounds in which the machine has stalled").isLessThan(20);
      stop();
      held.clear();
      start();
    }
    assertThat(node.writeIds).hasSize(61).allMatch(id -> id.getAttempt() <= 1);
  }

  /** Returns the longest time between two answers, in nanoseconds. */
  private long answerSixtyPutsSlowly() {
    AtomicLong answeredNanos = new AtomicLong(System.nanoTime());
    AtomicLong longestSilenceNanos = new AtomicLong();
    List<CompletableFuture<?>> puts = queuePuts(60, 60);

    await() // the last put waits for longer than the second that a first attempt has
        .pollInterval(Duration.ofMillis(25))
        .until(() -> {
          Runnable next = held.poll();
          if (next != null) {
            next.run();
            long nowNanos = System.nanoTime();
            longestSilenceNanos.accumulateAndGet(
                nowNanos - answeredNanos.getAndSet(nowNanos), Math::max);
          }
          return puts.stream().allMatch(CompletableFuture::isDone);
        });

    assertThat(puts).noneMatch(CompletableFuture::isCompletedExceptionally);
    return longestSilenceNanos.get();
  }

  @Test
  void aReadThatLaterOnesHaveOvertakenStillTimesOut() {
    node.limits = node.limits.toBuilder().setMaxUnansweredBytes(1 << 20).build();
    try (CairnClient other = CairnClient.builder().channel(() -> node.channel()).build()) {
      other.put(bytes("first"), bytes("opens the stream"));
      node.faults.add(node.silence());
      CompletableFuture<?> stuck = other.async().get(bytes("key"));

      await().until(() -> other.exists(bytes("first")) && stuck.isDone());

      stuck.join();
    }
  }

  @Test
  void writesAtASlowNodeAreSentOnceAndLargeOnesInTurn() {
    List<CompletableFuture<?>> puts = new ArrayList<>(queuePuts(1, 5));
    for (int i = 0; i < 10; i++) {
      puts.add(client.async().put(bytes("large" + i), new byte[512 << 10]));
    }

    await().until(() -> node.describeCalls > 10 || node.writeIds.size() > 6);

    assertThat(node.writeIds).as("two small writes, and a window of 2 MiB").hasSize(6);
    puts.remove(10).cancel(true);
    held.forEach(Runnable::run);
    puts.forEach(CompletableFuture::join);
    assertThat(node.writeIds).hasSize(11).allMatch(id -> id.getAttempt() == 1);
  }

  @Test
  void theCallsOfLocksAndKeptKeysOvertakeTheQueue() {
    List<CompletableFuture<?>> puts = queuePuts(10, 1);

    KeptKey kept = client.keep(bytes("kept"), bytes("value"), Duration.ofMinutes(1));

    assertThat(puts).noneMatch(CompletableFuture::isDone);
    assertThat(node.requests).filteredOn(PutRequest.class::isInstance).hasSize(3);
    held.remove().run();
    kept.close();
  }

  /** Thousands of such puts as separate calls would use up the connection's limit of calls. */
  @Test
  void onlyTheFirstOfManyWaitersOvertakeTheQueue() throws InterruptedException {
    List<CompletableFuture<?>> puts = queuePuts(10, 1);
    IntStream.range(0, Locks.FEW_WAITERS)
        .forEach(_ -> node.faults.add((apply, caller) -> held.add(() -> answer(apply, caller))));
    List<Thread> waiters = new ArrayList<>();
    for (int i = 0; i < Locks.FEW_WAITERS + 20; i++) {
      byte[] key = bytes("lock" + i);
      Thread waiter =
          Thread.ofPlatform().start(() -> client.lock(key, Duration.ofMinutes(10)).close());
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> !waiter.isAlive() || waiter.getState() == Thread.State.TIMED_WAITING);
      waiters.add(waiter);
    }
    await().until(() -> held.size() == 1 + Locks.FEW_WAITERS);

    assertThat(waiters).as("none has had an answer").allMatch(Thread::isAlive);
    held.forEach(Runnable::run);
    puts.forEach(CompletableFuture::join);
    for (Thread waiter : waiters) {
      waiter.join();
    }
  }
}
