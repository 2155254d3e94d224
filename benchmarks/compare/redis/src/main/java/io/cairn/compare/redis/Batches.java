package io.cairn.compare.redis;

import io.cairn.compare.client.Call;
import io.cairn.compare.client.Entry;
import io.cairn.compare.client.GroupCall;
import io.cairn.rig.load.Answer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.function.IntPredicate;

/**
 * Gathers operations while all connections are busy, and sends them together on the next free one.
 * Each connection has one batch under way.
 */
final class Batches implements Call, GroupCall {
  /** Starts the commands for a batch, which has the entries of each operation. */
  interface Command {
    /** Returns a result that tells for each index in the batch whether its answer was right. */
    CompletionStage<IntPredicate> send(Connection connection, List<List<Entry>> batch);
  }

  private record Waiting(List<Entry> entries, Answer answer) {}

  private final int mostEntries;
  private final Command command;

  // Guarded by this.
  private final Queue<Waiting> waiting = new ArrayDeque<>();
  private final Queue<Connection> free;

  /** A batch is closed when it has reached {@code mostEntries}. */
  Batches(List<Connection> connections, int mostEntries, Command command) {
    this.free = new ArrayDeque<>(connections);
    this.mostEntries = mostEntries;
    this.command = command;
  }

  @Override
  public void start(byte[] key, byte[] value, Answer answer) {
    start(List.of(new Entry(key, value)), answer);
  }

  @Override
  public synchronized void start(List<Entry> entries, Answer answer) {
    waiting.add(new Waiting(entries, answer));
    Connection connection = free.poll();
    if (connection != null) {
      connection.later(() -> send(connection));
    }
  }

  private void send(Connection connection) {
    List<Waiting> batch = take(connection);
    if (batch.isEmpty()) {
      return;
    }
    var _ =
        command
            .send(connection, batch.stream().map(Waiting::entries).toList())
            .whenComplete((isRight, failure) -> {
              for (int i = 0; i < batch.size(); i++) {
                Answer answer = batch.get(i).answer();
                if (failure != null) {
                  answer.failed(failure);
                } else if (isRight.test(i)) {
                  answer.succeeded();
                } else {
                  answer.failed(new IllegalStateException("unexpected answer"));
                }
              }
              send(connection);
            });
    connection.flushSoon();
  }

  /** Returns the next batch. If nothing waits, the connection becomes free. */
  private synchronized List<Waiting> take(Connection connection) {
    List<Waiting> batch = new ArrayList<>();
    for (int entries = 0; entries < mostEntries && !waiting.isEmpty(); ) {
      Waiting next = waiting.remove();
      batch.add(next);
      entries += next.entries().size();
    }
    if (batch.isEmpty()) {
      free.add(connection);
    }
    return batch;
  }
}
