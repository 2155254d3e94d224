package io.cairn.replication.simulator.quorum;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The clock, and the calls between members. Messages are lost, delayed and reordered. */
final class MemberNetwork {

  private record Task(long millis, long order, Runnable action) {}

  private record Link(int from, int to) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::millis).thenComparingLong(Task::order));
  private final Map<Link, Long> cutUntilMillis = new HashMap<>();
  private final Random random;
  private long nowMillis;
  private long scheduled;

  int lossPercent;
  int latePercent;

  MemberNetwork(Random random) {
    this.random = random;
  }

  long nowMillis() {
    return nowMillis;
  }

  void after(long millis, Runnable action) {
    tasks.add(new Task(nowMillis + millis, scheduled++, action));
  }

  void advance(long millis) {
    long endMillis = nowMillis + millis;
    while (!tasks.isEmpty() && tasks.element().millis() <= endMillis) {
      Task next = tasks.remove();
      nowMillis = next.millis();
      next.action().run();
    }
    nowMillis = endMillis;
  }

  void cut(int from, int to, long millis) {
    cutUntilMillis.merge(new Link(from, to), nowMillis + millis, Math::max);
  }

  boolean carries(int from, int to) {
    return from == to || cutUntilMillis.getOrDefault(new Link(from, to), 0L) <= nowMillis;
  }

  /**
   * Makes a call that ends exactly once. The request may still arrive after its timeout.
   *
   * @param server returns nothing to refuse
   * @param caller gets nothing after a refusal or the timeout
   */
  <T> void call(
      int from,
      int to,
      long timeoutMillis,
      Supplier<Optional<T>> server,
      Consumer<Optional<T>> caller) {
    AtomicBoolean hasEnded = new AtomicBoolean();
    Consumer<Optional<T>> end =
        answer -> {
          if (!hasEnded.getAndSet(true)) {
            caller.accept(answer);
          }
        };
    after(timeoutMillis, () -> end.accept(Optional.empty()));
    send(
        from,
        to,
        () -> {
          Optional<T> answer = server.get();
          send(to, from, () -> end.accept(answer));
        });
  }

  private void send(int from, int to, Runnable arrival) {
    if (carries(from, to) && random.nextInt(100) >= lossPercent) {
      after(1 + random.nextInt(random.nextInt(100) < latePercent ? 15_000 : 50), arrival);
    }
  }
}
