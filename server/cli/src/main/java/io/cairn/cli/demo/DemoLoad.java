package io.cairn.cli.demo;

import io.cairn.client.AsyncCairnClient;
import io.cairn.client.BelowLevelException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyValue;
import io.cairn.rig.load.ConfirmedKeys;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The write load of {@code cairn demo}. Puts numbered keys at one consistency level and a fixed
 * rate, or slower if answers do not keep up. Remembers which puts were acknowledged, so that the
 * demo can check that none is lost, and the longest time without an acknowledgement.
 */
final class DemoLoad {

  private static final int MAX_UNDER_WAY = 2_000;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final AsyncCairnClient client;
  private final ConsistencyLevel level;
  private final int valueBytes;
  private final PacedLoop loop;
  private final ConfirmedKeys keys = new ConfirmedKeys();
  private final AtomicInteger belowLevel = new AtomicInteger();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

  DemoLoad(AsyncCairnClient client, ConsistencyLevel level, int valueBytes, int putsPerSecond) {
    this.client = client;
    this.level = level;
    this.valueBytes = valueBytes;
    int putsPerTick = Math.max(1, (int) (putsPerSecond * TICK_NANOS / TimeUnit.SECONDS.toNanos(1)));
    this.loop =
        new PacedLoop(new Schedule.Ticks(putsPerTick, TICK_NANOS), MAX_UNDER_WAY, LoopClock.real());
  }

  void start() {
    loop.start("cairn-demo-" + level, keys.puts(this::put));
  }

  /** Stops sending, and waits for all answers. */
  void stop() throws InterruptedException {
    loop.finish();
  }

  private CompletionStage<?> put(int number) {
    return client
        .put(key(number), value(number), level)
        .whenComplete((version, failure) -> {
          if (failure instanceof BelowLevelException) {
            belowLevel.incrementAndGet();
          } else if (failure != null) {
            firstFailure.compareAndSet(null, failure);
          }
        });
  }

  private byte[] key(int number) {
    return String.format(Locale.ROOT, "%s/%09d", level.name().toLowerCase(Locale.ROOT), number)
        .getBytes(StandardCharsets.US_ASCII);
  }

  private byte[] value(int number) {
    byte[] value = new byte[valueBytes];
    new SplittableRandom(number).nextBytes(value); // zeros would not make a store's files grow
    return ByteBuffer.wrap(value).putInt(number).array();
  }

  /**
   * Marks a put as found: if this load wrote the entry, clears its number in {@code left}. The
   * numbers that remain after a full scan are the lost writes.
   */
  void tickOff(KeyValue entry, BitSet left) {
    byte[] value = entry.value().value();
    int number = value.length == valueBytes ? ByteBuffer.wrap(value).getInt() : -1;
    if (number >= 0
        && Arrays.equals(entry.key(), key(number))
        && Arrays.equals(value, value(number))) {
      left.clear(number);
    }
  }

  int confirmedCount() {
    return keys.count();
  }

  /** The numbers of the puts that were confirmed. */
  BitSet confirmed() {
    return keys.numbers();
  }

  /** Resets the longest measured time without an acknowledged put to 0. */
  void forgetGaps() {
    keys.forgetGaps();
  }

  long longestGapNanos() {
    return keys.longestGapNanos();
  }

  /** Puts that were applied on fewer replicas than asked for. */
  int belowLevelCount() {
    return belowLevel.get();
  }

  /** Puts that ended with an error although the client had tried for all of its deadline. */
  int failedCount() {
    return keys.failed() - belowLevel.get();
  }

  /** Returns the message of the first failure; "" if none failed. */
  String firstFailure() {
    Throwable failure = firstFailure.get();
    return failure == null ? "" : String.valueOf(failure.getMessage());
  }
}
