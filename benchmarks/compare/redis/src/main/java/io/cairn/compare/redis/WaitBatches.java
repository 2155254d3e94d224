package io.cairn.compare.redis;

import io.cairn.compare.client.Call;
import io.cairn.rig.load.Answer;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are answered when all replicas have them. Commands that gather while a batch is under
 * way go out together, followed by one WAIT. WAIT blocks its connection, so a second batch could
 * not overtake the first. A WAIT for each command would cost a round trip to the replicas each
 * time.
 *
 * @param <T> what the command returns
 */
final class WaitBatches<T> implements Call {

  /** Sends the commands for a batch, and returns a result for each of its puts. */
  interface Command<T> {
    List<RedisFuture<T>> send(List<Put> batch);
  }

  /** The timeout that makes WAIT block indefinitely. */
  private static final long FOR_EVER = 0;

  private final RedisAsyncCommands<byte[], byte[]> commands;
  private final Flush flush;
  private final int replicas;
  private final Command<T> command;
  private final Predicate<@Nullable T> asExpected;

  /** The puts of the next batch. This field and {@link #busy} are guarded by {@code this}. */
  private List<Put> gathering = new ArrayList<>();

  /** True while a batch is under way or about to be sent. */
  private boolean busy;

  WaitBatches(
      RedisAsyncCommands<byte[], byte[]> commands,
      Flush flush,
      int replicas,
      Command<T> command,
      Predicate<@Nullable T> asExpected) {
    this.commands = commands;
    this.flush = flush;
    this.replicas = replicas;
    this.command = command;
    this.asExpected = asExpected;
  }

  record Put(byte[] key, byte[] value, Answer answer) {}

  @Override
  public void start(byte[] key, byte[] value, Answer answer) {
    synchronized (this) {
      gathering.add(new Put(key, value, answer));
      if (busy) {
        return;
      }
      busy = true;
    }
    flush.later(this::send);
  }

  private void send() {
    List<Put> batch;
    synchronized (this) {
      batch = gathering;
      gathering = new ArrayList<>(batch.size());
      busy = !batch.isEmpty();
    }
    if (batch.isEmpty()) {
      return;
    }
    List<RedisFuture<T>> results = command.send(batch);
    commands
        .waitForReplication(replicas, FOR_EVER)
        .whenComplete((reached, failure) -> end(batch, results, reached, failure));
    flush.soon();
  }

  private void end(
      List<Put> batch,
      List<RedisFuture<T>> results,
      @Nullable Long reached,
      @Nullable Throwable failure) {
    for (int i = 0; i < batch.size(); i++) {
      Answer answer = batch.get(i).answer();
      if (failure != null) {
        answer.failed(failure);
      } else if (reached == null || reached < replicas) {
        answer.failed(new IllegalStateException("WAIT reached " + reached));
      } else {
        // The commands are answered before the WAIT.
        answer.from(results.get(i), asExpected);
      }
    }
    send();
  }
}
